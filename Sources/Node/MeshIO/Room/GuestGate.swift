import MeshCore
import MeshDHT
import MeshRoom
import MeshVault
import Synchronization

typealias Guest = Room.Guest
typealias GuestTable = Room.Guests<RoomHost>

extension Room.Guest {
    init?(_ peer: Room.Peer) {
        guard peer.role < .member, let key = PublicKey(peer.key) else { return nil }
        self.init(key: key, role: peer.role, hasMessages: peer.features.contains(.messages))
    }

    /// The role as the public API spells it.
    var roleName: String { WebRTCRoom.Role(role).rawValue }
}

extension RoomHost: GuestOutlet {
    static var serviceMarker: UInt8 { ServiceHost.frameMarker }
    var key: PublicKey { identity.publicKey }

    func announce(leader: NodeID?) { post(.network(.leader(leader))) }
}

/// Passes the frames of guests to the node, as far as the room and each service allow them.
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
        case .custom:
            event = network.screened(envelope: frame.body.storage, from: peer).map { .envelope($0, from: peer) }
        case .service: event = serviceEvent(frame.body, from: peer, mayWrite: role == .writer)
        case .storeRequest:
            if let request = Room.StoreRequest(frame) { serve(request, of: peer, mayWrite: role == .writer) }
            return
        case _: return
        }
        if let event { host.report(event, byteCount: frame.body.count) }
    }

    private func serviceEvent(_ body: Bytes, from peer: NodeID, mayWrite: Bool) -> RoomHost.Event? {
        var reader = WireReader(body)
        guard let member = try? reader.fixed64(), member != 0, let tag = try? reader.byte() else { return nil }
        let message = reader.rest()
        var isAllowed = false
        if tag == ServiceDefinition.dht.tag {
            isAllowed = Room.decode(DHT.Message.self, from: message)?.isAllowedFromGuest(mayWrite: mayWrite) == true
        } else if tag == ServiceDefinition.vault.tag {
            isAllowed = Room.decode(Vault.Message.self, from: message)?.isAllowedFromGuest(mayWrite: mayWrite) == true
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
