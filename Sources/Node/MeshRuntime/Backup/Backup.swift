public import MeshCore
import MeshCryptography

/// The summary of a backup file, which holds all kinds of data of a cluster.
///
/// ``Mesh/backUp(to:timeout:progress:)`` writes such a file, ``verify(_:progress:)`` checks it, and
/// ``restore(from:into:voters:includesClosedChannels:)`` creates the nodes of a new cluster from it. The file contains
/// no private key, and the vault's private objects stay encrypted in it.
public struct Backup: Hashable, Sendable {
    /// The wall-clock time at which the backup began.
    public internal(set) var time: Instant = .zero
    /// The node that made the backup.
    public internal(set) var node: NodeID = NodeID(0)
    /// The last index of the replicated log that the backup reflects.
    public internal(set) var logIndex: Raft.LogIndex = .zero
    /// With Byzantine consensus, the last block that the backup reflects.
    package internal(set) var lastBlock: BackupOutline.Block?
    /// The number of keys in the replicated store; `nil` if the node keeps no store.
    public internal(set) var storeKeyCount: Int?
    /// The number of keys in the gossip state.
    public internal(set) var gossipKeyCount: Int = 0
    /// The number of log entries in each channel, by the channel's name.
    public internal(set) var channels: [Bytes: Int] = [:]
    /// The number of values in the DHT.
    public internal(set) var dhtValueCount: Int = 0
    /// How many of those only their owner's key can change.
    package internal(set) var ownedDHTValueCount: Int = 0
    /// The number of objects in the vault, of all owners.
    public internal(set) var vaultObjectCount: Int = 0
    /// A sentence for each reason why a write that was acknowledged before ``time`` may be missing.
    public internal(set) var gaps: [String] = []
    /// The nodes with closed channels that ``node`` may not read, and that the backup therefore omits.
    public internal(set) var withholdingNodes: [NodeID] = []
    /// A sentence for each other kind of data that a node has and no backup can contain, with what to do about it.
    ///
    /// These are withdrawn edits, and the copy of a closed channel from which ``node`` was removed. A backup by a node
    /// of an earlier release also omits the DHT and the vault.
    public internal(set) var omissions: [String] = []
    /// The keys of the current and former members, which a restored cluster should revoke.
    public internal(set) var memberKeys: [PublicKey] = []
    /// The size of the file.
    public internal(set) var byteCount: Int = 0
    /// The path of the file.
    public package(set) var path: String = ""
    /// Where the file that was at ``path`` is kept, if it has something that this backup lacks.
    public internal(set) var keptPath: String?
    /// What the file at ``keptPath`` has that this backup lacks.
    public internal(set) var keptReason: String?
    /// The ids of the current and former members, which no restored node may use.
    var members: [NodeID] = []
    var vaultAccess: [PeerKey: VaultKey] = [:]

    /// Whether the backup certainly contains every write that was acknowledged before it began.
    public var isComplete: Bool { !mayLackData }

    /// Whether there are any ``gaps``, ``withholdingNodes`` or ``omissions``, which a scheduled backup should report.
    public var mayLackData: Bool { !gaps.isEmpty || !allOmissions.isEmpty }

    /// The ``omissions``, and one for each of the ``withholdingNodes``.
    package var allOmissions: [BackupOmission] {
        #if MUTANTS
        if RuntimeMutant.backupOmitsSilently.isEnabled { return [] }
        #endif
        return withholdingNodes.map { BackupOmission(closedChannelsOf: $0, hiddenFrom: node) }
            + omissions.map { BackupOmission($0) }
    }

    var outline: BackupOutline {
        var outline = BackupOutline(node: node, time: time)
        (outline.members, outline.isOffline) = (members, gaps.contains(OfflineBackup.gap))
        (outline.logIndex, outline.lastBlock) = (logIndex, lastBlock)
        for (name, count) in channels { outline.channels[name] = count }
        return outline
    }

    /// Reads a whole backup file and checks its checksums and records, without restoring it.
    ///
    /// - Parameters:
    ///   - path: The file; a pipe works too.
    ///   - progress: Called repeatedly with the number of bytes read so far.
    /// - Throws: ``BackupError``, or ``FileError`` if the file cannot be read.
    public static func verify(_ path: String, progress: (Int) -> Void = { _ in }) throws -> Backup {
        try BackupReader.read(path, progress: progress) { _ in }
    }

    /// Creates the log folder of one node of a new cluster, with the content of a backup.
    ///
    /// Call it for every initial voter, with the same file and the same voters. The nodes need new identities: under an
    /// old one, a node would sign new channel entries with numbers that it has used before, and surviving nodes of the
    /// old cluster would accept it. The vault's objects keep their owners and grants, so new nodes read private ones
    /// with an old key; see ``VaultStore/read(_:owner:as:)``.
    ///
    /// - Parameters:
    ///   - path: The backup file.
    ///   - folder: The node's ``Mesh/Configuration/folder``, which must be missing or empty; it appears atomically.
    ///   - voters: The initial voters of the new cluster.
    ///   - includesClosedChannels: Whether this node gets the closed channels. No new node is a member of those, so
    ///     the copy is read-only and stays on this node.
    /// - Throws: ``BackupError``, or ``FileError`` if the file cannot be read or the folder cannot be written.
    @discardableResult
    public static func restore(
        from path: String, into folder: String, voters: [NodeID], includesClosedChannels: Bool = true
    ) throws -> Backup {
        let contents = try BackupContents(reading: path) { _ in }
        try contents.write(into: folder, voters: voters, includesClosedChannels: includesClosedChannels)
        return contents.summary
    }
}

/// The reason why a backup cannot be made, read or restored.
public struct BackupError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Whether the file is truncated, corrupted, or not a backup at all.
    package let isDamage: Bool
    /// What is wrong, and what to do about it.
    public let description: String

    init(_ description: String, isDamage: Bool = false) {
        self.description = description
        self.isDamage = isDamage
    }
}

extension Mesh {
    /// Saves the replicated state, the gossip state, the channels, the DHT and the vault of the cluster in one file.
    ///
    /// The node asks every member which writes it has, and fetches what it does not store itself. If it cannot
    /// confirm that it has every write that was acknowledged before this call, it still writes the file, and says why
    /// in ``Backup/gaps``. Such a backup never replaces an existing one: it is saved with the suffix `.unconfirmed`.
    /// Closed channels are included only if this node may read them; see ``Backup/withholdingNodes``.
    ///
    /// - Parameters:
    ///   - path: The file, which appears atomically and with mode 600. Only another backup is replaced, and
    ///     that is kept if it has something that the new one lacks; see ``Backup/keptPath``.
    ///   - timeout: How long to wait for other nodes in each step.
    ///   - progress: Called repeatedly with the number of bytes written so far.
    /// - Throws: ``BackupError``, ``FileError``, ``MeshError`` or `CancellationError`; no file is then changed.
    public func backUp(
        to path: String, timeout: Interval = .seconds(10), progress: (Int) -> Void = { _ in }
    ) async throws -> Backup {
        let file = try BackupFile(path)
        let backup = try await OnlineBackup(self, timeout: timeout).write { bytes in
            try file.append(bytes[...])
            progress(file.byteCount)
        }
        return try file.commit(backup, uptime: try? await status.uptime)
    }
}
