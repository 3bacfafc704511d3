import MeshCore

/// Adapts the portable routing of packets to the loop's table of channels.
extension ChannelLoop: ChannelRouting {
    /// The number of channels from which a node joins no more for its guests.
    private static let guestChannelLimit: Int = 256

    var id: NodeID { host.configuration.node.id }
    var isPaused: Bool { peers.isPaused }
    var knowsAllChannels: Bool { listingFailure == nil }

    func isOpen(_ name: Bytes) -> Bool { channels[name] != nil }

    /// The checkpoint author must be a member of its channels.
    func joinsOnContact(_ name: Bytes) -> Bool {
        dormant.contains(name)
            || name.count <= Channel.Address.nameLimit && left[name] == nil
                && host.configuration.settings(ofChannel: name).checkpointAuthor == id
    }

    /// A guest reaches the other members of an open channel only through this node.
    func joins(_ name: Bytes, for peer: NodeID) -> Bool {
        peers.guests.contains { $0.id == peer } && name.count <= Channel.Address.nameLimit
            && channels.count < Self.guestChannelLimit
    }

    mutating func open(_ name: Bytes, at now: ClockReading) { _ = try? channel(name, rejoins: false, at: now) }

    mutating func openInvited(_ name: Bytes, at now: ClockReading) {
        guard left[name] == nil else { return }
        let channel = try? channel(name, rejoins: false, at: now)
        channel?.lastUseTime = now.elapsed - HostedChannel.checkInterval * 3
    }

    mutating func deliver(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading) {
        guard let channel = channels[packet.channel] else { return }
        switch packet {
        case .message(_, let message): channel.hosting.receive(message, from: peer, at: now)
        case .probe(let probe): channel.receive(probe, from: peer, at: now)
        }
        markDue(channel)
    }

    func send(_ message: Channel.Message, of name: Bytes, to peer: NodeID) {
        peers.outgoing.append(ChannelEnvelope(message, of: name, to: peer))
    }

    func send(_ answer: ChannelProbe, for question: ChannelProbe, to peer: NodeID) {
        peers.send(answer, for: question, to: peer)
    }
}
