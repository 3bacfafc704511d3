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

    /// Under most seeds the nodes elect a leader, which tests one line, and are down before the clients start.
    private static let late = """
        scenario "Clients that mostly come too late"
        format 2
        duration 2s
        cluster
          nodes 3
          run raft
        workload kv
          clients 2  rate 30/s  keys 1  from 1s
        timeline
          at 500ms..1500ms  crash all for 2s
        expect
          always raft-safety
          always linearizable

        """

    @Test("Unknown runs pass only within the share, in one process, a merge and a replay")
    func share() throws {
        try Self.inWorkspace { workspace in
            // Clients that went on during the outage would make every run unknown.
            let brief = Self.idle.replacing("20/s", with: "20/s  until 500ms")
            try workspace.write("some.mesh", brief.replacing("at 0s", with: "at 0s..400ms"))
            let line = "some.mesh --seeds 1..12 --explore once"
            for shard in 1...2 { _ = try workspace.fuzz("\(line) --shard \(shard)/2 --out p\(shard)") }
            for line in [line, "merge p1 p2"] {
                let strict = try workspace.fuzz("\(line) --junit out.xml")
                #expect(strict.status == 3 && strict.output.contains("too many runs are unknown"), "\(strict)")
                #expect(try workspace.read("out.xml").contains("of 12 runs are unknown, more than 10%"))
                let lenient = try workspace.fuzz("\(line) --max-unknown 95% --junit out.xml")
                #expect(lenient.status == 0 && lenient.output.contains("the metric has no value"), "\(lenient)")
                #expect(try workspace.read("out.xml").contains(Self.pass))
            }
            for (share, status) in [("10%", 3), ("95%", 0), ("101%", 2)] {
                let words = ["replay", "some.mesh", "--seed", "1..12", "--max-unknown", share]
                #expect(try MeshCommand.run(words, folder: workspace.folder).status == Int32(status))
            }
        }
    }

    @Test("A history that most runs leave untested does not hide behind another line")
    func hiddenLine() throws {
        try Self.inWorkspace { workspace in
            try workspace.write("late.mesh", Self.late)
            for words in [["fuzz", "--explore", "once", "--seeds"], ["replay", "--seed"]] {
                let result = try MeshCommand.run(words + ["1..12", "late.mesh"], folder: workspace.folder)
                #expect(
                    result.status == 3 && result.output.contains("unknown for \"always linearizable\""), "\(result)")
            }
        }
    }

    @Test("Unknown branches are counted apart from unknown runs")
    func branches() throws {
        try Self.inWorkspace { workspace in
            let output = try workspace.fuzz("test.mesh --seeds 1..2 --explore branching").output
            #expect(output.contains(", 2 unknown, ") && output.contains("more branches ("), "\(output)")
        }
    }

    @Test("A regression file that is never decided prevents a pass, in any case and behind a link")
    func regression() throws {
        try Self.inWorkspace { workspace in
            let (files, root) = (FileManager.default, workspace.folder.path)
            for name in ["scenarios/regressions", "more"] {
                try files.createDirectory(atPath: "\(root)/\(name)", withIntermediateDirectories: true)
            }
            try workspace.write("more/IDLE.MESH", Self.idle)
            for link in ["scenarios/regressions/linked", "more/loop"] {
                try files.createSymbolicLink(atPath: "\(root)/\(link)", withDestinationPath: "\(root)/more")
            }
            let result = try workspace.fuzz("good.mesh --seeds 1..1 --max-unknown 100%")
            #expect(result.status == 3)
            #expect(result.output.contains("NEVER DECIDED scenarios/regressions/linked/IDLE.MESH"), "\(result)")
            #expect(try MeshCommand.run(["replay", "scenarios"], folder: workspace.folder).status == 3)
        }
    }

    @Test("A run that reaches its time limit is unknown, and the campaign goes on")
    func runTime() throws {
        try Self.inWorkspace { workspace in
            let endless = Self.late.replacing("duration 2s", with: "duration 100h")
            try workspace.write("long.mesh", endless.replacing("  always linearizable\n", with: ""))
            let result = try workspace.fuzz("long.mesh --seeds 1..2 --jobs 1 --run-time 100ms")
            #expect(result.status == 3 && result.output.contains("TIMED OUT 2 runs"), "\(result)")
        }
    }

    @Test("An open deadline reaches every report, and a usage error leaves no passing report")
    func reports() throws {
        try Self.inWorkspace { workspace in
            let text = """
                scenario "A leader after every crash"
                format 2
                duration 3s
                cluster
                  nodes 3
                  run raft
                timeline
                  at 600ms  crash leader for 500ms
                  at 2500ms  crash all
                expect
                  within 1500ms after crash: one leader

                """
            try workspace.write("open.mesh", text)
            let result = try workspace.fuzz("open.mesh --seeds 1..1 --junit out.xml --out out")
            let junit = try workspace.read("out.xml")
            for report in [result.output, junit, try workspace.fuzz("merge out --json").output] {
                #expect(report.contains("ended before the deadline"), "\(report)")
            }
            #expect(junit.contains(Self.pass))
            #expect(try workspace.fuzz("open.mesh --junit out.xml --no-such-option").status == 2)
            #expect(try workspace.read("out.xml").contains("errors=\"1\""))
            let both = try MeshCommand.run(
                ["replay", "open.mesh", "--output", "--disks", "d"], folder: workspace.folder)
            #expect(both.status == 2 && both.error.contains("--disks and --output cannot be combined"))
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
