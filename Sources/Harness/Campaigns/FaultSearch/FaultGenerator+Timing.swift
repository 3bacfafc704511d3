import MeshCore
import Scenarios

/// Chooses when faults strike: at points, or at blind times.
extension FaultGenerator {
    /// When a fault strikes, and whom.
    struct Strike {
        var time: Milliseconds
        var length: Milliseconds
        var victim: Scenario.Target
        var aim: Scenario.Aim?
    }

    /// Adds faults that begin and end within a period.
    mutating func addFaults(_ count: Int, in period: ClosedRange<Milliseconds>) {
        let aimedShare: Int = calm == nil ? 0 : draws.one(of: [0, 50, 80, 80])
        var strikes: [Strike] = []
        for _ in 0..<count {
            // Some bugs need two faults at one node, such as a partition and a wrong clock.
            if let last = strikes.last, draws.chance(20) {
                strikes.append(last)
                continue
            }
            let length: Milliseconds = min(chooseLength(), period.count * 9 / 10 + 1)
            let time: Milliseconds = period.lowerBound + draws.number(0...max(period.count - length - 1, 0))
            var strike: Strike = Strike(time: time, length: length, victim: chooseVictim())
            // The first fault is sure to strike, and may lead to the points of a failover.
            let points: [PointSurvey.Entry] = (calm?.steadyPoints ?? []).filter { !strikes.isEmpty || $0.count >= 20 }
            if draws.chance(aimedShare), let entry = choosePoint(among: points) {
                strike.aim = chooseAim(at: entry.point)
                if entry.count < 20 || draws.chance(60) { strike.victim = .any }
                if entry.count < 20, let cause = strikes.last { strike.time = cause.time }
            }
            strikes.append(strike)
        }
        for (index, strike) in strikes.enumerated().sorted(by: { $0.element.time < $1.element.time }) {
            add((index == 0 ? dueSource.take() : nil) ?? draws.one(of: sources), strike, until: period.upperBound)
        }
    }

    /// Crashes nodes while they start for the first time, when every point is rare.
    mutating func addFaultsOfFirstStart() {
        guard let calm, !calm.startPoints.isEmpty, model.from == nil, !crashSources.isEmpty, draws.chance(60) else {
            return
        }
        let most: Int = min(nodes.count, Int(model.faultsPerRound ?? 3))
        let first: Int = draws.number(0...nodes.count - 1)
        // Healthy peers may repair what a crash leaves, so all nodes often get the same one.
        let isSame: Bool = draws.chance(50)
        var aim: Scenario.Aim?
        for offset in 0..<most {
            if aim == nil || !isSame, let entry = choosePoint(among: calm.startPoints, prefersRare: false) {
                aim = chooseAim(at: entry.point)
                if entry.count > nodes.count * 2, draws.chance(30) { aim?.count = Int64(draws.number(2...4)) }
            }
            let victim: Scenario.Target = .node(nodes[(first + offset) % nodes.count])
            let strike: Strike = Strike(time: 0, length: draws.magnitude(1, timeout / 8), victim: victim, aim: aim)
            add(draws.one(of: crashSources), strike, until: window.lowerBound)
        }
    }

    /// Returns a scenario with one more fault at a point of its run, which is the same up to there.
    mutating func vary(_ parent: Scenario, at entry: PointSurvey.Entry) -> Scenario {
        scenario = parent
        guard !sources.isEmpty else { return parent }
        let time: Milliseconds = max(Milliseconds(entry.first) - 1, 0)
        let length: Milliseconds = max(min(chooseLength(), window.upperBound - time - 2), 1)
        let strike: Strike = Strike(
            time: time, length: length, victim: .node(entry.node), aim: chooseAim(at: entry.point))
        let prefersCrash: Bool = entry.point.kind.isDiskCall && !crashSources.isEmpty
        add(draws.one(of: prefersCrash ? crashSources : sources), strike, until: window.upperBound)
        return scenario
    }

    /// Adds a fault, and after a crash perhaps another during the recovery.
    mutating func add(_ source: Source, _ strike: Strike, until end: Milliseconds) {
        let lines: [Scenario.TimelineEvent] = self.lines(of: source, strike)
        // Corruption is followed by a restart, and a rollback preceded by a copy.
        if !lines.isEmpty { origins.append((scenario.timeline.count + (source.kind == .rollbacks ? 1 : 0), source)) }
        for line in lines { add(line, until: end) }
        guard let last = lines.last, last.action.verb == .crash || last.action.verb == .restart,
            last.action.canBeUndone,
            model.faultsPerRound == nil, !crashSources.isEmpty, draws.chance(35),
            let entry = choosePoint(among: calm?.recoveryPoints ?? [])
        else { return }
        let victim: Scenario.Target = if case .node = strike.victim { strike.victim } else { .any }
        let again: Strike = Strike(
            time: strike.time, length: draws.magnitude(1, timeout / 4), victim: victim, aim: chooseAim(at: entry.point))
        guard var line = self.lines(of: draws.one(of: crashSources), again).first, strike.time + 1 < end else { return }
        var trigger: Scenario.EventTrigger = Scenario.EventTrigger(to: .node(victim, .restarted))
        trigger.from = strike.time > 0 ? strike.time.setting : nil
        trigger.until = (end - 1).setting
        line.trigger = .when(trigger)
        add(line, until: end)
    }

    private mutating func add(_ line: Scenario.TimelineEvent, until end: Milliseconds) {
        var line: Scenario.TimelineEvent = line
        if !heals || model.faultsPerRound != nil {
            let length: Milliseconds = Milliseconds(line.lasting?.length.value ?? .zero)
            line.aim?.until = max(end - length, 0).setting
        }
        add(line)
    }

    private var crashSources: [Source] { sources.filter { $0.kind == .kills || $0.kind == .powerFailures } }

    /// Most faults outlast a timeout, and the others are of any order of magnitude.
    mutating func chooseLength() -> Milliseconds {
        draws.chance(scenario.runsProcesses ? 65 : 30)
            ? draws.number(timeout...timeout * 3) : draws.magnitude(timeout / 64, timeout)
    }

    mutating func chooseVictim() -> Scenario.Target {
        let hasLeaders: Bool = calm?.hasLeaders ?? (scenario.cluster.custom?.processes?.leaderProbes.isEmpty == false)
        return hasLeaders && draws.chance(scenario.runsProcesses ? 65 : 85) ? .leader : .node(draws.one(of: nodes))
    }

    /// Prefers rare points; a server has many more kinds of log line than of disk call, so those get a fixed share.
    mutating func choosePoint(among points: [PointSurvey.Entry], prefersRare: Bool = true) -> PointSurvey.Entry? {
        let wantsLine: Bool = draws.chance(25)
        let some: [PointSurvey.Entry] = points.filter { ($0.point.kind == .print) == wantsLine }
        let choices: [PointSurvey.Entry] = some.isEmpty ? points : some
        return points.isEmpty ? nil : prefersRare ? draws.early(of: choices) : draws.one(of: choices)
    }

    mutating func chooseAim(at point: Scenario.Point) -> Scenario.Aim {
        Scenario.Aim(point, isBefore: point.kind.hasBefore && draws.chance(50))
    }
}
