import MeshCore
import Simulator

/// Counts the intervals that have not ended with their length so far, so that work which never finishes is measured.
extension BasicRun {
    /// The metrics of the run so far; an interval that is still open counts with its present length.
    public var metrics: Metrics {
        var metrics = counts
        metrics.commitLatency = samples(of: "commit latency") ?? Samples()
        metrics.electionTime = samples(of: "election time") ?? Samples()
        metrics.detectionTime = samples(of: "detection time") ?? Samples()
        metrics.convergenceTime = samples(of: "convergence time") ?? Samples()
        return metrics
    }

    /// Returns the samples of a metric, or `nil` if it is not sampled.
    func samples(of name: Bytes) -> Samples? {
        let (metrics, now) = (recorder.metrics, simulation.now)
        switch name {
        case "commit latency": return clients.latencies(adding: metrics.commitLatency, at: now)
        case "election time":
            let lost = metrics.elections > 0 ? recorder.leaderLostAt : nil
            return metrics.electionTime.adding(open: lost.map { [now - $0] } ?? [])
        case "detection time":
            return metrics.detectionTime.adding(open: Tested.Dialect.samples(of: name, in: self)?.open ?? [])
        case "convergence time": return Tested.Dialect.samples(of: name, in: self) ?? Samples()
        case "recovery time":
            guard let recovery else { return Samples() }
            guard let end = recovery.recoveredAt else { return Samples().adding(open: [now - recovery.start]) }
            // The length of the audit depends on the number of keys, not on the protocol.
            let audit: Interval = recovery.audit.map { ($0.end ?? end) - $0.start } ?? .zero
            return Samples(nanoseconds: [(end - recovery.start - audit).nanoseconds])
        case _: return Tested.Dialect.samples(of: name, in: self)
        }
    }

    /// Returns the samples of a metric that measures intervals.
    private func samples(of metric: Scenario.Metric) -> Samples? {
        switch metric {
        case .timeUntil(let condition, let event): return samples(until: condition, after: event)
        case .named(let name, let statistic, let per):
            let isFact = scenario.cluster.custom != nil && self.statistic(ofFact: name, statistic) != nil
            return per == nil && !isFact ? samples(of: name) : nil
        }
    }

    /// The results of the `measure` lines; the recovery phase changes none but its own time.
    var measurements: [MeasureResult] {
        scenario.measures.enumerated().map { index, measure in
            guard let recovery, measure.metric != RecoveryProperties.time else {
                return measurement(of: measure.metric)
            }
            return recovery.earlierMeasurements[index]
        }
    }

    /// Returns the result of a `measure` line, which has no value while it depends on an interval that has not ended.
    private func measurement(of metric: Scenario.Metric) -> MeasureResult {
        guard let samples = samples(of: metric), !samples.open.isEmpty else {
            return value(of: metric).map { .value($0) } ?? .missing(reason: missingValueReason(metric).reason)
        }
        var statistic = Scenario.Statistic.p50
        if case .named(_, let named?, _) = metric { statistic = named }
        return samples.finishedStatistic(statistic).map { .value($0.nanoseconds) } ?? .unfinished
    }

    /// Returns the value of a metric that is compared with a bound; `nil` if it has none yet.
    ///
    /// An open interval counts only once it exceeds the bound, because until then it may end on either side.
    func value(for comparison: Scenario.Comparison) -> FixedPoint? {
        guard let samples = samples(of: comparison.metric), !samples.open.isEmpty else {
            return unroundedValue(of: comparison.metric)
        }
        var statistic: Scenario.Statistic?
        if case .named(_, let named, _) = comparison.metric { statistic = named }
        let bound = Interval(nanoseconds: comparison.bound.units.highest)
        return sampled(samples.withoutOpen(upTo: bound), statistic).map { FixedPoint(whole: $0) }
    }

    /// Returns why an upper bound on a time says nothing: its worst case is unfinished, or clients are not served.
    func outageReason(against claim: Scenario.Claim) -> String? {
        let comparison: Scenario.Comparison
        var mustHold = true
        switch claim {
        case .compares(let stated), .atEnd(.compares(let stated)): comparison = stated
        case .never(.becameTrue(.compares(let stated))): (comparison, mustHold) = (stated, false)
        case _: return nil
        }
        let bound = comparison.bound.units.highest
        guard case .named(let name, let statistic, _) = comparison.metric, statistic != .min,
            comparison.relation.holds(Int64.max, bound) != mustHold
        else { return nil }
        if statistic == .max, let length = unfinishedInterval(of: comparison.metric), length > ClientOutage.minimum {
            return "its longest interval had not ended after \(Amount.text(length)), when the run did"
        }
        guard name == "commit latency", let outage = clients.outage.description(exceeding: Interval(nanoseconds: bound))
        else { return nil }
        return "\(outage), and the metric lacks the requests that waiting clients could not make"
    }

    /// Returns the longest interval of a metric if it has not ended, which sets it apart from work still in flight.
    func unfinishedInterval(of metric: Scenario.Metric) -> Interval? {
        guard let samples = samples(of: metric), let longest = samples.open.max() else { return nil }
        return longest == samples.statistic(.max) ? longest : nil
    }
}
