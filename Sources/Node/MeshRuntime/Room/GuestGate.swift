import MeshCore
import MeshDHT
import MeshRoom
import MeshVault
import Synchronization

/// A peer of the room that is no native node.
struct Guest: Sendable {
    let key: PublicKey
    let role: WebRTCRoom.Role
    /// Whether it takes part in gossip and broadcasts, besides channels.
    let hasMessages: Bool

    init?(_ peer: Room.Peer) {
        guard peer.role < .member, let key = PublicKey(peer.key) else { return nil }
        (self.key, role, hasMessages) = (key, WebRTCRoom.Role(peer.role), peer.features.contains(.messages))
    }
}

/// Decides which frames of guests reach the node.
///
/// Only what is listed here passes. In particular, nothing leads to the trusted keys, to Raft, to the failure detector,
/// to backups or to the records of channel members.
final class GuestGate: Sendable {
    /// The most operations of all guests on the store at a time, which leaves room for the node's own.
    private static let operationLimit: Int = 256

    private let host: RoomHost
    private let mesh: Mesh
    private let operationCount: Atomic<Int> = Atomic(0)

    init(_ host: RoomHost, _ mesh: Mesh) {
        self.host = host
        self.mesh = mesh
    }

    func receive(_ frame: Room.Frame, from peer: NodeID, _ network: Room.Network) {
        guard let role = network.role(of: peer), role < .member else { return }
        let event: RoomHost.Event?
        switch frame.kind {
        case .message:
            let message = (try? LinkFrame.message(frame.body.storage)).flatMap { network.screened($0, from: peer) }
            event = message.map { .message($0, from: peer) }
        case .custom: event = screened(frame.body.storage, from: peer, network).map { .envelope($0, from: peer) }
        case .service: event = serviceEvent(frame.body, from: peer, mayWrite: role == .writer)
        case .storeRequest:
            if let request = Room.StoreRequest(frame) { serve(request, of: peer, mayWrite: role == .writer) }
            return
        case _: return
        }
        if let event { host.report(event, byteCount: frame.body.count) }
    }

    private func screened(_ content: [UInt8], from peer: NodeID, _ network: Room.Network) -> [UInt8]? {
        // A node asks only members, so it needs no other probe from a guest.
        if let probe = ChannelProbe.decoded(content) { return probe.kind == .question ? content : nil }
        guard let (name, message) = ChannelEnvelope(content, peer).decoded() else { return nil }
        if network.mayWrite(peer) { return content }
        return network.screened(message, from: peer).map { ChannelEnvelope($0, of: name, to: peer).content }
    }

    private func serviceEvent(_ body: Bytes, from peer: NodeID, mayWrite: Bool) -> RoomHost.Event? {
        var reader = WireReader(body)
        guard let member = try? reader.fixed64(), member != 0, let tag = try? reader.byte() else { return nil }
        let message = reader.rest()
        var isAllowed = false
        if tag == DistributedHashTable.definition.tag {
            switch Room.decode(DHT.Message.self, from: message) {
            case .find(let find): isAllowed = mayWrite || find.reserves == 0
            case .store: isAllowed = mayWrite
            case _: break
            }
        } else if tag == VaultStore.service.tag {
            switch Room.decode(Vault.Message.self, from: message) {
            case .query, .fetch: isAllowed = true
            case .store, .chunk: isAllowed = mayWrite
            case _: break
            }
        }
        return isAllowed ? .service([tag] + message.slice, to: NodeID(member), from: peer) : nil
    }

    // MARK: - The replicated store

    private func serve(_ request: Room.StoreRequest, of peer: NodeID, mayWrite: Bool) {
        let respond: @Sendable (Result<KeyValueStore.Result, Room.Failure>) -> Void = { [host] result in
            var frame = Room.StoreReply(id: request.id, result: result).frame
            if frame.body.count > Room.Frame.byteLimit {
                frame = Room.StoreReply(id: request.id, result: .failure(Room.Failure(.tooLarge))).frame
            }
            host.send(frame, to: peer)
        }
        guard mayWrite || !request.operation.isWrite else { return respond(.failure(Room.Failure(.forbidden))) }
        let reply: Reply<KeyValueStore.Result> = { [self] result in
            operationCount.subtract(1, ordering: .relaxed)
            respond(result.mapError(Self.failure))
        }
        guard operationCount.add(1, ordering: .relaxed).newValue <= Self.operationLimit else {
            return reply(.failure(.busy))
        }
        guard case .get(let key) = request.operation else { return mesh.propose(request.operation, reply) }
        mesh.post(.read(key) { reply($0.map { .value($0) }) })
    }

    private static func failure(_ error: MeshError) -> Room.Failure {
        // The text of a disk's error would tell a guest the node's paths.
        guard error.isDefinite else { return Room.Failure(.outcomeUnknown) }
        return Room.Failure(error == .tooLarge ? .tooLarge : .unavailable, Bytes(error.description))
    }
}
