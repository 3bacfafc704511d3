import CommandTestKit
import Foundation
import MeshControl
import MeshRuntime
import Testing

@Suite("A damaged channel of a real node")
struct DamagedChannelTests {
    @Test("Every status shows a loss that no peer can repair, until the operator accepts it")
    func visible() throws {
        let nodes = try NodeProcesses(["a"], options: ["--patience", "1s"])
        func mesh(_ arguments: String...) throws -> (status: Int32, text: String) {
            let result = try MeshCommand.run(arguments, folder: nodes.folder)
            return (result.status, result.output + result.error)
        }
        func get(_ path: String) throws -> (status: Int, text: String) {
            var client = try ControlClient(folder: nodes.path("a"))
            let answer = try client.request("GET", path)
            return (answer.status, String(decoding: answer.body, as: UTF8.self))
        }
        try #require(nodes.leads("a", within: .seconds(60)))
        #expect(try mesh("channel", "append", "a", "chat", "lines", "hello").status == 0)
        nodes.kill("a")
        try FileManager.default.removeItem(atPath: nodes.path("a/log/channels"))
        try nodes.start("a")
        try #require(nodes.leads("a", within: .seconds(60)))
        let damage = "channel chat is damaged"
        let results = try [
            mesh("channel", "status", "a"), mesh("sync", "a"), mesh("status", "a"),
            mesh("channel", "watch", "a", "chat", "lines"), mesh("channel", "append", "a", "chat", "lines", "again"),
        ]
        for result in results { #expect(result.status != 0 && result.text.contains(damage), "\(result)") }
        #expect(try get("/health").status == 503 && get("/health").text.contains(damage))
        #expect(try get("/metrics").text.contains("channel-damaged"))
        #expect(try String(contentsOfFile: nodes.path("a.errors"), encoding: .utf8).contains(damage))
        #expect(try mesh("channel", "accept-loss", "a", "chat").status == 0)
        #expect(try mesh("sync", "a").status == 0 && get("/health").status == 200)
        #expect(try mesh("sync", "a", "--peer", "n7").text.contains("n7"))
    }
}
