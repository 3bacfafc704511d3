import CommandTestKit
import Foundation
import Testing

@Suite("mesh fuzz merge")
struct FuzzMergeTests {
    /// A scenario that fails with some seeds, in two ways, and holds with others.
    private static let flaky = """
        scenario "Fails now and then"
        about "For the tests of the command."
        duration 2s

        cluster
          nodes 3
          run raft

        timeline
          at 1s..2500ms  crash leader

        expect
          leader changes == 0
          at end: leader is n1
          sometimes leader elected
          sometimes snapshot taken

        """

    /// A folder with a scenario and no regression corpus.
    private struct Workspace {
        let folder: URL
        var scenario: String { folder.path + "/flaky.mesh" }

        func mesh(_ arguments: String...) throws -> MeshCommand.Result {
            try MeshCommand.run(["fuzz"] + arguments, folder: folder)
        }

        func json(_ arguments: String...) throws -> [String: Any] {
            let result = try MeshCommand.run(["fuzz"] + arguments + ["--json"], folder: folder)
            let object = try JSONSerialization.jsonObject(with: Data(result.output.utf8))
            return try #require(object as? [String: Any], "\(result.error)")
        }

        func text(_ path: String) throws -> String {
            try String(contentsOf: folder.appendingPathComponent(path), encoding: .utf8)
        }

        func write(_ text: String, to path: String) throws {
            let url = folder.appendingPathComponent(path)
            try FileManager.default.createDirectory(
                at: url.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: url)
        }

        func names(_ path: String) throws -> [String] {
            try FileManager.default.contentsOfDirectory(atPath: folder.path + "/" + path).sorted()
        }

        /// The record of a shard as if its process had been killed after some of its runs.
        func cut(_ path: String, runs: Int, of whole: Int) throws {
            var record = try text(path + "/campaign.json")
            for (old, new) in [("\(whole - 1)\n", "\(runs - 1)\n"), ("\"runs\" : \(whole),", "\"runs\" : \(runs),")] {
                #expect(record.contains(old))
                record = record.replacing(old, with: new)
            }
            try write(
                record.replacing("\"is_complete\" : true", with: "\"is_complete\" : false"), to: path + "/campaign.json"
            )
        }
    }

    private static func inPlace(_ body: (Workspace) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let workspace = Workspace(folder: folder)
        try workspace.write(flaky, to: "flaky.mesh")
        try body(workspace)
    }

