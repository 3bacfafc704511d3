import MeshCore

/// Makes a backup through one running node, and establishes that it has every write acknowledged before it began.
///
/// A linearizable read proves that for the replicated log. Gossip writes and channel edits are acknowledged by a single
/// node, so every member is asked what it has. The backup waits until this node has those gossip writes, and then has
/// each kind of data save itself. Later writes never prolong the wait, so it ends under load.
package struct OnlineBackup: Sendable {
    /// What the kinds of data share while they are saved.
    struct Progress {
        let timeout: Interval
        let survey: BackupSurvey
        /// The state of this node after the survey.
        let node: MeshNode
        let bft: BFTBackup?
        /// Whether the node has applied every committed entry.
        let isLogConfirmed: Bool
        /// The nodes that have stopped answering, each of which would cost another timeout.
        var silent: [NodeID] = []
    }

    private let mesh: Mesh
    private let timeout: Interval

    package init(_ mesh: Mesh, timeout: Interval) { (self.mesh, self.timeout) = (mesh, timeout) }

    /// Passes on the bytes of the backup file.
    package func write(to output: ([UInt8]) async throws -> Void) async throws -> Backup {
        var writer = BackupWriter()
        try await emit { try await writer.add($0, to: output) }
        return writer.summary
    }

    private func emit(to sink: BackupItem.Sink) async throws {
        let time = mesh.configuration.standing.now.wall
        try BackupItem.checkIsNoWitness(try await mesh.inspect { $0.node })
        // The log comes first, because it lists the members.
        let logGaps: [String] = await confirmLog()
        // A log with another history may have other acknowledged writes.
        var gaps: [String] = logGaps + mesh.problems.current.filter { $0.kind == .peerLogDiverged }.map(\.text)
        let voter = try await mesh.configuration.bftHost?.service.inspect { $0 }
        let bft = try voter.map { try BFTBackup($0, isConfirmed: logGaps.isEmpty) }
        let survey: BackupSurvey = try await survey()
        let node: MeshNode = try await awaitGossip(survey)
        gaps += survey.divergedNodes.map { BFTDivergence.text(of: $0) }
        gaps += survey.gaps(removal: bft == nil ? "mesh remove" : "mesh voters --remove") { member in
            node.gossip.map { !SharedWarnings.markers(of: [member], in: $0).isEmpty } ?? false
        }
        let transport = mesh.queries.transport
        var trust = transport.map { Trust(own: $0.identity.publicKey) }
        if let own = trust?.own, let path = transport?.trustFile { trust = try TrustFile(path: path).load(for: own) }
        try await sink(.origin(of: node, at: time, trust, transport?.peers ?? []))
        for gap in gaps { try await sink(.gap(gap)) }
        var progress = Progress(timeout: timeout, survey: survey, node: node, bft: bft, isLogConfirmed: logGaps.isEmpty)
        for kind in DataKind.allCases { try await mesh.data(of: kind).save(&progress, to: sink) }
        let gossipKeyCount = node.gossip.map { ChunkedGossipValue.keyCount($0) } ?? 0
        let keyCount: Int? = node.store.flatMap {
            logGaps.isEmpty ? $0.count : node.raft.flatMap(OfflineBackup.storeKeyCount)
        }
        try await sink(.end(storeKeyCount: keyCount ?? bft?.keyCount, gossipKeyCount: gossipKeyCount))
    }

    private var hasLog: Bool { mesh.configuration.node.raft != nil || mesh.configuration.bft != nil }

    /// Waits until this node has applied every committed entry, and returns a gap if no majority confirms that.
    private func confirmLog() async -> [String] {
        guard hasLog else { return [] }
        let isConfirmed: Bool? = await SystemClock.limit(to: timeout) {
            try await SystemClock.poll { () -> Bool? in
                do { _ = try await mesh.read("") } catch { return nil }
                return true
            }
        }
        let quorum: String = mesh.configuration.bft == nil ? "majority" : "quorum"
        return isConfirmed == true
            ? [] : ["no \(quorum) confirmed the replicated log: the latest writes to the store may be missing"]
    }

    /// Asks every member, and every other node that shares data with this one, for the writes that this node lacks.
    private func survey() async throws -> BackupSurvey {
        let (node, linked, revoked, trusted) = try await mesh.inspect {
            ($0.node, $0.peers.reachable, $0.revoked, Array($0.overview.connections.keys))
        }
        let nodes: [NodeID] = BackupSurvey.nodesToAsk(
            by: node, hasLog: hasLog, linked: linked, trusted: trusted, revoked: Array(revoked))
        let query: PeerQuery = .survey(bucketHashes: PeerQuery.bucketHashes(of: node.gossip))
        let answers: [NodeID: [Bytes]] = await mesh.queries.answers(of: nodes, query, timeout: timeout)
        return BackupSurvey(nodes.map { ($0, try? answers[$0]?.map { try SurveyItem($0) }) })
    }

    /// Returns the state of this node once it has the gossip writes of the survey, or after the timeout.
    private func awaitGossip(_ survey: BackupSurvey) async throws -> MeshNode {
        let deadline: Instant = SystemClock.now.elapsed + timeout
        return try await SystemClock.poll { () throws(MeshError) in
            let node: MeshNode = try await mesh.inspect { $0.node }
            return GossipData.gaps(in: node.gossip, survey).isEmpty || SystemClock.now.elapsed >= deadline ? node : nil
        }
    }
}
