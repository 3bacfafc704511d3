package import MeshCore

/// The log of one channel, and the small files beside it; each change is durable when the call returns.
package protocol ChannelFiles {
    associatedtype Failure: ChannelFileFailure

    var logPath: String { get }
    func path(of file: ChannelSideFile) -> String
    /// Returns `nil` if the file does not exist.
    func read(_ file: ChannelSideFile) throws(Failure) -> [UInt8]?
    /// Replaces a file atomically, or with `nil` removes it.
    mutating func replace(_ file: ChannelSideFile, with content: [UInt8]?) throws(Failure)
    /// Overwrites the membership with content of the same size, of which a power failure may leave an earlier version.
    mutating func overwriteMembership(with content: [UInt8]) throws(Failure)

    /// The state of the durable records; `nil` while no log is open.
    var stable: Channel.Stable? { get }
    var hasRecords: Bool { get }
    mutating func openLog() throws(Failure) -> ChannelLogFinding
    /// Closes a damaged log, and returns its intact records.
    mutating func salvage() throws(Failure) -> Channel.Stable
    /// Writes a new log, and returns the path to which the old one was moved if it had files worth keeping.
    mutating func replaceLog(by stable: Channel.Stable) throws(Failure) -> String?
    /// Reads an open log again after a failed commit of some records, and rewrites it from memory if it has lost any.
    mutating func reopenLog(pendingCount: Int) throws(Failure) -> ChannelDamage?
    /// Appends records, and creates the log if there is none.
    mutating func commit(_ records: [Channel.Stable.Record]) throws(Failure)
    /// Removes the log, the damaged logs, and all side files but the membership and the roster.
    mutating func discard() throws(Failure)

    /// Frees the space that earlier processes left unused.
    mutating func shrink() throws(Failure)
    /// Whether the log holds data that compaction has discarded.
    var hasStaleData: Bool { get }
    /// Rewrites the log without its stale data, if it has any; after an error, it must be opened again.
    mutating func erase() throws(Failure)
    /// Empties the damaged logs that were set aside before a wall time, if they may hold discarded data.
    mutating func eraseDamagedCopies(olderThan time: Instant) throws(Failure)
    /// Exempts the damaged logs from erasure.
    mutating func keepDamagedCopies() throws(Failure)
    /// Whether the operator has removed a damaged log.
    func isGone(_ path: String) -> Bool

    /// Whether the files are as this process has left them.
    var isUntouched: Bool { get }
    /// Closes the descriptors until the next write.
    mutating func release()
    /// Records a clean shutdown.
    mutating func close() throws(Failure)
    /// Replaces the name of a file in an error, which changes between attempts and so would be logged each time.
    func naming(folderIn error: Failure) -> Failure
}

/// The files that a node keeps outside a channel's log, so that they outlast its loss.
package enum ChannelSideFile: UInt8, Sendable {
    /// The ``ChannelMembership``.
    case membership
    /// The ``KeptRoster`` of a closed channel, which is never removed.
    case roster
    /// The ``WithdrawnEdits`` of a closed channel, if there are any.
    case withdrawn
    /// An empty file, which says that the creator had sealed all edits of this node when it removed it.
    case sealed
}

/// What is in the place of a channel's log.
package enum ChannelLogFinding {
    case missing
    /// A folder without any file of a log.
    case blank
    case readable
    case damaged(reason: String)
}

/// A loss of stored records.
package struct ChannelDamage {
    let reason: String
    /// Where the remaining files were moved; `nil` if there were none.
    let files: String?

    package init(reason: String, files: String?) { (self.reason, self.files) = (reason, files) }
}

/// The error of a platform's files.
package protocol ChannelFileFailure: Error, CustomStringConvertible {
    static func explained(_ text: String) -> Self
    /// A later build has written the file.
    static func newer(_ path: String) -> Self
}

extension ChannelFileFailure {
    package init(_ failure: ChecksummedContent.Failure, at path: String) {
        self = failure == .newer ? .newer(path) : .explained("\(path) is damaged")
    }
}
