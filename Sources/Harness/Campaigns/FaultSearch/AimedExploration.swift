import MeshCore
package import Scenarios

/// Runs a scenario, and then branches whose faults are aimed at the points that the runs have shown.
///
/// Each branch is an ordinary scenario with the same seed. Only the runs of this seed and the calm run decide which
/// points are new, so the results depend neither on a campaign's other runs nor on its number of cores.
package struct AimedExploration<Tested: Subject>: Sendable {
    /// The finished runs, starting with that of the scenario itself.
    package private(set) var branches: [ExploredBranch] = []
    private let search: AimedSearch
    private let seed: UInt64
    private var run: BasicRun<Tested>
    private var draws: RandomDraws
    /// The generator of the latest run.
    private var generator: FaultGenerator?
    private var lastBranch: Scenario?
    private var calm: CalmRun?
    private var firstSurvey: PointSurvey?
    /// The points beyond those of the calm run that some run has reached, and those that a fault has hit.
    private var reached: [Scenario.Point] = []
    private var hit: [Scenario.Point] = []

    package init(_ scenario: Scenario, seed: UInt64, search: AimedSearch) {
        self.search = search
        self.seed = seed
        draws = RandomDraws(seed: ~seed)
        run = BasicRun(surveying: scenario, seed: seed)
        guard case .file(let generator, let lastBranch) = search else { return }
        self.lastBranch = lastBranch
        self.generator = generator
        calm = generator.calm
    }

    /// Leaves out the log lines that only faults cause, of which many differ from run to run.
    package var coverage: PointCoverage {
        var coverage: PointCoverage = PointCoverage()
        let surveyed: [Scenario.Point] = (calm?.survey ?? firstSurvey)?.entries.map { $0.point } ?? []
        for point in surveyed + reached.filter({ $0.kind != .print }) {
            coverage.add(Bytes(point.description), isHit: hit.contains(point))
        }
        return coverage
    }

    /// Continues for about this many events, and returns whether all branches have run or one is broken.
    package mutating func advance(events: UInt64, shouldStop: () -> Bool) -> Bool {
        guard run.advance(events: events, shouldStop: shouldStop) else { return false }
        let report: Report = run.report
        branches.append(ExploredBranch(scenario: run.scenario, report: report))
        hit += run.hitPoints
        firstSurvey = firstSurvey ?? run.survey
        guard report.verdict != .broken, let next = nextScenario(shouldStop) else { return true }
        // A survey slows state machines by a tenth, and new points are rare after the first few runs.
        let isSurveyed: Bool = branches.count <= 2 || branches.count.isMultiple(of: 4)
        run = isSurveyed ? BasicRun(surveying: next, seed: seed) : BasicRun(next, seed: seed)
        return false
    }

    package mutating func advance(events: UInt64) -> Bool { advance(events: events) { false } }

    /// Ends the exploration, with the current run as its last branch.
    package mutating func cutShort(because reason: String, shouldStop: () -> Bool) {
        run.cutShort(because: reason, shouldStop: shouldStop)
        branches.append(ExploredBranch(scenario: run.scenario, report: run.report))
    }

    private mutating func nextScenario(_ shouldStop: () -> Bool) -> Scenario? {
        let first: Scenario = branches[0].scenario
        switch search {
        case .file(let generator, _):
            // A variation repeats its parent's past, so a third one would gain less than another seed.
            let variation: Scenario? = variationAtNewPoint()
            let varies: Bool =
                branches.count <= 2 && generator.model.faultsPerRound == nil
                && run.scenario.expectations == first.expectations
            return (varies ? variation : nil) ?? lastBranch.take()
        case .replacingFaults(let omitted, let effort):
            let events: UInt64 = branches.reduce(0) { $0 + $1.report.events }
            guard branches.count <= 2 || events < branches[0].report.events * effort, branches.count <= effort * 3
            else { return nil }
            if let variation = variationAtNewPoint() { return variation }
            let base: Scenario = first.withModelInPlaceOfFaults(without: omitted)
            calm = calm ?? CalmRun(of: Tested.self, base, seed: seed, shouldStop: shouldStop)
            generator = FaultGenerator(base, calm: calm, seed: draws.next())
            return generator?.generateDenseFaults(quietTime: first.healingTime.map { Milliseconds(first.end) - $0 })
        case .addingFaults(let omitted):
            guard branches.count <= 4, let end = first.healingTime else { return nil }
            return variationAtRarePoint(of: first.withPropertiesOnly, before: end, without: omitted)
        }
    }

    private mutating func variationAtNewPoint() -> Scenario? {
        guard let calm, let window = generator?.window else { return nil }
        let all: [PointSurvey.Entry] = (run.survey?.entries ?? []).filter {
            !calm.survey.contains($0.point) && !reached.contains($0.point)
        }
        reached += all.map { $0.point }
        // Nearly every fault makes a server print something new, or name a file in a new way.
        guard !run.scenario.runsProcesses || draws.chance(all.contains { $0.point.kind.isDiskCall } ? 50 : 15) else {
            return nil
        }
        let start: Milliseconds = generator?.model.from == nil ? 0 : window.lowerBound + 1
        let new: [PointSurvey.Entry] = all.filter {
            start <= Milliseconds($0.first)
                && Milliseconds($0.first) + 3 < window.upperBound
        }
        guard let entry = generator?.choosePoint(among: new.rarestFirst) else { return nil }
        return generator?.vary(run.scenario, at: entry)
    }

    /// Adds one short fault at one node, which the properties of every built-in protocol tolerate.
    private mutating func variationAtRarePoint(
        of parent: Scenario, before end: Milliseconds, without omitted: [FaultKind]
    ) -> Scenario? {
        var base: Scenario = parent
        base.selectFaults([.powerFailures, .partitions, .pauses], without: omitted)
        base.faults?.faultsPerRound = 1
        var generator: FaultGenerator = FaultGenerator(base, calm: nil, seed: draws.next())
        generator.window = 0...end
        generator.timeout = 150
        generator.chooseSources()
        let points: [PointSurvey.Entry] = (firstSurvey?.entries ?? []).filter { Milliseconds($0.first) + 3 < end }
        guard !parent.expectations.isEmpty, let entry = generator.choosePoint(among: points.rarestFirst) else {
            return nil
        }
        return generator.vary(parent, at: entry)
    }
}
