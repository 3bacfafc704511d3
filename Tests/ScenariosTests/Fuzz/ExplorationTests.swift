import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("The branches of a run")
struct ExplorationTests {
    private func branches(
        _ kind: ExplorationKind, seed: UInt64, slice: UInt64 = 1_000_000, count: Int = 4
    ) throws -> [Exploration.Branch] {
        let generated = try Scenario.fuzzed(seed: seed, profile: .raft)
        var exploration = Exploration(generated, seed: seed, kind: kind, branches: count)
        while !exploration.advance(events: slice) {}
        return exploration.branches
    }

    @Test("The first branch is the run itself", arguments: ExplorationKind.allCases)
    func first(kind: ExplorationKind) throws {
        let found = try branches(kind, seed: 11, count: 1)
        var run = Run(try Scenario.fuzzed(seed: 11, profile: .raft), seed: 11)
        _ = run.advance()
        #expect(found[0].report.digest == run.report.digest)
        #expect(found[0].report.states == run.report.states)
        #expect(found.count == (kind == .once ? 1 : 2))
    }

    @Test(
        "Each branch is the run of a writable scenario with one line more than its parent",
        arguments: [ExplorationKind.branching, .boundaries])
    func replays(kind: ExplorationKind) throws {
        for seed in [3, 8] as [UInt64] {
            let found = try branches(kind, seed: seed)
            #expect(found.count == 5)
            var digests = Set<UInt64>()
            for branch in found {
                let written = try Scenario.parse(branch.scenario.text)
                var run = Run(written, seed: seed)
                _ = run.advance()
                #expect(run.report.digest == branch.report.digest, "seed \(seed)")
                #expect(run.report.verdict == branch.report.verdict)
                #expect(run.report.states == branch.report.states)
                digests.insert(branch.report.digest.value)
            }
            #expect(digests.count == 5)
            let lines = found.map(\.scenario.timeline.count)
            #expect(lines[1...].allSatisfy { $0 > lines[0] })
        }
    }

    @Test("Advancing in slices of any size changes nothing", arguments: [ExplorationKind.branching, .boundaries])
    func slices(kind: ExplorationKind) throws {
        let whole = try branches(kind, seed: 5)
        let pieces = try branches(kind, seed: 5, slice: 77)
        #expect(whole.map(\.report.digest) == pieces.map(\.report.digest))
        #expect(whole.map(\.scenario.text) == pieces.map(\.scenario.text))
    }

    @Test("Branching continues from states that the run reached to others that it did not")
    func newStates() throws {
        var fresh = 0
        for seed in 1...5 as ClosedRange<UInt64> {
            let found = try branches(.branching, seed: seed)
            let known = Set(found[0].report.states)
            for branch in found.dropFirst() {
                fresh += branch.report.states.filter { !known.contains($0) }.count
                let line = branch.scenario.timeline.last.map { "\($0)" } ?? ""
                #expect(line.contains("reseed"))
            }
        }
        #expect(fresh > 10)
    }

    @Test("Most seeds of a mix are run once, and each in the same way wherever it is run")
    func mix() {
        var counts: [ExplorationKind: Int] = [:]
        for seed in 0..<1_000 as Range<UInt64> { counts[ExplorationPlan.mix.kind(ofSeed: seed), default: 0] += 1 }
        #expect(counts[.once, default: 0] > 500)
        #expect(counts[.branching, default: 0] > 5 && counts[.boundaries, default: 0] > 20)
        #expect(ExplorationPlan.all(.branching).kind(ofSeed: 7) == .branching)
        let explored = (0..<1_000 as Range<UInt64>).count { ExplorationPlan.mix.kind(ofGenerated: $0) != .once }
        #expect((20...60).contains(explored))
        #expect((0..<20).allSatisfy { ExplorationPlan.all(.branching).kind(ofGenerated: $0) == .branching })
    }
}
