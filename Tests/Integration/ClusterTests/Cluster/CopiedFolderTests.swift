import CommandTestKit
import Foundation
import Testing

@Suite("A folder that is copied, or has another node's key")
struct CopiedFolderTests {
    @Test(
        "A copy beside its original is refused, and both are reported; a restart is no copy", .serialized,
        arguments: NodeProcesses.rounds)
    func copy(round: Int) throws {
        let nodes = try NodeProcesses(["a", "b", "c"], options: ["--election-timeout", "300ms"])
        func mesh(_ words: String...) throws -> MeshCommand.Result { try MeshCommand.run(words, folder: nodes.folder) }
        func runCopy() throws -> MeshCommand.Result {
            try mesh("node", "run", "copy", "--listen", "127.0.0.1:0", "--http", "off", "--segment", "1048576")
        }
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(20)) })
        #expect(try mesh("propose", "c", "put", "before", "1").status == 0)
        try nodes.copy("c", to: "copy")
        #expect(try mesh("propose", "a", "put", "after", "2").status == 0)

        let refused = try runCopy()
        #expect(refused.status == 1 && refused.error.contains("refused this node as a copy"), "\(refused.error)")
        let errors = try String(contentsOfFile: nodes.path("c") + ".errors", encoding: .utf8)
        #expect(errors.contains("a copy of this node's folder was started elsewhere"), "\(errors)")
        let again = try runCopy()
        #expect(again.status == 2 && again.error.contains("join with a new folder"), "\(again.error)")

        // A restart succeeds the previous process, even without notice from it, and even at restarted peers.
        for name in ["c", "a", "c", "b"] {
            nodes.kill(name)
            try nodes.start(name)
            let read = try mesh("propose", name, "get", "after")
            #expect(read.status == 0 && read.output == "2", "\(name): \(read.error)")
        }
        #expect(nodes.names.allSatisfy { nodes.end(of: $0) == nil })
        // The copy knows nothing of these starts; its record of the refusal is removed with the file.
        nodes.kill("c")
        try FileManager.default.removeItem(atPath: nodes.path("copy") + "/log/node")
        try nodes.start("c")
        #expect(try mesh("propose", "c", "get", "before").output == "1")
        #expect(try runCopy().status == 1)
    }

    @Test(
        "A node that is rolled back to a copy of the same start is not refused, and gets back what the others hold",
        .serialized, arguments: NodeProcesses.rounds)
    func setBack(round: Int) throws {
        let nodes = try NodeProcesses(["a", "b", "c"], options: ["--election-timeout", "300ms"])
        func mesh(_ words: String...) throws -> MeshCommand.Result { try MeshCommand.run(words, folder: nodes.folder) }
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(20)) })
        #expect(try mesh("propose", "c", "put", "before", "1").status == 0)
        try nodes.copy("c", to: "older")
        for number in 1...5 { #expect(try mesh("propose", "c", "put", "after", "\(number)").status == 0) }
        nodes.kill("c")
        try FileManager.default.removeItem(atPath: nodes.path("c"))
        try FileManager.default.moveItem(atPath: nodes.path("older"), toPath: nodes.path("c"))
        try nodes.start("c")
        for name in ["c", "a", "b"] {
            let read = try mesh("propose", name, "get", "after")
            #expect(read.status == 0 && read.output == "5", "\(name): \(read.output) \(read.error)")
        }
        #expect(nodes.names.allSatisfy { nodes.end(of: $0) == nil })
    }

    @Test("A log that belongs to another key is refused with both names", .serialized, arguments: NodeProcesses.rounds)
    func foreignKey(round: Int) throws {
        let nodes = try NodeProcesses(["a", "b"])
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(20)) })
        #expect(nodes.stop("b") == 0)
        let key = nodes.path("b") + "/key"
        try FileManager.default.removeItem(atPath: key)
        try FileManager.default.copyItem(atPath: nodes.path("a") + "/key", toPath: key)
        let refused = try MeshCommand.run(["node", "run", "b"], folder: nodes.folder)
        #expect(refused.status == 2 && refused.error.contains("b/log: this is the log of n"), "\(refused.error)")
    }
}
