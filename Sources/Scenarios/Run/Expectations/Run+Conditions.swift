import MeshCore
import Simulator

extension BasicRun {
    var upNodes: [NodeID] { simulation.nodes.filter { simulation.status(of: $0) == .running } }

    /// Evaluates a condition.
    ///
    /// - Parameter since: The earliest time of a request that satisfies `progress` or `clients get answers`. By
    ///   default, that is ``startOfRecentWork(until:interval:)``.
    func isTrue(_ condition: Scenario.Condition, since: Instant? = nil) -> Bool {
        switch condition {
        case .leader(let target, let isNegated):
            guard let leader = currentLeader() else { return false }
            return isMember(leader, of: target) != isNegated
        case .compares(let comparison): return compares(comparison)
        case .answered(.of(let target)) where target.isRandom:
            return holds(for: target) { isTrue(.answered(.of(.node($0))), since: since) }
        case .answered(let clients): return unanswered(clients, since: since)?.isEmpty ?? false
        case .converged where scenario.cluster.custom != nil: return customDivergence == nil
        case .same(let target, let name): return hasObserver(for: condition) && values(of: name, at: target).count == 1
        case .among where !hasObserver(for: condition), .membership where !hasObserver(for: condition): return false
        case .oneLeader, .noLeader, .progress, .caughtUp, .converged, .knows, .nobodyKnows, .membership,
            .nobodySuspects, .voters, .asleep, .fact, .protocolConverged, .among:
            return Tested.Dialect.isTrue(condition, since: since ?? progressStart, in: self)
        }
    }

    /// Evaluates a condition that an expectation uses as an event, where agreement on nothing does not count.
    func hasOccurred(_ condition: Scenario.Condition, since: Instant? = nil) -> Bool {
        isTrue(condition.asEvent, since: since) && isMeaningful(condition)
    }

    /// Evaluates a condition that is awaited, and so is asked for again and again.
    ///
    /// The convergence of a custom protocol is only checked again if the checker's key for it has changed.
    mutating func poll(_ condition: Scenario.Condition, since: Instant? = nil) -> Bool {
        guard case .converged = condition, let key = observers.propertyChecker.convergenceKey(of: simulation) else {
            return isTrue(condition, since: since)
        }
        if let lastConvergence, lastConvergence.key == key { return lastConvergence.holds }
        let holds = isTrue(condition, since: since)
        lastConvergence = (key, holds)
        return holds
    }

    /// Whether a true condition is more than an agreement on nothing.
    func isMeaningful(_ condition: Scenario.Condition) -> Bool {
        switch condition {
        case .caughtUp, .converged, .protocolConverged, .among(.caughtUp, _), .among(.converged, _),
            .among(.protocolConverged, _):
            return !requiresRecovery || untestedReason(for: condition, mustHold: true) == nil
        case _: return true
        }
    }

    /// Returns the time from which a client's success says something about the present.
    ///
    /// That is the last fault or change, but only the last five seconds of the clients' work count, and the last second
    /// of the run always does.
    ///
    /// - Parameters:
    ///   - stop: When the clients last worked.
    ///   - interval: The time between two of their requests.
    func startOfRecentWork(until stop: Instant, interval: Interval) -> Instant {
        let earliest: Interval = stop - Instant.zero - max(ClientTracker.requestTimeout, interval * 2)
        let latest: Interval = simulation.now - Instant.zero - max(.seconds(1), interval * 2)
        return .zero + max(min(max(lastDisturbance - Instant.zero, earliest), latest), .zero)
    }

    /// The time from which proposals count as `progress`, if no event or window gives one.
    var progressStart: Instant {
        var interval: Interval?
        for index in workloads.indices where workloads[index].proposes {
            interval = min(interval ?? workloads[index].interval, workloads[index].interval)
        }
        return startOfRecentWork(until: recorder.proposals.lastDue ?? .zero, interval: interval ?? .zero)
    }

    /// Describes how the nodes of a custom protocol differ, or returns `nil` if they have converged.
    ///
    /// The protocol's liveness properties define convergence. Without any, all running nodes must have the same facts.
    var customDivergence: String? {
        let properties = Tested.convergenceProperties
        for property in properties {
            if let violation = observers.propertyChecker.violation(of: property, atEndOf: simulation) {
                return violation.text
            }
        }
        let up = upNodes
        guard properties.isEmpty, let first = up.first else { return nil }
        let facts = Tested.facts(of: simulation[first])
        return up.first { Tested.facts(of: simulation[$0]) != facts }.map { "\(first) and \($0) have different facts" }
    }

    func nodes(_ target: Scenario.Target) -> [NodeID] {
        var scope = TargetScope(statement: -2)
        return resolve(target, &scope)
    }
}

// MARK: - Metrics

