public import MeshCore

/// The recorded events of external nodes in time order, with a cursor for the run's position.
///
/// Copies of a run share the events, so checkpoints need no extra memory for them.
struct RecordedEvents: Sendable {
    struct Entry: Sendable {
        var time: Instant
        var node: NodeID
        var event: RecordedNodeEvent
    }

    /// The replay state of a node's current incarnation.
    struct Incarnation: Sendable {
        var digest = Digest()
        var count: UInt64 = 0
    }

    private var entries: [Entry] = []
    private var nextIndex = 0
    var incarnations: [Incarnation]
    /// For each node, the first input after which the machine diverged from the recording.
    var differences: [ReplayDivergence] = []

    init(nodeCount: Int) { self.incarnations = [Incarnation](repeating: Incarnation(), count: nodeCount) }

    var nextTime: Instant? { nextIndex < entries.count ? entries[nextIndex].time : nil }

    /// Removes and returns the next event.
    mutating func popFirst() -> Entry? {
        guard nextIndex < entries.count else { return nil }
        nextIndex += 1
        return entries[nextIndex - 1]
    }

    /// Adds new events; events with the same time keep the order in which they were added.
    ///
    /// - Complexity: O(n log n) in the events that are new or were not taken yet.
    mutating func add(_ newEntries: [Entry]) {
        var waiting = Array(entries[nextIndex...]) + newEntries
        nextIndex = 0
        let order = waiting.indices.sorted {
            waiting[$0].time < waiting[$1].time || (waiting[$0].time == waiting[$1].time && $0 < $1)
        }
        waiting = order.map { waiting[$0] }
        entries = waiting
    }
}

/// An event of an external node.
public enum RecordedNodeEvent: Sendable {
    case recorded(Recording.Event)
    case ended
    /// The recording ends without a record that the node stopped.
    case silent
    case paused
    case resumed
}

/// A point at which a replayed machine diverges from its recording.
public struct ReplayDivergence: Sendable, CustomStringConvertible {
    public let node: NodeID
    /// The number of the input within the node's incarnation, from 1.
    public let count: UInt64
    public let time: Instant
    public let input: String

    public var description: String {
        "\(node) differs from its recording after input \(count) of its incarnation, at \(time): \(input)"
    }
}
