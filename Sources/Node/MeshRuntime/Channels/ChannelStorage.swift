import Glibc
import MeshCore

/// The files of one channel in a node's log folder; nothing is created before the node joins the channel.
///
/// | path | content |
/// | --- | --- |
/// | `channels/NAME` | the ``ChannelLog`` |
/// | `channel-states/NAME.state` | the ``ChannelMembership`` |
/// | `channel-states/NAME.roster` | the ``KeptRoster`` of a closed channel, which is never removed |
/// | `channel-states/NAME.withdrawn` | the ``WithdrawnEdits`` of a closed channel, if there are any |
/// | `damaged-channels/NAME.N` | the ``DamagedChannelCopies`` |
/// | `temporary-channel` | a log that is being written or removed |
///
/// The closed channels of each creator have the same layout in `channels-closed/KEY`.
///
/// Records stay in memory until they are durable, so that a commit can be repeated after ``reopen()``.
final class ChannelStorage: FileRecordStore {
    typealias Stable = Channel.Stable

    /// A loss of stored records.
    struct Damage {
        let reason: String
        /// Where the remaining files were moved; `nil` if there were none.
        let files: String?
    }

    private let name: Bytes
    /// The node's log folder, or that of a closed channel's creator; `nil` if the node stores nothing.
    private let root: String?
    private let settings: Storage.Settings
    /// `nil` until the node joins the channel.
    private(set) var membership: ChannelMembership?
    private var membershipFile: Int32 = -1
    private let isClosed: Bool
    /// `nil` if the channel is open, or the file has not been read.
    private(set) var roster: KeptRoster?
    private var hasRosterFile: Bool = false
    private(set) var withdrawn: WithdrawnEdits = WithdrawnEdits()
    private let node: NodeID
    /// What a node without a folder would have stored of a closed channel, to find the batches that are withdrawn.
    private var unstored: Channel.Stable = Channel.Stable()
    private var log: ChannelLog?
    private var pending: [Channel.Stable.Record] = []
    private var lastTicket: Ticket?
    private var hasCommitted: Bool = false
    private var damagedCopies: DamagedChannelCopies

    init(_ name: Bytes, _ configuration: Mesh.Configuration) {
        self.isClosed = ClosedChannelName(qualified: name) != nil
        self.roster = isClosed && configuration.folder == nil ? KeptRoster() : nil
        let location = configuration.folder.map { ChannelDirectory.location(of: name, in: $0) }
        let name = location?.name ?? name
        self.name = name
        self.root = location?.root
        self.settings = configuration.storage
        self.node = configuration.node.id
        let folder = "\(root ?? "")/damaged-channels"
        self.damagedCopies = DamagedChannelCopies(in: folder, prefix: ChannelDirectory.path(of: name, in: folder))
    }

    deinit { release() }

    /// Returns the names of the channels that have a log or a recorded membership, in ascending order.
    static func names(in root: String) throws(FileError) -> [Bytes] {
        let logs = try ChannelDirectory.names(in: "\(root)/channels", suffix: "")
        var all = Set(logs + (try ChannelDirectory.names(in: "\(root)/channel-states", suffix: ".state")))
        for (path, creator) in try ChannelDirectory.closedRoots(in: root) {
            all.formUnion(try names(in: path).map { ClosedChannelName($0, creator: creator).qualified })
        }
        return all.sorted()
    }

    /// Removes what a crash has left of a replacement or a removal.
    static func removeTemporaryFiles(in root: String) throws(FileError) {
        try ChannelDirectory.remove(temporaryPath(in: root))
        for (path, _) in try ChannelDirectory.closedRoots(in: root) { try removeTemporaryFiles(in: path) }
    }

    private static func temporaryPath(in root: String) -> String { "\(root)/temporary-channel" }

    /// The folder of the channel's log.
    var path: String { ChannelDirectory.path(of: name, in: "\(root ?? "")/channels") }

    private var membershipPath: String {
        ChannelDirectory.path(of: name, in: "\(root ?? "")/channel-states") + ".state"
    }

    private var rosterPath: String { ChannelDirectory.path(of: name, in: "\(root ?? "")/channel-states") + ".roster" }

    private var withdrawnPath: String {
        ChannelDirectory.path(of: name, in: "\(root ?? "")/channel-states") + ".withdrawn"
    }

    /// Where a complete new log waits while the old one is moved aside.
    private var replacementPath: String { membershipPath + ".log" }

    var stable: Channel.Stable? { root == nil ? nil : log?.stable ?? Channel.Stable() }

