public import MeshCore
import MeshRoom

extension WebRTCRoom {
    /// What a node knows about its room.
    public struct Status: Hashable, Sendable {
        /// The room's name.
        public internal(set) var name: String = ""
        /// The hub that the node is connected to; `nil` if there is none.
        public internal(set) var hub: String?
        /// Why the node has no hub although it should; otherwise `nil`.
        public internal(set) var hubFailure: String?
        /// The STUN and TURN servers in use, without their credentials.
        public internal(set) var iceServers: [String] = []
        /// The reachable peers, sorted by id.
        public internal(set) var peers: [Peer] = []
        /// Why attempts of the last ten minutes have failed, for the peers that have had no link since.
        public internal(set) var failures: [NodeID: String] = [:]
        /// The number of frames that had no route, or no room in a queue.
        public internal(set) var droppedFrames: Int = 0
    }

    /// A tab or a native node in the room.
    public struct Peer: Hashable, Sendable {
        /// How frames reach a peer.
        public enum Path: String, Sendable {
            case direct
            /// Through a TURN server.
            case relayed
            /// Through other peers of the room.
            case forwarded
        }

        public let id: NodeID
        public let key: PublicKey
        public let role: Role
        public let path: Path
        /// The round-trip time of the link, within a factor of two; `nil` until it is measured.
        public let roundTrip: Interval?
        /// The wall-clock time at which its pass expires; `nil` if it never does.
        public let expiry: Instant?

        init?(_ peer: Room.Peer) {
            guard let key = PublicKey(peer.key) else { return nil }
            (id, self.key, role, roundTrip) = (peer.id, key, Role(peer.role), peer.roundTrip)
            path = peer.nextHop != peer.id ? .forwarded : peer.isRelayed ? .relayed : .direct
            let isFinite = peer.expiry < UInt64(Int64.max / 1_000_000_000)
            expiry = isFinite ? Instant(nanoseconds: Int64(peer.expiry) * 1_000_000_000) : nil
        }
    }
}

extension WebRTCRoom.Status {
    package var json: JSON {
        let peers = peers.map { peer -> JSON in
            [
                "id": .node(peer.id), "key": .text("\(peer.key)"), "role": .text(peer.role.rawValue),
                "path": .text(peer.path.rawValue), "expiry": .time(peer.expiry),
                "latency": peer.roundTrip.map { .digits("\(Double($0.nanoseconds / 1_000) / 1_000)") } ?? .null,
            ]
        }
        let failures = failures.sorted { $0.key < $1.key }.map { ["id": .node($0), "reason": .text($1)] as JSON }
        return [
            "name": .text(name), "hub": hub.map { .text($0) } ?? .null,
            "hubFailure": hubFailure.map { .text($0) } ?? .null, "iceServers": .texts(iceServers),
            "peers": .list(peers), "failures": .list(failures), "droppedFrames": .count(droppedFrames),
        ]
    }
}