    @Test("The union of the shards is the single run: digest, runs, marks, failures with their first seeds")
    func union() throws {
        try Self.inPlace { workspace in
            let whole = try workspace.json("flaky.mesh", "--seeds", "1..14", "--shrink-budget", "3", "--out", "whole")
            #expect(try #require(whole["failures"] as? [[String: Any]]).count >= 2)
            for shard in 1...3 {
                _ = try workspace.json(
                    "flaky.mesh", "--seeds", "1..14", "--shrink-budget", "3", "--shard", "\(shard)/3", "--out",
                    "parts/\(shard)")
            }
            let merged = try workspace.json("merge", "parts", "--out", "merged")
            for key in ["campaign_digest", "complete"] { #expect(merged[key] as? String == whole[key] as? String) }
            for key in ["runs", "broken", "undecided", "run_twice", "events", "simulated_ns", "first_seed", "states"] {
                #expect(merged[key] as? Int == whole[key] as? Int, "\(key)")
            }
            for (list, keys) in [
                ("failures", ["signature", "text", "seed", "runs", "digest", "file", "shrunk"]),
                ("marks", ["text", "count", "runs", "asked"]),
            ] {
                let left = try #require(merged[list] as? [[String: Any]])
                let right = try #require(whole[list] as? [[String: Any]])
                #expect(left.count == right.count)
                for (left, right) in zip(left, right) {
                    for key in keys { #expect("\(left[key] ?? "")" == "\(right[key] ?? "")", "\(list) \(key)") }
                }
            }
            // Every distinct failure has one folder, whose report names the new path.
            #expect(try workspace.names("merged") == workspace.names("whole"))
            for name in try workspace.names("merged") where name.hasPrefix("expectation-") {
                #expect(try workspace.names("merged/" + name) == workspace.names("whole/" + name))
                #expect(
                    try workspace.text("merged/\(name)/report.txt").contains("mesh replay merged/\(name)/shrunk.mesh"))
            }
            // The merged record is a record as well.
            let again = try workspace.mesh("merge", "merged", "parts/2", "--junit", "j.xml")
            #expect(again.status == 1)
            #expect(again.error.contains("parts/2: omitted, because merged has all of its"))
            #expect(again.output.contains("campaign digest \(whole["campaign_digest"] ?? "")"))
            #expect(try workspace.text("j.xml").contains(">mesh replay merged/expectation-"))
        }
    }

    @Test("A retried shard is counted once, a missing one is named, and two that overlap are refused")
    func overlaps() throws {
        try Self.inPlace { workspace in
            try workspace.write(goodScenario, to: "good.mesh")
            for shard in 1...2 {
                _ = try workspace.mesh(
                    "good.mesh", "--seeds", "1..9", "--shard", "\(shard)/2", "--out", "part-\(shard)")
            }
            let whole = try workspace.json("good.mesh", "--seeds", "1..9")
            _ = try workspace.mesh("good.mesh", "--seeds", "1..9", "--shard", "2/2", "--out", "tried")
            try workspace.cut("tried", runs: 2, of: 4)
            let merged = try workspace.mesh("merge", "part-1", "tried", "part-2")
            #expect(merged.status == 0, "\(merged.output)\(merged.error)")
            #expect(merged.error.contains("tried: omitted, because part-2 has all of its 2 runs"))
            #expect(merged.output.contains("campaign digest \(whole["campaign_digest"] ?? "")"))
            #expect(merged.output.contains("merged: 2 of 2 shards"))

            let missing = try workspace.mesh("merge", "part-1")
            #expect(missing.status == 3)
            #expect(missing.output.contains("missing: shard 2/2 is missing"))
            #expect(missing.output.contains("runs are missing: nothing failed: 5 runs"))
            let partial = try workspace.mesh("merge", "part-1", "tried")
            #expect(partial.status == 3)
            #expect(partial.output.contains("shard 2/2 lacks 2 of 4 runs, from seed 6 on"))

            // A record of runs 2 to 3 and one of runs 0 to 2 have one in common.
            try workspace.write(try workspace.text("part-2/campaign.json"), to: "late/campaign.json")
            try workspace.cut("late", runs: 3, of: 4)
            try workspace.cut("part-2", runs: 3, of: 4)
            let record = try workspace.text("late/campaign.json").replacing(
                "          0,\n          2\n", with: "          1,\n          3\n")
            try workspace.write(record, to: "late/campaign.json")
            let twice = try workspace.mesh("merge", "part-1", "part-2", "late")
            #expect(twice.status == 2)
            #expect(twice.error.contains("overlap: 2 runs are in both"))
        }
    }

    @Test("Records of other campaigns, builds and versions, and damaged ones, are refused with a hint")
    func refused() throws {
        try Self.inPlace { workspace in
            try workspace.write(goodScenario, to: "good.mesh")
            _ = try workspace.mesh("good.mesh", "--seeds", "1..4", "--shard", "1/2", "--out", "one")
            _ = try workspace.mesh("good.mesh", "--seeds", "1..4", "--shard", "2/2", "--out", "two")
            let intact = try workspace.text("two/campaign.json")
            let build = try #require(intact.split(separator: "\n").first { $0.contains("\"build\"") })
            let changed: [(old: String, new: String, complaint: String)] = [
                ("\"first_seed\" : 1", "\"first_seed\" : 2", "belong to different campaigns: first seeds 1 and 2"),
                ("\"shards\" : 2", "\"shards\" : 3", "damaged: 2 places"),
                ("good.mesh ", "good.mesh 1", "different files"),
                ("\"version\" : 2", "\"version\" : 3", "was written by a newer mesh"),
                ("mesh-campaign", "mess-campaign", "not the record of a campaign"),
                ("\"plan\"", "\"plane\"", "damaged"),
                ("\"undecided\" : 0", "\"undecided\" : 99", "are inconsistent"),
                (String(build), "  \"build\" : \"0\",", "different builds"),
            ]
            for (old, new, errorText) in changed {
                #expect(intact.contains(old))
                let text = intact.replacing(old, with: new)
                try workspace.write(text, to: "two/campaign.json")
                let result = try workspace.mesh("merge", "one", "two")
                if old == "\"shards\" : 2" {
                    #expect(result.status == 2)
                } else {
                    #expect(result.status == 2 && result.error.contains(errorText), "\(new): \(result.error)")
                }
                #expect(result.error.split(separator: "\n").count >= 2, "there is no way out: \(result.error)")
            }
            let any = try workspace.mesh("merge", "one", "two", "--any-build")
            #expect(any.status == 0)
            // Every truncation of a record is refused or read, never a trap.
            for length in stride(from: 0, to: intact.utf8.count - 1, by: 97) {
                try workspace.write(String(intact.prefix(length)), to: "two/campaign.json")
                let result = try workspace.mesh("merge", "one", "two")
                #expect(result.status == 2 && result.error.contains("two/campaign.json"))
            }
            let none = try workspace.mesh("merge", "nowhere")
            #expect(none.status == 2 && none.error.contains("nowhere"))
            #expect(try workspace.mesh("merge").status == 2)
        }
    }

    @Test("A record keeps its released layout, tolerates other tools' edits, and names a damaged field")
    func recordFormat() throws {
        try Self.inPlace { workspace in
            try workspace.write(goodScenario, to: "good.mesh")
            _ = try workspace.mesh("good.mesh", "--seeds", "1..2", "--out", "one")
            let intact = try workspace.text("one/campaign.json")
            #expect(intact.hasPrefix("{\n  \"build\" : \"") && intact.hasSuffix(",\n  \"version\" : 2\n}\n"))
            #expect(intact.contains("\n  \"leaks\" : [\n\n  ],\n") && !intact.contains("\"profile\""))

            let edited = intact.replacing("\"shards\" : 1", with: "\"shards\" : 1.0, \"extra\" : [0.5],")
                .replacing("\"first_seed\" : 1,", with: "\"first_seed\" : 9007199254740993,")
            try workspace.write("\u{feff}" + edited, to: "one/campaign.json")
            #expect(try workspace.mesh("merge", "one", "--out", "merged").status == 0)
            #expect(try workspace.text("merged/campaign.json").contains("\"first_seed\" : 9007199254740993,"))

            for (old, new, errorText) in [
                ("\"first_seed\"", "\"seed\"", "plan.first_seed: the field is missing"),
                ("\"shards\" : 1", "\"shards\" : 1.5", "plan.shards: expected an integer"),
                ("\"is_complete\" : true", "\"is_complete\" : 1", "parts.0.is_complete: expected true or false"),
            ] {
                try workspace.write(intact.replacing(old, with: new), to: "one/campaign.json")
                let result = try workspace.mesh("merge", "one")
                #expect(result.status == 2 && result.error.contains(errorText), "\(new): \(result.error)")
            }
        }
    }

    @Test("--shard auto reads the variables of Slurm and Kubernetes, and names them if none is set")
    func automatic() throws {
        try Self.inPlace { workspace in
            try workspace.write(goodScenario, to: "good.mesh")
            func run(_ environment: [String: String]) throws -> MeshCommand.Result {
                try MeshCommand.run(
                    ["fuzz", "good.mesh", "--seeds", "1..7", "--shard", "auto", "--json"], environment: environment,
                    folder: workspace.folder)
            }
            let good: [([String: String], Int)] = [
                (["SLURM_ARRAY_TASK_ID": "0", "SLURM_ARRAY_TASK_MIN": "0", "SLURM_ARRAY_TASK_COUNT": "3"], 3),
                (["SLURM_ARRAY_TASK_ID": "2", "SLURM_ARRAY_TASK_MAX": "2", "SLURM_ARRAY_TASK_COUNT": "3"], 2),
                (
                    [
                        "SLURM_ARRAY_TASK_ID": "4", "SLURM_ARRAY_TASK_MAX": "8", "SLURM_ARRAY_TASK_COUNT": "3",
                        "SLURM_ARRAY_TASK_STEP": "4",
                    ], 2
                ),
                (["SLURM_ARRAY_TASK_ID": "3", "SLURM_ARRAY_TASK_COUNT": "1", "MESH_SHARDS": "4"], 1),
                (["JOB_COMPLETION_INDEX": "0", "MESH_SHARDS": "2"], 4),
            ]
            for (environment, runs) in good {
                let result = try run(environment)
                #expect(result.output.contains("\"runs\":\(runs),"), "\(environment): \(result.output)\(result.error)")
            }
            let wrong: [([String: String], String)] = [
                ([:], "neither SLURM_ARRAY_TASK_ID nor JOB_COMPLETION_INDEX"),
                (["JOB_COMPLETION_INDEX": "1"], "MESH_SHARDS is not"),
                (["JOB_COMPLETION_INDEX": "2", "MESH_SHARDS": "2"], "shard 3 of 2"),
                (["SLURM_ARRAY_TASK_ID": "x", "SLURM_ARRAY_TASK_COUNT": "2"], "not a number"),
                (["SLURM_ARRAY_TASK_ID": "1"], "is unknown"),
                (
                    ["SLURM_ARRAY_TASK_ID": "5", "SLURM_ARRAY_TASK_MIN": "5", "SLURM_ARRAY_TASK_COUNT": "3"],
                    "may be a part of a campaign"
                ),
                (
                    ["SLURM_ARRAY_TASK_ID": "0", "SLURM_ARRAY_TASK_MAX": "9", "SLURM_ARRAY_TASK_COUNT": "2"],
                    "may be a part of a campaign"
                ),
            ]
            for (environment, errorText) in wrong {
                let result = try run(environment)
                #expect(result.status == 2 && result.error.contains(errorText), "\(environment): \(result.error)")
            }
        }
    }

    /// Kills a campaign as soon as its record has runs.
    ///
    /// - Returns: Whether it was killed midway; a campaign that finished first leaves nothing.
    private static func killed(_ arguments: [String], in workspace: Workspace) throws -> Bool {
        let process = Process()
        process.executableURL = MeshCommand.executable
        process.arguments = arguments
        process.currentDirectoryURL = workspace.folder
        process.standardOutput = Pipe()
        try process.run()
        while process.isRunning {
            Thread.sleep(forTimeInterval: 0.05)
            let record = (try? workspace.text("out/campaign.json")).map { Data($0.utf8) } ?? Data()
            let object = try? JSONSerialization.jsonObject(with: record) as? [String: Any]
            if let campaign = object?["campaign"] as? [String: Any], campaign["runs"] as? Int ?? 0 > 0 { break }
        }
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
        if try workspace.json("merge", "out")["complete"] as? String == "no" { return true }
        try FileManager.default.removeItem(at: workspace.folder.appendingPathComponent("out"))
        return false
    }

    @Test("--resume continues a killed campaign from its record, to the result of an uninterrupted one")
    func resumed() throws {
        try Self.inPlace { workspace in
            try workspace.write(goodScenario.replacing("duration 3s", with: "duration 20s"), to: "good.mesh")
            // A fast build finishes a few runs before it writes its first record, so retry with more runs.
            var runs = 5
            var arguments: [String] = []
            var isKilled = false
            while !isKilled, runs < 10_000 {
                runs *= 4
                arguments = [
                    "fuzz", "good.mesh", "--explore", "once", "--seeds", "1..\(runs)", "--jobs", "1", "--out", "out",
                ]
                isKilled = try Self.killed(arguments, in: workspace)
            }
            try #require(isKilled)
            let before = try #require(try workspace.json("merge", "out")["runs"] as? Int)
            #expect(before > 0 && before < runs)
            let resumed = try MeshCommand.run(arguments + ["--resume", "--json"], folder: workspace.folder)
            let object = try #require(
                try JSONSerialization.jsonObject(with: Data(resumed.output.utf8)) as? [String: Any], "\(resumed.error)")
            #expect(object["runs"] as? Int == runs)
            let whole = try workspace.json("good.mesh", "--explore", "once", "--seeds", "1..\(runs)")
            #expect(object["campaign_digest"] as? String == whole["campaign_digest"] as? String)
            #expect(object["events"] as? Int == whole["events"] as? Int)
            // Completed runs are not repeated, and a different campaign is not resumed.
            let again = try MeshCommand.run(arguments + ["--resume"], folder: workspace.folder)
            #expect(again.output.contains("campaign digest \(whole["campaign_digest"] ?? "")"))
            let other = try workspace.mesh(
                "--profile", "gossip", "--explore", "once", "--seeds", "1..20", "--out", "out",
                "--resume")
            #expect(other.status == 2 && other.error.contains("another campaign"))
        }
    }
}
