package import MeshCore

/// Lets a node that has just regained its peers reconcile with one of them first, by delaying the others' messages.
///
/// Otherwise every peer would send it all that it has missed.
package struct ReconciliationGate: Sendable {
    /// How long the first peer may be silent, for example while it prepares a snapshot.
    private static let idleTimeout: Interval = .milliseconds(250)
    /// The longest delay, so that no peer can block the others.
    private static let maxDelay: Interval = .seconds(2)
    private static let capacity: Int = 256

    private var hasPeers: Bool = false
    /// Whether the next peer that reconciles becomes ``first``.
    private var isArmed: Bool = false
    private var first: (peer: NodeID, since: Instant, lastHeard: Instant)?
    private var delayed: [(message: Channel.Message, peer: NodeID)] = []

    package init() {}

    /// The time at which the delayed messages are due; `nil` if there are none.
    package var deadline: Instant? { delayed.isEmpty ? nil : end }

    private var end: Instant? { first.map { min($0.since + Self.maxDelay, $0.lastHeard + Self.idleTimeout) } }

    /// Records whether any peer is reachable, and returns whether the node has just regained its peers.
    package mutating func update(hasPeers new: Bool) -> Bool {
        guard new != hasPeers else { return false }
        self = ReconciliationGate()
        (hasPeers, isArmed) = (new, new)
        return new
    }

    /// Whether a machine that has just regained its peers needs a round; it reconciles at once only with members that
    /// it had considered offline.
    package static func needsRound(_ machine: Channel.Node, linked: [NodeID]) -> Bool {
        machine.onlineMembers.contains { linked.contains($0.node) }
    }

    /// Returns whether to handle a message now; otherwise ``takeDue(at:)`` returns it later.
    ///
    /// - Parameter content: The message without the wrapping of a closed channel.
    package mutating func admits(
        _ message: Channel.Message, content: Channel.Message?, from peer: NodeID, at now: Instant
    )
        -> Bool
    {
        switch content {
        case .summary?, .symbols?, .more?, .entries?:
            if isArmed { first = (peer: peer, since: now, lastHeard: now) }
            isArmed = false
            if let first, first.peer != peer, delayed.count < Self.capacity {
                delayed.append((message: message, peer: peer))
                return false
            }
        case .state?, .sequel?, .part?: break
        case _: return true
        }
        if first?.peer == peer { first?.lastHeard = now }
        return true
    }

    package mutating func takeDue(at now: Instant) -> [(message: Channel.Message, peer: NodeID)] {
        guard let end, end <= now else { return [] }
        first = nil
        defer { delayed = [] }
        return delayed
    }
}