    var hasLog: Bool { log != nil }

    var hasRecords: Bool { (log?.sequence ?? 0) > 0 }

    // MARK: - Starting

    /// Reads the files, and replaces a damaged log by its intact records.
    func load() throws(FileError) -> Damage? {
        guard root != nil else { return nil }
        log = nil
        let content = try WholeFile.read(membershipPath)
        membership = try content.flatMap { content throws(FileError) in
            try ChannelMembership.decoded(content, of: membershipPath)
        }
        if isClosed {
            let found = try KeptRoster.read(rosterPath)
            (roster, hasRosterFile) = (found ?? KeptRoster(), found != nil)
            if found == nil { roster?.isUnconfirmed = true }
            try loadWithdrawn()
        }
        try finishReplacement()
        // A folder that cannot be listed must not stop the channels that are intact.
        try? damagedCopies.load()
        guard try ChannelDirectory.exists(path) else {
            let isLost = membership?.phase == .stored || (content != nil && membership == nil)
            return isLost ? try salvage(because: "\(path) is missing") : nil
        }
        do { log = try ChannelLog(opening: path, settings: settings) } catch {
            return try salvage(because: try Self.damage(in: error))
        }
        let isLost = membership == nil ? log?.hasFiles == false : membership?.phase == .stored && log?.sequence == 0
        return isLost ? try salvage(because: "the log in \(path) has lost its records") : nil
    }

    /// Completes a replacement of the log that a crash interrupted, or abandons it if the old log is still in place.
    private func finishReplacement() throws(FileError) {
        guard let root, try ChannelDirectory.exists(replacementPath) else { return }
        if try ChannelDirectory.exists(path) { return try ChannelDirectory.remove(replacementPath) }
        try ChannelDirectory.make("\(root)/channels")
        try ChannelDirectory.move(replacementPath, to: path)
    }

    /// Sets the log aside, continues with its intact records, and records that the rest must be fetched.
    func salvage(because reason: String) throws(FileError) -> Damage {
        log = nil
        let intact = try ChannelSalvage(reading: path, settings: settings).stable
        try save(ChannelMembership(phase: .recovering, latestOwn: membership?.latestOwn))
        return Damage(reason: reason, files: try replaceLog(by: intact))
    }

    /// Frees the space that earlier processes left unused.
    func shrink() throws(FileError) {
        guard let log else { return }
        guard log.sequence > 0 else {
            self.log = nil
            return try removeLog()
        }
        // There may be room for further records, but not for a snapshot.
        do { try log.shrink() } catch { self.log = try ChannelLog(opening: path, settings: settings) }
    }

    /// Describes the loss behind an error, and rethrows any error that is no loss or that may go away.
    private static func damage(in error: FileError) throws(FileError) -> String {
        guard case .storage(let folder, let failure) = error, case .damaged = failure, !failure.isNewer else {
            throw error
        }
        return "\(folder): \(failure)"
    }

    // MARK: - Storing

    func append(_ record: consuming Channel.Stable.Record, _ ticket: Ticket) {
        pending.append(record)
        lastTicket = ticket
    }

    func commit() throws(FileError) -> Ticket? {
        guard !pending.isEmpty else { return nil }
        if membership == nil { try save(ChannelMembership(phase: .empty)) }
        if isClosed, case let changes = pendingChanges, !changes.isEmpty { try updateRoster { $0.merge(changes) } }
        if isClosed { try keepWithdrawn() }
        if let root {
            if log == nil {
                try ChannelDirectory.make("\(root)/channels")
                log = try ChannelLog(opening: path, settings: settings)
            }
            try log?.commit(pending)
        } else if isClosed {
            for record in pending { unstored.apply(record) }
        }
        pending = []
        hasCommitted = true
        return lastTicket
    }

    /// Replaces the membership durably.
    func save(_ new: ChannelMembership) throws(FileError) {
        if root == nil { roster = new.roster ?? roster }
        // The files that were lost or set back together with the latest batch may include the roster.
        if new.latestOwn == nil { try updateRoster { $0.isUnconfirmed = true } }
        if let root {
            closeMembershipFile()
            try ChannelDirectory.make("\(root)/channel-states")
            do { try WholeFile.replace(membershipPath, with: new.encoded) } catch {
                try? ChannelDirectory.remove(membershipPath + ".new")
                throw error
            }
        }
        membership = new
    }

