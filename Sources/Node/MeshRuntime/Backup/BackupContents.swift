import Glibc
import MeshBFT
package import MeshCore
import MeshCryptography
import MeshDHT
import MeshServices
import MeshVault

/// The verified content of a backup in memory, from which the folders of a new cluster are written.
///
/// It takes about as much memory as one node with that data.
package struct BackupContents {
    package private(set) var summary: Backup = Backup()
    private var log: BackupLog = BackupLog()
    private var gossip: BackupGossip = BackupGossip()
    private var channels: [Bytes: [Channel.Stable.Record]] = [:]
    private var channelName: Bytes = Bytes()
    private var channelRecords: [Channel.Stable.Record] = []
    private var copyCounts: [Bytes: Int] = [:]
    private var dht: [DHT.Change] = []
    private var vault: [Vault.Change] = []

    /// Reads and verifies a whole backup file.
    package init(reading path: String, progress: (Int) -> Void) throws {
        let summary = try BackupReader.read(path, progress: progress) { add($0) }
        self.summary = summary
    }

    /// Reads the folder of a stopped node.
    package init(_ source: OfflineBackup) async throws {
        var summarizer = BackupSummarizer()
        try await source.emit { item in
            try summarizer.add(item)
            add(item)
        }
        summary = summarizer.summary
    }

    private mutating func add(_ item: BackupItem) {
        switch item {
        case .snapshot, .state, .entry: log.add(item)
        case .gossip(let entry): gossip.append(entry)
        case .channel(let name):
            copyCounts[name] = channelRecords.isEmpty ? copyCounts[name, default: 0] + 1 : 1
            (channelName, channelRecords) = (name, [])
        case .channelRecord(let record): channelRecords.append(record)
        case .channelEnd: channels[channelName] = channelRecords
        case .dhtRecord(let saved):
            // The restored nodes let it expire, once they agree on the date.
            dht.append(.hold(saved.key.location, saved))
        case .vaultObject(let object): vault += object.changesToRestore
        case .origin, .gap, .end, .withheld, .omission, .lastBlock: break
        }
    }

    /// The store after all commands; `nil` if the backup is of a custom state machine.
    var store: KeyValueStore? { log.store }

    /// Creates the log folder of one node; it appears atomically, and only if it is missing or empty.
    ///
    /// - Parameter bft: For a cluster with Byzantine consensus, its first records and the key of this node.
    package func write(
        into path: String, voters: [NodeID], includesClosedChannels: Bool,
        bft: (founding: BFTFounding, own: PublicKey)? = nil
    ) throws {
        guard (1...Raft.Settings.memberLimit).contains(voters.count), Set(voters).count == voters.count else {
            throw BackupError("a restored cluster needs 1 to \(Raft.Settings.memberLimit) different voters")
        }
        if let old = voters.first(where: summary.members.contains) {
            throw BackupError("\(old) was a member of the old cluster; restored nodes need new identities")
        }
        let folder = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        guard (try? FileDirectory.reading(folder).names())?.isEmpty != false else {
            throw BackupError("\(folder) is not empty; a restore never overwrites data, so choose a new folder")
        }
        let staging = "\(folder).partial-\(String(UInt32.random(in: 0 ... .max), radix: 16))"
        guard unsafe mkdir(staging, 0o700) == 0 else { throw FileError(errno, at: folder) }
        do throws(FileError) {
            // The replicated log and the gossip state share one log.
            var records: [MeshNode.Stable.Record] = []
            for kind in DataKind.allCases {
                switch kind {
                case .store:
                    if let bft {
                        try Self.write(BFT.Stable.self, bft.founding.records, into: "\(staging)/\(BFTFolder.name)")
                    } else {
                        records += log.records(voters: voters)
                    }
                case .gossip: records += gossip.records(at: SystemClock.now.wall)
                case .channels: try writeChannels(into: staging, includesClosed: includesClosedChannels)
                case .dht: try Self.write(dht, of: DHT.Record.service, below: staging)
                case .vault: try Self.write(vault, of: Vault.Object.service, below: staging)
                }
            }
            try Self.write(MeshNode.Stable.self, records, into: staging)
            if let bft {
                try BFTFolder.claim(in: staging, bft.own, bft.founding.settings)
            } else {
                try IncarnationHistory.create(in: staging, clusterID: clusterID(voters: voters))
            }
            guard unsafe rename(staging, folder) == 0 else { throw FileError(errno, at: folder) }
        } catch {
            try? ChannelDirectory.remove(staging)
            guard case .full = error else { throw error }
            throw BackupError("\(folder) cannot be written: the disk or the quota is full")
        }
        try FileDirectory.syncName(of: folder)
    }

    private func writeChannels(into folder: String, includesClosed: Bool) throws(FileError) {
        for (qualified, records) in channels where includesClosed || ClosedChannelName(qualified: qualified) == nil {
            let (root, name) = ChannelDirectory.location(of: qualified, in: folder)
            try ChannelDirectory.make("\(root)/channels")
            try Self.write(Channel.Stable.self, records, into: ChannelDirectory.path(of: name, in: "\(root)/channels"))
        }
        #if MUTANTS
        if RuntimeMutant.restoreForgetsCopies.isEnabled { return }
        #endif
        var targets = ChannelCopyTarget.Table()
        for name in channels.keys.sorted() where includesClosed || ClosedChannelName(qualified: name) == nil {
            if let count = copyCounts[name], count > 1 { targets[name] = ChannelCopyTarget(restoring: count) }
        }
        guard !targets.isEmpty else { return }
        let path: String = "\(folder)/\(ChannelCopyTarget.fileName)"
        try ChannelDirectory.replace(path, with: ChannelCopyTarget.encoded(targets))
    }

    /// Gives a node all records of a service; once it runs, it drops those of which it is no replica.
    private static func write<Machine: ServiceMachine>(
        _ records: [Machine.Stable.Record], of service: ServiceDefinition<Machine>, below folder: String
    ) throws(FileError) {
        if !records.isEmpty { try write(Machine.Stable.self, records, into: "\(folder)/\(service.name)") }
    }

    /// Writes a trust file that revokes the old members.
    ///
    /// They then cannot be admitted by mistake, and channels do not wait for their acknowledgements.
    package func writeTrust(to path: String, for own: PublicKey) throws {
        var trust = Trust(own: own)
        for key in summary.memberKeys { trust.revoke(key) }
        try TrustFile(path: path).save(trust)
    }

    /// An id for the restored cluster, which is the same for each of its nodes.
    private func clusterID(voters: [NodeID]) -> UInt64 {
        var digest = Digest()
        digest.mix(summary.node)
        digest.mix(summary.time)
        for voter in voters.sorted() { digest.mix(voter) }
        return max(2, digest.value)
    }

    private static func write<Stable: StableState>(
        _ type: Stable.Type, _ records: [Stable.Record], into folder: String
    ) throws(FileError) {
        var settings = Storage.Settings()
        // Each batch gets a segment of its own size, so nothing is preallocated.
        settings.segmentBytes = 4 << 10
        settings.snapshotAfterBytes = .max
        var log = try LogDriver<Stable>(opening: folder, settings: settings)
        var size = WireWriter.counting()
        for (number, record) in records.enumerated() {
            log.append(record, Ticket(UInt64(number + 1)))
            record.encode(into: &size)
            guard size.count >= 16 << 20 else { continue }
            _ = try log.commit()
            size = WireWriter.counting()
        }
        try log.close()
    }
}
