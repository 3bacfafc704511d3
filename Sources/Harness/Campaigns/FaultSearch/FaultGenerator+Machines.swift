import MeshCore
import Scenarios

/// Generates short runs with many faults for custom protocols, whose runs are cheap and whose timers are visible.
extension FaultGenerator {
    /// Returns a generated scenario with other faults and clients, scaled to one of the protocol's timers.
    ///
    /// - Parameter quietTime: The time between the end of the faults and that of the run; `nil` if they end together.
    mutating func generateDenseFaults(quietTime: Milliseconds?) -> Scenario {
        guard let calm else { return scenario }
        timeout = chooseTimeout(calm)
        let start: Milliseconds = scenario.workloads.isEmpty || draws.chance(20) ? 0 : calm.readyTime
        window = start...start + timeout * draws.number(12...28)
        addLastingFaults()
        scaleWorkloads()
        varyOpenSettings()
        chooseSources()
        if !sources.isEmpty {
            if draws.chance(30) { addFaultsOfFirstStart() }
            let canSplit: Bool = nodes.count > 2 && allows(.partitions)
            if canSplit, draws.chance(nodes.count > 3 ? 40 : 10) {
                addSplits(calm)
            } else if canSplit, draws.chance(35) {
                addRivalry(calm)
            } else {
                addFailovers(calm)
            }
            if draws.chance(60) { addRepeatedFault(among: calm.survey.entries) }
            let kinds: [Bytes] = calm.patterns(of: .send).filter { $0.isScenarioWord }
            if nodes.count > 1, !kinds.isEmpty, !messageFaults.isEmpty, draws.chance(30) {
                addCombinations(among: kinds)
            }
        }
        addEnding(quietTime: quietTime)
        scenario.faults = nil
        return scenario
    }

    private mutating func chooseTimeout(_ calm: CalmRun) -> Milliseconds {
        let timers: [Milliseconds] = calm.survey.timerLengths.values.map { Milliseconds($0) }.filter { $0 >= 5 }
        guard let longest = timers.max() else { return draws.magnitude(10, 200) }
        var chosen: Milliseconds = draws.chance(85) ? longest : draws.one(of: timers)
        // Some protocols count the ticks of a short timer, or compare deadlines at each.
        if draws.chance(timers.count == 1 ? 50 : 15) { chosen *= draws.number(2...8) }
        if let failover = calm.failoverTime, failover > longest, draws.chance(70) { chosen = failover }
        // A timer that outlasts 300 events is no timeout, and a run would take too long.
        return min(chosen, 300_000 / max(calm.eventsPerSecond, 1) + 100, 10_000)
    }

    /// Most runs end soon after their faults and check only safety, because the quiet time costs as much again.
    private mutating func addEnding(quietTime: Milliseconds?) {
        add(Scenario.TimelineEvent(at: window.upperBound, .healEverything))
        let names: [Bytes] = ["linearizable", Bytes("\(scenario.cluster.custom?.name ?? "")-safety")]
        let safety: [Scenario.Expectation] = scenario.expectations.filter { line in
            names.contains { line.claim == .always($0) }
        }
        let isProgram: Bool = scenario.cluster.custom?.operand.isEmpty == false
        if isProgram || safety.isEmpty || draws.chance(safety.count == scenario.expectations.count ? 5 : 25) {
            // Messages that were held back for a few timeouts must arrive before the quiet time begins.
            scenario.duration = (window.upperBound + timeout * 4 + (quietTime ?? 0)).setting
            return
        }
        scenario.expectations = safety
        scenario.measures = []
        scenario.duration = (window.upperBound + timeout * 2).setting
    }

    /// Takes one node after another away, each with further faults at that node and at the points that follow.
    private mutating func addFailovers(_ calm: CalmRun) {
        let kinds: [FaultKind] = [.partitions, .powerFailures, .kills, .pauses, .delays].filter(allows)
        let points: [PointSurvey.Entry] = calm.survey.entries.rarestFirst
        let mostAimed: Int = draws.one(of: [1, 3])
        let restartShare: Int = allows(.kills) ? draws.one(of: [0, 60]) : 0
        let longestGap: Milliseconds = timeout * draws.one(of: [1, 1, 6]) / 4
        var time: Milliseconds = window.lowerBound + draws.number(0...timeout)
        while time + timeout < window.upperBound {
            let outage: Strike = Strike(
                time: time, length: draws.number(timeout...timeout * 5 / 2), victim: chooseVictim())
            if allows(.powerFailures), draws.chance(8) {
                addBlackout(at: time)
                time += timeout * 2
                continue
            }
            if draws.chance(70) { addCompanion(of: outage) }
            if let likeliest = kinds.first {
                add(Source(draws.chance(55) ? likeliest : draws.one(of: kinds)), outage, until: window.upperBound)
            }
            for _ in 0..<draws.number(0...mostAimed) {
                guard let entry = choosePoint(among: points) else { break }
                var strike: Strike = Strike(
                    time: time, length: chooseLength(), victim: .any, aim: chooseAim(at: entry.point))
                strike.aim?.until = min(time + outage.length + timeout / 2, window.upperBound).setting
                add(
                    draws.chance(restartShare) ? Source(.restarts) : draws.one(of: sources), strike,
                    until: window.upperBound)
            }
            time += outage.length + draws.number(-timeout / 4...longestGap)
        }
    }