extension BasicRun {
    /// The metrics of the run so far, without the samples of open intervals.
    var counts: Metrics {
        var metrics = recorder.metrics
        let network = simulation.network.statistics
        checkers.complete(&metrics)
        metrics.messages = Int64(clamping: network.sent)
        metrics.farMessages = Int64(clamping: network.far)
        metrics.lostMessages = Int64(clamping: network.lost + network.cut + network.missed + network.overflowed)
        metrics.bytes = Int64(clamping: network.bytesSent)
        metrics.events = Int64(clamping: simulation.eventCount)
        metrics.storageFaults = Int64(clamping: simulation.diskFaultCounts.total)
        metrics.withheldFaults = Int64(clamping: simulation.diskFaultCounts.withheld)
        if let lost = recorder.leaderLostAt, Tested.Dialect.hasLeaders(scenario) {
            metrics.leaderlessTime = metrics.leaderlessTime + (simulation.now - lost)
        }
        return metrics
    }

    /// Returns whether any line refers to a metric.
    func asks(for name: Bytes) -> Bool {
        scenario.referencedMetrics.contains { if case .named(name, _, _) = $0 { true } else { false } }
    }

    /// Returns the value of a metric in its smallest unit, or `nil` if it has none.
    public func value(of metric: Scenario.Metric) -> Int64? {
        switch metric {
        case .timeUntil(let condition, let event): return sampled(samples(until: condition, after: event), nil)
        case .named(let name, let statistic, let per):
            guard let total = total(name, statistic) else { return nil }
            switch per {
            case nil: return total
            case .node: return total / Int64(clamping: max(simulation.nodeCount, 1))
            case .second: return total * 1_000 / elapsedMilliseconds
            }
        }
    }

    private func total(_ name: Bytes, _ statistic: Scenario.Statistic?) -> Int64? {
        // A fact of a custom protocol shadows a metric of the same name.
        if scenario.cluster.custom != nil, let value = Tested.Dialect.value(of: name, statistic, in: self) {
            return value
        }
        let metrics = counts
        if let count = Metrics.counts.first(where: { $0.name == name }) { return count.value(metrics) }
        switch name {
        case "membership changes": return metrics.membershipChanges
        case "refused changes": return metrics.refusedChanges
        case "far share": return metrics.messages == 0 ? nil : metrics.farMessages * 1_000_000 / metrics.messages
        case "events": return metrics.events
        case "busy refusals": return metrics.busyRefusals
        case "leaderless time": return metrics.leaderlessTime.nanoseconds
        case "commit latency", "election time", "detection time", "convergence time", "recovery time":
            return samples(of: name).flatMap { sampled($0, statistic) }
        case _: return Tested.Dialect.value(of: name, statistic, in: self)
        }
    }

    func sampled(_ samples: Samples, _ statistic: Scenario.Statistic?) -> Int64? {
        samples.count == 0 ? nil : samples.statistic(statistic ?? .p50).nanoseconds
    }

    func compares(_ comparison: Scenario.Comparison) -> Bool {
        guard let value = value(for: comparison) else { return false }
        return comparison.relation.holds(value, FixedPoint(whole: comparison.bound.units.highest))
    }

    /// Returns the value of a metric with its fraction, so that a mean or a rate of 0.5 does not equal 0.
    func unroundedValue(of metric: Scenario.Metric) -> FixedPoint? {
        if case .named(let name, let statistic, let per) = metric {
            switch per {
            case .node:
                return total(name, statistic).map { FixedPoint($0, dividedBy: Int64(max(simulation.nodeCount, 1))) }
            case .second: return total(name, statistic).map { FixedPoint($0 * 1_000, dividedBy: elapsedMilliseconds) }
            case nil:
                if scenario.cluster.custom != nil, let value = self.statistic(ofFact: name, statistic) { return value }
                if statistic == .mean, let samples = Tested.Dialect.samples(of: name, in: self) {
                    return samples.exactMean
                }
            }
        }
        return value(of: metric).map { FixedPoint(whole: $0) }
    }

    private var elapsedMilliseconds: Int64 { max((simulation.now - Instant.zero).nanoseconds / 1_000_000, 1) }
}

extension Scenario.Relation {
    /// Returns whether the relation holds between two numbers.
    func holds<Number: Comparable>(_ value: Number, _ bound: Number) -> Bool {
        switch self {
        case .less: value < bound
        case .atMost: value <= bound
        case .equal: value == bound
        case .notEqual: value != bound
        case .atLeast: value >= bound
        case .greater: value > bound
        }
    }
}

extension Scenario.Condition {
    /// The condition as it is meant in an event, where `any` is any one node.
    var asEvent: Scenario.Condition {
        var one: Scenario.Target { .random(.fixed(1), of: .all) }
        switch self {
        case .knows(.any, let key, let value): return .knows(one, key: key, value: value)
        case .membership(.any, let status, let extent): return .membership(of: one, status, extent)
        case .fact(.any, let name, let relation, let value): return .fact(one, name, relation, value)
        case .answered(.of(.any)): return .answered(.of(one))
        case .among(.membership(.any, let status, let extent), let observers):
            return .among(.membership(of: one, status, extent), observers)
        case _: return self
        }
    }
}
