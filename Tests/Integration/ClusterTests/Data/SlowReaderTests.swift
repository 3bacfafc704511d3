import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("A slow reader of messages")
struct SlowReaderTests {
    @Test("It is told how many messages it has missed, and the node counts them")
    func missed() throws {
        let nodes = try NodeProcesses(["a", "b"])
        try #require(nodes.names.contains { nodes.leads($0, within: .seconds(60)) })
        var sender = try ControlClient(folder: nodes.path("a"))
        var reader = try ControlClient(folder: nodes.path("b"))
        let folder = nodes.path("a")
        Thread.detachNewThread {
            Thread.sleep(forTimeInterval: 2)
            var client = try? ControlClient(folder: folder)
            _ = try? client?.request("POST", "/messages", Array("first".utf8))
        }
        let total = 8_000
        var (read, missed) = (0, 0)
        try reader.streamLines("/messages?follow") { line in
            let json = try? JSON(parsing: Array(line))
            guard json?["text"]?.string != "first" else {
                for _ in 0..<total { _ = try? sender.request("POST", "/messages", Array(repeating: 97, count: 200)) }
                _ = try? sender.request("POST", "/messages", Array("last".utf8))
                return true
            }
            (read, missed) = (read + 1, missed + (json?["missed"]?.int ?? 0))
            return json?["text"]?.string != "last"
        }
        #expect(missed > 0 && read > 4_096 && read + missed == total + 1)
        var observer = try ControlClient(folder: nodes.path("b"))
        let metrics = String(decoding: try observer.request("GET", "/metrics").body, as: UTF8.self)
        #expect(metrics.contains("mesh_events_lost_total \(missed)\n"))
    }
}
