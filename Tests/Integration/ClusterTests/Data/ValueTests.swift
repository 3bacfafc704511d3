import CommandTestKit
import Foundation
import Testing

@Suite("Values through the command")
struct ValueTests {
    @Test("Values up to the limit are stored; the error for larger ones states the limit")
    func limits() throws {
        let nodes = try NodeProcesses(["a"])
        #expect(nodes.leads("a", within: .seconds(20)))
        func put(_ count: Int) throws -> MeshCommand.Result {
            let value = String(repeating: "x", count: count)
            return try MeshCommand.run(["propose", "a", "put", "k"], folder: nodes.folder, input: value)
        }
        let largest = try put(8 << 20)
        #expect(largest.status == 0, "\(largest.error)")
        let larger = try put(8 << 20 + 1)
        #expect(larger.status == 2 && larger.error.contains("over the limit of 8388608"), "\(larger.error)")
    }

    @Test("Deleting a key removes a large value whose large successor has expired")
    func replacedChunks() throws {
        let nodes = try NodeProcesses(["a"])
        #expect(nodes.leads("a", within: .seconds(20)))
        let filler = String(repeating: "x", count: 40_000)
        func isInBackup() throws -> Bool {
            #expect(try nodes.mesh("backup", "a", "saved").status == 0)
            let content = try Data(contentsOf: nodes.folder.appendingPathComponent("saved"))
            return content.range(of: Data("secret".utf8)) != nil
        }
        #expect(try nodes.mesh("set", "a", "k", "secret" + filler).status == 0)
        #expect(try isInBackup())
        #expect(try nodes.mesh("set", "a", "k", filler, "--life", "100ms").status == 0)
        try #require(try nodes.eventually { try nodes.mesh("get", "a", "k").status == 1 })
        #expect(try nodes.mesh("set", "a", "k", "--delete").status == 0)
        #expect(try !isInBackup())
    }

    @Test("A swap accepts an expected value of 120,000 bytes that all need escaping")
    func longExpectedValue() throws {
        let nodes = try NodeProcesses(["a"])
        #expect(nodes.leads("a", within: .seconds(20)))
        let old = String(repeating: "é", count: 60_000)
        #expect(try MeshCommand.run(["propose", "a", "put", "k"], folder: nodes.folder, input: old).status == 0)
        let swap = try MeshCommand.run(["propose", "a", "swap", "k", "-", "new"], folder: nodes.folder, input: old)
        #expect(swap.status == 0, "\(swap.error)")
        #expect(try MeshCommand.run(["propose", "a", "get", "k"], folder: nodes.folder).output.hasPrefix("new"))
    }

    @Test(
        "Bytes from standard input come back exactly, from the gossip state and from the store", .serialized,
        arguments: NodeProcesses.rounds)
    func exact(round: Int) throws {
        let nodes = try NodeProcesses(["a"])
        #expect(nodes.leads("a", within: .seconds(20)))
        let script = """
            head -c 100000 /dev/urandom >value
            for write in "set a one -" "set a two" "propose a put one -" "propose a put two"; do
                "$0" $write <value || exit 1
            done
            for read in "get a one" "get a two" "propose a get one" "propose a get two"; do
                "$0" $read | cmp - value || exit 2
            done
            """
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = ["-c", script, MeshCommand.executable.path]
        process.currentDirectoryURL = nodes.folder
        try process.run()
        process.waitUntilExit()
        #expect(process.terminationStatus == 0)
        let both = try MeshCommand.run(["propose", "a", "swap", "one", "-", "-"], folder: nodes.folder, input: "x")
        #expect(both.status == 2 && both.error.contains("only one of the two values"), "\(both.error)")
    }
}
