extension Channel {
    /// What a member tells of itself as long as it is here.
    public struct Presence: Hashable, Traceable, Listed, WireCodable {
        public let node: NodeID
        /// Grows with every sign of life, also over restarts.
        let number: UInt64
        /// Words of the program, such as `typing`.
        public let status: Bytes
        /// What the member can do, such as `gpu`.
        public let capabilities: [Bytes]

        /// The longest status and capability, 1,024 bytes.
        static let wordLimit = 1_024
        /// The most capabilities, 16.
        static let capabilityLimit = 16

        init(node: NodeID, number: UInt64, status: Bytes, capabilities: [Bytes]) {
            self.node = node
            self.number = number
            self.status = Self.short(status)
            self.capabilities = capabilities.prefix(Self.capabilityLimit).map { Self.short($0) }
        }

        private static func short(_ word: Bytes) -> Bytes { word.count > wordLimit ? word.part(0..<wordLimit) : word }

        /// Whether the words are the same.
        func says(_ other: Presence) -> Bool { status == other.status && capabilities == other.capabilities }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(node, number, status, capabilities) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.node = try reader.node()
            self.number = try reader.number()
            self.status = try reader.bytes(limit: Self.wordLimit)
            var capabilities: [Bytes] = []
            for _ in 0..<(try reader.count(limit: Self.capabilityLimit)) {
                capabilities.append(try reader.bytes(limit: Self.wordLimit))
            }
            self.capabilities = capabilities
        }

        public var description: String { status.isEmpty ? "\(node)" : "\(node) \(status)" }
    }

    /// Who is here.
    struct Company: Sendable {
        struct Guest: Sendable {
            var presence: Presence
            /// The time of its last sign of life.
            var seen: Instant
        }

        /// This node; `nil` until its program appears.
        var own: Presence?
        var guests = SortedMap<NodeID, Guest>()
    }
}

/// Signs of life.
///
/// Members send them to some of those that are here, which pass them on, and to some others, which may have joined.
extension Channel.Node {
    /// The members that are here, with this node if its program has appeared, ascending.
    public var present: [Channel.Presence] {
        let others = company.guests.values.map { $0.presence }
        return company.own.map { own in (others + [own]).sorted { $0.node < $1.node } } ?? others
    }

    mutating func handleAppear(
        _ status: Bytes, _ capabilities: [Bytes], at now: Instant, into outbox: inout Effects
    ) {
        company.own = Channel.Presence(
            node: id, number: company.own?.number ?? 0, status: status, capabilities: capabilities)
        showPresence(at: now, into: &outbox)
        outbox.setTimer(.presence, at: now + settings.presence)
    }

    /// Forgets members without a sign of life, also where this node's program has not appeared.
    mutating func dismissGuests(at now: Instant, into outbox: inout Effects) {
        for (node, guest) in zip(company.guests.keys, company.guests.values)
        where now - guest.seen > settings.presence * 5 {
            company.guests[node] = nil
            outbox.output(.disappeared(node))
        }
    }

    mutating func handlePresenceTimer(at now: Instant, into outbox: inout Effects) {
        dismissGuests(at: now, into: &outbox)
        showPresence(at: now, into: &outbox)
        outbox.setTimer(.presence, at: now + settings.presence)
    }

    private mutating func showPresence(at now: Instant, into outbox: inout Effects) {
        guard let own = company.own else { return }
        let time = UInt64(clamping: now.nanoseconds / 1_000_000)
        let presence = Channel.Presence(
            node: id, number: max(own.number + 1, time), status: own.status, capabilities: own.capabilities)
        company.own = presence
        for peer in some(of: peers.filter { !company.guests.contains($0) }, at: now) + some(of: partners, at: now) {
            outbox.send(.here(presence), to: peer)
        }
    }

    /// At most ``Channel/Settings/fanout`` random nodes and one, without this one.
    private func some(of nodes: [NodeID], at now: Instant) -> [NodeID] {
        var left = nodes.filter { $0 != id }
        let moment = UInt64(bitPattern: now.nanoseconds)
        var turn: UInt64 = 0
        while left.count > settings.fanout + 1 {
            left.remove(at: Random.place(in: left.count, from: random.bits(.channelGuest, id.rawValue, moment, turn)))
            turn += 1
        }
        return left
    }

    mutating func handleHere(
        _ presence: Channel.Presence, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard presence.node != id, admits(presence.node) else { return }
        let known = company.guests[presence.node]
        // Only the member itself may begin with smaller numbers again.
        if let known, known.presence.number >= presence.number, peer != presence.node { return }
        company.guests[presence.node] = Channel.Company.Guest(presence: presence, seen: now)
        if known == nil || known?.presence.says(presence) == false { outbox.output(.appeared(presence)) }
        if known == nil, peer == presence.node {
            if let own = company.own { outbox.send(.here(own), to: peer) }
            compare(with: peer, into: &outbox)
        }
        guard partners.count > settings.fanout + 1 else { return }
        for next in some(of: partners.filter { $0 != peer && $0 != presence.node }, at: now) {
            outbox.send(.here(presence), to: next)
        }
    }
}

extension Random.Purpose {
    /// The targets of a sign of life.
    static var channelGuest: Random.Purpose { Random.Purpose(0x0703) }
}