    /// Cuts all power while the disks lag, so that whatever was acknowledged too early is lost.
    private mutating func addBlackout(at time: Milliseconds) {
        let lag: Milliseconds = draws.number(timeout / 4 + 1...timeout)
        let victims: Scenario.Target = draws.chance(50) ? .all : .allBut(chooseVictim())
        if allows(.disks) { add(Scenario.TimelineEvent(at: time, .stallDisk(victims), for: lag + 1)) }
        add(Scenario.TimelineEvent(at: time + lag, .crash(.all, .losingUnsynced), for: 1))
    }

    /// Adds what makes an outage worse for its victim: a wrong clock, late replies, a slow disk or a pause.
    private mutating func addCompanion(of outage: Strike) {
        let kinds: [FaultKind] = [.clocks, .clocks, .delays, .delays, .disks, .pauses].filter(allows)
        guard !kinds.isEmpty else { return }
        let kind: FaultKind = draws.one(of: kinds)
        let lead: Milliseconds = kind == .delays || kind == .disks ? min(draws.number(0...timeout / 2), outage.time) : 0
        let strike: Strike = Strike(time: outage.time - lead, length: outage.length + lead, victim: outage.victim)
        guard kind == .delays else { return add(Source(kind), strike, until: window.upperBound) }
        var conditions: Scenario.LinkConditions = Scenario.LinkConditions()
        conditions.addedLatency = draws.number(timeout / 2 + 1...timeout * 2).setting
        let rule: Scenario.LinkRule = .init(links: .init(from: .rest, to: outage.victim), conditions: conditions)
        add(Scenario.TimelineEvent(at: strike.time, .degrade(rule), for: strike.length))
    }

    /// Hits one point with one fault again and again, because a bug there usually needs a certain state as well.
    private mutating func addRepeatedFault(among points: [PointSurvey.Entry]) {
        guard !points.isEmpty else { return }
        let entry: PointSurvey.Entry = draws.one(of: points)
        let victim: Scenario.Target = draws.chance(60) ? .any : chooseVictim()
        let strike: Strike = Strike(time: 1, length: chooseLength(), victim: victim, aim: chooseAim(at: entry.point))
        guard var line = lines(of: draws.one(of: sources), strike).first else { return }
        let length: Milliseconds = Milliseconds(line.lasting?.length.value ?? .zero)
        let period: Milliseconds = length / 2 + draws.magnitude(timeout / 4, timeout * 3)
        line.trigger = repetition(every: period)
        add(line)
    }

    func repetition(every period: Milliseconds) -> Scenario.Trigger {
        .every(
            Scenario.Repetition(
                every: Scenario.JitteredInterval(period.setting, isApproximate: true), from: window.lowerBound.setting,
                until: (window.upperBound - 1).setting))
    }

    /// Lets messages take a good part of a timeout, and repeats, delays or loses some kinds of message.
    private mutating func addLastingFaults() {
        var actions: [Scenario.Action] = []
        if allows(.delays), draws.chance(35) {
            let latency: Interval = draws.magnitude(timeout / 32, timeout / 2).interval
            var conditions: Scenario.LinkConditions = Scenario.LinkConditions()
            conditions.latency = .uniform(Scenario.IntervalRange(latency / 10, latency))
            actions.append(.degrade(Scenario.LinkRule(links: .every, conditions: conditions)))
        }
        for _ in 0..<draws.one(of: [0, 1, 1, 3]) {
            let kind: FaultKind = draws.one(of: [.duplication, .duplication, .reordering, .loss])
            if allows(kind) { actions.append(.degrade(chooseRule(kind, on: .every))) }
        }
        for action in actions { add(Scenario.TimelineEvent(at: 0, action, for: window.upperBound)) }
    }

    /// Asks for a few operations per timeout, mostly on so many keys that no later write hides a lost one.
    private mutating func scaleWorkloads() {
        for (index, workload) in scenario.workloads.enumerated() {
            let perSecond: Int = min(max(draws.magnitude(3, 10) * 1_000 / timeout, 1), 300)
            scenario.workloads[index].rate = .fixed(Scenario.Rate(millihertz: Int64(perSecond) * 1_000))
            if workload.until != nil { scenario.workloads[index].until = (window.upperBound + timeout).setting }
            guard workload.kind == .kv else { continue }
            if calm?.hasLeaders == true { scenario.workloads[index].target = draws.chance(40) ? .leader : nil }
            scenario.workloads[index].clients = .fixed(16)
            scenario.workloads[index].keys = Scenario.Keys(count: .fixed(draws.one(of: [1, 3, 3, 8, 8, 20])))
        }
    }
}

extension Scenario {
    /// A generated scenario without its faults, and with a model that has these kinds and the code's own faults.
    func withModelInPlaceOfFaults(without omitted: [FaultKind]) -> Scenario {
        var base: Scenario = self
        // Kills include restarts.
        base.selectFaults([], without: omitted + (omitted.contains(.kills) ? [] : [.restarts]))
        for case .event(let event) in timeline {
            if case .trip = event.action { base.faults?.offers.append(event.action) }
        }
        base.title = Bytes("\(cluster.custom?.name ?? ""), faults at points")
        base.timeline = []
        base.network.schedule = nil
        // Enough for a failover with the usual timeouts, and for some operations.
        base.duration = .fixed(min(max(end, .seconds(4)), .seconds(8)))
        for index in workloads.indices { base.workloads[index].rate = .fixed(Rate(millihertz: 10_000)) }
        return base
    }
}
