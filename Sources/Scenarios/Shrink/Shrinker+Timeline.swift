import MeshCore

extension Shrinker {
    /// Removes faults, beginning with the lines that had no effect or came after the failure.
    ///
    /// One needed fault among six takes at most seven runs.
    mutating func dropFaults() {
        pass = "faults"
        dropIdleLines()
        attempt { $0.timeline.removeAll { $0.isFault || $0.isCleanup } }
        dropLines { $0.isFault }
    }

    /// Removes the lines that ended or audited the faults which are gone.
    mutating func dropCleanup() {
        if !attempt({ $0.timeline.removeAll { $0.isCleanup } }) { dropIdleLines() }
    }

    private mutating func dropIdleLines() {
        var idle: [Int] = trial.idleLines
        var candidate: Scenario = best.withoutLines(idle)
        if !ending.allows(candidate, derivedFrom: best) {
            let ran: [Int] = trial.firstActions.map { $0.statement }
            idle.removeAll { best.timeline[$0].isCleanup && !ran.contains($0) }
            candidate = best.withoutLines(idle)
        }
        _ = keep(candidate)
    }

    /// Removes some of these lines, in blocks from the end that halve in each round.
    private mutating func dropLines(where isRemovable: (Scenario.TimelineStatement) -> Bool) {
        var size: Int = best.timeline.count
        while size > 0, !isOver {
            let lines: [Int] = best.timeline.indices.filter { isRemovable(best.timeline[$0]) }
            size = max(min(size, lines.count) / 2, 1)
            var end: Int = lines.count
            while end > 0, !isOver {
                let start: Int = max(end - size, 0)
                var candidate: Scenario = best.withoutLines(Array(lines[start..<end]))
                // A restart is a disturbance of its own, but nothing else is left for a heal or an audit to do.
                if best.timeline.contains(where: { $0.isFault }), candidate.timeline.allSatisfy({ $0.endsRound }) {
                    candidate.timeline = []
                }
                if keep(candidate), best.timeline.isEmpty { return }
                end = start
            }
            if size == 1 { break }
        }
    }

    /// Removes timeline lines of any kind.
    mutating func dropStatements() {
        pass = "timeline"
        dropIdleLines()
        attempt { $0.timeline = [] }
        dropLines { _ in true }
        dropPairs()
    }

    /// The longest timeline in which every pair of lines is tried; for processes it is four lines, or six runs.
    private static var pairLimit: Int { 12 }

    /// Removes pairs of lines, because a fault and its end can often be removed only together.
    private mutating func dropPairs() {
        guard best.timeline.count <= Self.pairLimit, !best.runsProcesses || best.timeline.count <= 4 else { return }
        var last = best.timeline.count - 1
        while last > 0, !isOver {
            for first in (0..<last).reversed() {
                let isGone = attempt {
                    $0.timeline.remove(at: last)
                    $0.timeline.remove(at: first)
                }
                if isGone { break }
            }
            last = min(last, best.timeline.count) - 1
        }
    }

    /// Removes nodes and renumbers the others.
    mutating func dropNodes() {
        // Commands name their nodes.
        guard !best.runsProcesses else { return }
        pass = "nodes"
        var node = best.cluster.nodeCount
        while node > 0, !isOver {
            if best.cluster.nodeCount > 1, let fewer = best.without(NodeID(UInt64(bitPattern: node))) {
                _ = keep(fewer)
            }
            node = min(node - 1, best.cluster.nodeCount)
        }
    }

    mutating func simplifyActions() {
        pass = "lines"
        for index in best.timeline.indices.reversed() where !isOver {
            switch best.timeline[index] {
            case .event: simplifyEvent(index)
            case .chaos: simplifyChaos(index)
            }
        }
    }

    /// Changes one line, if it is an event.
    @discardableResult
    private mutating func attemptEvent(_ index: Int, _ change: (inout Scenario.TimelineEvent) -> Void) -> Bool {
        attempt { scenario in
            guard case .event(var event) = scenario.timeline[index] else { return }
            change(&event)
            scenario.timeline[index] = .event(event)
        }
    }

