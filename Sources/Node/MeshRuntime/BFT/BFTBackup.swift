import MeshBFT
import MeshCore
import MeshCryptography

/// The store of a node with Byzantine consensus, as a backup holds it.
struct BFTBackup: Sendable {
    private let ledger: BFT.Ledger
    /// Why the store may lack writes, even of those that had reached the node.
    private var gaps: [String] = []

    var keyCount: Int { ledger.store.count }

    /// - Parameter isConfirmed: Whether a read has shown that the node has applied every acknowledged write.
    init(_ node: BFT.Node, isConfirmed: Bool) throws(BackupError) {
        guard !isConfirmed else {
            ledger = node.ledger
            return
        }
        guard let state = node.speculativeLedger() else {
            throw BackupError("\(node.own.node) cannot read the snapshot of its store; back up another node")
        }
        ledger = state.ledger
        if node.ownIndex == nil {
            gaps = ["\(node.own.node) is not a voter, and does not get the writes to the store"]
        } else if state.isBehind {
            gaps = ["\(node.own.node) had not caught up: it knew of later writes to the store, which are missing"]
        }
    }

    /// Reads the log folder of a stopped node.
    init(in folder: String, of own: PublicKey, _ configuration: Mesh.Configuration) throws {
        guard let settings = configuration.bft, let genesis = settings.genesis else {
            throw BackupError("\(folder): this node has run with Byzantine consensus; restore its settings first")
        }
        guard BFTFolder.exists(in: folder) else { throw BackupError("\(folder)/\(BFTFolder.name) contains no log") }
        if let problem = try BFTFolder.ownershipProblem(in: folder, own, settings) {
            throw BackupError("\(folder): \(problem)")
        }
        var node = BFT.Node(KeyedNode(own), genesis: genesis, settings: settings.machineSettings, nonce: 0)
        let path = "\(folder)/\(BFTFolder.name)"
        do {
            node.restore(try OfflineBackup.recover(path, ServiceThread.logSettings(configuration.storage)))
        } catch let error as FileError {
            throw BFTFolder.explaining(error)
        }
        try self.init(node, isConfirmed: false)
        if BFTDivergence(in: folder).isRecorded { gaps = [BFTDivergence.text(of: own.id)] }
        if BFTFolder.hasLostVotes(at: path) { gaps.append("\(own.id) has lost the part of its log after its snapshot") }
    }

    func emit(to sink: BackupItem.Sink) async throws {
        for gap in gaps { try await sink(.gap(gap)) }
        try await sink(.lastBlock(BackupOutline.Block(epoch: ledger.epoch, view: ledger.tip.view)))
        try await BackupItem.emitStore(
            ledger.store, at: Raft.LogIndex(ledger.appliedIndex), Raft.Term(ledger.epoch + 1), to: sink)
    }
}

/// The log with which each voter of a restored cluster with Byzantine consensus starts.
package struct BFTFounding {
    let settings: Mesh.BFTSettings
    let records: [BFT.Record]

    /// Has the new voters sign the store of a backup.
    package init(_ contents: BackupContents, voters: [Identity]) throws(BackupError) {
        settings = Mesh.BFTSettings(founders: voters.map(\.publicKey))
        guard let genesis = settings.genesis else {
            throw BackupError("Byzantine consensus needs 1 to \(BFT.voterLimit) distinct initial voters")
        }
        guard let store = contents.store else {
            throw BackupError("the backup is of a custom state machine, which needs a cluster with Raft")
        }
        var limits = settings.machineSettings
        limits.sessionLimit = store.sessions.limit
        guard limits.problem == nil, store.snapshotByteCount <= limits.storeBytes else {
            throw BackupError(
                "with Byzantine consensus, a store has at most \(limits.storeBytes >> 20) MiB and 65536 sessions")
        }
        let signers = voters.sorted { $0.publicKey.id < $1.publicKey.id }
        records = BFT.Stable.records(founding: genesis, with: store, appliedIndex: contents.summary.logIndex.rawValue) {
            Bytes(signers[$1].sign(Cryptography.signedBytes($0, context: genesis.voteContext)))
        }
    }
}
