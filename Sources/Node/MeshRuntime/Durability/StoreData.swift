import MeshCore

/// The replicated log's answers about its copies, which ``LogCopy`` decides.
///
/// Consensus repairs it without being asked, and commits a departure only after all earlier entries.
struct StoreData: ReplicatedData {
    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    func holdings() async throws(MeshError) -> [Holding] { try await mesh.inspect { LogCopy($0).holdings } }

    func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool] {
        try await mesh.inspect { holdings.map(LogCopy($0).confirms) }
    }

    func dependencies() async throws(MeshError) -> [Obstacle] { try await mesh.inspect { LogCopy($0).dependencies } }

    func handOver() async throws(MeshError) -> [Obstacle] { [] }

    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws {
        switch query {
        case .survey, .divergence:
            if mesh.configuration.bftHost?.hasDiverged == true { try await emit(SurveyItem.divergence.bytes) }
        case _: break
        }
    }

    func save(_ backup: inout OnlineBackup.Progress, to sink: BackupItem.Sink) async throws {
        if let raft = backup.node.raft, backup.isLogConfirmed {
            try await BackupItem.emitLog(raft, upTo: raft.appliedIndex, backup.node.store, to: sink)
        } else if let raft = backup.node.raft {
            #if MUTANTS
            if RuntimeMutant.unconfirmedBackupOmitsLog.isEnabled {
                return try await BackupItem.emitLog(raft, upTo: raft.appliedIndex, backup.node.store, to: sink)
            }
            #endif
            // Without a leader, a node that has restarted has applied nothing.
            try await BackupItem.emitLog(raft, upTo: raft.log.lastIndex, nil, to: sink)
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
}

extension LogCopy {
    fileprivate init(_ inspection: NodeInspection) {
        let bft: Byzantine? = inspection.bft.map { ($0.appliedIndex, $0.voters, $0.quorum) }
        self.init(on: inspection.node.id, raft: inspection.node.raft, bft: bft)
    }
}
