import CommandTestKit
import Foundation
import Testing

@Suite("mesh fuzz with unknown verdicts")
struct FuzzUnknownTests {
    /// A system that does nothing, so that no run has a latency to check.
    private static let idle = """
        scenario "Nothing runs"
        format 2
        duration 2s
        cluster
          nodes 3
          run raft
        workload kv
          clients 2  rate 20/s
        timeline
          at 0s  crash all
        expect
          p99 commit latency <= 1s

        """

    /// A folder with `test.mesh`, which is never decided, and `good.mesh`, which holds.
    private struct Workspace {
        var folder: URL

        func fuzz(_ line: String) throws -> MeshCommand.Result {
            try MeshCommand.run(["fuzz"] + line.split(separator: " ").map(String.init), folder: folder)
        }

        func read(_ name: String) throws -> String {
            try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
        }

        func write(_ name: String, _ text: String) throws {
            try Data(text.utf8).write(to: folder.appendingPathComponent(name))
        }
    }

    private static let pass = "name=\"no promise breaks\" time=\"0\"/>"

    private static func inWorkspace(_ body: (Workspace) throws -> Void) throws {
        try MeshCommand.withFile(idle) { path in
            let workspace = Workspace(folder: URL(fileURLWithPath: path).deletingLastPathComponent())
            try workspace.write("good.mesh", goodScenario)
            try body(workspace)
        }
    }

    private static func object(_ text: String) throws -> [String: Any] {
        try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any])
    }

    @Test("A system that does nothing has status 3, with the seed and the reason in every report and after --resume")
    func neverDecided() throws {
        try Self.inWorkspace { workspace in
            let line = "test.mesh --seeds 3..6 --explore once --out out --junit out.xml --resume"
            let result = try workspace.fuzz(line)
            let reason = "4 runs, first test.mesh, seed 3: "
            #expect(result.status == 3, "\(result.error)")
            #expect(result.output.contains("no run was decided: 4 runs") && !result.output.contains("nothing failed"))
            #expect(result.output.contains(reason) && result.output.contains("the metric has no value"))
            let junit = try workspace.read("out.xml")
            #expect(junit.contains("errors=\"1\"") && junit.contains(reason) && !junit.contains(Self.pass))
            let resumed = try workspace.fuzz(line + " --json")
            let json = try Self.object(resumed.output)
            #expect(resumed.status == 3 && json["verdict"] as? String == "unknown")
            let group = try #require((json["unknown_reasons"] as? [[String: Any]])?.first)
            #expect(group["seed"] as? Int == 3 && group["runs"] as? Int == 4)
        }
    }

    @Test("One file that is never decided gives status 3, in one process and in a merge")
    func perFile() throws {
        try Self.inWorkspace { workspace in
            let line = "good.mesh test.mesh --seeds 1..3 --explore once"
            for shard in 1...3 { #expect(try workspace.fuzz("\(line) --shard \(shard)/3 --out p\(shard)").status == 0) }
            for result in [try workspace.fuzz(line), try workspace.fuzz("merge p1 p2 p3")] {
                #expect(result.status == 3 && result.output.contains("NEVER DECIDED test.mesh"), "\(result.output)")
                #expect(result.output.contains("3 runs, first test.mesh, seed 1: "))
                #expect(!result.output.contains("NEVER DECIDED good.mesh"))
            }
        }
    }

    @Test("A campaign with held and unknown runs passes and reports the unknown ones")
    func mixed() throws {
        try Self.inWorkspace { workspace in
            try workspace.write("some.mesh", Self.idle.replacing("at 0s", with: "at 0s..600ms"))
            let result = try workspace.fuzz("some.mesh --seeds 1..30 --explore once --junit out.xml")
            #expect(result.status == 0 && result.output.contains("the metric has no value"), "\(result.output)")
            #expect(try workspace.read("out.xml").contains(Self.pass))
        }
    }

    @Test("An empty shard has status 0 and no passing test; its merge has status 3 until a run is decided")
    func emptyShard() throws {
        try Self.inWorkspace { workspace in
            let empty = try workspace.fuzz("good.mesh --seeds 1..1 --shard 2/2 --out p2 --junit out.xml")
            #expect(empty.status == 0 && empty.output.contains("this shard has no runs"))
            #expect(try !workspace.read("out.xml").contains(Self.pass))
            let none = try workspace.fuzz("merge p2")
            #expect(none.status == 3 && none.output.contains("no run was made"))
            #expect(try workspace.fuzz("good.mesh --seeds 1..1 --shard 1/2 --out p1").status == 0)
            #expect(try workspace.fuzz("merge p1 p2").status == 0)
            let record = try workspace.read("p1/campaign.json")
            #expect(!record.contains("never_decided") && !record.contains("unknown_reasons"))
        }
    }

    @Test("A record without the optional fields is read, and has status 3 if all its runs are unknown")
    func olderRecord() throws {
        try Self.inWorkspace { workspace in
            _ = try workspace.fuzz("test.mesh --seeds 1..2 --explore once --out out")
            let record = try workspace.read("out/campaign.json")
            try workspace.write(
                "out/campaign.json",
                record.replacing("never_decided", with: "other").replacing("unknown_reasons", with: "other"))
            let result = try workspace.fuzz("merge out")
            #expect(result.status == 3 && result.output.contains("2 runs whose reasons are not listed"))
        }
    }
}
