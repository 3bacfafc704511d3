import MeshCore
import Simulator

/// The period after a run's duration in which all faults have ended and every kind of operation must succeed again.
///
/// It ends as soon as they have, so that a generous limit costs time only when a protocol is stuck.
struct RecoveryPhase: Sendable {
    /// The clients that repeat one kind of operation, or a whole `workload own`, until it has succeeded.
    struct Probe: Sendable {
        /// The index of its workload in the run.
        let workload: Int
        /// What has to succeed yet: keys of a store, kinds of own operations, or one operation without replies.
        var missing: [OperationKind] = []
        /// The number of operations to make yet whose success nothing reports.
        var unobservedCount: Int = 0
        /// The kinds of own operations without replies that it has yet to make.
        var unmade: [Bytes] = []
        /// The metric that grows when an operation without replies succeeds, with its value at the start.
        var evidence: (metric: Bytes, start: Int64)?
        var interval: Interval = RecoveryPhase.shortestInterval
        /// The position of the next node to ask; it stays the same while that node serves.
        var nodeCursor: Int = 0

        var isDone: Bool { missing.isEmpty && unobservedCount == 0 && unmade.isEmpty }
    }

    let start: Instant
    /// When the last fault ended, which is the start at the latest.
    let calmSince: Instant
    /// How long the operations may take, and after them the convergence.
    let limit: Interval
    var deadline: Instant
    /// The results of the `measure` lines at the start.
    var earlierMeasurements: [MeasureResult] = []
    var probes: [Probe] = []
    /// `nil` until the probes are done.
    var audit: RowAudit?
    /// The eventual properties that must hold once the probes are done.
    var properties: [Property] = []
    /// Whether the gossip state must converge once the probes are done.
    var awaitsGossip: Bool = false
    /// When the probes and the audit were done.
    var servedAt: Instant?
    var recoveredAt: Instant?
    /// The result of the latest check of the convergence.
    var convergence: CheckResult = .holds

    init(start: Instant, calmSince: Instant, settlingTime: Interval) {
        (self.start, self.calmSince) = (start, calmSince)
        // A backoff that doubles can be as long as the run so far, and a recovery may need a few rounds of it. The
        // minimum lets a client time out six times.
        limit = max((start - .zero) * 4, ClientTracker.requestTimeout * 6, settlingTime * 3)
        deadline = start + limit
    }

    /// The pace of a probe that makes progress: about one round trip of a generated network.
    static var shortestInterval: Interval { .milliseconds(25) }
    /// The pace to which a probe backs off; it still asks each of seven nodes 17 times within the shortest limit.
    static var longestInterval: Interval { .milliseconds(250) }
    /// The longest time for which a probe waits for its latest request; it can still make 30 within the shortest limit.
    static var longestWait: Interval { .seconds(1) }
    /// Enough clients for the requests that the audit makes before its first one times out.
    static var clientCount: Int { 32 }
    /// The number of keys on which each operation of a store must succeed before the audit takes over the rest.
    static var keyCount: Int { 3 }
}

/// An operation with what distinguishes it from others of that name: its key, or the type of its reply.
struct OperationKind: Equatable, Sendable {
    var name: Bytes
    var detail: Bytes = Bytes()
}

/// The property and the metric that give a run a ``RecoveryPhase``.
enum RecoveryProperties {
    static var recovers: Property {
        Property("cluster-recovers", "after the faults end, each kind of operation succeeds again")
    }

    static var time: Scenario.Metric { .named("recovery time", statistic: nil, per: nil) }
}

extension Scenario {
    /// Adds the check of recovery, which breaks a run only if recovery is promised and otherwise leaves a note.
    package mutating func checkRecovery(isPromised: Bool) {
        let claim = Claim.always(RecoveryProperties.recovers.key)
        expectations.removeAll { $0.claim == claim }
        measures.removeAll { $0.metric == RecoveryProperties.time }
        if isPromised {
            expectations.append(Expectation(claim))
        } else {
            measures.append(Measure(RecoveryProperties.time))
        }
    }
}

extension Scenario.Claim {
    var concernsRecovery: Bool {
        switch self {
        case .always(let name), .failure(let name): name == RecoveryProperties.recovers.key
        case .compares(let comparison): comparison.metric == RecoveryProperties.time
        case .never, .sometimes, .within, .atEnd, .digest: false
        }
    }
}
