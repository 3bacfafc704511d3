import MeshCore

/// The channel host of every platform: it passes the packets of peers to channels, and opens channels for them.
///
/// The requirements adapt it to a platform's storage, with or without the layer of ``DurableChannelHost``.
protocol ChannelRouting {
    associatedtype Hosted: ChannelEntryOwner

    var id: NodeID { get }
    var channels: ChannelTable<Hosted> { get set }
    /// Whether the node has paused all channels.
    var isPaused: Bool { get }
    /// Whether the stored channels could be listed, so that the node does not have one that is not open.
    var knowsAllChannels: Bool { get }

    /// Whether to join a channel once a peer turns out to have data.
    func joinsOnContact(_ name: Bytes) -> Bool
    /// Whether to join a channel as soon as this peer uses it.
    func joins(_ name: Bytes, for peer: NodeID) -> Bool

    /// Opens a channel if that is possible; see ``ChannelHostMachine/Entry/markAsInvited()``.
    mutating func open(_ name: Bytes, isInvited: Bool, at now: ClockReading)
    /// Passes a packet to its channel, if that is open.
    mutating func deliver(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading)
    mutating func send(_ message: Channel.Message, of name: Bytes, to peer: NodeID)
    mutating func send(_ answer: ChannelProbe, for question: ChannelProbe, to peer: NodeID)
}

extension ChannelRouting {
    /// The most closed channels that peers have offered and that have stored nothing yet.
    private static var invitationLimit: Int { 64 }

    func isOpen(_ name: Bytes) -> Bool { channels.contains(name) }

    /// Handles a peer's packet; those for channels that the node does not join are answered or ignored.
    mutating func route(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading) {
        switch packet {
        case .probe(let probe):
            let name = probe.channel
            if !isOpen(name), !probe.heads.isEmpty, joinsOnContact(name) { open(name, isInvited: false, at: now) }
            if !isOpen(name), probe.kind == .question {
                send(probe.answer(knowsAllChannels ? .absent : .unavailable), for: probe, to: peer)
            }
        case .message(let name, let message):
            if !isOpen(name), !isPaused { consider(joining: name, after: message, from: peer, at: now) }
        }
        deliver(packet, from: peer, at: now)
    }

    /// Opens a closed channel, which expires unless it soon stores a role.
    private mutating func openInvited(_ name: Bytes, at now: ClockReading) {
        guard channels.invited.count < Self.invitationLimit else { return }
        open(name, isInvited: true, at: now)
    }

    private mutating func consider(
        joining name: Bytes, after message: Channel.Message, from peer: NodeID, at now: ClockReading
    ) {
        // The node joins by storing the first role that the creator has signed.
        if name.count > Channel.Address.nameLimit, knowsAllChannels, message.invites(id) { openInvited(name, at: now) }
        if !isOpen(name), joins(name, for: peer) { open(name, isInvited: false, at: now) }
        guard !isOpen(name), joinsOnContact(name) else { return }
        switch message {
        // Only a peer with data answers the digest of an empty replica.
        case .here: send(.digest(hash: 0, ask: 0), of: name, to: peer)
        case .digest(hash: 0, ask: _), .recall, .state: break
        case _: open(name, isInvited: false, at: now)
        }
    }
}
