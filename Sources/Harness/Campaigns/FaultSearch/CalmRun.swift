import MeshCore
package import Scenarios

/// What a system does when left alone, and after a failover and a restart: the points at which faults are aimed.
package struct CalmRun: Sendable {
    package let survey: PointSurvey
    /// When the first operation had succeeded and the first leader was elected, as far as there were any.
    let readyTime: Milliseconds
    /// How long the leader had no successor; `nil` without a failover.
    let failoverTime: Milliseconds?
    let eventsPerSecond: Int
    /// Its scenario, if a process crashed or an assertion failed even here.
    package let brokenScenario: Scenario?
    /// The points of the first start, of a recovery and of a running system, each with the rarest first.
    let startPoints: [PointSurvey.Entry]
    let recoveryPoints: [PointSurvey.Entry]
    let steadyPoints: [PointSurvey.Entry]

    /// When the leader fails, as a share of the run.
    fileprivate static var outagePercent: Int { 45 }
    /// Ends the run of a busy loop; the examples' servers need less than a fifth of this.
    private static var eventLimit: UInt64 { 300_000 }

    /// Surveys a scenario, as far as it gets until `shouldStop` returns `true`.
    package init<Tested: Subject>(of _: Tested.Type, _ scenario: Scenario, seed: UInt64, shouldStop: () -> Bool) {
        var run: BasicRun<Tested> = BasicRun(surveying: scenario.sampled(seed: seed).calmVariant, seed: seed)
        var firstSuccess: Instant?
        var failover: Milliseconds?
        let outage: Milliseconds = Milliseconds(run.end) * Self.outagePercent / 100
        while run.now < run.end, run.eventCount < Self.eventLimit, !shouldStop() {
            let before: Instant = run.now
            let isOver: Bool = run.advance(events: 50, shouldStop: shouldStop)
            if firstSuccess == nil, run.operationTotals.succeeded > 0 { firstSuccess = before }
            if failover == nil, let entry = run.survey?.entries.first(where: { $0.point.kind == .election }),
                let latest = entry.lastWithoutRestart, Milliseconds(entry.first) < outage, outage < Milliseconds(latest)
            {
                failover = Milliseconds(latest) - outage
            }
            if isOver { break }
        }
        let report: Report = run.report
        brokenScenario = report.verdict == .broken ? run.scenario : nil
        failoverTime = failover
        survey = run.survey ?? PointSurvey()
        let election: Instant? = survey.entries.first { $0.point.kind == .election }?.first
        readyTime = Milliseconds(max(firstSuccess ?? .zero, election ?? .zero))
        eventsPerSecond = Int(run.eventCount) * 1_000 / max(Milliseconds(run.now), 1)
        let settled: Instant = Instant.zero + max(readyTime, Milliseconds(run.now) / 10).interval
        startPoints = survey.entries.filter { $0.first <= settled }.rarestFirst
        recoveryPoints = survey.entries.filter { $0.followsRestart }.rarestFirst
        steadyPoints = survey.entries.filter { $0.lastWithoutRestart ?? .zero > settled }.rarestFirst
    }

    var hasLeaders: Bool { survey.contains(Scenario.Point(.election)) }

    /// The patterns of one kind of point.
    func patterns(of kind: Scenario.Point.Kind) -> [Bytes] {
        survey.entries.filter { $0.point.kind == kind }.map { $0.point.pattern }
    }
}

extension [PointSurvey.Entry] {
    package var rarestFirst: [PointSurvey.Entry] { sorted { $0.count < $1.count } }
}

extension Scenario {
    /// The scenario without checks, in whose second half the leader and then one node are away for a while.
    fileprivate var calmVariant: Scenario {
        var calm: Scenario = self
        let length: Milliseconds = Milliseconds(min(faults?.until?.value ?? end, end))
        calm.duration = length.setting
        calm.expectations = []
        calm.measures = []
        calm.disk.fsync = disk.fsync ?? Disk.usualSyncTime
        if runsProcesses { calm.disk.fileSystem = disk.fileSystem ?? .ext4 }
        calm.faults = faults?.knownOnly
        // The mildest fault of the model that shows a recovery, or else a failover.
        let kinds: [FaultKind] = [.kills, .powerFailures, .restarts, .partitions, .pauses].filter(canHave)
        guard let kind = kinds.first(where: faultModel.kinds.contains) else { return calm }
        let limit: Target? = faultModel.tolerances.first { $0.kinds.flatMap { $0.members }.contains(kind) }?.target
        let hasLeaders: Bool = limit == nil && cluster.custom?.processes?.leaderProbes.isEmpty != true
        let node: Target = .node(nodes(of: limit).first ?? NodeID(1))
        for (target, start, downtime) in (hasLeaders ? [(Target.leader, CalmRun.outagePercent, 25)] : []) + [
            (node, 75, 2)
        ] {
            var action: Action = .crash(target, kind == .powerFailures ? .losingUnsynced : .cleanly)
            if kind == .restarts, runsProcesses { action = .operate(.restartGracefully, on: target) }
            if kind == .partitions { action = .isolate(target) }
            if kind == .pauses { action = .pause(target) }
            let time: Milliseconds = max(length * start / 100, Milliseconds(faults?.from?.value ?? .zero))
            calm.timeline.append(.event(TimelineEvent(at: time, action, for: length * downtime / 100 + 1)))
        }
        return calm
    }
}

extension Scenario.Disk {
    /// That of a solid-state disk; if syncs took no time, no power failure would come during one.
    static var usualSyncTime: Scenario.IntervalRange { Scenario.IntervalRange(.milliseconds(1), .milliseconds(5)) }
}
