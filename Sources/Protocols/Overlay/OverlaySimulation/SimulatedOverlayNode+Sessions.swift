import MeshCore
import MeshCryptography
import MeshOverlay

/// The relay sessions of `overlay sessions on`, whose frames begin with a number for the checker.
extension SimulatedOverlayNode {
    /// The first byte of a packet of a session.
    private static var sessionTag: UInt8 { 253 }

    static func sessionPacket(in packet: Overlay.Packet) -> Bytes? {
        packet.payload.slice.first == sessionTag ? packet.payload.part(1..<packet.payload.count) : nil
    }

    /// Sends a payload as a real node does: over the peer's link if there is one, and otherwise in a session.
    mutating func transmit(_ payload: Bytes, to peer: NodeID, at now: Instant, into outbox: inout Effects) {
        guard settings.hasSessions, peer != overlay.id, !overlay.isLinked(to: peer) else {
            return stepOverlay(.command(.send(payload, to: peer)), at: now, into: &outbox)
        }
        openSession(with: peer)
        entropy = Random.further(entropy, 4)
        var writer = WireWriter()
        writer.fixed64(entropy)
        let frame = writer.take() + payload.slice
        outbox.output(.relaying(Bytes(frame), to: peer))
        _ = relay.send(frame, to: peer)
        performRelayEffects(at: now, into: &outbox)
    }

    /// Returns the payload in a packet of a session, if there is one.
    mutating func open(_ packet: Bytes, from peer: NodeID, at now: Instant, into outbox: inout Effects) -> Bytes? {
        guard peer != overlay.id, nodes.contains(peer) else { return nil }
        openSession(with: peer)
        let reception = relay.receive(packet, from: peer)
        performRelayEffects(at: now, into: &outbox)
        guard case .frame(let frame) = reception else { return nil }
        outbox.output(.relayed(Bytes(frame), from: peer))
        return Bytes(frame, in: min(8, frame.count)..<frame.count)
    }

    private mutating func openSession(with peer: NodeID) {
        let (own, other) = (SimulatedCryptography.key(of: overlay.id), SimulatedCryptography.key(of: peer))
        let seed = Random.further(Random.further(entropy, 5), peer.rawValue)
        relay.open(with: peer, SimulatedRelayCryptography(own: own, peer: other, entropy: seed))
    }

    mutating func performRelayEffects(at now: Instant, into outbox: inout Effects) {
        for effect in exchange(&relay.effects, with: []) {
            switch effect {
            case .interrupted(let peer): outbox.output(.interrupted(peer))
            case .route(let packet, to: let peer):
                stepOverlay(.command(.send(Bytes([Self.sessionTag] + packet), to: peer)), at: now, into: &outbox)
            }
        }
    }

    /// Returns a copy of a passing packet of a session: unchanged, altered, or sent back to its origin.
    mutating func forgery(ofSessionPacket packet: Overlay.Packet) -> Overlay.Packet {
        entropy = Random.further(entropy, 6)
        var payload = packet.payload.storage
        switch entropy % 4 {
        case 0: return Overlay.Packet(origin: packet.target, target: packet.origin, payload: packet.payload)
        case 1 where payload.count > 1:
            payload[1 + Int(Random.number(below: UInt64(payload.count - 1), from: Random.further(entropy, 1)))] ^= 1
        case _: break
        }
        return Overlay.Packet(origin: packet.origin, target: packet.target, payload: Bytes(payload))
    }
}
