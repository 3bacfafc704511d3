import CommandTestKit
import Foundation
import Testing

/// Campaigns on the Paxos of `Tests/Commands/GuidedSearch`, which has a mistake behind each of its settings.
@Suite("Guided campaigns, pinned settings and other causes")
final class GuidedFuzzingTests {
    private static let mistakes = ["ignores-values", "counts-duplicates", "forgets-promises", "keeps-old-promise"]

    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")

    init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(at: folder) }

    private func run(_ words: String) throws -> MeshCommand.Result {
        try MeshCommand.run(words.components(separatedBy: " "), folder: folder, program: "guided-search")
    }

    /// Runs a campaign in which all mistakes but these are turned off.
    private func fuzz(_ options: String, allowing allowed: String...) throws -> MeshCommand.Result {
        let pins = Self.mistakes.filter { !allowed.contains($0) }.map { "--set \($0)=off" }
        return try run((["fuzz", options] + pins).joined(separator: " "))
    }

    private func text(_ path: String) throws -> String {
        try String(contentsOf: folder.appendingPathComponent(path), encoding: .utf8)
    }

    private func files(_ path: String) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: folder.appendingPathComponent(path).path).sorted()
    }

    @Test("The corpus and the digest do not depend on the number of jobs, and the next campaign starts from them")
    func corpus() throws {
        let results = try [1, 3].map { try fuzz("--seeds 1+300 --jobs \($0) --corpus c\($0)") }
        #expect(results.allSatisfy { $0.status == 0 }, "\(results[0].output)\(results[0].error)")
        let digests = results.map { $0.output.firstMatch(of: /campaign digest \w+/).map { String($0.output) } }
        #expect(digests[0] != nil && digests[0] == digests[1])
        #expect(try files("c1") == files("c3"))
        let kept = try files("c1").filter { $0.hasSuffix(".mesh") }
        #expect(!kept.contains { $0.contains("reproducers") })
        #expect(try kept.contains { try text("c1/\($0)").contains(/at \S+ +(clog|cut|crash) n\d/) })

        let damaged = try #require(kept.first)
        try Data("nonsense".utf8).write(to: folder.appendingPathComponent("c1/\(damaged)"))
        let next = try fuzz("--seeds 301+60 --corpus c1")
        #expect(next.status == 0 && next.output.contains("regressions: \(kept.count - 1) runs"), "\(next.output)")
        #expect(next.error.contains("has errors and is skipped"))
    }

    @Test("A campaign lists the line that no run can reach, and no line that every run takes")
    func unreachedCode() throws {
        let result = try fuzz("--seeds 1+40 --corpus c")
        let list = try text("c/" + #require(try files("c").first { $0.hasSuffix("unreached.txt") }, "\(result.output)"))
        #expect(list.contains(/Paxos.swift:\d+: voters.removeAll/) && !list.contains("outbox."), "\(list)")
    }

    @Test("A failure of a mutated scenario has a file that replays it")
    func reproducer() throws {
        let options = "--shrink-budget 0 --corpus c --set ignores-values=on"
        _ = try fuzz("--seeds 1+128 \(options)", allowing: "ignores-values")
        // Half of the seeds mutate a scenario of the corpus, and some of those fail.
        var found: Substring?
        for seed in 200...400 where found == nil {
            let result = try fuzz("--seeds \(seed)+1 \(options)", allowing: "ignores-values")
            found = result.output.firstMatch(of: /reproduce with: guided-search (replay \S+reproducers\S+)/)?.1
        }
        let replay = try run(String(#require(found)))
        #expect(replay.status == 1 && replay.output.contains("are chosen"), "\(replay.output)")
    }

    @Test("Shrinking keeps the pinned settings, and a rare cause is reported beside a frequent one")
    func otherCauses() throws {
        let result = try fuzz(
            "--seeds 260+60 --explore once --shrink-budget 600 --shrink-time 10min --out o",
            allowing: "ignores-values", "counts-duplicates")
        #expect(result.status == 1 && result.output.contains("also fails without"), "\(result.output)")
        let shrunk = try files("o").filter { $0.contains("/shrunk") }.map { try text("o/\($0)") }
        #expect(shrunk.allSatisfy { $0.contains("forgets-promises off") })
        for (mistake, other) in [("ignores-values", "counts-duplicates"), ("counts-duplicates", "ignores-values")] {
            #expect(shrunk.contains { $0.contains("\(mistake) on") && !$0.contains("\(other) on") }, "\(shrunk)")
        }
        for scenario in shrunk {
            let fixed = Self.mistakes.reduce(scenario) { $0.replacing("\($1) on", with: "\($1) off") }
            try fixed.write(to: folder.appendingPathComponent("fixed.mesh"), atomically: true, encoding: .utf8)
            let replay = try run("replay fixed.mesh")
            #expect(replay.status == 0, "\(fixed)\(replay.output)")
        }
    }

    @Test("A pinned setting of a built-in protocol selects the scenarios that have it")
    func builtInSetting() throws {
        for seed in 1...4 {
            let result = try run("fuzz --profile all --set raft.pre-vote=off --effective --seeds \(seed)")
            #expect(result.output.contains("pre-vote off"), "\(result.output)\(result.error)")
        }
    }

    @Test(
        "Invalid options are rejected with a reason",
        arguments: [
            ("--set ignore-values=on", "ignores-values"), ("--set ignores-values", "not a setting with a value"),
            ("--set ignores-values=7ms", "--set ignores-values=7ms"), ("--set a=1 --set a=2", "twice"),
            ("--corpus c --shard 1/2", "does not work with --shard"), ("--corpus /dev/null", "/dev/null"),
            ("some.mesh --set a=1", "does not apply to scenario files"),
        ])
    func refusals(options: String, reason: String) throws {
        let result = try run("fuzz \(options)")
        #expect(result.status == 2 && result.error.contains(reason), "\(result.error)")
    }
}