    private mutating func simplifyEvent(_ index: Int) {
        simplifyAim(index)
        attemptEvent(index) { $0.lasting?.isApproximate = false }
        attemptEvent(index) { event in
            if case .crash(let target, _) = event.action { event.action = .crash(target, .cleanly) }
        }
        attemptEvent(index) { event in
            if case .cut(var links) = event.action {
                links.isBothWays = false
                event.action = .cut(links)
            }
        }
        let changes: [(inout Scenario.EventTrigger) -> Void] = [
            { $0.isEachTime = false }, { ($0.from, $0.until) = (nil, nil) },
        ]
        for change in changes {
            attemptEvent(index) { event in
                guard case .when(var reaction) = event.trigger else { return }
                change(&reaction)
                event.trigger = .when(reaction)
            }
        }
        simplifyTargets(index)
        simplifyConditions(index)
    }

    /// Makes an aimed line depend less on the program's pace: the first occurrence, from 0 s or a round time.
    private mutating func simplifyAim(_ index: Int) {
        guard case .event(let event) = best.timeline[index], event.aim != nil else { return }
        if let armed = best.timeline[index].moment {
            let fired: Interval =
                trial.firstActions.first { $0.statement == index }.map { $0.time - Instant.zero } ?? armed
            for time in [.zero, armed.roundedDown(to: .seconds(1)), fired.roundedDown(to: .seconds(1))] {
                var simpler: Scenario.TimelineEvent = event
                simpler.trigger = .at(.fixed(time))
                simpler.aim?.count = 1
                if simpler == event || attemptEvent(index, { $0 = simpler }) { return }
            }
        }
        attemptEvent(index) { $0.aim?.count = 1 }
    }

    /// Reduces the number of named nodes.
    private mutating func simplifyTargets(_ index: Int) {
        var member = 0
        while !isOver {
            guard case .event(let event) = best.timeline[index] else { return }
            var seen = 0
            let fewer = event.action.mapped { target -> Scenario.Target? in
                guard case .list(let parts) = target else { return target }
                let first = seen
                seen += parts.count
                let left = parts.indices.filter { first + $0 != member }.map { parts[$0] }
                return left.isEmpty ? nil : (left.count == 1 ? left[0] : .list(left))
            }
            guard member < seen else { return }
            let isKept = fewer.map { fewer in attemptEvent(index) { $0.action = fewer } } ?? false
            if !isKept { member += 1 }
        }
    }

    /// Simplifies the link conditions that a line sets.
    private mutating func simplifyConditions(_ index: Int) {
        guard case .event(let event) = best.timeline[index], case .degrade = event.action else { return }
        for change in Scenario.LinkConditions.simplifications {
            attemptEvent(index) { event in
                guard case .degrade(var rule) = event.action else { return }
                change(&rule.conditions)
                event.action = .degrade(rule)
            }
        }
        attemptEvent(index) { event in
            guard case .degrade(var rule) = event.action else { return }
            rule.kinds = []
            event.action = .degrade(rule)
        }
    }

    private mutating func simplifyChaos(_ index: Int) {
        let changes: [(inout Scenario.Chaos) -> Void] = [
            { ($0.every.isApproximate, $0.lasting.isApproximate) = (false, false) },
            { ($0.from, $0.until) = (nil, nil) },
        ]
        for change in changes {
            attempt { scenario in
                guard case .chaos(var chaos) = scenario.timeline[index] else { return }
                change(&chaos)
                scenario.timeline[index] = .chaos(chaos)
            }
        }
    }

    /// Rounds times and durations.
    mutating func roundTimes() {
        pass = "times"
        for unit in [Interval.seconds(1), .milliseconds(100), .milliseconds(10), .milliseconds(1)] {
            for index in best.timeline.indices.reversed() where !isOver {
                attemptEvent(index) { event in
                    guard case .at(let time) = event.trigger else { return }
                    event.trigger = .at(.fixed(time.value.roundedDown(to: unit)))
                }
                attemptEvent(index) { event in
                    guard case .at(let time) = event.trigger else { return }
                    event.trigger = .at(.fixed(time.value.roundedUp(to: unit)))
                }
                attemptEvent(index) { event in
                    guard let length = event.lasting?.length.value, length > .zero else { return }
                    event.lasting?.length = .fixed(length.roundedUp(to: unit))
                }
            }
        }
    }
}

extension Scenario {
    fileprivate func withoutLines(_ indices: [Int]) -> Scenario {
        var rest: Scenario = self
        rest.timeline = timeline.indices.filter { !indices.contains($0) }.map { timeline[$0] }
        return rest
    }
}

extension Scenario.TimelineStatement {
    fileprivate var endsRound: Bool {
        if case .event(let event) = self { event.action == .healEverything || event.action == .audit } else { false }
    }
}
