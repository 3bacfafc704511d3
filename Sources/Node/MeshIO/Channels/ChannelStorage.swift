import Glibc
package import MeshCore

/// The files of one channel in a node's log folder; nothing is created before the node joins the channel.
///
/// | path | content |
/// | --- | --- |
/// | `channels/NAME` | the ``ChannelLog`` |
/// | `channel-states/NAME.state` | the ``ChannelMembership`` |
/// | `channel-states/NAME.roster` | the ``KeptRoster`` of a closed channel, which is never removed |
/// | `channel-states/NAME.withdrawn` | the ``WithdrawnEdits`` of a closed channel, if there are any |
/// | `channel-states/NAME.sealed` | nothing; it exists while the node is removed with all its edits sealed |
/// | `damaged-channels/NAME.N` | the ``DamagedChannelCopies`` |
/// | `temporary-channel` | a log that is being written or removed |
///
/// The closed channels of each creator have the same layout in `channels-closed/KEY`.
package final class ChannelStorage: ChannelFiles {
    package typealias Failure = FileError

    private let name: Bytes
    /// The node's log folder, or that of a closed channel's creator.
    private let root: String
    private let settings: Storage.Settings
    private let space: SpaceGate
    private var membershipFile: Int32 = -1
    private var log: ChannelLog?
    private var damagedCopies: DamagedChannelCopies
    /// Whether the files are among those whose descriptors the node limits.
    var isCounted: Bool = false

    init(_ qualified: Bytes, in folder: String, settings: Storage.Settings, space: SpaceGate) {
        (root, name) = ChannelDirectory.location(of: qualified, in: folder)
        self.settings = settings
        self.space = space
        let damaged = "\(root)/damaged-channels"
        damagedCopies = DamagedChannelCopies(in: damaged, prefix: ChannelDirectory.path(of: name, in: damaged))
    }

    deinit { release() }

    /// Returns the names of the channels that have a log or a recorded membership, in ascending order.
    package static func names(in root: String) throws(FileError) -> [Bytes] {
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

    package var logPath: String { ChannelDirectory.path(of: name, in: "\(root)/channels") }

    /// Where a complete new log waits while the old one is moved aside.
    private var replacementPath: String { path(of: .membership) + ".log" }

    package func naming(folderIn error: FileError) -> FileError {
        switch error {
        case .full: .full(path: logPath)
        case .tooLarge: .tooLarge(path: logPath)
        case _: error
        }
    }

    // MARK: - The side files

    package func path(of file: ChannelSideFile) -> String {
        let stem = ChannelDirectory.path(of: name, in: "\(root)/channel-states")
        return switch file {
        case .membership: stem + ".state"
        case .roster: stem + ".roster"
        case .withdrawn: stem + ".withdrawn"
        case .sealed: stem + ".sealed"
        }
    }

    package func read(_ file: ChannelSideFile) throws(FileError) -> [UInt8]? { try WholeFile.read(path(of: file)) }

    package func replace(_ file: ChannelSideFile, with content: [UInt8]?) throws(FileError) {
        guard let content else { return try ChannelDirectory.remove(path(of: file)) }
        if file == .membership { closeMembershipFile() }
        try ChannelDirectory.make("\(root)/channel-states")
        try ChannelDirectory.replace(path(of: file), with: content)
    }

    /// The file is smaller than a sector and keeps its size, so it needs no sync.
    package func overwriteMembership(with content: [UInt8]) throws(FileError) {
        let path = path(of: .membership)
        if membershipFile < 0 { membershipFile = unsafe open(path, O_WRONLY | O_CLOEXEC) }
        guard membershipFile >= 0 else { return try replace(.membership, with: content) }
        try FileLane.writeAll(content, to: membershipFile, at: 0, path)
    }

    // MARK: - The log

    package var stable: Channel.Stable? { log?.stable }

    package var hasRecords: Bool { (log?.sequence ?? 0) > 0 }

    package func openLog() throws(FileError) -> ChannelLogFinding {
        log = nil
        try finishReplacement()
        // A folder that cannot be listed must not stop the channels that are intact.
        try? damagedCopies.load()
        guard try ChannelDirectory.exists(logPath) else { return .missing }
        do { log = try ChannelLog(opening: logPath, settings: settings) } catch {
            return .damaged(reason: try Self.damage(in: error))
        }
        return log?.hasFiles == false ? .blank : .readable
    }

    /// Completes a replacement of the log that a crash interrupted, or abandons it if the old log is still in place.
    private func finishReplacement() throws(FileError) {
        guard try ChannelDirectory.exists(replacementPath) else { return }
        if try ChannelDirectory.exists(logPath) { return try ChannelDirectory.remove(replacementPath) }
        try ChannelDirectory.make("\(root)/channels")
        try ChannelDirectory.move(replacementPath, to: logPath)
    }

    /// Describes the loss behind an error, and rethrows any error that is no loss or that may go away.
    private static func damage(in error: FileError) throws(FileError) -> String {
        guard case .storage(let folder, let failure) = error, case .damaged = failure, !failure.isNewer else {
            throw error
        }
        return "\(folder): \(failure)"
    }

    package func salvage() throws(FileError) -> Channel.Stable {
        log = nil
        return try ChannelSalvage(reading: logPath, settings: settings).stable
    }

    package func commit(_ records: [Channel.Stable.Record]) throws(FileError) {
        guard hasRoom(for: records) else { throw .full(path: logPath) }
        if log == nil {
            try ChannelDirectory.make("\(root)/channels")
            log = try ChannelLog(opening: logPath, settings: settings)
        }
        try log?.commit(records)
    }

    private func hasRoom(for records: [Channel.Stable.Record]) -> Bool {
        guard space.isLimited, !records.contains(where: \.discardsData), let disk = space.measure() else { return true }
        var content: WireWriter = WireWriter.counting()
        for record in records { record.encode(into: &content) }
        return disk.hasRoom(forCopy: Int64(content.count))
    }

    package func reopenLog(pendingCount: Int) throws(FileError) -> ChannelDamage? {
        guard let known = log else { return nil }
        try ChannelDirectory.make("\(root)/channels")
        var reason = "\(logPath) is missing"
        if try ChannelDirectory.exists(logPath) {
            do throws(FileError) {
                let found = try ChannelLog(opening: logPath, settings: settings)
                // A commit that failed may have stored some of its records; applying them again is harmless.
                if (known.sequence...known.sequence + UInt64(pendingCount)).contains(found.sequence) {
                    log = found
                    return nil
                }
                reason = "the log in \(logPath) has lost records"
            } catch {
                reason = try Self.damage(in: error)
            }
        }
        return ChannelDamage(reason: reason, files: try replaceLog(by: known.stable))
    }

    /// Writes a new log, and only then moves the old one aside.
    package func replaceLog(by stable: Channel.Stable) throws(FileError) -> String? {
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
        if try ChannelDirectory.entries(of: logPath).contains(where: { $0 != "lock" && !$0.hasPrefix("closed-") }) {
            aside = try damagedCopies.add(logPath)
        }
        try ChannelDirectory.remove(logPath)
        try ChannelDirectory.make("\(root)/channels")
        try ChannelDirectory.move(replacementPath, to: logPath)
        log = try ChannelLog(opening: logPath, settings: settings)
        return aside
    }

    package func discard() throws(FileError) {
        try ChannelDirectory.remove(replacementPath)
        try removeLog()
        try replace(.withdrawn, with: nil)
        try replace(.sealed, with: nil)
        try damagedCopies.erase()
    }

    private func removeLog() throws(FileError) {
        guard try ChannelDirectory.exists(logPath) else { return }
        // Rename first, so that a crash does not leave part of a log.
        try Self.removeTemporaryFiles(in: root)
        try ChannelDirectory.move(logPath, to: Self.temporaryPath(in: root))
        try Self.removeTemporaryFiles(in: root)
    }

    // MARK: - Freeing space and erasing

    package func shrink() throws(FileError) {
        guard let log else { return }
        guard log.sequence > 0 else {
            self.log = nil
            return try removeLog()
        }
        // There may be room for further records, but not for a snapshot.
        do { try log.shrink() } catch { self.log = try ChannelLog(opening: logPath, settings: settings) }
    }

    package var hasStaleData: Bool { log?.hasStaleData == true }

    package func erase() throws(FileError) { if hasStaleData { try log?.erase() } }

    package func eraseDamagedCopies(olderThan time: Instant) throws(FileError) {
        if !damagedCopies.isEmpty, log?.hasDiscardedData == true { try damagedCopies.erase(olderThan: time) }
    }

    package func keepDamagedCopies() throws(FileError) { try damagedCopies.keep() }

    package func isGone(_ path: String) -> Bool { (try? ChannelDirectory.exists(path)) == false }

    // MARK: - Descriptors

    package var isUntouched: Bool {
        unsafe access(path(of: .membership), R_OK | W_OK) == 0 && log?.isUntouched != false
    }

    var isOpen: Bool { log?.isOpen == true }

    package func release() {
        log?.release()
        closeMembershipFile()
    }

    private func closeMembershipFile() {
        if membershipFile >= 0 { _ = Glibc.close(membershipFile) }
        membershipFile = -1
    }

    package func close() throws(FileError) { try log?.close() }
}
