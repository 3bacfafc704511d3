import MeshCore

/// The replicated log as one holding, whose version is the last entry that the node knows to be committed.
///
/// Consensus repairs it without being asked, and commits a departure only after all earlier entries.
struct StoreData: ReplicatedData {
    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    func holdings() async throws(MeshError) -> [Holding] {
        try await mesh.inspect { inspection in
            let raft: Raft.Node? = inspection.node.raft
            guard let index = raft?.commitIndex ?? inspection.bft?.appliedIndex, index > .zero else { return [] }
            let voters: [NodeID] = Self.voters(in: inspection)
            var writer = WireWriter()
            writer.number(index.rawValue)
            writer.number(raft?.log.term(at: index)?.rawValue ?? 0)
            return [Holding(id: Bytes(), version: Bytes(writer.take()), replicas: voters, wantedCopies: voters.count)]
        }
    }

    func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool] {
        try await mesh.inspect { inspection in
            holdings.map { holding in
                var reader = WireReader(holding.version)
                guard let number = try? reader.number(), let term = try? reader.number() else { return false }
                let index: Raft.LogIndex = Raft.LogIndex(number)
                guard let raft = inspection.node.raft else { return inspection.bft?.appliedIndex ?? .zero >= index }
                return !raft.isAmnesiac && (raft.commitIndex >= index || raft.log.term(at: index)?.rawValue == term)
            }
        }
    }

    /// A voter that loses its disk is repaired by a quorum of the others.
    func dependencies() async throws(MeshError) -> [Obstacle] {
        try await mesh.inspect { inspection in
            let voters: [NodeID] = Self.voters(in: inspection)
            let quorum: Int = inspection.bft?.quorum ?? voters.count / 2 + 1
            guard voters.contains(inspection.node.id), voters.count <= quorum else { return [] }
            return [Obstacle(cause: "the other voters are no quorum without it", remedy: "add a voter first")]
        }
    }

    func handOver() async throws(MeshError) -> [Obstacle] { [] }

    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws {
        switch query {
        case .survey, .divergence:
            if mesh.configuration.bftHost?.hasDiverged == true { try await emit(SurveyItem.divergence.bytes) }
        case _: break
        }
    }

    func save(_ backup: inout OnlineBackup.Progress, to sink: BackupItem.Sink) async throws {
        if let raft = backup.node.raft {
            try await BackupItem.emitLog(raft, upTo: raft.appliedIndex, backup.node.store, to: sink)
        }
        try await backup.bft?.emit(to: sink)
    }

    static func save(_ source: OfflineBackup.Source, to sink: BackupItem.Sink) async throws {
        if let raft = source.node.raft {
            if raft.isAmnesiac { try await sink(.gap("\(raft.id) had lost a part of its log, and had not caught up")) }
            // The commit index is not stored, and any entry may have been acknowledged.
            try await BackupItem.emitLog(raft, upTo: raft.log.lastIndex, nil, to: sink)
        }
        try await source.bft?.emit(to: sink)
    }

    /// A recovery continues with the survivor that has the latest log.
    static func gaps(of target: StoppedNode, among others: [StoppedNode]) -> [String] { [] }

    private static func voters(in inspection: NodeInspection) -> [NodeID] {
        inspection.node.raft?.configuration.voters ?? inspection.bft?.voters ?? []
    }
}
