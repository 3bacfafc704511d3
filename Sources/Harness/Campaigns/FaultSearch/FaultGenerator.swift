import MeshCore
package import Scenarios

/// Generates the faults of one run from a fault model, for every kind of subject.
///
/// Each run uses only some kinds of fault, so that those come often enough to meet (Groce et al., "Swarm testing",
/// ISSTA 2012). The shares in this type were tuned on the protocols in docs/internals/benchmarks.md, or are guesses.
package struct FaultGenerator: Sendable {
    /// One kind of fault that the model allows, or one of the operator's actions.
    enum Source: Equatable, Sendable {
        case fault(FaultKind, Scenario.FaultModel.Tolerance)
        case offer(Scenario.Action)

        init(_ kind: FaultKind) { self = .fault(kind, Scenario.FaultModel.Tolerance([kind])) }

        var kind: FaultKind? { if case .fault(let kind, _) = self { kind } else { nil } }
    }

    var scenario: Scenario
    let model: Scenario.FaultModel
    /// `nil` in a blind search.
    let calm: CalmRun?
    var draws: RandomDraws
    let nodes: [NodeID]
    /// What the model allows, and what this run uses of it.
    private(set) var allowed: [Source] = []
    var sources: [Source] = []
    /// The source whose turn it is with this seed, so that a few seeds use all.
    var dueSource: Source?
    /// The source of each generated fault, by its index in the timeline.
    var origins: [(line: Int, source: Source)] = []
    /// The one node whose durable data this run may destroy.
    var damagedNode: NodeID?
    /// When faults begin, other than those of the first start, and when all have ended.
    var window: ClosedRange<Milliseconds>
    /// How long the nodes probably wait for each other.
    var timeout: Milliseconds
    /// Whether `heal everything` may end a round, which would also end the file's own faults.
    let heals: Bool

    package init(_ base: Scenario, calm: CalmRun?, seed: UInt64) {
        scenario = base.sampled(seed: seed)
        model = scenario.faultModel
        self.calm = calm
        draws = RandomDraws(seed: seed)
        nodes = scenario.nodes(of: nil)
        heals = !scenario.hasWrittenFaults
        // The last quarter lets the cluster recover, unless an audit follows it anyway.
        let length: Milliseconds = Milliseconds(scenario.end)
        let end: Milliseconds =
            model.until.map { Milliseconds($0.value) } ?? length * (base.drivesClients ? 90 : 75) / 100
        let firstClient: Milliseconds = scenario.workloads.map { Milliseconds($0.from?.value ?? .zero) }.min() ?? 0
        let ready: Milliseconds = min(max(firstClient, end / 8, (calm?.readyTime ?? 0) + end / 32), end * 2 / 3)
        let start: Milliseconds = model.from.map { Milliseconds($0.value) } ?? ready
        window = start...(start < end ? end : max(length, start))
        timeout = max(window.count / 4, 1)
        for tolerance in model.tolerances {
            allowed += tolerance.kinds.flatMap { $0.members }.filter(scenario.canHave).map { .fault($0, tolerance) }
        }
        allowed += model.offers.map { .offer($0) }
    }

    /// Returns the scenario of a file with rounds of faults, each followed by an audit.
    package mutating func generateRounds() -> Scenario {
        scenario.duration = .fixed(scenario.end)
        scenario.disk.fsync = scenario.disk.fsync ?? Scenario.Disk.usualSyncTime
        scenario.disk.tornWrites = scenario.disk.tornWrites ?? draws.chance(70)
        if scenario.runsProcesses { scenario.disk.fileSystem = scenario.disk.fileSystem ?? .ext4 }
        let isChecked: Bool = scenario.expectations.contains { $0.claim == .always("cluster-recovers") }
        if !isChecked, scenario.workloads.contains(where: { $0.until == nil }) {
            scenario.checkRecovery(isPromised: false)
        }
        scenario.faults = model.knownOnly
        varyOpenSettings()
        chooseSources()
        guard !sources.isEmpty else { return scenario }
        dueSource = allowed[Int(scenario.seeds[0] % UInt64(allowed.count))]
        addFaultsOfFirstStart()
        // Several rounds make more of an expensive start, but each must leave time for a failover and for operations.
        let failover: Milliseconds = calm?.failoverTime ?? 0
        let most: Int = max(min(max(3, window.count / 10_000), 12, window.count / (failover * 3 + 1)), 1)
        let chosen: Int = draws.chance(30) ? 1 : draws.number((most + 1) / 2...most)
        let count: Int = min(model.rounds.map { Int($0) } ?? chosen, window.count)
        for index in 0..<count {
            let start: Milliseconds = window.lowerBound + window.count * index / count
            let end: Milliseconds = window.lowerBound + window.count * (index + 1) / count - 1
            let rest: Milliseconds = index + 1 < count ? (end - start) / 3 : 0
            timeout = max((end - rest - start) / 3, failover * 5 / 4, 1)
            addFaults(draws.number(1...Int(model.faultsPerRound ?? 4)), in: start...end - rest)
            if heals { add(Scenario.TimelineEvent(at: end - rest, .healEverything)) }
            if rest > 0, scenario.takesAudits { add(Scenario.TimelineEvent(at: end - rest / 2, .audit)) }
        }
        return scenario
    }

    /// Returns a generated scenario with a few more faults, which end before it heals.
    mutating func generateFaults(before end: Milliseconds) -> Scenario {
        window = end / 8...max(end - 1, end / 8)
        timeout = max(window.count / 8, 1)
        chooseSources()
        if !sources.isEmpty { addFaults(draws.number(2...6), in: window) }
        scenario.faults = nil
        return scenario
    }

    mutating func chooseSources() {
        sources = []
        for source in allowed {
            // Partitions and crashes find the most, and what a model must name expressly matters to its author.
            let isMajor: Bool =
                source.kind.map { [.partitions, .kills, .powerFailures, .processKills].contains($0) || $0.isDamage }
                ?? true
            let isUsed: Bool = draws.chance(
                isMajor || allowed.count <= 3 ? 60 : scenario.runsProcesses ? 15 : 30)
            if isUsed { sources += [Source](repeating: source, count: source.kind == .partitions ? 2 : 1) }
        }
        if sources.isEmpty, !allowed.isEmpty { sources = [draws.one(of: allowed)] }
    }

    mutating func add(_ line: Scenario.TimelineEvent) { scenario.timeline.append(.event(line)) }

    func allows(_ kind: FaultKind) -> Bool { allowed.contains { $0.kind == kind } }
}
