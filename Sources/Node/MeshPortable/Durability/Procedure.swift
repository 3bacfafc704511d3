package import MeshCore

/// A pure machine that works on all kinds of data, through their contract and through questions to peers.
///
/// Its host performs the actions concurrently, and passes each result back once. It calls ``advance(at:)`` at the
/// start, after each result and at the deadline.
package protocol Procedure: Sendable {
    var deadline: Instant? { get }
    var isFinished: Bool { get }

    mutating func handle(_ result: DataResult, of action: DataAction, at now: Instant) -> [DataAction]
    mutating func advance(at now: Instant) -> [DataAction]
}

/// What a ``Procedure`` has its host do.
package enum DataAction: Sendable {
    /// Yields a `view`.
    case inspect
    /// Yields the `gossip` state.
    case inspectGossip
    /// Yields the `inventory` of this node, or what it knows of that of another.
    case list(DataKind, of: NodeID)
    /// Yields the `flags` of the holdings that this node has.
    case check(DataKind, [Holding], offeredBy: NodeID)
    /// Yields the `items` of a whole answer; the node may be this one.
    case ask(NodeID, PeerQuery)
    /// Yields the `items` of an ``Offer``; the timeout applies to each page.
    case askForOffer(NodeID, timeout: Interval)
    /// Erases the node's durable note that it has lost data, and has yet to fetch that again.
    case finishRefill
    case send(DataKind, [Holding], to: NodeID)
    case fetch(DataKind, [Holding], from: NodeID)
    /// Is `done` once a peer has reported the same hash of the gossip state.
    case syncGossip(NodeID)
    /// Runs an audit, and yields its `count`.
    case audit(Audit)
    /// Has the other nodes keep the summary of an audit.
    case publish(Audit.Summary)
    /// Yields no `obstacles` once the node has what its peers hold for it, and one if that takes too long.
    case awaitRefill
    /// Yields `done` once a linearizable read has succeeded, or at once if the node has no store.
    case readStore
    /// Yields the `obstacles` after a hand-over; unless it is forced, an error ends the procedure.
    case handOver(DataKind, isForced: Bool)
    /// Yields as `obstacles` the problems that would end with this node's departure, although their cause remains.
    case listDamage
    /// Is `done` once the gossip state warns that this node leaves data behind.
    case warn(causes: [String])
}

/// The outcome of a ``DataAction``.
package enum DataResult: Sendable {
    case done
    /// The action has failed, or the peer has not answered.
    case failure(String)
    case view(ClusterView)
    case gossip(GossipHandOver.Situation)
    case inventory(Inventory)
    case flags([Bool])
    case items([Bytes])
    case count(Audit.Result)
    case obstacles([Obstacle])

    var items: [Bytes]? { if case .items(let items) = self { items } else { nil } }
}
