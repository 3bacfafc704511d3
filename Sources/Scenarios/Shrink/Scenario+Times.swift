import MeshCore

extension Scenario {
    /// Sets the duration, removes later lines, and closes the windows of faults a margin before the end.
    mutating func shorten(to end: Interval, margin: Interval) {
        duration = .fixed(end)
        timeline = timeline.compactMap { $0.before($0.isFault && $0.moment == nil ? end - margin : end) }
        for index in 0..<workloads.count {
            if let until = workloads[index].until?.value, until > end { workloads[index].until = nil }
        }
        workloads.removeAll { ($0.from?.value ?? .zero) > end }
    }

    /// Moves every `at` line and the end of the run earlier by `step`.
    mutating func beginEarlier(by step: Interval) {
        duration = .fixed(end - step)
        for index in timeline.indices {
            guard case .event(var event) = timeline[index], case .at(let time) = event.trigger else { continue }
            event.trigger = .at(.fixed(max(time.value - step, .zero)))
            timeline[index] = .event(event)
        }
    }

    /// Sorts the `at` lines by time and puts all other lines after them.
    mutating func sortTimeline() {
        func time(_ statement: TimelineStatement) -> Interval {
            statement.moment ?? Interval(nanoseconds: Int64.max)
        }
        var sorted: [TimelineStatement] = []
        for statement in timeline {
            let index = sorted.firstIndex { time($0) > time(statement) } ?? sorted.count
            sorted.insert(statement, at: index)
        }
        timeline = sorted
    }

    /// Whether every line of the timeline names its time and its nodes, or else is aimed.
    var isExact: Bool {
        timeline.allSatisfy { statement in
            if statement.isAimed { return true }
            guard case .event(let event) = statement, case .at = event.trigger else { return false }
            return event.lasting?.isApproximate != true && event.action.namesNodes
        }
    }
}

extension Scenario.TimelineStatement {
    /// Whether the line waits for a point of the program, which a time would miss once the program has changed.
    var isAimed: Bool {
        guard case .event(let event) = self else { return false }
        if case .when(let reaction) = event.trigger, case .reached = reaction.event.withoutWindow { return true }
        return event.aim != nil
    }

    var moment: Interval? {
        guard case .event(let event) = self, case .at(let time) = event.trigger else { return nil }
        return time.value
    }

    /// The part of the statement before this time.
    fileprivate func before(_ end: Interval) -> Scenario.TimelineStatement? {
        switch self {
        case .chaos(var chaos):
            if let from = chaos.from?.value, from >= end { return nil }
            if let until = chaos.until?.value, until > end { chaos.until = .fixed(end) }
            return .chaos(chaos)
        case .event(var event):
            switch event.trigger {
            case .at(let time): return time.value > end ? nil : self
            case .every(var repetition):
                if let from = repetition.from?.value, from >= end { return nil }
                if let until = repetition.until?.value, until > end { repetition.until = .fixed(end) }
                event.trigger = .every(repetition)
            case .when(var reaction):
                if let from = reaction.from?.value, from >= end { return nil }
                if let until = reaction.until?.value, until > end { reaction.until = .fixed(end) }
                event.trigger = .when(reaction)
            }
            return .event(event)
        }
    }
}

extension Scenario.Action {
    var namesNodes: Bool {
        if case .partition(.halves) = self { return false }
        return targets.allSatisfy { $0.namesNodes }
    }
}

extension Scenario.Target {
    /// Whether it is a list of nodes, or the rest of one.
    fileprivate var namesNodes: Bool {
        switch self {
        case .node, .nodes, .rest, .any: return true
        case .list(let parts): return parts.allSatisfy { $0.namesNodes }
        case _: return false
        }
    }
}

extension Interval {
    /// Rounds up to a multiple of `unit`.
    func roundedUp(to unit: Interval) -> Interval {
        let rest = nanoseconds % unit.nanoseconds
        return rest == 0 ? self : Interval(nanoseconds: nanoseconds - rest + unit.nanoseconds)
    }

    /// Rounds down to a multiple of `unit`.
    func roundedDown(to unit: Interval) -> Interval {
        Interval(nanoseconds: nanoseconds - nanoseconds % unit.nanoseconds)
    }
}
