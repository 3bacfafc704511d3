import CPresentRun
import FaultSearch
public import MeshCore
public import Scenarios
public import Testing
import TrapHandling

/// Runs generated scenarios in a test, and records an issue for each distinct failure.
///
/// ```swift
/// @Test("No generated scenario breaks agreement")
/// func agreement() throws { try fuzz(Paxos.self, seeds: 1...200, settings: ["durable-promises=on"]) }
/// ```
///
/// The scenarios are those of `mesh fuzz --seeds RANGE`, with their branches. Failures are distinct if their
/// `FailureSignature` is; each is shrunk and attached as by ``simulate(_:_:seeds:maxUnknown:sourceLocation:)``, and
/// the fifth ends the campaign. It is also an issue if too many runs are unknown, or if none tests some property or
/// satisfies some `sometimes`.
///
/// - Parameters:
///   - subject: The system under test, or `MeshSubject` for the built-in protocols.
///   - settings: Settings that every scenario has, as `NAME=VALUE`. The others are randomized.
///   - maxUnknown: The share of the runs that may be unknown, as with `--max-unknown`.
/// - Throws: The reason why `settings` are invalid.
public func fuzz<Tested: Subject>(
    _ subject: Tested.Type, seeds: ClosedRange<UInt64> = 1...100, settings: [String] = [], maxUnknown: Ratio? = nil,
    sourceLocation: SourceLocation = #_sourceLocation
) throws {
    TrapHandling.install()
    let pinned = try settings.isEmpty ? nil : PinnedSettings(settings, knowing: Tested.vocabulary)
    defer { set_present_run(nil) }
    var electionTime: Interval??
    var failures: [FailureSignature?] = []
    var hasHeld = false
    var firstUnknown: Report?
    var properties = Tested.ungeneratedProperties
    var tally = FuzzTally()
    var counts: [RunCount] = []
    var shortfall: String?
    for seed in seeds {
        unsafe set_present_run("fuzz(\(Tested.self).self, seeds: \(seed)...\(seed))")
        let generated = try Tested.fuzzed(seed: seed) {
            let measured = electionTime ?? Tested.electionTime
            electionTime = .some(measured)
            return measured
        }
        let scenario: Scenario = pinned?.applied(to: generated, seed: seed) ?? generated
        let branches: [ExploredBranch] = branches(of: scenario, subject, seed: seed)
        guard !recordExternalCalls(Tested.self, atEnd: seed == seeds.upperBound, sourceLocation) else { return }
        if let report = branches.first?.report {
            properties = PropertyTests.merged(properties, PropertyTests.all(in: report))
            RunCount.merge(RunCount.all(in: report), into: &counts)
            if shortfall == nil, let text = report.recoveryShortfall { shortfall = "seed \(seed): \(text)" }
        }
        for branch in branches {
            tally.add(branch.report, runIndex: seed)
            switch branch.report.checkedVerdict {
            case .held: hasHeld = true
            case .unknown: firstUnknown = firstUnknown ?? branch.report
            case .broken:
                let signature = FailureSignature(branch.report)
                guard !failures.contains(signature) else { continue }
                failures.append(signature)
                recordBroken(branch.report, Tested.self, branch.scenario, pinned: pinned?.indices ?? [], sourceLocation)
                guard failures.count < 5 else { return }
            }
        }
    }
    guard failures.isEmpty else { return }
    if let shortfall { print("note: \(Tested.name) did not recover with \(shortfall)") }
    var lines: [String] = []
    if !hasHeld, let firstUnknown {
        lines = ["every run has the verdict unknown; seed \(firstUnknown.seed):"] + firstUnknown.unknownReasons
    } else {
        var basis = VerdictBasis(hasFailure: false, hasPass: hasHeld, lacksResult: false, maxUnknown: maxUnknown)
        // A line that only some scenarios have needs enough of them.
        basis.add(counts.filter { $0.runs >= min(counts[0].runs, VerdictBasis.sampleSize) })
        lines = basis.excesses
        let isCustom = Tested.vocabulary.custom != nil
        var evidence = CampaignEvidence(properties, isOwnCode: isCustom)
        for mark in tally.marks {
            evidence.add(mark: mark.text, evaluations: mark.asked, isSatisfied: mark.first != nil, isOwnCode: isCustom)
        }
        for note in evidence.notes { print("note: \(note)") }
        lines += evidence.openRows.map { "no run \($0.isMark ? "satisfied" : "tested") \($0.text): \($0.reason)" }
    }
    guard !lines.isEmpty else { return }
    Issue.record("\((lines + Tested.generatorWarnings).joined(separator: "\n"))", sourceLocation: sourceLocation)
}

/// Runs a generated scenario and its branches, as `mesh fuzz` does by default.
private func branches<Tested: Subject>(of scenario: Scenario, _: Tested.Type, seed: UInt64) -> [ExploredBranch] {
    let kind: ExplorationKind = ExplorationPlan.mix.kind(ofGenerated: seed)
    let isCustom: Bool = scenario.cluster.custom != nil
    if kind == .once,
        let search = AimedSearch(generated: scenario, seed: seed, isCustom: isCustom, omitted: [], isForced: false)
    {
        var exploration: AimedExploration<Tested> = AimedExploration(scenario, seed: seed, search: search)
        while !exploration.advance(events: 100_000) {}
        return exploration.branches
    }
    var exploration: BasicExploration<Tested> = BasicExploration(
        scenario, seed: seed, kind: kind, branches: ExplorationPlan.branches)
    while !exploration.advance(events: 100_000) {}
    return exploration.branches
}
