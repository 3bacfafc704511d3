import MeshCore

/// The gossip state, with one holding for the latest write to each key.
///
/// Every member has all of it. A node therefore counts its copies on only two others, the next running ones by id,
/// which keeps the cost independent of the size of the cluster.
struct GossipData: ReplicatedData {
    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    var isEnabled: Bool { mesh.configuration.node.gossip != nil }

    func holdings() async throws(MeshError) -> [Holding] {
        let (gossip, view) = try await mesh.inspect { ($0.node.gossip, ClusterView($0)) }
        let next: [NodeID] = view.running.filter { $0 > mesh.id } + view.running.filter { $0 < mesh.id }
        let replicas: [NodeID] = [mesh.id] + next.prefix(2)
        var holdings: [Holding] = []
        gossip?.forEachEntry { entry in
            guard !SharedWarnings.isDispensable(entry) else { return }
            var writer = WireWriter()
            entry.version.encode(into: &writer)
            holdings.append(
                Holding(id: entry.key, version: Bytes(writer.take()), replicas: replicas, wantedCopies: replicas.count))
        }
        return holdings
    }

    /// An answer leaves in a later iteration of the node's loop than the state is read, and so after a sync.
    func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool] {
        guard let gossip = try await mesh.inspect({ $0.node.gossip }) else { return holdings.map { _ in true } }
        return holdings.map { holding in
            var reader = WireReader(holding.version)
            guard let version = try? Gossip.Version(from: &reader) else { return false }
            return gossip.version(of: holding.id).map { $0 >= version } ?? false
        }
    }

    func send(_ holdings: [Holding], to replica: NodeID) async { mesh.post(.syncGossip(replica) { _ in }) }

    func handOver() async throws(MeshError) -> [Obstacle] {
        // A write that was requested earlier is applied only after the inspections of its iteration.
        try await mesh.inspect { _ in }
        var writes: [PeerQuery.Write] = []
        try await mesh.inspect { $0.node.gossip }?.forEachEntry { entry in
            if !SharedWarnings.isDispensable(entry) { writes.append((entry.key, entry.version)) }
        }
        let deadline: Instant = SystemClock.now.elapsed + mesh.configuration.operationTimeout
        let handOver = GossipHandOver(writes, needsDisk: mesh.configuration.folder != nil, until: deadline)
        let count: Int = try await mesh.run(handOver).unconfirmedCount
        guard count > 0 else { return [] }
        return [
            Obstacle(
                cause: "no remaining node has confirmed that it has all of the gossip state (unconfirmed writes: "
                    + "\(count))",
                remedy: "resume it if it is paused, start another node, and try again after \"mesh sync\"")
        ]
    }

    var situation: GossipHandOver.Situation {
        get async throws(MeshError) {
            let hasPeers: Bool = mesh.configuration.node.peers.contains { $0 != mesh.id }
            return try await mesh.inspect { inspection in
                // A node of another cluster may go away without this one noticing a loss.
                let (group, gossip) = (inspection.node.groupMembers, inspection.node.gossip)
                let peers: [NodeID] = inspection.linked.filter { group?.contains($0) ?? true }
                let isAlone: Bool = peers.isEmpty && inspection.overview.connections.isEmpty && !hasPeers
                let connected: [NodeID] = ClusterView(inspection).connected
                return GossipHandOver.Situation(peers: peers, connected: connected, isAlone: isAlone) {
                    gossip?.version(of: $0)
                }
            }
        }
    }

    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws {
        switch query {
        case .survey(let hashes) where asker != mesh.id:
            guard let gossip = try await mesh.inspect({ $0.node.gossip }) else { return }
            for item in PeerQuery.writes(in: gossip, differingFrom: hashes) { try await emit(item.bytes) }
        case .writes(let writes, let needsDisk):
            // A departure that begins after this check includes everything that was read before it.
            guard let gossip = try await mesh.inspect({ $0.node.gossip }), !mesh.mailbox.isDeparting,
                !needsDisk || mesh.configuration.folder != nil
            else { return }
            let flags: [Bool] = writes.map { write in gossip.version(of: write.key).map { $0 >= write.version } ?? false
            }
            try await emit(Bytes(flags.map { $0 ? 1 : 0 }))
        case _: break
        }
    }

    func save(_ backup: inout OnlineBackup.Progress, to sink: BackupItem.Sink) async throws {
        try await Self.save(backup.node.gossip, backup.survey, to: sink)
    }

    static func save(_ source: OfflineBackup.Source, to sink: BackupItem.Sink) async throws {
        try await save(source.node.gossip, BackupSurvey([]), to: sink)
    }

    /// Emits the entries, including deletions.
    private static func save(_ gossip: Gossip.Node?, _ survey: BackupSurvey, to sink: BackupItem.Sink) async throws {
        for gap in gaps(in: gossip, survey) { try await sink(gap) }
        for entry in gossip.map(BackupGossip.entries) ?? [] { try await sink(.gossip(entry)) }
    }

    /// Returns the gaps for large values that lack chunks, and for the writes of a survey that have not arrived.
    static func gaps(in gossip: Gossip.Node?, _ survey: BackupSurvey) -> [BackupItem] {
        guard let gossip else { return [] }
        return gossip.incompleteKeys.map { .gap(incomplete: $0) }
            + survey.gaps(in: gossip).map { .gap($0) }
    }

    static func gaps(of target: StoppedNode, among others: [StoppedNode]) -> [String] {
        others.compactMap { $0.gap(of: $0.gossip?.countWrites(missingFrom: target.gossip) ?? 0, .gossip) }
    }
}
