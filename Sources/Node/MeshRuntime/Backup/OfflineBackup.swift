import MeshCore

/// Makes a backup from the folder of a stopped node, or from a copy of it, without changing the folder.
package struct OfflineBackup {
    /// What the kinds of data are saved from.
    struct Source {
        let stopped: StoppedNode
        let node: MeshNode
        let bft: BFTBackup?
        let memberCount: Int
    }

    private let folder: String
    private let configuration: Mesh.Configuration
    private let transport: TCPTransport.Configuration

    /// The gap of every such backup.
    package static let gap: String =
        "it was made from the folder of a stopped node: writes that had not reached that node are missing"

    /// - Parameter folder: The folder of the node's log.
    package init(_ folder: String, _ configuration: Mesh.Configuration, _ transport: TCPTransport.Configuration) {
        (self.folder, self.configuration, self.transport) = (folder, configuration, transport)
    }

    /// The node, for a comparison with what it knows of others.
    package var source: StoppedNode {
        StoppedNode(key: transport.identity.publicKey, folder: folder, storage: configuration.storage)
    }

    /// Passes on the bytes of the backup file.
    package func write(to output: ([UInt8]) async throws -> Void) async throws -> Backup {
        var writer = BackupWriter()
        try await emit { try await writer.add($0, to: output) }
        return writer.summary
    }

    func emit(to sink: BackupItem.Sink) async throws {
        let runsBFT = configuration.bft != nil || BFTFolder.exists(in: folder)
        var settings = configuration.node
        if runsBFT { settings.raft = nil }
        var node = MeshNode(settings, random: Random(seed: 0))
        node.restore(try Self.recover(folder, configuration.storage))
        try BackupItem.checkIsNoWitness(node)
        let own = transport.identity.publicKey
        if let owner = IncarnationHistory.nodes(in: folder)?.owner, owner != own.id {
            throw BackupError("\(folder): this is the log of \(owner), but the key is that of \(own.id)")
        }
        let bft = runsBFT ? try BFTBackup(in: folder, of: own, configuration) : nil
        let trust = try transport.trustFile.map { try TrustFile(path: $0).load(for: own) } ?? Trust(own: own)
        try await sink(.origin(of: node, at: SystemClock.now.wall, trust, transport.peers))
        try await sink(.gap(Self.gap))
        for clause in source.gaps(among: []) { try await sink(.omission("\(own.id) \(clause)")) }
        let known = (trust.contacts + transport.peers).map(\.key).filter { !trust.revoked.contains($0) }
        let memberCount = node.raft?.configuration.members.count ?? Set(known + [own]).count
        let loaded = Source(stopped: source, node: node, bft: bft, memberCount: memberCount)
        for kind in DataKind.allCases { try await kind.implementation.save(loaded, to: sink) }
        let gossipKeyCount = node.gossip.map { ChunkedGossipValue.keyCount($0) } ?? 0
        let storeKeyCount = node.raft.flatMap(Self.storeKeyCount) ?? bft?.keyCount
        try await sink(.end(storeKeyCount: storeKeyCount, gossipKeyCount: gossipKeyCount))
    }

    /// Reads a log that no process has open.
    static func recover<Stable: StableState>(_ path: String, _ settings: Storage.Settings) throws -> Stable {
        let directory = try FileDirectory.reading(path)
        if let process = directory.lockOwner { throw FileError.locked(folder: path, process: process) }
        guard (try? directory.files())?.isEmpty != true else { throw BackupError("\(path) contains no log") }
        do {
            return try WriteAheadLog<Stable>.recover(from: directory, settings: settings).log.stable
        } catch {
            throw FileError.storage(folder: path, error)
        }
    }

    /// The number of keys after all entries; `nil` if the snapshot is that of a custom state machine.
    static func storeKeyCount(_ raft: Raft.Node) -> Int? {
        let log = raft.log
        guard var store = log.snapshotIndex == .zero ? KeyValueStore() : try? .init(snapshot: raft.snapshotState) else {
            return nil
        }
        for index in log.snapshotIndex.rawValue..<log.lastIndex.rawValue {
            if case .command(let command)? = log.entry(at: Raft.LogIndex(index + 1))?.payload {
                _ = store.apply(command)
            }
        }
        return store.count
    }
}
