import CommandTestKit
import Foundation
import MeshControl
import MeshRuntime
import Testing

@Suite("Channels of real nodes")
struct ChannelTests {
    @Test("A killed node resumes where it was, a late one gets everything, and all agree on the order")
    func three() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        func append(_ text: String, at node: String, held: Int = 0) throws {
            let call = ["channel", "append", node, "project", "messages", text, "--held", "\(held)"]
            let result = try MeshCommand.run(call, folder: nodes.folder)
            #expect(result.status == 0, "\(result.error)")
        }
        /// Waits until a node has the given number of entries, and returns them.
        func entries(at node: String, _ count: Int) throws -> [String] {
            var found: [String] = []
            for _ in 0..<200 where found.count < count {
                usleep(50_000)
                let call = ["channel", "read", node, "project", "messages"]
                let result = try MeshCommand.run(call, folder: nodes.folder)
                found = result.output.split(separator: "\n").map(String.init)
            }
            return found
        }
        // A node answers soon after its start.
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        try append("one", at: "a")
        let first = try MeshCommand.run(["channel", "read", "b", "project", "messages"], folder: nodes.folder)
        #expect(first.output == "one\n", "the first read waits for what others have")
        try append("two", at: "b", held: 1)
        nodes.kill("b")
        try append("three", at: "a")
        #expect(try entries(at: "c", 3) == ["one", "two", "three"])
        try nodes.start("b")
        while nodes.leads("b") == nil { usleep(20_000) }
        try append("four", at: "c", held: 2)
        for name in nodes.names { #expect(try entries(at: name, 4) == ["one", "two", "three", "four"]) }
        let streams = try MeshCommand.run(["channel", "read", "b", "project"], folder: nodes.folder)
        #expect(streams.output == "messages\n")
    }

    @Test("A new node installs the snapshot of a restarted node, which lacks the overwritten values")
    func state() throws {
        let nodes = try NodeProcesses(["a", "b"], options: NodeProcesses.manualCopies)
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        func health(of node: String, until isReady: (_ edits: Int, _ bytes: Int) -> Bool) throws -> Bool {
            var client = try ControlClient(folder: nodes.path(node))
            for _ in 0..<600 {
                let body = try client.request("GET", "/channels/c?health").body
                let health = try #require(try JSONSerialization.jsonObject(with: Data(body)) as? [String: Any])
                if isReady(health["edits"] as? Int ?? 0, health["bytes"] as? Int ?? 0) { return true }
                usleep(50_000)
            }
            return false
        }
        func restart(settings: String) throws {
            nodes.kill("a")
            try settings.write(toFile: nodes.path("a/settings"), atomically: false, encoding: .utf8)
            try nodes.start("a")
            while nodes.leads("a") == nil { usleep(20_000) }
        }
        // A compaction that begins between the writes would keep the values that are written after it began.
        let settings = try String(contentsOfFile: nodes.path("a/settings"), encoding: .utf8)
        try restart(settings: settings + "\nchannel-compaction off\n")
        let stream = "/channels/c/" + String(repeating: "s", count: 600)
        var client = try ControlClient(folder: nodes.path("a"))
        var value = ""
        for _ in 0..<40 {
            value = (0..<300).map { _ in UUID().uuidString }.joined()
            #expect(try client.request("PATCH", stream, Array("key=\(value)".utf8)).status == 200)
        }
        #expect(try health(of: "a") { $1 > 432_000 })
        try restart(settings: settings)
        #expect(try health(of: "a") { $1 < 100_000 }, "of 432,000 that were written")
        try restart(settings: settings)
        #expect(try health(of: "b") { edits, _ in edits == 40 })
        client = try ControlClient(folder: nodes.path("b"))
        #expect(String(decoding: try client.request("GET", stream + "?keys").body, as: UTF8.self).contains(value))
    }

    @Test("The keys of a map are written together, listed and watched")
    func keys() throws {
        let nodes = try NodeProcesses(["a"])
        while nodes.leads("a") == nil { usleep(20_000) }
        var client = try ControlClient(folder: nodes.path("a"))
        #expect(try client.request("PATCH", "/channels/c/s", Array("a=1&b%26=x=y&c=".utf8)).status == 200)
        let present = [#"{"key":"a","value":"1"}"#, #"{"key":"b&","value":"x=y"}"#, #"{"key":"c","value":""}"#]
        let listed = try client.request("GET", "/channels/c/s?keys").body
        #expect(listed.split(separator: 10).map { String(decoding: $0, as: UTF8.self) } == present)
        var follower = try ControlClient(folder: nodes.path("a"))
        var lines: [String] = []
        try follower.streamLines("/channels/c/s?keys&follow") { line in
            lines.append(String(decoding: line, as: UTF8.self))
            if lines.count == 3 { _ = try? client.request("PATCH", "/channels/c/s", Array("a&c=3".utf8)) }
            return lines.count < 5
        }
        #expect(lines == present + [#"{"key":"c","value":"3"}"#, #"{"key":"a","value":null}"#])
    }

    @Test("Too few acknowledgements before the timeout are reported, and the entry stays")
    func alone() throws {
        let nodes = try NodeProcesses(["a"], options: ["--patience", "200ms"])
        while nodes.leads("a") == nil { usleep(20_000) }
        let call = ["channel", "append", "a", "notes", "list", "milk", "--held", "1"]
        let result = try MeshCommand.run(call, folder: nodes.folder)
        #expect(result.status == 1 && result.error.contains("fewer than 1 other"), "\(result.error)")
        let read = try MeshCommand.run(["channel", "read", "a", "notes", "list"], folder: nodes.folder)
        #expect(read.output == "milk\n")
    }
}
