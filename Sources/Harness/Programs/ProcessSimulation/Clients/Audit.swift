import MeshCore
import Scenarios

/// The end of a run with adapters: writers stop, the system settles, and every key is read at every node.
///
/// A line `audit` has one stage of its own, and demands nothing.
struct Audit: Sendable {
    enum Stage: Equatable, Sendable {
        /// The last operations of the workloads end.
        case stopping
        /// Rounds of reads, until the nodes agree and have every acknowledged write.
        case settling
        case finalReads
        /// Each kind of write is tried on each key; not earlier, because a write can hide a loss.
        case writes
        /// A kind of operation has never succeeded, so empty disks must show whether the faults are to blame.
        case freshStart
        case over
        /// One round of reads, after which the workloads continue.
        case interim(start: Instant)
    }

    /// An operation that a client repeats until it succeeds.
    struct Goal: Sendable {
        /// Its name in a `mix`.
        var name: Bytes
        var key: Int
        /// `nil` if any node of the workload will do.
        var node: NodeID?
        /// Whether the node may be a standby, which only has to answer.
        var acceptsRefusal: Bool = false
        /// Whether the client has acquired the lock, which it must then release.
        var hasAcquired: Bool = false
        /// The kinds of its latest operation, which may be one that precedes or follows the named one.
        var lastKinds: [String]?
        var lastError: String?
    }

    /// The least time between two rounds of reads that disagree; about a heartbeat of most systems.
    static let shortestSettlingPause: Interval = .milliseconds(250)

    var request: AuditRequest
    var stage: Stage = .stopping
    /// When the present stage or round begins, or last made progress.
    var lastProgress: Instant
    /// When all nodes had first answered, from which on the time to settle counts.
    var settlingStart: Instant?
    var hasSettled: Bool = true
    var hasFinalReads: Bool = false
    var hasTriedWrites: Bool = false
    /// The kinds of the operation at which the audit has given up.
    var failedKinds: [String] = []
    /// Whether the one that had never succeeded has done so in ``Stage/freshStart``; `nil` before that stage.
    var servesAfresh: Bool?
    /// The reads of the present round.
    var observations: [ExpectedState.Observation] = []
    /// What was still wrong in the final reads, after the time to settle had run out.
    var discrepancy: ExpectedState.Discrepancy?
    /// Why the workloads left nothing to audit.
    var emptyReason: String?
    /// The nodes with a damaged disk that have not served; each further goal gets one attempt there.
    var excusedNodes: [NodeID] = []

    var isInterim: Bool { if case .interim = stage { true } else { false } }

    /// How long a client waits before it acts again: a backoff from a millisecond to a second.
    static func pause(for client: DrivenClient) -> Interval {
        client.goals.isEmpty ? .milliseconds(25) : .milliseconds(1 << Int64(min(2 * client.failures, 10)))
    }
}
