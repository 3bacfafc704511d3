package import MeshCore
package import MeshCryptography

extension Room {
    /// What a peer takes part in, besides channels.
    package struct Features: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// Broadcasts, direct messages and shared state.
        package static var messages: Features { Features(rawValue: 1) }
        /// A native node that answers a ``Room/StoreRequest``.
        package static var store: Features { Features(rawValue: 2) }
        /// The DHT, the vault and Raft among tabs.
        package static var services: Features { Features(rawValue: 4) }
        /// Later offers, for audio and video.
        package static var media: Features { Features(rawValue: 8) }
        /// It says on request which Raft group it has, like every peer with ``services``; tabs of 7099032f check it.
        package static var groupQuestions: Features { Features(rawValue: 16) }
        /// It opens the sealed messages of tabs.
        package static var sealing: Features { Features(rawValue: 32) }
        /// It reads writes that have a `WriteBasis`, like every peer but those of 7099032f and earlier.
        package static var writeBases: Features { Features(rawValue: 64) }
    }

    /// The other end of a link.
    package struct Neighbour: Hashable, Sendable {
        package let id: NodeID
        /// Whether the link passes through a TURN server.
        package let isRelayed: Bool
    }

    /// A reachable peer, as this node sees it.
    package struct Peer: Sendable {
        package let id: NodeID
        package let key: PeerKey
        package let role: Role
        /// The end of its pass in seconds since 1970; `UInt64.max` if it has none.
        package let expiry: UInt64
        package let about: Bytes
        package let features: Features
        /// The linked peer that frames are passed to, which is ``id`` if there is a link.
        package let nextHop: NodeID?
        /// Whether this node's link with it passes through a TURN server.
        package let isRelayed: Bool
        /// The round-trip time of that link, within a factor of two.
        package let roundTrip: Interval?
        /// Why the last link or attempt has failed.
        package let failure: Failure?
        /// The links that it has announced.
        package let neighbours: [Neighbour]
        /// The Raft leader that it knows.
        package let leader: NodeID?
        /// Its Raft group among tabs, or 0.
        package let group: UInt64
    }
}

extension Room.Network {
    /// The reachable peers, by ascending id.
    package var peers: [Room.Peer] { members.keys.compactMap { peer($0) } }

    /// The ids of ``peers``.
    package var reachable: [NodeID] { members.keys.filter { members[$0]?.nextHop != nil } }

    /// Returns a peer if it is reachable.
    package func peer(_ id: NodeID) -> Room.Peer? {
        guard let member = members[id], member.nextHop != nil else { return nil }
        let (profile, connection) = (member.profile, links[id].flatMap { connections[$0] })
        return Room.Peer(
            id: id, key: profile.pass.holder, role: profile.pass.role, expiry: profile.pass.expiry,
            about: profile.about, features: profile.features, nextHop: member.nextHop,
            isRelayed: connection?.isRelayed ?? false, roundTrip: connection?.roundTrip, failure: member.failure,
            neighbours: member.current?.neighbours ?? [], leader: member.current?.leader,
            group: member.current?.group ?? 0)
    }
}