    /// Records that the log has data up to this node's latest batch, without a sync.
    ///
    /// The file is smaller than a sector and keeps its size, so a power failure leaves an earlier version at worst.
    func noteStored(latestOwn: Channel.BatchReference) throws(FileError) {
        let new = ChannelMembership(phase: .stored, latestOwn: latestOwn)
        guard let old = membership, old != new,
            old.phase == .stored || (old.phase == .empty && (hasCommitted || hasRecords))
        else {
            return
        }
        if root != nil {
            if membershipFile < 0 { membershipFile = unsafe open(membershipPath, O_WRONLY | O_CLOEXEC) }
            guard membershipFile >= 0 else { return try save(new) }
            try FileLane.writeAll(new.encoded, to: membershipFile, at: 0, membershipPath)
        }
        membership = new
    }

    /// Whether descriptors are open.
    var isOpen: Bool { log?.isOpen == true }

    /// Closes all descriptors if nothing was committed since the last call.
    func releaseIfIdle() {
        if !hasCommitted { release() }
        hasCommitted = false
    }

    func release() {
        log?.release()
        closeMembershipFile()
    }

    private func closeMembershipFile() {
        if membershipFile >= 0 { _ = Glibc.close(membershipFile) }
        membershipFile = -1
    }

    func close() throws(FileError) { try log?.close() }

    // MARK: - The roster

    private var pendingChanges: [Channel.MembershipChange] {
        pending.compactMap { if case .membership(let change) = $0 { change } else { nil } }
    }

    /// Changes the kept roster durably; does nothing if there is none.
    func updateRoster(_ change: (inout KeptRoster) -> Void) throws(FileError) {
        guard var new = roster else { return }
        change(&new)
        if let root, new != roster || !hasRosterFile {
            try ChannelDirectory.make("\(root)/channel-states")
            do { try WholeFile.replace(rosterPath, with: new.encoded) } catch {
                try? ChannelDirectory.remove(rosterPath + ".new")
                throw error
            }
            hasRosterFile = true
        }
        roster = new
    }

    /// Returns a state with all changes of the kept roster.
    func addingRoster(to stable: Channel.Stable?) -> Channel.Stable? {
        guard let records = roster?.records(missingFrom: stable), !records.isEmpty else { return stable }
        var result = stable ?? Channel.Stable()
        for record in records { result.apply(record) }
        return result
    }

    /// Completes the kept roster and the log from each other, once the log has been checked for losses.
    func mergeRosters() throws(FileError) {
        guard root != nil, roster != nil else { return }
        let phase = membership?.phase
        if !hasRosterFile, phase != .recovering, phase != .rejoining { roster?.isUnconfirmed = false }
        if phase != nil { try updateRoster { [stable] in $0.merge(stable?.membershipChanges ?? []) } }
        // An empty log gets them with its first record, so that the channel still counts as new.
        pending = roster?.records(missingFrom: stable) ?? []
        if hasRecords { _ = try commit() }
    }

    // MARK: - Withdrawn edits

    /// The batches of a closed channel that are not compacted, including those of pending records.
    var batches: [Channel.Batch] { ((stable ?? unstored).records + pending).compactMap(\.batch) }

    /// A damaged file may have held the only copy of edits, so the operator has to remove it.
    private func loadWithdrawn() throws(FileError) {
        guard let content = try WholeFile.read(withdrawnPath) else { return }
        guard let found = try WithdrawnEdits.decoded(content, of: withdrawnPath) else {
            throw .explained("\(withdrawnPath) is damaged; remove it to continue without the withdrawn edits")
        }
        withdrawn = found
    }

    /// Records the batches of former writers that the pending records drop, before the log forgets them.
    private func keepWithdrawn() throws(FileError) {
        let hashes = pending.compactMap { if case .drop(let batch) = $0 { batch.droppedHash } else { nil } }
        guard !hashes.isEmpty, let roster else { return }
        let known = Dictionary(batches.map { ($0.hash, $0) }) { $1 }
        // A writer's batch is dropped only if too many wait for their dependencies, and is fetched again.
        let dropped = hashes.compactMap { known[$0] }.filter { roster.isFormerWriter($0.author) }
        try updateWithdrawn { [node] in $0.add(dropped, on: node) }
    }

    /// Changes the withdrawn edits durably.
    func updateWithdrawn(_ change: (inout WithdrawnEdits) -> Void) throws(FileError) {
        var new = withdrawn
        change(&new)
        guard new != withdrawn else { return }
        if root != nil, new.isEmpty {
            try ChannelDirectory.remove(withdrawnPath)
        } else if root != nil {
            do { try WholeFile.replace(withdrawnPath, with: new.encoded) } catch {
                try? ChannelDirectory.remove(withdrawnPath + ".new")
                throw error
            }
        }
        withdrawn = new
    }

