import CommandTestKit
import Foundation
import Testing

@Suite("mesh crash-matrix")
struct CrashMatrixCommandTests {
    @Test("Every part reports how many points it tried and how many were refused, and the exit status is 0")
    func holds() throws {
        let result = try MeshCommand.run(["crash-matrix", "--points", "40", "--seed", "3"])
        #expect(result.status == 0)
        let lines = result.output.split(separator: "\n")
        #expect(lines.count == 11)
        #expect(lines.first == "held  the log: 40 points, 0 refusals")
        #expect(lines[1].hasPrefix("held  the log under rot: 40 points, "))
        #expect(lines[4] == "held  the log on a full disk: 40 points, 0 refusals")
        #expect(lines[5] == "held  the log on reused files: 40 points, 0 refusals")
        #expect(lines[6].hasPrefix("held  the log with a truncated file: 40 points, "))
        #expect(lines[7] == "held  three Raft nodes: 40 points, 0 refusals")
        #expect(lines[8].hasPrefix("held  three Raft nodes under rot: 40 points, "))
        #expect(lines[10].hasPrefix("280 points, "))
        #expect(result.error.isEmpty)
    }

    @Test(
        "Wrong calls are refused with a hint",
        arguments: [
            (["--points", "0"], "whole number of at least 1"),
            (["--only", "disk"], "choose from log, rot, cut, full, recycled, raft and raft-rot"),
            (["FILE"], "takes no files"),
        ])
    func wrongCalls(arguments: [String], text: String) throws {
        let result = try MeshCommand.run(["crash-matrix"] + arguments)
        #expect(result.status == 2)
        #expect(result.error.contains(text))
    }
}
