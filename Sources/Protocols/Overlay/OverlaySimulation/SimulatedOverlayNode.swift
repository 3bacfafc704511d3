package import MeshCore
package import MeshCryptography
package import MeshOverlay

/// A mesh node on top of an overlay node, which a scenario selects with `run overlay`.
///
/// As on a real node, the overlay carries every message of the protocols above it, and its links are those over which
/// broadcasts flood. Packets have relay sessions only with `overlay sessions on`; without them, a relay sees and can
/// imitate all that it forwards. Only timeouts reveal that a peer has crashed.
package struct SimulatedOverlayNode: StateMachine {
    package typealias Message = Overlay.Message
    package typealias Stable = MeshNode.Stable

    package enum Timer: Hashable, Traceable, FieldListable {
        case round
        case node(MeshNode.Timer)
        case receipts(SecureMessaging.Stamp)

        package static var kinds: [StaticString] { ["round", "node", "receipts"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .round: sink.tag(0)
            case .node(let timer): sink.tag(1, timer)
            case .receipts(let stamp): sink.tag(2, stamp)
            }
        }
    }

    /// A client's operation.
    package struct Command: Traceable, FieldListable {
        package enum Kind: UInt8, Tagged, Sendable {
            /// A direct message, which is acknowledged and retried.
            case send
            /// A single packet.
            case route
            case broadcast
            /// A change of the node's maximum, to between 3 and its setting.
            case resize
            /// A write to the gossip state.
            case write
            /// A signed message for one node, for two, or for all.
            case sign
            /// A sealed message for one node or for two.
            case seal
        }

        package let kind: Kind
        package let number: UInt64
        /// Random bits, which choose the receiver or the maximum.
        package let bits: UInt64

        package static var kinds: [StaticString] { ["send", "route", "broadcast", "resize", "write", "sign", "seal"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.tag(kind.rawValue, number, bits) }
    }

    package enum Output: Traceable, FieldListable {
        case overlay(Overlay.Output)
        /// A message or a packet has left for one node, or for all.
        case sent(UInt64, to: NodeID?)
        case arrived(UInt64)
        /// The application has asked to send a signed or sealed message.
        indirect case submitted(ProtectedMessage)
        /// The application has received a signed or sealed message.
        case verified(Bytes, from: NodeID)
        /// The application has received these nodes' receipts for its message.
        case confirmed(UInt64, by: [NodeID])
        /// An authentic message was dropped because of its time.
        case stale
        /// A packet was dropped because it is no message of a mesh node.
        case undecodable
        /// A frame has entered the relay session with a peer, or has left it.
        case relaying(Bytes, to: NodeID)
        case relayed(Bytes, from: NodeID)
        /// The session with a peer may have lost frames.
        case interrupted(NodeID)

        package static var kinds: [StaticString] {
            [
                "overlay", "sent", "arrived", "submitted", "verified", "confirmed", "stale", "undecodable", "relaying",
                "relayed", "interrupted",
            ]
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .overlay(let output): sink.tag(0, output)
            case .sent(let number, let receiver): sink.tag(1, number, receiver)
            case .arrived(let number): sink.tag(2, number)
            case .submitted(let message): sink.tag(3, message)
            case .verified(let payload, let sender): sink.tag(4, payload, sender)
            case .confirmed(let number, let recipients): sink.tag(5, number, recipients)
            case .stale: sink.tag(6)
            case .undecodable: sink.tag(7)
            case .relaying(let frame, let peer): sink.tag(8, frame, peer)
            case .relayed(let frame, let peer): sink.tag(9, frame, peer)
            case .interrupted(let peer): sink.tag(10, peer)
            }
        }
    }

    /// What has happened since the node started.
    package struct Counts: Sendable {
        package var evictions: Int = 0
        /// The clients' packets that have arrived, and the sum of their hops.
        package var packets: Int = 0
        package var hops: Int = 0
        /// The node's direct messages that were acknowledged, and those that it has given up.
        package var confirmed: Int = 0
        package var undeliverable: Int = 0
    }

    package internal(set) var overlay: Overlay.Node
    var node: MeshNode
    var relay: Overlay.Relay<SimulatedRelayCryptography> = Overlay.Relay()
    /// Signs, seals and checks messages; as on a real node, it starts with its first use.
    var messaging: SecureMessaging.Node?
    /// The source of nonces, which differs for each incarnation.
    var entropy: UInt64
    let nodes: [NodeID]
    let settings: Settings
    let region: Bytes
    package private(set) var counts: Counts = Counts()

    package init(id: NodeID, nodes: [NodeID], region: Bytes = Bytes(), settings: Settings, random: Random) {
        var configuration = MeshNode.Configuration(id: id, peers: settings.hasMembership ? nodes : [])
        configuration.broadcast = Broadcast.Settings(timeToLive: Overlay.Settings.broadcastTimeToLive, routeLimit: 0)
        configuration.broadcast?.repairs = true
        if settings.hasMembership { (configuration.swim, configuration.gossip) = (Swim.Settings(), Gossip.Settings()) }
        self.node = MeshNode(configuration, random: random)
        self.overlay = Overlay.Node(
            id: id, members: nodes, region: region, settings: settings.overlay,
            idSeed: UInt64(truncatingIfNeeded: settings.idSeed), random: random)
        self.entropy = random.bits(.messageNonce)
        self.nodes = nodes
        self.settings = settings
        self.region = region
    }

    package mutating func restore(_ stable: MeshNode.Stable) { node.restore(stable) }

    package mutating func step(
        _ input: consuming Input<SimulatedOverlayNode>, at now: Instant, into outbox: inout Effects
    ) {
        switch input {
        case .restarted:
            let voters = Array(nodes.prefix(settings.voterCount))
            if voters.contains(overlay.id) { stepOverlay(.command(.pin(voters)), at: now, into: &outbox) }
            stepOverlay(.restarted, at: now, into: &outbox)
            stepNode(.restarted, at: now, into: &outbox)
            updateBroadcastLinks(at: now, into: &outbox)
        case .receive(let message, let peer):
            if case .packet(let packet) = message { tamper(with: packet, into: &outbox) }
            stepOverlay(.receive(message, from: peer), at: now, into: &outbox)
        case .timer(.receipts(let stamp)): stepMessaging(.timer(stamp), at: now, into: &outbox)
        case .timer(.round):
            stepOverlay(.timer(.round), at: now, into: &outbox)
            _ = relay.handleRound()
            performRelayEffects(at: now, into: &outbox)
        case .timer(.node(let timer)): stepNode(.timer(timer), at: now, into: &outbox)
        case .persisted(let ticket): stepNode(.persisted(ticket), at: now, into: &outbox)
        case .command(let command): perform(command, at: now, into: &outbox)
        }
    }

    private mutating func perform(_ command: Command, at now: Instant, into outbox: inout Effects) {
        let others = overlay.directory.count
        let own = nodes.firstIndex(of: overlay.id) ?? 0
        let receiver = nodes[(own + 1 + Int(Random.number(below: UInt64(others), from: command.bits))) % nodes.count]
        var writer = WireWriter()
        writer.byte(Self.clientTag)
        writer.number(command.number)
        let payload = Bytes(writer.bytes)
        switch command.kind {
        case .send:
            outbox.output(.sent(command.number, to: receiver))
            send(payload, to: receiver, at: now, into: &outbox)
        case .sign, .seal: submit(command, to: receiver, at: now, into: &outbox)
        case .route:
            outbox.output(.sent(command.number, to: receiver))
            transmit(payload, to: receiver, at: now, into: &outbox)
        case .broadcast:
            outbox.output(.sent(command.number, to: nil))
            send(payload, to: nil, at: now, into: &outbox)
        case .resize:
            let maximum = 3 + Int(Random.number(below: UInt64(settings.overlay.maxPeers - 2), from: command.bits))
            let minimum = min(settings.overlay.minimum, maximum - 1)
            stepOverlay(.command(.limit(min: minimum, max: maximum)), at: now, into: &outbox)
        case .write:
            stepNode(.command(.gossip(.set(key: Bytes("k\(command.number)"), value: payload))), at: now, into: &outbox)
        }
    }

    /// Sends a direct message, or else a broadcast.
    mutating func send(_ payload: Bytes, to receiver: NodeID?, at now: Instant, into outbox: inout Effects) {
        guard let receiver else { return stepNode(.command(.broadcast(.broadcast(payload))), at: now, into: &outbox) }
        for command in Overlay.commands(sending: payload, to: receiver, isLinked: overlay.isLinked(to: receiver)) {
            stepNode(.command(command), at: now, into: &outbox)
        }
    }
}

