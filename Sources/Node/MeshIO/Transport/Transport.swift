public import MeshCore

/// Transports the messages between one node and its peers.
///
/// A node's loop owns its transport and is the only caller; other threads wake the loop through the transport's
/// ``Wakeup``. Messages may be lost, delayed, duplicated and reordered, as on the simulated network, but their sender
/// is authentic.
public protocol Transport: ~Copyable, SendableMetatype {
    /// Interrupts a wait from any thread.
    var alarm: Wakeup { get }

    /// Counters since the start; all 0 for a transport without them.
    var counters: TransportCounters { get }

    /// Queues a message for a peer without blocking.
    ///
    /// If the peer's queue is full or the peer is unreachable, the message is dropped and counted.
    mutating func send(_ message: MeshNode.Message, to peer: NodeID)

    /// Queues a message of a custom protocol, or of a channel.
    ///
    /// The message is dropped if there is no link, or if the peer's version does not support such messages.
    mutating func send(own content: [UInt8], to peer: NodeID)

    /// Removes and returns the received messages of a custom protocol.
    mutating func takeOwnMessages() -> [(content: [UInt8], from: NodeID)]

    /// Changes the trusted keys.
    ///
    /// - Returns: Whether that was possible; `false` for a transport that trusts all known nodes.
    mutating func apply(_ change: TrustChange) -> Bool

    /// Why `node`, which is this node or a peer, may not make this change; `nil` if it may.
    func objection(to change: TrustChange, by node: NodeID) -> String?

    /// Whether links are made on demand, so that a missing one does not mean that a node is gone.
    var isSparse: Bool { get }

    /// Removes and returns the nodes whose keys were revoked since the last call; the first call returns all of them.
    mutating func takeRevoked() -> [NodeID]

    /// Removes and returns the peers that stayed connected over a new link, and may have restarted or missed messages.
    mutating func takeRelinked() -> [NodeID]

    /// The state of the connections; another transport can name its peers' keys with `init(keys:)`.
    var overview: TransportOverview { get }

    /// Closes the suspended links, and makes no new ones until a later call lifts their suspension.
    ///
    /// The node drops the messages of those peers in any case.
    mutating func suspend(_ suspension: LinkSuspension, into events: inout [TransportEvent])

    /// Receives the registry in which to raise the transport's problems, before the first wait.
    mutating func report(to problems: ProblemRegistry)

    /// Sends queued data, and waits for an event until `deadline` at the latest.
    ///
    /// - Parameters:
    ///   - deadline: A time on the clock of `ClockReading.elapsed`; `nil` waits indefinitely.
    ///   - events: Receives the new events in order; none if the deadline passed or the wakeup was signaled.
    mutating func wait(until deadline: Instant?, into events: inout [TransportEvent])
}

extension Transport where Self: ~Copyable {
    public var counters: TransportCounters { TransportCounters() }

    /// Drops the message, for transports without custom messages.
    public mutating func send(own content: [UInt8], to peer: NodeID) {}

    /// Returns nothing, for transports without custom messages.
    public mutating func takeOwnMessages() -> [(content: [UInt8], from: NodeID)] { [] }

    /// Returns `false`, for transports without trusted keys.
    public mutating func apply(_ change: TrustChange) -> Bool { false }

    /// Returns `nil`, for transports without trusted keys.
    public func objection(to change: TrustChange, by node: NodeID) -> String? { nil }

    public var isSparse: Bool { false }

    public var overview: TransportOverview { TransportOverview() }

    /// Does nothing, for transports that cannot close a link.
    public mutating func suspend(_ suspension: LinkSuspension, into events: inout [TransportEvent]) {}

    /// Does nothing, for transports that raise no problems.
    public mutating func report(to problems: ProblemRegistry) {}

    /// Returns nothing, for transports without trusted keys.
    public mutating func takeRevoked() -> [NodeID] { [] }

    /// Returns nothing, for transports that never replace a link.
    public mutating func takeRelinked() -> [NodeID] { [] }
}

/// An event that a transport reports to its node's loop.
public enum TransportEvent: Sendable {
    case received(MeshNode.Message, from: NodeID)
    /// The node has a link to this peer.
    case connected(NodeID)
    /// The link is lost; the transport restores it if it knows the peer's address.
    case disconnected(NodeID, reason: String)
    /// A peer refuses links until an operator intervenes; each reason is reported once.
    case refused(NodeID, Refusal)
    /// A peer has revoked this node's key.
    case shutOut(by: NodeID)
    /// The search found or lost a node, which may not be trusted.
    case neighbour(DiscoveryEvent)
}
