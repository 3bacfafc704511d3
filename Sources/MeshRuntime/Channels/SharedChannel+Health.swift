public import MeshCore

extension SharedChannel {
    /// Stops the exchange with other nodes: edits stay here, and theirs stay there, until ``resume()``.
    ///
    /// For the others this node is gone after 15 s. A pause ends with the node.
    public func pause() async throws(MeshError) { try await setPaused(true) }

    /// Exchanges edits again, first of all those of the pause.
    public func resume() async throws(MeshError) { try await setPaused(false) }

    private func setPaused(_ isPaused: Bool) async throws(MeshError) {
        try await Mesh.answer { [name, host] reply in host.post(.setPaused(name, isPaused, reply)) }
    }

    /// How the channel is, and what it costs this node.
    public var health: Health {
        get async throws(MeshError) {
            _ = try await look { $0.batchCount }
            let all = try await host.health
            guard let own = all.first(where: { $0.name == name }) else { throw .notRunning }
            return own
        }
    }

    /// How a channel is, and what it costs a node.
    public struct Health: Hashable, Sendable {
        /// The name of the channel.
        public let name: Bytes
        /// Whether this node exchanges nothing with the others.
        public let isPaused: Bool
        /// The members with a sign of life, with this node.
        public let presentCount: Int
        /// The streams that have an entry.
        public let streamCount: Int
        /// The entries of the logs of all streams.
        public let entryCount: Int
        /// The calls that have edited something, of all members.
        public let batchCount: Int
        /// The size of what the channel keeps: batches that some member may lack, and the state behind them.
        public let byteCount: Int
        /// Batches that cannot take effect yet, because others that their authors had seen are missing.
        public let waitingCount: Int
        /// Members that have signed two batches with one number: a copied folder, a lost disk, or a lie.
        public let forkers: [NodeID]
        /// Whether it has a state of a build that kept no proofs; a new node then needs a copy of the channel's folder.
        public let hasUnprovenState: Bool
        /// The states of peers that were refused since the start: a lie, or ``hasUnprovenState`` there.
        public let refusedStateCount: Int
        /// The last time at which another member had the same content.
        public let lastAgreement: Instant?

        init(_ name: Bytes, _ node: Channel.Node, isPaused: Bool) {
            self.name = name
            self.isPaused = isPaused
            presentCount = node.present.count
            streamCount = node.streams.count
            entryCount = node.streams.reduce(0) { $0 + (node.content(of: $1)?.log.entries.count ?? 0) }
            batchCount = node.batchCount
            byteCount = node.heldBytes + node.stateBytes
            waitingCount = node.waitingCount
            forkers = node.forkers
            hasUnprovenState = node.hasUnprovenState
            refusedStateCount = node.refusedStateCount
            lastAgreement = node.lastAgreement
        }
    }
}

extension Mesh {
    /// How the channels of this node are and what they cost it, in the order of their names.
    public var channelHealth: [SharedChannel.Health] { get async throws(MeshError) { try await channels.health } }
}

extension ChannelHost {
    fileprivate var health: [SharedChannel.Health] {
        get async throws(MeshError) { try await Mesh.answer { [self] reply in post(.health(reply)) } }
    }
}
