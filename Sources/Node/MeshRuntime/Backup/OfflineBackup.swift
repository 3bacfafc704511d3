import MeshCore

/// Makes a backup from the folder of a stopped node, or from a copy of it, without changing the folder.
package struct OfflineBackup {
    private let folder: String
    private let configuration: Mesh.Configuration
    private let transport: TCPTransport.Configuration

    /// The gap of every such backup.
    package static let gap: String =
        "it was made from the folder of a stopped node: writes that had not reached that node are missing"

    /// What a message may promise of such a backup, after it has named a node's folder.
    package static let advice: String =
        "\"mesh backup --offline\" saves its store, gossip state and readable channels, but no withdrawn edits, "
        + "closed channels from which it was removed, vault or DHT"

    /// - Parameter folder: The folder of the node's log.
    package init(_ folder: String, _ configuration: Mesh.Configuration, _ transport: TCPTransport.Configuration) {
        (self.folder, self.configuration, self.transport) = (folder, configuration, transport)
    }

    /// The node's channels, for a comparison with what it knows of those of other nodes.
    package var source: DiscardedData.Source {
        DiscardedData.Source(
            key: transport.identity.publicKey, folder: folder, storage: configuration.storage, gossip: nil)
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
        if let raft = node.raft {
            if raft.isAmnesiac { try await sink(.gap("\(node.id) had lost a part of its log, and had not caught up")) }
            // The commit index is not stored, and any entry may have been acknowledged.
            try await BackupItem.emitLog(raft, upTo: raft.log.lastIndex, nil, to: sink)
        }
        try await bft?.emit(to: sink)
        try await BackupItem.emitGossip(node.gossip, to: sink)
        for key in node.gossip.map(BackupItem.incompleteKeys) ?? [] { try await sink(.gap(incomplete: key)) }
        let records = (try? MembershipFile(in: folder).read())?.latest[own.id]
        for channel in try ChannelFolder.all(below: folder) {
            for item in items(of: channel, mark: records?[channel.name]?.progress) { try await sink(item) }
        }
        let inventory = try FolderInventory(of: folder)
        for channel in inventory.channelsWithWithdrawnEdits {
            try await sink(.omission(withdrawnEditsOf: own.id, in: channel.qualified))
        }
        for service in inventory.services { try await sink(.omission(of: service)) }
        let gossipKeyCount = node.gossip.map { ChunkedGossipValue.keyCount($0) } ?? 0
        let storeKeyCount = node.raft.flatMap(Self.storeKeyCount) ?? bft?.keyCount
        try await sink(.end(storeKeyCount: storeKeyCount, gossipKeyCount: gossipKeyCount))
    }

    /// - Parameter mark: How much of the channel the node has told its peers that it has.
    private func items(of channel: ChannelFolder, mark: ProgressMark?) -> [BackupItem] {
        let name = channel.name
        do {
            let (machine, stable) = try channel.load(on: transport.identity.publicKey, configuration.storage)
            guard !machine.hasRemoved(machine.id) else { return [.omission(removedCopyOf: name, on: machine.id)] }
            let hasLoss =
                channel.isRecovering || (channel.expectsRecords && stable.records.isEmpty)
                || mark?.isReached(by: machine) == false
            return BackupItem.items(of: name, machine, stable)
                + (hasLoss ? [.gap("channel \(name) had lost records on this node, which are missing")] : [])
        } catch {
            return [.gap("channel \(name) cannot be read, and is missing: \(error)")]
        }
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
    private static func storeKeyCount(_ raft: Raft.Node) -> Int? {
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
