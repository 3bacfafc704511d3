import MeshCore
import Simulator

/// A priority queue of the scenario's scheduled actions, ordered by time and then by insertion.
struct Agenda: Sendable {
    enum Item: Equatable, Sendable {
        /// A timeline line, by its index; `occurrence` counts its repetitions.
        case statement(Int, occurrence: UInt64)
        /// An action of a nemesis, by the index of its `chaos` line.
        case nemesis(Int, occurrence: UInt64)
        /// An action of a nemesis that has waited for a step of this node.
        case aimed(AimedFaults.Aim, NodeID)
        /// The end of a nemesis's hold on a link, by the index of its `chaos` line.
        case release(Int, from: NodeID, to: NodeID)
        /// The end of temporary faults, by their numbers in `ActiveFaults`.
        case undo(Range<UInt64>)
        /// The next jump of a clock, by the number of its fault.
        case jitter(UInt64)
        /// The next operation of a workload, by the workload's index.
        case arrival(Int)
        /// The retry timeout of a client's request, by the workload's index.
        case retry(Int, client: Int, request: UInt64)
        /// A line of the `steps` section, by its index.
        case step(Int)
        /// The deadline of a condition, by the index of its expectation.
        case deadline(Int)
        /// An evaluation of the awaited conditions, which repeats if some can change without an event to report it.
        case check(repeats: Bool)
        /// The next operation of a probe of the recovery phase, by the probe's index.
        case probe(Int)
        /// The next requests of an audit.
        case audit
        /// A check whether the nodes have converged in the recovery phase.
        case convergenceCheck

        /// Whether the item only checks the run and does not affect it.
        var isDeadline: Bool {
            switch self {
            case .deadline, .check, .convergenceCheck: true
            case .statement, .nemesis, .aimed, .release, .undo, .jitter, .arrival, .retry, .step, .probe, .audit: false
            }
        }
    }

    private struct Entry: Comparable, Sendable {
        var time: Int64
        var sequence: UInt64
        var item: Item

        static func < (left: Entry, right: Entry) -> Bool {
            left.time < right.time || (left.time == right.time && left.sequence < right.sequence)
        }
    }

    private var heap = MinHeap<Entry>()
    private var sequence: UInt64 = 0

    var nextTime: Instant? { heap.first.map { Instant(nanoseconds: $0.time) } }

    /// Returns whether an item is due at exactly this time.
    ///
    /// - Complexity: O(n).
    func hasItem(at time: Instant) -> Bool {
        for entry in heap.unordered where entry.time == time.nanoseconds { return true }
        return false
    }

    mutating func add(_ item: Item, at time: Instant) {
        sequence += 1
        heap.insert(Entry(time: time.nanoseconds, sequence: sequence, item: item))
    }

    /// Removes and returns the next item that is due.
    mutating func popDue(by now: Instant) -> Item? {
        guard let entry = heap.first, entry.time <= now.nanoseconds else { return nil }
        return heap.popFirst()?.item
    }
}
