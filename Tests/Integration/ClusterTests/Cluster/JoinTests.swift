import CommandTestKit
import Foundation
import MeshControl
import MeshRuntime
import Testing

@Suite("Joining a mesh, and messages between its nodes")
struct JoinTests {
    @Test("An expired token is refused before a folder is made, ends a node that has it, and can be renewed")
    func tokens() throws {
        let nodes = try NodeProcesses(["a"])
        #expect(nodes.leads("a", within: .seconds(20)))
        func join(_ name: String, life: String) throws -> MeshCommand.Result {
            let token = try MeshCommand.run(["token", "a", "--life", life], folder: nodes.folder).output
            if life == "1ms" { usleep(1_100_000) }
            return try MeshCommand.run(
                ["join", name] + token.split { $0.isWhitespace }.map(String.init), folder: nodes.folder)
        }
        let late = try join("late", life: "1ms")
        #expect(late.status == 2 && late.error.contains("this token has expired"), "\(late.error)")
        #expect(!FileManager.default.fileExists(atPath: nodes.path("late")))

        #expect(try join("d", life: "2s").status == 0)
        usleep(3_100_000)
        let refused = try MeshCommand.run(["node", "run", "d", "--segment", "1048576"], folder: nodes.folder)
        #expect(refused.status == 1 && refused.error.contains("put a new token into the folder"), "\(refused.error)")
        #expect(try join("d", life: "1h").output.contains("token replaced"))
        try nodes.start("d")
        defer { nodes.kill("d") }
        let written = try MeshCommand.run(["propose", "d", "put", "colour", "blue"], folder: nodes.folder)
        #expect(written.status == 0, "\(written.error)")

        #expect(nodes.stop("d") == 0)
        let other = try NodeProcesses(["x"])
        #expect(other.leads("x", within: .seconds(20)))
        let token = try MeshCommand.run(["token", "x"], folder: other.folder).output.split { $0.isWhitespace }
        let foreign = try MeshCommand.run(["join", "d"] + token.map(String.init), folder: nodes.folder)
        #expect(foreign.status == 2 && foreign.error.contains("has joined a cluster"), "\(foreign.error)")
        #expect(try join("d", life: "1h").output.contains("token replaced"))
    }

    @Test("A message arrives with its sender, and one to nobody is refused")
    func messages() throws {
        let nodes = try NodeProcesses(["a", "b"])
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(20)) })
        var sender = try ControlClient(folder: nodes.path("a"))
        let nobody = try sender.request("POST", "/messages/n7", Array("hello".utf8))
        #expect(nobody.status == 404 && String(decoding: nobody.body, as: UTF8.self).contains("n7"))
        let reserved = [0xff] + Array("mesh-envelope-1 text".utf8)
        #expect(try sender.request("POST", "/messages", reserved).status == 400)
        #expect(try sender.request("POST", "/messages?envelope", reserved).status == 200)
        let receiver = Process()
        let output = Pipe()
        receiver.executableURL = URL(fileURLWithPath: "/usr/bin/curl")
        receiver.arguments = ["-sN", "--unix-socket", nodes.path("b") + "/control", "http://mesh/messages?follow"]
        receiver.standardOutput = output
        try receiver.run()
        defer { receiver.terminate() }
        // The first ones may come before the receiver listens.
        for _ in 0..<20 {
            #expect(try sender.request("POST", "/messages", Array("hello".utf8)).status == 200)
            usleep(50_000)
        }
        let line = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
        #expect(line.contains("\"text\":\"hello\"") && line.contains("\"path\":[\"n"), "\(line)")
    }
}
