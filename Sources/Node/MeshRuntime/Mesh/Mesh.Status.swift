public import MeshCore

extension Mesh {
    /// A summary of a node and its view of the mesh.
    public struct Status: Hashable, Sendable {
        public let id: NodeID
        /// The node's Raft status; `nil` if Raft is disabled.
        public let raft: Raft.Status?
        /// The status of its Byzantine consensus; `nil` without one, and until the node has read its log.
        public let bft: BFTStatus?
        /// Every member known to the failure detector or to Raft, including this node, sorted by id.
        ///
        /// One that the node has not heard of since its start is `dead`.
        public let members: [Member]
        /// The connected peers, sorted by id.
        public let peers: [NodeID]
        /// The numbers of keys in the replicated store and in the gossip state.
        public let keyCounts: (store: Int, gossip: Int)
        /// Whether the node is running or paused.
        public let lifecycle: Lifecycle
        /// Whether the node is not paused, has no problem of severity `error`, and knows a leader if it runs Raft.
        ///
        /// With Byzantine consensus, it must be linked with a quorum of voters, counting itself. After a start, it must
        /// also have fetched what its peers hold for it.
        public let isHealthy: Bool
        /// The node's current problems, oldest first.
        public let problems: [Problem]
        /// The time since the node started.
        public let uptime: Interval
        /// The number with which the node last refuted a suspicion or published metadata; `nil` if SWIM is disabled.
        public let incarnation: Swim.Incarnation?
        /// The latest stamp of the gossip state's clock; `nil` if the gossip state is disabled.
        public let clock: HybridLogicalClock.Stamp?
        /// The numbers of the application's writes, reads and messages since the start, by outcome.
        public let operationCounts: (pending: Int, acknowledged: Int, failed: Int)
        /// The trusted nodes and the other members, connected or not, sorted by id.
        public let peerDetails: [Peer]
        /// The nodes that discovery has found and not lost, trusted or not, sorted by id.
        public let found: [Contact]
        /// The maximum number of links; `nil` if the transport has no limit.
        public let linkLimit: Int?
        /// Whether members may introduce other nodes to this one.
        public let allowsIntroductions: Bool
        /// Where the node searches for others: `lan`, and the names of hosts.
        public let discovery: [String]
        /// The node's place in the overlay; `nil` if it runs none.
        public let overlay: OverlayStatus?

        /// Whether the node would accept another link without closing one.
        public var canAcceptPeers: Bool { lifecycle == .running && peers.count < linkLimit ?? .max }

        public var leader: NodeID? { raft?.leader ?? bft?.leader }

        /// Compares all but the times, the counters and the details of connections.
        public static func == (left: Status, right: Status) -> Bool {
            left.id == right.id && left.raft == right.raft && left.members == right.members
                && left.peers == right.peers && left.keyCounts == right.keyCounts && left.lifecycle == right.lifecycle
                && left.problems == right.problems && left.found == right.found && left.bft == right.bft
        }

        /// Hashes the node's id and its Raft status.
        public func hash(into hasher: inout Hasher) {
            hasher.combine(id)
            hasher.combine(raft)
        }
    }

    /// A member of the mesh as this node sees it.
    public struct Member: Hashable, Sendable {
        public let id: NodeID
        public let status: Swim.Status
        /// The metadata that the member published, such as its address.
        public let metadata: Swim.Metadata?
    }

    /// A summary of the node.
    public var status: Status { get async throws(MeshError) { try await inspectWhenRefilled { Status($0) } } }

    /// Every live member known to this node, including itself, sorted by id.
    public var nodes: [NodeID] {
        get async throws(MeshError) { try await status.members.filter { $0.status.isLive }.map(\.id) }
    }

    /// The connected peers, sorted by id.
    public var peers: [NodeID] { get async throws(MeshError) { try await inspect { $0.linked.sorted() } } }

    /// The leader known to this node.
    public var leader: NodeID? { get async throws(MeshError) { try await inspect { $0.leader } } }
}

extension Mesh.Status {
    package init(_ inspection: NodeInspection) {
        let (node, members, readings) = (inspection.node, inspection.members, inspection.metrics.readings)
        let done = readings.operations.flatMap(\.counts).reduce(0, +)
        let failed = readings.failures.values.reduce(0, +)
        let pending = inspection.counters.operations - min(inspection.counters.operations, done)
        self.init(
            id: node.id, raft: node.raft?.status, bft: inspection.bft, members: members,
            peers: inspection.linked.sorted(),
            keyCounts: (inspection.storeKeyCount ?? 0, node.gossip.map { ChunkedGossipValue.keyCount($0) } ?? 0),
            lifecycle: inspection.isPaused ? .paused : .running, isHealthy: inspection.isHealthy,
            problems: inspection.problems, uptime: inspection.uptime, incarnation: node.swim?.incarnation,
            clock: node.gossip?.clock.last, operationCounts: (Int(pending), Int(done - failed), Int(failed)),
            peerDetails: inspection.peerDetails(members: members.map(\.id)),
            found: inspection.peers.found.values.sorted { $0.key.id < $1.key.id },
            linkLimit: inspection.overview.overlay?.maxPeers ?? inspection.overview.linkLimit,
            allowsIntroductions: inspection.overview.allowsIntroductions, discovery: inspection.overview.discovery,
            overlay: inspection.overview.overlay)
    }
}

extension NodeInspection {
    /// The members according to SWIM or, without it, to the heartbeats, except the departed and revoked ones.
    package var members: [Mesh.Member] {
        var members: [Mesh.Member] = []
        if let swim = node.swim {
            swim.forEachMember { id, status, _ in
                members.append(Mesh.Member(id: id, status: status, metadata: swim.metadata(of: id)))
            }
        } else if let heartbeat = node.heartbeat {
            let statuses: [Heartbeat.Status: Swim.Status] = [.connected: .alive, .suspect: .suspect, .dead: .dead]
            members.append(Mesh.Member(id: node.id, status: .alive, metadata: nil))
            heartbeat.forEachPeer { id, status in
                if let status = statuses[status] { members.append(Mesh.Member(id: id, status: status, metadata: nil)) }
            }
        }
        if !members.isEmpty {
            // The failure detectors start without members, and never learn of one that died before.
            let known = Set(members.map(\.id))
            for id in node.raft?.configuration.members.map(\.id) ?? bft?.voters ?? [] where !known.contains(id) {
                members.append(Mesh.Member(id: id, status: .dead, metadata: nil))
            }
        }
        return members.filter { !node.hasDeparted($0.id, revoked: revoked) }.sorted { $0.id < $1.id }
    }
}