    // MARK: - Erasing

    /// Whether the log holds data that compaction has discarded.
    var hasStaleData: Bool { log?.hasStaleData == true }

    /// Rewrites the log without its stale data; after an error, call ``reopen()``.
    func erase() throws(FileError) { if hasStaleData { try log?.erase() } }

    /// Empties the damaged logs that were set aside before a wall time, if they may hold discarded data.
    func eraseDamagedCopies(olderThan time: Instant) throws(FileError) {
        guard !damagedCopies.isEmpty, membership?.phase == .stored, log?.hasDiscardedData == true else { return }
        try damagedCopies.erase(olderThan: time)
    }

    /// Exempts the damaged logs from erasure.
    func keepDamagedCopies() throws(FileError) { try damagedCopies.keep() }

    // MARK: - Repairing while the node runs

    /// Whether the files are as this process has left them.
    var isUntouched: Bool {
        guard root != nil, membership != nil else { return true }
        return unsafe access(membershipPath, R_OK | W_OK) == 0 && log?.isUntouched != false
    }

    /// Reads the log again, and rewrites it from memory if it has lost records.
    func reopen() throws(FileError) -> Damage? {
        guard let root else { return nil }
        release()
        if let membership, (try? WholeFile.read(membershipPath)) != membership.encoded { try save(membership) }
        guard let known = log else { return nil }
        try ChannelDirectory.make("\(root)/channels")
        var reason = "\(path) is missing"
        if try ChannelDirectory.exists(path) {
            do throws(FileError) {
                let found = try ChannelLog(opening: path, settings: settings)
                // A commit that failed may have stored some of its records; applying them again is harmless.
                if (known.sequence...known.sequence + UInt64(pending.count)).contains(found.sequence) {
                    log = found
                    return nil
                }
                reason = "the log in \(path) has lost records"
            } catch {
                reason = try Self.damage(in: error)
            }
        }
        return Damage(reason: reason, files: try replaceLog(by: known.stable))
    }

    /// Writes a new log, and only then moves the old one aside.
    ///
    /// - Returns: The new path of the old log; `nil` if it had no files worth keeping.
    private func replaceLog(by stable: Channel.Stable) throws(FileError) -> String? {
        guard let root else { return nil }
        let temporary = Self.temporaryPath(in: root)
        try ChannelDirectory.remove(temporary)
        defer { try? ChannelDirectory.remove(temporary) }
        let new = try ChannelLog(opening: temporary, settings: settings)
        try new.commit(stable.records)
        try new.close()
        try ChannelDirectory.make("\(root)/channel-states")
        try ChannelDirectory.remove(replacementPath)
        try ChannelDirectory.move(temporary, to: replacementPath)
        var aside: String?
        if try ChannelDirectory.entries(of: path).contains(where: { $0 != "lock" && !$0.hasPrefix("closed-") }) {
            aside = try damagedCopies.add(path)
        }
        try ChannelDirectory.remove(path)
        try ChannelDirectory.make("\(root)/channels")
        try ChannelDirectory.move(replacementPath, to: path)
        log = try ChannelLog(opening: path, settings: settings)
        return aside
    }

    // MARK: - Leaving

    /// Records that the node has left, and removes the log.
    func remove(recording left: ChannelMembership) throws(FileError) {
        release()
        // The roster is written again, in case its file is gone.
        hasRosterFile = false
        let changes = (stable?.membershipChanges ?? []) + pendingChanges
        func record() throws(FileError) {
            try updateRoster { $0.merge(changes) }
            var left = left
            left.roster = root == nil ? roster : nil
            try save(left)
        }
        // A full disk may have no room for the record until the log is gone.
        let isRecorded = (try? record()) != nil
        if root != nil {
            try ChannelDirectory.remove(replacementPath)
            try removeLog()
            if isClosed { try ChannelDirectory.remove(withdrawnPath) }
            try damagedCopies.erase()
        }
        if !isRecorded { try record() }
        log = nil
    }

    private func removeLog() throws(FileError) {
        guard let root, try ChannelDirectory.exists(path) else { return }
        // Rename first, so that a crash does not leave part of a log.
        try Self.removeTemporaryFiles(in: root)
        try ChannelDirectory.move(path, to: Self.temporaryPath(in: root))
        try Self.removeTemporaryFiles(in: root)
    }
}