// MARK: - The two layers

extension SimulatedOverlayNode {
    /// The first byte of a client's payload, with which no message of a mesh node starts.
    private static var clientTag: UInt8 { 255 }

    static func number(in payload: Bytes) -> UInt64? {
        var reader = WireReader(payload)
        return (try? reader.byte()) == clientTag ? try? reader.number() : nil
    }

    mutating func stepOverlay(
        _ input: consuming Input<Overlay.Node>, at now: Instant, into outbox: inout Effects
    ) {
        var inner = outbox.lend(Effect<Overlay.Node>.self)
        overlay.step(input, at: now, into: &inner)
        var delivered: Overlay.Packet?
        var hasNewLinks = false
        while !inner.isEmpty {
            switch inner.take() {
            case .send(let message, to: let peer): outbox.send(message, to: peer)
            case .setTimer(_, at: let instant): outbox.setTimer(.round, at: instant)
            case .cancelTimer, .persist: break
            case .output(.delivered(let packet)): delivered = packet
            case .output(let output):
                if case .evicted = output { counts.evictions += 1 }
                if case .dropped = output {} else { hasNewLinks = true }
                outbox.output(.overlay(output))
            }
        }
        outbox.takeBack(inner)
        if hasNewLinks { updateBroadcastLinks(at: now, into: &outbox) }
        guard let packet = delivered else { return }
        var payload = packet.payload
        if settings.hasSessions, let sealed = Self.sessionPacket(in: packet) {
            guard let opened = open(sealed, from: packet.origin, at: now, into: &outbox) else { return }
            payload = opened
        }
        if let number = Self.number(in: payload) {
            (counts.packets, counts.hops) = (counts.packets + 1, counts.hops + packet.hops)
            return outbox.output(.arrived(number))
        }
        if let envelope = Self.injectedEnvelope(in: packet) {
            return check(envelope, from: packet.origin, at: now, into: &outbox)
        }
        var reader = WireReader(payload)
        guard let message = try? MeshNode.Message(from: &reader) else { return outbox.output(.undecodable) }
        stepNode(.receive(message, from: packet.origin), at: now, into: &outbox)
    }

