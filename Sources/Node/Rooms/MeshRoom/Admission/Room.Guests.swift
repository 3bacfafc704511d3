package import MeshCore
package import MeshPortable

/// Receives the effects of ``Room/Guests``.
package protocol GuestOutlet {
    /// The first byte of an envelope for a service, such as the DHT.
    static var serviceMarker: UInt8 { get }
    /// The node's own key.
    var key: PublicKey { get }

    func send(_ frame: Room.Frame, to peer: NodeID)
    func announce(leader: NodeID?)
}

extension Room {
    /// A peer of the room that is no native node.
    package struct Guest: Sendable {
        package let key: PublicKey
        package let role: Role
        /// Whether it takes part in gossip and broadcasts, besides channels.
        package let hasMessages: Bool

        package init(key: PublicKey, role: Role, hasMessages: Bool) {
            (self.key, self.role, self.hasMessages) = (key, role, hasMessages)
        }
    }

    /// The guests of a native node, and the routes of the frames for them.
    ///
    /// A guest reaches the DHT and the vault of the other members through its gateway, the node that is in its room.
    /// Those members need not be in the room themselves.
    package struct Guests<Outlet: GuestOutlet> {
        /// The first byte of a frame between a gateway and another member; a direction and the guest's id follow.
        private static var marker: UInt8 { UInt8(ascii: "G") }
        private static var fromGuest: UInt8 { 0 }
        private static var toGuest: UInt8 { 1 }
        /// The most guests of other nodes that are remembered, as many as a cluster has members.
        private static var gatewayLimit: Int { Trust.contactLimit }

        /// `nil` if the node is in no room.
        package let host: Outlet?
        package private(set) var guests: SortedMap<NodeID, Guest> = SortedMap()
        /// The other members of the cluster, as the guests know them.
        package private(set) var members: SortedSet<NodeID> = []
        private let id: NodeID
        /// The members through which the guests of other nodes have last sent.
        private var gateways: SortedMap<NodeID, NodeID> = SortedMap()
        /// What the guests were last told.
        private var announcement: Frame?
        private var leader: NodeID?
        private var nextMembersCheck: Instant = .zero

        package init(_ host: Outlet?, id: NodeID) {
            self.host = host
            self.id = id
        }

        package func contains(_ peer: NodeID) -> Bool { guests.contains(peer) }

        package mutating func add(_ guest: Guest) {
            guests[guest.key.id] = guest
            if let announcement { host?.send(announcement, to: guest.key.id) }
            nextMembersCheck = .zero
        }

        package mutating func remove(_ peer: NodeID) -> Bool { guests.removeValue(forKey: peer) != nil }

        /// The guests that take part in gossip and broadcasts.
        package var messaging: [NodeID] { guests.values.filter { $0.hasMessages }.map { $0.key.id } }

        /// Tells the room when the leader has changed; returns whether ``announce(members:)`` is due.
        package mutating func needsAnnouncement(leader new: NodeID?, at now: Instant) -> Bool {
            if exchange(&leader, with: new) != new { host?.announce(leader: new) }
            guard !guests.isEmpty, nextMembersCheck <= now else { return false }
            nextMembersCheck = now + .seconds(1)
            return true
        }

        /// Tells the guests when the other members have changed.
        package mutating func announce(members others: [PublicKey]) {
            guard let host else { return }
            members = SortedSet(others.map { $0.id })
            let keys = (others + [host.key]).sorted { $0.id < $1.id }
            let frame = Frame(.members, Bytes(keys.flatMap { $0.bytes }))
            guard exchange(&announcement, with: frame) != frame else { return }
            for guest in guests.keys { host.send(frame, to: guest) }
        }

        // MARK: - Sending

        package func send(_ message: MeshNode.Message, to guest: NodeID) {
            guard message.wire < WireVersion.datedMessages else { return }
            var body: [UInt8] = []
            LinkFrame.appendContent(message, to: &body)
            host?.send(Frame(.message, Bytes(body)), to: guest)
        }

        /// Sends an envelope that is for a guest of this node; returns any other as the transport must send it.
        package func route(_ envelope: ChannelEnvelope) -> ChannelEnvelope? {
            guard !guests.isEmpty || !gateways.isEmpty else { return envelope }
            let (peer, isOfService) = (envelope.peer, envelope.content.first == Outlet.serviceMarker)
            guard contains(peer) else {
                guard isOfService, let gateway = gateways[peer] else { return envelope }
                return Self.wrapped(envelope.content.dropFirst(), Self.toGuest, guest: peer, to: gateway)
            }
            if isOfService {
                send(service: envelope.content.dropFirst(), from: id, to: peer)
            } else {
                var frame = Frame(.custom, Bytes(envelope.content))
                frame.needsLink = ChannelEnvelope.isOfClosedChannel(envelope.content)
                host?.send(frame, to: peer)
            }
            return nil
        }

        /// Returns the envelope that takes a guest's message for a service to another member.
        package static func forwarding(_ content: [UInt8], of guest: NodeID, to member: NodeID) -> ChannelEnvelope {
            wrapped(content[...], fromGuest, guest: guest, to: member)
        }

        private static func wrapped(
            _ content: ArraySlice<UInt8>, _ direction: UInt8, guest: NodeID, to member: NodeID
        ) -> ChannelEnvelope {
            var writer = WireWriter(appendingTo: [marker, direction])
            writer.fixed64(guest.rawValue)
            return ChannelEnvelope(writer.take() + content, member)
        }

        private func send(service content: ArraySlice<UInt8>, from member: NodeID, to guest: NodeID) {
            var writer = WireWriter()
            writer.fixed64(member.rawValue)
            host?.send(Frame(.service, Bytes(writer.take() + content)), to: guest)
        }

        // MARK: - Receiving

        /// Passes the replies of other members on to this node's guests, and unwraps what their guests have sent.
        package mutating func unwrap(
            _ arrived: inout [(content: [UInt8], from: NodeID)], isMember: (NodeID) -> Bool
        ) {
            guard arrived.contains(where: { $0.content.first == Self.marker }) else { return }
            arrived = arrived.compactMap { content, member in
                guard content.first == Self.marker else { return (content, member) }
                var reader = WireReader(Bytes(content, in: 1..<content.count))
                guard let direction = try? reader.byte(), let number = try? reader.fixed64(), number != 0 else {
                    return nil
                }
                let (guest, rest) = (NodeID(number), reader.rest().slice)
                if direction == Self.toGuest, contains(guest) { send(service: rest, from: member, to: guest) }
                // A member must not speak in the name of another.
                guard direction == Self.fromGuest, gateways[guest] != nil || guest != id && !isMember(guest) else {
                    return nil
                }
                if gateways.count >= Self.gatewayLimit { gateways.removeAll() }
                gateways[guest] = member
                return ([Outlet.serviceMarker] + rest, guest)
            }
        }

        /// Stops treating a node as another member's guest, because it has a link of its own.
        package mutating func forgetGateway(of peer: NodeID) { gateways[peer] = nil }
    }
}
