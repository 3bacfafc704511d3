package import HistoryCheckers
public import MeshCore

/// The measured values of a run; the names are those of the scenario language.
public struct Metrics: Equatable, Sendable {
    /// Elections that were won.
    public internal(set) var elections: Int64 = 0
    /// Elections won by a node other than the previous leader.
    public internal(set) var leaderChanges: Int64 = 0
    /// Successful transfers of leadership.
    public internal(set) var transfers: Int64 = 0
    /// Raft configuration changes that leaders appended.
    public internal(set) var membershipChanges: Int64 = 0
    /// Raft configuration changes that leaders refused.
    public internal(set) var refusedChanges: Int64 = 0
    /// The highest term.
    public internal(set) var term: Int64 = 0
    /// The highest known commit index.
    public internal(set) var commit: Int64 = 0
    /// Commands that clients and the timeline proposed.
    public internal(set) var proposals: Int64 = 0
    /// Answered proposals.
    public internal(set) var committed: Int64 = 0
    /// Created snapshots.
    public internal(set) var snapshots: Int64 = 0
    /// Messages that were sent.
    public internal(set) var messages: Int64 = 0
    /// Messages to another region.
    public internal(set) var farMessages: Int64 = 0
    /// Messages that did not arrive.
    public internal(set) var lostMessages: Int64 = 0
    /// Bytes sent; counted only if the scenario needs them.
    public internal(set) var bytes: Int64 = 0
    /// Inputs to machines.
    public internal(set) var events: Int64 = 0
    /// Crashes.
    public internal(set) var crashes: Int64 = 0
    /// Restarts after a crash.
    public internal(set) var restarts: Int64 = 0
    /// What the clients of a dialect that runs its own have tested.
    package var evidence: EvidenceAccount = EvidenceAccount()
    /// Reports that a member is suspected.
    public internal(set) var suspicions: Int64 = 0
    /// Reports of a suspicion about a running member.
    public internal(set) var falseSuspicions: Int64 = 0
    /// Reports that a member is dead.
    public internal(set) var deaths: Int64 = 0
    /// Writes to the gossip state that were reported as stored.
    public internal(set) var writes: Int64 = 0
    /// Disk faults.
    public internal(set) var storageFaults: Int64 = 0
    /// Disk faults that were withheld, because they exceeded the budget or could not be detected.
    public internal(set) var withheldFaults: Int64 = 0
    /// Nodes that stopped because their disk failed or was full.
    public internal(set) var storageFailures: Int64 = 0
    /// Starts that failed because of the content of the disk.
    public internal(set) var refusedStarts: Int64 = 0
    /// Virtual time without a leader, from the start of the run.
    public internal(set) var leaderlessTime = Interval.zero
    /// Proposals that were refused because too many bytes were uncommitted.
    public internal(set) var busyRefusals: Int64 = 0
    /// The time from a proposal to its response.
    public internal(set) var commitLatency = Samples()
    /// The time from the loss of a leader to the next election.
    public internal(set) var electionTime = Samples()
    /// The time from a crash until another node considers the crashed node dead, with one sample per pair.
    public internal(set) var detectionTime = Samples()
    /// The time from each write to the gossip state until all nodes that are up have it, or a newer one to its key.
    public internal(set) var convergenceTime = Samples()
    /// When the latest request that each node answered was made; empty unless a condition refers to answers.
    var answeredByNode: [Instant?] = []
    /// The same for the clients of each workload.
    var answeredByWorkload: [Instant?] = []
}

extension Metrics {
    /// The counters with their names in the scenario language, in report order.
    static let counts: [(name: Bytes, value: @Sendable (Metrics) -> Int64)] = [
        ("elections", { $0.elections }), ("leader changes", { $0.leaderChanges }), ("transfers", { $0.transfers }),
        ("term", { $0.term }), ("commit", { $0.commit }), ("proposals", { $0.proposals }),
        ("committed", { $0.committed }), ("snapshots", { $0.snapshots }), ("messages", { $0.messages }),
        ("lost messages", { $0.lostMessages }), ("bytes", { $0.bytes }), ("crashes", { $0.crashes }),
        ("restarts", { $0.restarts }), ("suspicions", { $0.suspicions }),
        ("false suspicions", { $0.falseSuspicions }), ("deaths", { $0.deaths }), ("writes", { $0.writes }),
        ("storage faults", { $0.storageFaults }), ("withheld faults", { $0.withheldFaults }),
        ("storage failures", { $0.storageFailures }), ("refused starts", { $0.refusedStarts }),
    ]
}

/// The result of a `measure` line.
package enum MeasureResult: Equatable, Sendable {
    /// A value in the smallest unit of the metric.
    case value(Int64)
    /// It depends on an interval that had not ended.
    case unfinished
    /// The run had nothing to measure.
    case missing(reason: String)

    var value: Int64? { if case .value(let value) = self { value } else { nil } }
}

/// Measured durations, for percentiles.
public struct Samples: Equatable, Sendable {
    private var times = Convergence.Times()
    /// The number of samples at the end of `times` whose intervals have not ended.
    private var openCount: Int = 0

    init(nanoseconds: [Int64] = []) { times.samples = nanoseconds }

    /// The number of samples.
    public var count: Int { times.samples.count }

    var exactMean: FixedPoint? { count == 0 ? nil : .mean(of: times.samples.map { FixedPoint(whole: $0) }) }

    mutating func add(_ interval: Interval) { times.samples.append(interval.nanoseconds) }

    /// The present lengths of the intervals that have not ended.
    var open: [Interval] { times.samples.suffix(openCount).map { Interval(nanoseconds: $0) } }

    func adding(open: [Interval]) -> Samples {
        var samples = self
        samples.times.samples += open.map { $0.nanoseconds }
        samples.openCount += open.count
        return samples
    }

    func withoutOpen(upTo length: Interval) -> Samples {
        Samples(nanoseconds: Array(times.samples.dropLast(openCount))).adding(open: open.filter { $0 > length })
    }

    /// Returns a statistic that is not the length of an open interval; `nil` if only a lower bound is known.
    func finishedStatistic(_ statistic: Scenario.Statistic) -> Interval? {
        let value = self.statistic(statistic)
        guard let longest = open.max(), statistic == .mean || open.contains(value) else { return value }
        let finished = withoutOpen(upTo: longest)
        // Intervals that are no longer than a finished one are work in flight.
        let isKnown = finished.count > 0 && (statistic == .min || longest <= finished.statistic(.max))
        return isKnown ? finished.statistic(statistic) : nil
    }

    /// Returns a statistic of the samples, or zero if there are none.
    ///
    /// Percentiles use the nearest-rank method.
    ///
    /// - Complexity: O(n log n).
    public func statistic(_ statistic: Scenario.Statistic) -> Interval {
        let value =
            switch statistic {
            case .min: times.percentile(0)
            case .p50: times.percentile(50)
            case .p90: times.percentile(90)
            case .p99: times.percentile(99)
            case .max: times.percentile(100)
            case .mean: times.mean
            }
        return Interval(nanoseconds: value ?? 0)
    }
}
