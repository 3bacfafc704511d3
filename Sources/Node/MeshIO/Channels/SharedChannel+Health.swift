public import MeshCore

extension SharedChannel {
    /// Stops syncing with other nodes until ``resume()`` is called; local edits are still accepted.
    ///
    /// Other members consider this node offline after 15 s. A pause does not survive a restart.
    public func pause() async throws(MeshError) { try await perform(.pause) }

    /// Resumes syncing, starting with the edits made during the pause.
    public func resume() async throws(MeshError) { try await perform(.resume) }

    /// The status and resource usage of the channel on this node, even if the channel has failed.
    public var health: Health {
        get async throws(MeshError) {
            try await Mesh.awaitReply { [name, host] reply in host.post(.health(name, reply)) }
        }
    }

    /// The status and resource usage of a channel on one node.
    public struct Health: Hashable, Sendable {
        /// Whether a channel can be read and edited.
        public enum Condition: String, Hashable, Sendable {
            /// It can.
            case healthy
            /// Its files were damaged, and the node is fetching the lost edits from its peers.
            case recovering
            /// Its files cannot be read or written; the node keeps trying.
            case failed
        }

        /// The name of the channel.
        public let name: Bytes
        /// What this node may do; in an open channel, every node is a writer.
        public let role: Channel.Role
        /// Whether the channel can be read and edited on this node.
        public let condition: Condition
        /// What is wrong and what to do about it; `nil` if the channel is healthy.
        public let problem: String?
        /// The folder to which damaged files were last moved since the node started, as long as it exists.
        public let damagedFiles: String?
        /// The node whose checkpoints this node accepts; `nil` if the channel uses none.
        public let checkpointAuthor: NodeID?
        /// The checkpoint that has replaced the earlier history on this node, if any.
        public let checkpoint: Channel.CheckpointHeader?
        /// Why deleted data remains, a peer's data is rejected or edits are withdrawn, and what to do about it.
        public let warnings: [String]
        /// The warning that says why this node cannot take the data of a peer.
        package let syncProblem: String?
        /// Why a read may lack edits that other nodes are known to have, and what to do about it.
        public let readWarning: String?
        /// Whether any node is known to be a member.
        package let exists: Bool
        /// Whether syncing is paused on this node.
        public let isPaused: Bool
        /// The number of online members, including this node.
        public let onlineCount: Int
        /// The number of streams that have been edited.
        public let streamCount: Int
        /// The total number of log entries in all streams.
        public let entryCount: Int
        /// The number of applied batches of all members, at most one per editing call; a checkpoint drops most.
        public let batchCount: Int
        /// The total size of the uncompacted batches and the snapshot.
        public let byteCount: Int
        /// The number of batches that cannot be applied yet because dependencies are missing.
        public let waitingCount: Int
        /// Members that have signed two batches with the same number, due to a copied directory, a lost disk or malice.
        public let equivocators: [NodeID]
        /// Whether the channel has a legacy snapshot, in which case a new node needs a copy of the channel's directory.
        public let hasLegacySnapshot: Bool
        /// The number of snapshots rejected since startup, because the peer is Byzantine or ``hasLegacySnapshot``.
        public let rejectedSnapshotCount: Int
        /// The last time another member was found to have the same content.
        public let lastSyncTime: Instant?
        /// The last such time for each peer since the node started.
        public let lastSyncTimes: [NodeID: Instant]
        /// The version vector: the number of applied operations of each author.
        public let clock: [NodeID: Int]
        /// The number of this node's operations that no remaining member has acknowledged.
        public let pendingCount: Int
        /// The number of this node's operations that a remaining member has acknowledged.
        public let acknowledgedCount: Int

        init(_ channel: HostedChannel) {
            let node = channel.machine
            name = channel.name
            role = node.role
            condition =
                switch channel.condition {
                case .healthy: .healthy
                case .recovering: .recovering
                case .failed: .failed
                }
            problem = channel.problem
            damagedFiles = channel.damagedFiles
            checkpointAuthor = node.settings.checkpointAuthor
            checkpoint = node.checkpoint
            syncProblem = channel.syncProblem
            readWarning = channel.readWarning
            exists = channel.exists
            warnings = channel.warnings.sorted()
            isPaused = channel.isPaused
            lastSyncTimes = Dictionary(uniqueKeysWithValues: channel.lastSyncTimes.map { ($0.key, $0.value) })
            clock = Dictionary(uniqueKeysWithValues: node.latestOperations.map { ($0.author, Int($0.number)) })
            acknowledgedCount = channel.acknowledgedCount
            pendingCount = clock[node.id, default: 0] - acknowledgedCount
            onlineCount = node.onlineMembers.count
            streamCount = node.editedStreams.count
            entryCount = node.entryCount
            batchCount = node.batchCount
            byteCount = node.uncompactedBytes + node.snapshotBytes
            waitingCount = node.waitingCount
            equivocators = node.equivocators
            hasLegacySnapshot = node.hasLegacySnapshot
            rejectedSnapshotCount = node.rejectedSnapshotCount
            lastSyncTime = (Array(lastSyncTimes.values) + [node.lastSyncTime].compactMap { $0 }).max()
        }
    }
}

extension Mesh {
    /// The status and resource usage of this node's channels, sorted by name.
    public var channelHealth: [SharedChannel.Health] {
        get async throws(MeshError) { try await Self.awaitReply { [channels] in channels.post(.healthOfAll($0)) } }
    }
}
