import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("Commands of real nodes report errors in the operator's terms")
struct CommandErrorTests {
    @Test("A follower fails if its node is killed, and succeeds if it is stopped", arguments: [false, true])
    func followers(isKilled: Bool) throws {
        let nodes = try NodeProcesses(["a"])
        try #require(nodes.leads("a", within: .seconds(60)))
        try nodes.mesh("set", "a", "k", "v")
        try nodes.mesh("channel", "append", "a", "c", "s", "v")
        let commands = ["watch a k", "channel watch a c s", "entries a --follow --after 0"]
        let followers = try commands.map { command in
            let (process, output, errors) = (Process(), Pipe(), Pipe())
            process.executableURL = MeshCommand.executable
            process.arguments = command.split(separator: " ").map(String.init)
            process.currentDirectoryURL = nodes.folder
            (process.standardOutput, process.standardError) = (output, errors)
            try process.run()
            #expect(!output.fileHandleForReading.availableData.isEmpty)
            return (process, output, errors)
        }
        if isKilled { nodes.kill("a") } else { #expect(nodes.stop("a") == 0) }
        for (process, _, errors) in followers {
            let text = String(decoding: errors.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
            process.waitUntilExit()
            #expect(process.terminationStatus == (isKilled ? 2 : 0), "\(text)")
            #expect(text.contains("the node was killed") == isKilled, "\(text)")
        }
    }

    @Test("An empty segment selects no other resource, and a misspelt pause joins nothing")
    func mistakes() throws {
        let nodes = try NodeProcesses(["a"])
        try #require(nodes.leads("a", within: .seconds(60)))
        for entry in ["x", "y"] { try nodes.mesh("channel", "append", "a", "c", "s", entry) }
        var client = try ControlClient(folder: nodes.path("a"))
        for (method, path) in [
            ("DELETE", "/channels/c/"), ("DELETE", "/channels//c"), ("POST", "/channels/c/?leave"),
            ("POST", "/messages/"), ("POST", "/channels/c//s"), ("GET", "/channels//s"),
        ] {
            #expect(try client.request(method, path).reason.contains("empty segment"), "\(method) \(path)")
        }
        for (method, path) in [("GET", "//channels/c/"), ("PUT", "/store/a//b/"), ("GET", "/store/a//b/")] {
            #expect(try client.request(method, path).status == 200, "\(method) \(path)")
        }
        #expect(try client.request("GET", "/later-feature").status == 404)
        #expect(try nodes.mesh("channel", "pause", "a", "typo").error.contains("not a member"))
        #expect(try nodes.mesh("channel", "list", "a").output == "c\n")
        #expect(try nodes.mesh("channel", "read", "a", "c", "s", "--raw").output == "xy")
    }

    @Test("An invalid setting is reported by its name")
    func settings() throws {
        let nodes = try NodeProcesses(["a"], starting: [])
        for (option, value) in [
            ("--patience", "0s"), ("--segment", "1"), ("--election-timeout", "0s"), ("--channel-fanout", "99"),
            ("--log", "="),
        ] {
            let result = try nodes.mesh("node", "run", "a", option, value)
            #expect(result.status == 2 && result.error.hasPrefix("mesh: \(option) \(value): "), "\(result.error)")
        }
        let result = try nodes.mesh("node", "run", "a", "--segment", "1048576", "--bearer-token-file", "missing")
        #expect(result.status == 2 && result.error.contains("missing") && !result.error.contains("UsageError"))
    }
}
