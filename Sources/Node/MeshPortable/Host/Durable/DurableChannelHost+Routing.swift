import MeshCore

/// Passing the envelopes of peers to the channels, to the relay of records, and between guests and members.
extension DurableChannelHost: ChannelRouting {
    /// The number of channels from which a node joins no more for its guests.
    private static var guestChannelLimit: Int { 256 }

    var id: NodeID { context.plan.id }
    var isPaused: Bool { peers.isPaused }
    var knowsAllChannels: Bool { listingFailure == nil }

    /// The checkpoint author must be a member of its channels.
    func joinsOnContact(_ name: Bytes) -> Bool {
        dormant.contains(name)
            || name.count <= Channel.Address.nameLimit && !left.contains(name)
                && platform.settings(ofChannel: name).checkpointAuthor == id
    }

    /// A guest reaches the other members of an open channel only through this node.
    func joins(_ name: Bytes, for peer: NodeID) -> Bool {
        guard isGuest(peer), name.count <= Channel.Address.nameLimit else { return false }
        return names.count < Self.guestChannelLimit || names.count { !isEditedByPeer($0) } < Self.guestChannelLimit
    }

    /// Whether another node of the cluster has edited a channel, whose copy must not take the place of a guest's.
    private func isEditedByPeer(_ name: Bytes) -> Bool {
        let authors: [NodeID] = read(name) { channel in channel.machine.latestOperations.map { $0.author } } ?? []
        return authors.contains { $0 != id && peers.links.cluster.contains($0) }
    }

    mutating func open(_ name: Bytes, isInvited: Bool, at now: ClockReading) {
        try? open(name, rejoins: false, at: now)
        if isInvited { visit(name) { $0.entry.markAsInvited() } }
    }

    mutating func deliver(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading) {
        use(packet.channel) { channel in
            switch packet {
            case .message(_, let message): channel.receive(message, from: peer, at: now)
            case .probe(let probe): channel.receive(probe, from: peer, at: now)
            }
        }
    }

    mutating func send(_ message: Channel.Message, of name: Bytes, to peer: NodeID) {
        peers.outgoing.append(ChannelEnvelope(message, of: name, to: peer))
    }

    mutating func send(_ answer: ChannelProbe, for question: ChannelProbe, to peer: NodeID) {
        peers.send(answer, for: question, to: peer)
    }

    func isGuest(_ peer: NodeID) -> Bool { peers.guests.contains { $0.id == peer } }

    mutating func receive(_ stamped: ChannelEnvelope, at now: ClockReading) {
        let (envelope, generation) = ChannelNames.unstamped(stamped)
        if MembershipRelay.isMessage(envelope.content) { return receiveRelayed(envelope) }
        let peer = envelope.peer
        guard let packet = ChannelPacket(content: envelope.content) else {
            return context.report(
                .messageIgnored, subject: peer.description,
                "ignored a message from \(peer): it is malformed, or of a protocol that this node lacks")
        }
        let isClosed = packet.channel.count > Channel.Address.nameLimit
        if case .probe = packet { peers.noteProbe(from: peer) }
        guard isCurrent(packet.channel, generation: generation, of: peer, at: now) else { return }
        // A node could not leave a guest's closed channel, because it takes no guest's word that the data is kept.
        if case .message(let name, _) = packet, isClosed, !isOpen(name), isGuest(peer) { return }
        route(packet, from: peer, at: now)
        guard !peers.guests.isEmpty, !isClosed, case .message(let name, .push) = packet else { return }
        if visit(name, { $0.isSyncing }) == true { bridge(envelope) }
    }

    /// Passes a push from a guest on to the members, or the reverse: its sender takes all its peers to be linked.
    private mutating func bridge(_ envelope: ChannelEnvelope) {
        var targets = isGuest(envelope.peer) ? peers.linked : peers.guests.map { $0.id }
        for _ in 0..<min(targets.count, context.plan.bridgeFanout) {
            let index = Random.index(in: targets.count, from: context.randomBits())
            peers.outgoing.append(ChannelEnvelope(envelope.content, targets.remove(at: index)))
        }
    }

    mutating func advanceRelay(greeting new: [NodeID], at now: Instant) {
        let (table, linked) = (platform.memberships, peers.linked)
        let envelopes = relay.greet(new, table) + relay.advance(table, linked: linked, at: now)
        context.send(envelopes)
    }

    private mutating func receiveRelayed(_ envelope: ChannelEnvelope) {
        // In-process nodes have no keys, and trust each other.
        let (known, trustsAll) = (peers.links.identities, context.plan.key == nil)
        let reaction = MembershipRelay.receive(envelope, platform.memberships) { node in
            trustsAll || known.contains { $0.id == node }
        }
        switch reaction {
        case .send(let answers): context.send(answers)
        case .verify(let records, of: let node):
            let key = known.first { $0.id == node }.flatMap { PublicKey($0.key.storage) }
            let authentic = records.filter { record in
                trustsAll || key.flatMap { record.check(under: $0) }.map { platform.passes($0) } == true
            }
            platform.changeMemberships { $0.adopt(authentic, of: node) }
        }
    }
}
