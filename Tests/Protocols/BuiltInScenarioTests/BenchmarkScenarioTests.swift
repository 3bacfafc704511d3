import Foundation
import MeshCore
import Scenarios
import ScenariosTests
import Simulator
import OverlaySimulation
import Testing

@Suite("The scenarios of the benchmarks")
struct BenchmarkScenarioTests {
    private static let folder = ScenarioFiles.root.appendingPathComponent("Benchmarks")

    /// Every scenario file, except those in build folders.
    private static let names: [String] = {
        let files = FileManager.default.enumerator(
            at: folder, includingPropertiesForKeys: nil, options: .skipsHiddenFiles)
        let paths = files?.compactMap { ($0 as? URL)?.path } ?? []
        return paths.filter { $0.hasSuffix(".mesh") }.map { $0.components(separatedBy: "/Benchmarks/").last ?? $0 }
            // Those need the protocols of their own package.
            .filter { !$0.hasPrefix("papers/") }.sorted()
    }()

    /// Replacements that make a scenario cheap enough for every test run.
    private static let reductions = [
        "scale/gossip-halves-1000.mesh": [
            ("nodes 1000", "nodes 10"), ("{n1..n500} | {n501..n1000}", "{n1..n5} | {n6..n10}"), ("660s", "120s"),
            ("690s", "190s"),
            // Fewer nodes probe the other half less often.
            ("within 5s", "within 60s"),
        ],
        "vopr/performance.mesh": [("260s", "20s"), ("268s", "28s")],
    ]

    @Test("The scenario files are found")
    func found() {
        #expect(Self.names.contains("vopr/lite-long.mesh") && Set(Self.reductions.keys).isSubset(of: Self.names))
    }

    @Test("Every scenario holds", arguments: names)
    func holds(name: String) throws {
        var text = try String(contentsOf: Self.folder.appendingPathComponent(name), encoding: .utf8)
        for (old, new) in Self.reductions[name] ?? [] {
            try #require(text.contains(old))
            text = text.replacing(old, with: new)
        }
        if text.contains("run overlay") { return try expectHeld(text, SimulatedOverlayNode.self) }
        try expectHeld(text, MeshSubject.self)
    }

    private func expectHeld<Tested: Subject>(_ text: String, _: Tested.Type) throws {
        // With this seed, lite-long.mesh has a damaged disk and a loss rate near its maximum.
        var run = BasicRun<Tested>(try Scenario.parse(Array(text.utf8), knowing: Tested.vocabulary), seed: 8)
        while !run.advance(events: 10_000) {}
        #expect(run.report.verdictOfTestedLines == .held, "\(run.report.outcomes.map { $0.result })")
    }
}
