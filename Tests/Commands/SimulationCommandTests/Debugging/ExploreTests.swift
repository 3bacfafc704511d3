import CommandTestKit
import Foundation
import Testing

@Suite("mesh explore")
struct ExploreCommandTests {
    private static let raft = "scenario \"Raft\"\nformat 2\ncluster\n nodes 2\n run raft\nexpect\n always raft-safety\n"

    private func starter(_ arguments: String..., input: String? = nil) throws -> MeshCommand.Result {
        let folder = MeshCommand.root.appendingPathComponent("Sources/Harness/Swift/Starter")
        return try MeshCommand.run(arguments, folder: folder, input: input, program: "starter")
    }

    @Test("The counterexample to a custom protocol replays, draws and debugs")
    func counterexample() throws {
        try MeshCommand.withFile("") { path in
            let found = try starter("explore", "scenarios/crashes.mesh", "-o", path)
            #expect(found.status == 1)
            #expect(found.output.contains("a shortest counterexample has 4 steps"))
            #expect(found.output.contains("crash n1 losing unsynced"))
            let replay = try starter("replay", path)
            #expect(replay.status == 1)
            #expect(replay.output.contains("and nothing explains"))
            #expect(try starter("view", path, "-o", path + ".html").status == 0)
            #expect(try starter("explore", path, "-o", path).error.contains("would replace"))
            #expect(try String(contentsOfFile: path + ".html", encoding: .utf8).contains("losing unsynced"))
            #expect(try starter("debug", path, input: "step 4\nquit\n").output.contains("put"))
        }
    }

    @Test("A pass states its bounds and its states, and a search that runs out of time is unknown")
    func verdicts() throws {
        try MeshCommand.withFile(Self.raft) { path in
            let held = try MeshCommand.run("explore", path, "--timeouts", "1")
            #expect(held.status == 0)
            #expect(held.output.contains("no violation within these bounds: 2 nodes, 0 requests, 1 timeout, 0 crashes"))
            #expect(held.output.contains(" states, "))
            let stopped = try MeshCommand.run("explore", path, "--timeouts", "unlimited", "--time", "10ms")
            #expect(stopped.status == 3)
            #expect(stopped.output.contains("the search was stopped"))
        }
    }

    @Test(
        "Invalid options are rejected with a reason",
        arguments: [
            ("--crashes", "unlimited", "whole number"), ("--timeouts", "300", "between 0 and 255"),
            ("--memory", "5", "not an amount of memory"), ("--symmetric", "all", "not a list of nodes"),
            ("--symmetric", "n1..n2", "not symmetric"), ("--requests", "1", "need a \"workload\""),
        ])
    func invalid(option: String, value: String, reason: String) throws {
        try MeshCommand.withFile(Self.raft) { path in
            let result = try MeshCommand.run("explore", path, option, value)
            #expect(result.status == 2)
            #expect(result.error.contains(reason))
        }
    }
}
