import MeshCore
import Simulator
public import ScenarioLanguage

extension Scenario {
    /// Warnings about expectations and settings that conflict with the scenario's own network, disks or duration.
    ///
    /// Each warning suggests a fix. It is reported only if it applies to every sampled seed and table cell, so a range
    /// with one bad end causes none.
    ///
    /// - Complexity: O(voters²) for each of at most 32 combinations of a cell and a seed.
    public var advice: [Warning] {
        var common: [Advice]?
        for cell in cells.prefix(8) {
            let seeds = cell.scenario.seeds
            for index in 0..<min(seeds.count, 4) {
                let advisor = ScenarioAdvisor(cell.scenario.sampled(seed: seeds[index]), seed: seeds[index])
                let found = ScenarioAdvisor.checks.flatMap { $0(advisor) }
                common = common.map { known in known.filter { old in found.contains { $0.matches(old) } } } ?? found
                if common?.isEmpty == true { return [] }
            }
        }
        return (common ?? []).map { Warning(at: $0.location, length: 6, "\($0.text); \($0.suggestion)") }
    }
}

/// A conflict that one of the checks found.
struct Advice {
    /// The kind of finding.
    var kind: Kind
    var location = Scenario.Location.none
    var text: String
    var suggestion: String

    enum Kind { case election, probe, end, detection }

    /// Returns whether both findings concern the same statement, regardless of the sampled values.
    func matches(_ other: Advice) -> Bool { kind == other.kind && location.line == other.location.line }
}

/// Checks the timeouts and deadlines of a resolved scenario against the latencies of its network and disks.
struct ScenarioAdvisor {
    let scenario: Scenario
    let settings: MeshNode.Configuration
    /// The shortest time in which a candidate can collect a majority of votes; zero for a single voter.
    let voteTime: Interval
    /// The median round-trip time between two nodes.
    let roundTrip: Interval

    /// The maximum number of nodes whose links are examined.
    private static var nodeLimit: Int { 64 }

    init(_ scenario: Scenario, seed: UInt64) {
        self.scenario = scenario
        settings = scenario.cluster.configuration
        let simulation = SimulationBuilder<MeshSubject>(scenario, seed: seed).simulation
        let count = min(simulation.nodeCount, Self.nodeLimit)
        func trips(from one: Int, to others: [Int]) -> [Interval] {
            others.filter { $0 != one }.map { other in
                simulation.network.conditions(from: one, to: other).latency.typical
                    + simulation.network.conditions(from: other, to: one).latency.typical
            }
        }
        let all = Array(0..<count)
        let every = all.flatMap { trips(from: $0, to: all) }
        roundTrip = every.isEmpty ? .zero : every.sorted()[every.count / 2]
        let voters = all.filter { index in
            let id = simulation.nodes[index]
            return simulation[id].raft?.configuration.isVoter(id) == true
        }
        // A majority of n voters is the candidate and the nearest n/2 others.
        let quorums = voters.count < 2 ? [] : voters.map { trips(from: $0, to: voters).sorted()[voters.count / 2 - 1] }
        // The candidate persists its own vote before it requests others, and each voter persists before it replies.
        let disk = simulation.disk
        voteTime = quorums.min().map { $0 + (disk.writeLatency.typical + disk.syncLatency.typical) * 2 } ?? .zero
    }

    /// All checks; each detects one kind of conflict.
    static var checks: [(ScenarioAdvisor) -> [Advice]] {
        [{ $0.elections }, { $0.probes }, { $0.deadlinesAfterTheEnd }, { $0.deadlinesBeforeDetection }]
    }
}

// MARK: - Checks

extension ScenarioAdvisor {
    /// Deadlines that are never checked because the run ends before the first one expires.
    private var deadlinesAfterTheEnd: [Advice] {
        guard scenario.duration != nil else { return [] }
        return scenario.expectations.compactMap { expectation in
            guard case .within(let length, let event, _) = expectation.claim else { return nil }
            var start = Interval.zero
            if let event, event.needsTheTimeline { start = scenario.timeline.compactMap { $0.moment }.min() ?? .zero }
            let needed = start + length.value
            guard needed > scenario.end else { return nil }
            return Advice(
                kind: .end, location: expectation.location,
                text: "the run ends after \(Amount.text(scenario.end)), before this time is over",
                suggestion: "write \"duration \((needed + .seconds(1)).roundedUp(to: .seconds(1)))\"")
        }
    }
}

extension Scenario.Event {
    /// Whether the event occurs only as the result of a timeline action.
    fileprivate var needsTheTimeline: Bool {
        switch self {
        case .ran, .allClear: true
        case .reported(let event, _), .during(let event, _): event.needsTheTimeline
        case .node(_, let event): event == .crashed || event == .restarted || event == .paused || event == .resumed
        case .leaderElected, .leaderChanges, .leaderLost, .snapshotTaken, .snapshotInstalled, .becameTrue, .reached:
            false
        }
    }
}

extension Latency {
    /// The approximate median of the distribution.
    fileprivate var typical: Interval {
        switch self {
        case .constant(let length): length
        case .uniform(let low, let high): low + (high - low) / 2
        case .exponential(let minimum, let mean): minimum + mean * 7 / 10
        case .lognormal(let median, _): median
        case .bimodal(let fast, let slow, let slowShare):
            slowShare < .percent(50)
                ? fast.lowerBound + (fast.upperBound - fast.lowerBound) / 2
                : slow.lowerBound + (slow.upperBound - slow.lowerBound) / 2
        }
    }
}
