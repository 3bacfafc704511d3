import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("Every CRDT of a channel, from the command line and over HTTP")
struct ChannelCRDTTests {
    private let nodes: NodeProcesses

    init() throws {
        nodes = try NodeProcesses(["a"])
        try #require(nodes.leads("a", within: .seconds(60)))
    }

    /// Runs `mesh channel ACTION a c ...`; the words are separated by spaces.
    @discardableResult
    private func run(_ words: String, input: String? = nil, status: Int32 = 0) throws -> MeshCommand.Result {
        let parts = words.split(separator: " ").map(String.init)
        let call = ["channel", parts[0], "a", "c"] + parts.dropFirst()
        let result = try MeshCommand.run(call, folder: nodes.folder, input: input)
        #expect(result.status == status, "\(words): \(result.error)")
        return result
    }

    /// Sends a request for a path below the channel.
    @discardableResult
    private func send(_ method: String, _ path: String, _ body: Bytes = "", status: Int = 200) throws -> JSON {
        var client = try ControlClient(folder: nodes.path("a"))
        let answer = try client.request(method, "/channels/c" + path, body.storage)
        #expect(answer.status == status, "\(path): \(String(decoding: answer.body, as: UTF8.self))")
        return try JSON(parsing: answer.body)
    }

    @Test("The history lists each edit, and a read at its time shows the state after it")
    func history() throws {
        let long = String(repeating: "long ", count: 20_000)
        let edits = ["text insert héllo", "map k counter add 3", "text remove --at 0 --count 3", "register write -"]
        for edit in edits + ["register clear"] {
            try run("edit s \(edit)", input: edit.hasSuffix("-") ? long : nil)
            // Times are whole milliseconds.
            Thread.sleep(forTimeInterval: 0.002)
        }
        try run("append other entry")
        let rows = try run("history s").output.split(separator: "\n").map { $0.split(separator: "\t").map(String.init) }
        #expect(
            rows.map { Array($0[3...]) } == [
                ["text insert", "héllo"], ["map k counter add", "3"], ["text remove", "3"], ["register write", long],
                ["register clear"],
            ])
        #expect(try run("read s text --time \(rows[1][0])").output == "héllo")
        #expect(try run("read s text --time \(rows[2][0])").output == "llo")
        #expect(try run("read s register --time \(rows[3][0])").output == long)
        #expect(try run("read other --time \(rows[3][0])").output == "")
        for wrong in ["yesterday", "2027-02-31T00:00:00Z", "1800000000"] {
            try run("read s text --time \(wrong)", status: 2)
        }
        let next = try #require(try send("GET", "?history&limit=5")["next"]?.string)
        #expect(try send("GET", "?history&after=\(next)")["items"]?.array?.map { $0["stream"]?.string } == ["other"])
    }

    @Test("Each type is edited, read and listed, also under a key")
    func types() throws {
        let edits = [
            "register write one", "counter add 7", "counter subtract 2", "set insert y", "set insert x", "set insert z",
            "set remove y", "list insert b", "list insert a --at 0", "list insert c", "list remove --at 1",
            "text insert héllo", "text remove --at 1 --count 2", "text replace hallo", "map k counter add 3",
            "map k map map register write 00ff", "map gone set insert 1", "map remove gone",
            "map 0a log append 00ff --hex",
        ]
        for edit in edits { try run("edit s \(edit)") }
        let reads = [
            "register": "one", "counter": "5\n", "set": "x\nz\n", "list": "a\nc\n", "text": "hallo",
            "map": "\\x0a\t\tlog 1\nk\t\tcounter 3, map\n", "map k map": "map\t00ff\n", "map k counter": "3\n",
            "map 0a log --hex": "\\x00\\xff\n",
        ]
        for (path, output) in reads { #expect(try run("read s \(path)").output == output, "\(path)") }
        #expect(try run("list").output == "s\tregister 1, counter 5, set 2, list 2, text 5, map\n")
        try run("edit s counter reset")
        try run("edit s register clear")
        #expect(try run("read s counter", status: 1).error.contains("in use: set, list, text, map"))
        #expect(try run("read s").error.contains("the log of this stream is empty"))
        #expect(try run("read t register", status: 1).error.contains("the register is empty"))
    }

    @Test("A wrong type, operation, position or cursor is refused, and changes nothing")
    func errors() throws {
        try send("POST", "/s/text/insert", "é")
        try send("POST", "/s/counter/add", "9223372036854775807")
        let edits: [(path: String, body: Bytes, status: Int, reason: String)] = [
            ("tree/insert", "x", 400, "not a type"), ("counter/insert", "1", 400, "add, subtract or reset"),
            ("counter/add", "1.5", 400, "integer"), ("counter/add", "1", 409, "overflow"),
            ("counter/reset", "1", 400, "no value"), ("set/insert?at=0", "x", 400, "no position"),
            ("list/insert?at=1", "x", 409, "in use there are: counter, text"), ("list/remove", "", 400, "needs"),
            ("text/remove?at=0&count=3", "", 409, "has 2 bytes"), ("text/remove?at=0", "", 409, "inside a character"),
            ("text/insert?at=1", "x", 409, "inside a character"), ("text/insert", Bytes([255]), 400, "UTF-8"),
            ("set/insert", Bytes([UInt8](repeating: 1, count: 40_000)), 413, "too large"),
            (String(repeating: "map/k/", count: 9) + "counter/add", "1", 400, "nested"),
        ]
        for (path, body, status, reason) in edits {
            #expect(try send("POST", "/s/\(path)", body, status: status)["error"]?.string?.contains(reason) == true)
        }
        let unknown = "n1:1:" + String(repeating: "a", count: 32)
        let reads = [
            "counter?limit=1": 400, "set?after=\(unknown)": 400, "log?after=k00": 400, "log?after=\(unknown)": 409,
            "list?after=\(unknown)": 409, "log?id=\(unknown)": 404, "text?at=3": 409, "text?at=1": 409,
            "log?follow&after=\(unknown)": 409, "set/x": 400,
        ]
        for (path, status) in reads { try send("GET", "/s/\(path)", status: status) }
        try send("PATCH", "/s", #"{"a": 1}"#, status: 400)
        try send("PATCH", "/s", "a=1&=x", status: 400)
        #expect(try send("GET", "?health")["edits"]?.int == 2)
    }

    @Test("Cursors keep their place when earlier items are inserted or removed")
    func cursors() throws {
        for value in ["b", "c", "d"] as [Bytes] {
            for path in ["set/insert", "list/insert", "map/\(value)/register/write"] {
                try send("POST", "/s/\(path)", value)
            }
        }
        try send("POST", "/s/text/insert", "bçd")
        let kinds = ["set", "list", "map", "text"]
        let pages = try kinds.map { try send("GET", "/s/\($0)?limit=2") }
        #expect(pages[3]["text"]?.string == "bç" && pages.allSatisfy { $0["more"]?.bool == true })
        let edits: [(String, Bytes)] = [
            ("set/remove", "c"), ("set/insert", "a"), ("list/remove?at=0&count=2", ""), ("list/insert?at=0", "a"),
            ("map/remove", "c"), ("text/remove?at=0&count=1", ""),
        ]
        for (path, value) in edits { try send("POST", "/s/\(path)", value) }
        for (kind, page) in zip(kinds, pages) {
            let rest = try run("read s \(kind) --after \(try #require(page["next"]?.string))").output
            #expect(rest == ["map": "d\td\n", "text": "d"][kind, default: "d\n"], "\(kind)")
        }
        #expect(try run("read s set --limit 1").error.contains("--after k61"))
    }

    @Test("Watching reports the current state, and then each change")
    func following() throws {
        /// Makes an edit before watching, and another after each line.
        func lines(of kind: String, _ edits: [(path: String, value: Bytes)]) throws -> [String] {
            var lines: [String] = []
            try send("POST", "/s/\(edits[0].path)", edits[0].value)
            var client = try ControlClient(folder: nodes.path("a"), timeout: .seconds(60))
            try client.streamLines("/channels/c/s/\(kind)?follow") { line in
                lines.append(String(decoding: line, as: UTF8.self).replacing("\"", with: ""))
                guard lines.count < edits.count else { return false }
                return (try? send("POST", "/s/\(edits[lines.count].path)", edits[lines.count].value)) != nil
            }
            return lines
        }
        #expect(
            try lines(of: "counter", [("counter/add", "2"), ("counter/add", "-3")]) == ["{value:2}", "{value:-1}"])
        #expect(
            try lines(of: "set", [("set/insert", "a"), ("set/insert", "b"), ("set/remove", "a")])
                == ["{value:a,present:true}", "{value:b,present:true}", "{value:a,present:false}"])
        #expect(
            try lines(of: "map/m/map", [("map/m/map/k/register/write", "v"), ("map/remove", "m")])
                == ["{key:k,value:v,types:{register:1},present:true}", "{key:k,value:null,types:{},present:false}"])
        #expect(
            try lines(of: "text", [("text/insert", "aéb"), ("text/replace", "aèb")])
                == ["{at:0,remove:0,insert:aéb}", "{at:1,remove:2,insert:è}"])
        #expect(
            try lines(of: "list", [("list/insert", "a"), ("list/insert", "a"), ("list/remove?at=0&count=2", "")])
                == ["{at:0,remove:0,insert:[a]}", "{at:1,remove:0,insert:[a]}", "{at:0,remove:2,insert:[]}"])
    }

    @Test("An append returns an ID, by which the entry and its author's key are found after a restart")
    func ids() throws {
        let ids = try ["one", "two"].map {
            try #require(try JSON(parsing: Array(run("append s \($0) --json").output.utf8))["id"]?.string)
        }
        nodes.kill("a")
        try nodes.start("a")
        try #require(nodes.leads("a", within: .seconds(60)))
        let entry = try send("GET", "/s/log?id=\(ids[1])")
        let key = try PublicKey(try #require(entry["authorKey"]?.string))
        #expect(entry["text"]?.string == "two" && entry["sequence"]?.int == 2 && entry["author"]?.string == "\(key.id)")
        #expect(try run("entry s \(ids[0]) --raw").output == "one")
        #expect(try run("compare \(ids[0]) \(ids[1])").output == "before\n")
        #expect(try run("read s --after \(ids[0])").output == "two\n")
        #expect(try run("status s").output == "2 entries, no other member, vector clock \(key.id):2\n")
        try run("entry other \(ids[0])", status: 1)
    }

    @Test("A line end in a name or an entry does not start a line")
    func lineEnds() throws {
        func output(_ words: String...) throws -> String {
            try MeshCommand.run(["channel", words[0], "a"] + words.dropFirst(), folder: nodes.folder).output
        }
        _ = try output("append", "a\nb", "s\rt", "x\ny\tz")
        #expect(try output("read") == "a\\x0ab\n")
        #expect(try output("read", "a\nb") == "s\\x0dt\n")
        #expect(try output("read", "a\nb", "s\rt") == "x\\x0ay\tz\n")
        #expect(try output("read", "a\nb", "s\rt", "--raw") == "x\ny\tz")
        let status = try output("status")
        #expect(status.hasPrefix("a\\x0ab  1 entries") && status.count { $0 == "\n" } == 1)
    }
}
