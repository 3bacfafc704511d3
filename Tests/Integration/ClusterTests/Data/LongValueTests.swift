import CommandTestKit
import Foundation
import MeshRuntime
import Testing

@Suite("Values of 8 MiB on real nodes")
struct LongValueTests {
    @Test("A value written at one node is read unchanged at the others, even if the leader is killed meanwhile")
    func values() throws {
        let nodes = try NodeProcesses(["a", "b", "c"], options: ["--election-timeout", "300ms"])
        let leader = try #require(nodes.names.first { nodes.leads($0, within: .seconds(20)) })
        let others = nodes.names.filter { $0 != leader }
        var bytes = [UInt8](repeating: 0, count: 8 << 20)
        for place in bytes.indices { bytes[place] = UInt8.random(in: 0...255) }
        try Data(bytes).write(to: nodes.folder.appendingPathComponent("value"))
        func shell(_ line: String) throws -> Int32 {
            let process = Process()
            process.executableURL = URL(fileURLWithPath: "/bin/sh")
            process.arguments = ["-c", line, MeshCommand.executable.path]
            process.currentDirectoryURL = nodes.folder
            try process.run()
            process.waitUntilExit()
            return process.terminationStatus
        }
        #expect(try shell("\"$0\" propose \(others[0]) put k < value") == 0)
        #expect(try shell("\"$0\" propose \(others[1]) get k | cmp - value") == 0)
        #expect(try shell("\"$0\" set \(others[0]) k < value") == 0)
        #expect(try shell("\"$0\" sync \(others[1]) && \"$0\" get \(others[1]) k | cmp - value") == 0)

        // The leader dies while the chunks are in flight.
        bytes.reverse()
        try Data(bytes).write(to: nodes.folder.appendingPathComponent("value"))
        let writer = Process()
        writer.executableURL = URL(fileURLWithPath: "/bin/sh")
        writer.arguments = ["-c", "\"$0\" propose \(others[0]) put k < value", MeshCommand.executable.path]
        writer.currentDirectoryURL = nodes.folder
        try writer.run()
        usleep(100_000)
        nodes.kill(leader)
        writer.waitUntilExit()
        #expect(writer.terminationStatus == 0)
        #expect(try shell("\"$0\" propose \(others[1]) get k | cmp - value") == 0)
        #expect(try shell("printf x | cat value - | \"$0\" propose \(others[0]) put k 2> refusal") == 2)
        #expect(try shell("grep -q 'limit of 8388608' refusal") == 0)
    }
}
