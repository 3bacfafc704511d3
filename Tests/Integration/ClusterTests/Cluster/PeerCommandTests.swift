import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("mesh send, dm, interactive, peers, pause and entries", .serialized)
struct PeerCommandTests {
    @Test("An operator sends messages, cuts a link, pauses a node and lists entries")
    func operate() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        func connection(to name: String) throws -> String? {
            let id = "\(try nodes.publicKey(of: name).id)"
            let peers = try JSON(parsing: Array(nodes.mesh("peers", "a", "--json").output.utf8))["peers"]?.array
            return peers?.first { $0["id"]?.string == id }?["connection"]?.string
        }
        #expect(try nodes.eventually { try nodes.mesh("propose", "a", "put", "colour", "blue").status == 0 })
        #expect(try nodes.mesh("entries", "a").output.contains("colour"))
        #expect(try nodes.eventually { try [connection(to: "b"), connection(to: "c")] == ["connected", "connected"] })
        #expect(try nodes.mesh("send", "a", "hello").output.hasPrefix("\(try nodes.publicKey(of: "a").id)#"))

        #expect(try nodes.mesh("peers", "a", "--disconnect", "c").status == 0)
        #expect(try connection(to: "c") == "suspended")
        #expect(try nodes.eventually { try nodes.mesh("send", "a", "relayed", "--to", "c").status == 0 })
        #expect(try nodes.mesh("peers", "a", "--connect", "c").status == 0)
        #expect(try nodes.eventually { try connection(to: "c") == "connected" })
        let synced = "\(try nodes.publicKey(of: "c").id) has the same gossip state"
        #expect(try nodes.eventually { try nodes.mesh("sync", "a", "--peer", "c").output.contains(synced) })
        #expect(try nodes.mesh("peers", "a", "--disconnect", "n7").error.contains("not a trusted peer"))
        #expect(try nodes.mesh("send", "a", "hello", "--to", "nobody").status == 2)

        #expect(try nodes.mesh("pause", "b").status == 0)
        let status = try nodes.mesh("status", "b")
        #expect(status.status == 1 && status.output.contains("paused"))
        #expect(try nodes.mesh("send", "b", "hello").error.contains("paused"))
        #expect(try nodes.mesh("set", "b", "offline", "yes").status == 0)
        #expect(try nodes.eventually { try connection(to: "b") == "failed" })
        #expect(try nodes.mesh("resume", "b").status == 0)
        #expect(try nodes.eventually { try nodes.mesh("get", "a", "offline").output == "yes" })
        #expect(try nodes.eventually { try nodes.mesh("status").status == 0 })
    }

    @Test("An interactive session prints what arrives, runs its commands, and stops at /quit or a failed line")
    func interactive() throws {
        let nodes = try NodeProcesses(["a", "b"])
        let (a, b) = (try nodes.publicKey(of: "a").id, try nodes.publicKey(of: "b").id)
        func session(_ input: String) throws -> MeshCommand.Result {
            try MeshCommand.run(["interactive", "a"], folder: nodes.folder, input: input)
        }
        let (listener, typed) = (Process(), Pipe())
        try Data().write(to: URL(filePath: nodes.path("session.errors")))
        listener.executableURL = MeshCommand.executable
        listener.arguments = ["interactive", nodes.path("b")]
        listener.standardInput = typed
        listener.standardOutput = FileHandle(forWritingAtPath: nodes.path("session.errors"))
        listener.standardError = listener.standardOutput
        try listener.run()
        defer { try? typed.fileHandleForWriting.close() }
        func hasPrinted(_ line: String) -> Bool { nodes.log(of: "session").contains(line + "\n") }

        // Messages are not stored, so repeat one until the session listens.
        try #require(
            nodes.eventually {
                try nodes.mesh("dm", "a", "b", "one\ntwo").output.hasPrefix("\(a)#")
                    && hasPrinted("\(a) (direct): one\\x0atwo")
            })
        let result = try session("\n/dm  \(b) two  words\n//etc\n/status\n/peers\n/quit\n/unknown\n")
        #expect(result.status == 0 && result.output.contains("committed") && result.output.contains("connected"))
        #expect(nodes.eventually { hasPrinted("\(a) (direct): two  words") && hasPrinted("\(a): /etc") })
        let typedCommands = "/set colour 'light  blue'\n/get colour\n/channel append c s \"it's\"\n/channel read c s\n"
        let output = try session(typedCommands).output
        #expect(output.hasPrefix("light  blue") && output.contains("it's"))
        #expect(try session("/get missing\nnot sent\n").status == 1)
        for (line, error) in [
            ("/peer", "\"/peers\"?"), ("/dm b", "a node and a text"), ("/quit now", "no operands"),
            ("/set colour", "standard input cannot be read"), ("/set colour 'red", "not closed"),
        ] {
            let failed = try session("\(line)\nnot sent\n")
            #expect(failed.status == 2 && failed.error.contains(error) && failed.output.isEmpty, "\(line)")
        }
        #expect(try nodes.mesh("dm", "a", "n7", "hello").error.contains("nothing was sent"))

        #expect(nodes.stop("b") == 0)
        try #require(nodes.eventually { !listener.isRunning })
        #expect(listener.terminationStatus == 0 && hasPrinted("mesh: the node has stopped"))
    }

    @Test("A follower of the log gets every entry once and in order, the earlier ones and the new ones")
    func followLog() throws {
        let nodes = try NodeProcesses(["a"])
        #expect(try nodes.eventually { try nodes.mesh("propose", "a", "put", "colour", "blue").status == 0 })
        var client = try ControlClient(folder: nodes.path("a"), timeout: .seconds(60))
        var indices: [Int] = []
        try client.streamLines("/log?follow&after=0") { line in
            let entry = try? JSON(parsing: line)
            indices.append(entry?["index"]?.int ?? 0)
            let text = entry?["text"]?.string ?? ""
            if text.contains("blue") { return (try? nodes.mesh("propose", "a", "put", "colour", "red"))?.status == 0 }
            return !text.contains("red")
        }
        let last = try #require(nodes.json("/status", of: "a")?["applied"]?.int)
        #expect(last > 3 && indices == Array(1...last))
        #expect(try nodes.mesh("entries", "a", "--follow", "--limit", "1").status == 2)
    }
}