    private mutating func stepNode(_ input: consuming Input<MeshNode>, at now: Instant, into outbox: inout Effects) {
        var inner = Outbox<Effect<MeshNode>>(capacity: 8)
        node.step(input, at: now, into: &inner)
        var hasNewMembers = false
        while !inner.isEmpty {
            switch inner.take() {
            case .send(let message, to: let peer):
                var writer = WireWriter()
                message.encode(into: &writer)
                transmit(Bytes(writer.bytes), to: peer, at: now, into: &outbox)
            case .setTimer(let timer, at: let instant): outbox.setTimer(.node(timer), at: instant)
            case .cancelTimer(let timer): outbox.cancelTimer(.node(timer))
            case .persist(let record, let ticket): outbox.persist(record, ticket)
            case .output(.broadcast(let output)): report(output, at: now, into: &outbox)
            case .output(.swim): hasNewMembers = true
            case .output: break
            }
        }
        if hasNewMembers { updateBroadcastLinks(at: now, into: &outbox) }
    }

    private mutating func report(_ output: Broadcast.Output, at now: Instant, into outbox: inout Effects) {
        switch output {
        case .delivered(let envelope), .received(let envelope):
            if let number = Self.number(in: envelope.payload) { outbox.output(.arrived(number)) }
            if SecureMessaging.isEnvelope(envelope.payload) {
                check(envelope.payload, from: envelope.id.origin, at: now, into: &outbox)
            }
        case .confirmed: counts.confirmed += 1
        case .undeliverable: counts.undeliverable += 1
        case .sent, .sentDirect, .ended, .rejected, .ignored: break
        }
    }

    /// Makes the links of broadcasts those of the overlay; the failure detector would add every live member.
    private mutating func updateBroadcastLinks(at now: Instant, into outbox: inout Effects) {
        let current = node.broadcast?.links ?? []
        for peer in current where !overlay.isLinked(to: peer) {
            stepNode(.command(.broadcast(.removeLink(peer))), at: now, into: &outbox)
        }
        for neighbour in overlay.neighbours where !current.contains(neighbour.id) {
            stepNode(.command(.broadcast(.addLink(neighbour.id))), at: now, into: &outbox)
            stepNode(.command(.broadcast(.greet(neighbour.id))), at: now, into: &outbox)
        }
    }
}
