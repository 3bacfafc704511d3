import CSQLite
import Glibc
import MeshCore

/// The file `app.db-mesh`, which tells a database from its copies and backups.
///
/// Two files that write under one author ID would mistake each other's batches for their own.
struct Sidecar {
    struct Content: Equatable {
        /// A random number that the database also holds, and that changes with its author ID.
        var token: Int64
        var inode: UInt64
        /// The timestamp of the author's last batch; a database that lacks it was restored.
        var stamp: HybridLogicalClock.Stamp = .zero
        /// The Unix time in milliseconds up to which notes were collected here.
        var noteTime: Int64 = 0
        /// The timestamp of the last batch with changes that a migration made without notes.
        var unnotedStamp: HybridLogicalClock.Stamp = .zero
        /// The ``Journal/mark``, which tells a lost journal from a restored database.
        var journalMark: UInt64 = 0
    }

    /// The absolute path of the database; empty if it has no file.
    let database: String
    /// The inode of the database when it was opened.
    let inode: UInt64
    /// The content as it was last read or written.
    private(set) var content: Content?
    /// Whether the last write failed, which only causes a harmless new author ID at the next open.
    private var isStale: Bool = false
    /// Whether the content is only kept in memory, as during a ``Rehearsal``.
    var isDetached: Bool = false

    init(database: String) {
        self.database = database
        self.inode = Self.inode(of: database)
    }

    /// Returns zero if there is no such file.
    static func inode(of path: String) -> UInt64 {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? UInt64(status.st_ino) : 0
    }

    /// Throws if the path no longer leads to the open database.
    func checkDatabase() throws(TablesError) {
        guard database.isEmpty || Self.inode(of: database) == inode else { throw .replaced }
    }

    /// The Unix time in milliseconds up to which the notes of a copied or restored database were made in its original.
    var inheritedUntil: Int64 { max(content?.noteTime ?? 0, Int64(unsafe mesh_creation_time(database)) - 1) }

    /// Whether the file is locked, as it is by a running `mesh attach` of format 1.
    var isLocked: Bool {
        let file = unsafe open(database + "-mesh", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { _ = close(file) }
        return flock(file, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
    }

    /// Reads the content, which another process may have changed.
    mutating func reload() {
        guard !database.isEmpty, !isStale, !isDetached else { return }
        let file = unsafe open(database + "-mesh", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        defer { _ = close(file) }
        var text = [UInt8](repeating: 0, count: 128)
        let count = unsafe read(file, &text, text.count)
        // Format 1 has only the first two numbers.
        let numbers = text[..<max(0, count)].split(separator: UInt8(ascii: " ")).compactMap {
            UInt64(String(decoding: $0, as: UTF8.self))
        }
        guard numbers.count >= 2 else { return }
        content = Content(token: Int64(truncatingIfNeeded: numbers[0]), inode: numbers[1])
        guard numbers.count >= 4 else { return }
        content?.stamp = HybridLogicalClock.Stamp(numbers[2])
        content?.noteTime = Int64(truncatingIfNeeded: numbers[3])
        content?.unnotedStamp = HybridLogicalClock.Stamp(numbers[numbers.count > 4 ? 4 : 2])
        content?.journalMark = numbers.count > 5 ? numbers[5] : 0
    }

    mutating func advance(
        to stamp: HybridLogicalClock.Stamp, noteTime: Int64, hasUnnotedChanges: Bool, journalMark: UInt64
    ) {
        guard var new = content else { return }
        (new.stamp, new.noteTime, new.journalMark) = (stamp, noteTime, journalMark)
        if hasUnnotedChanges { new.unnotedStamp = stamp }
        if new != content { save(new) }
    }

    /// Overwrites the file in place and with a fixed length, so that a reader never finds it empty.
    mutating func save(_ new: Content) {
        content = new
        guard !database.isEmpty, !isDetached else { return }
        let numbers = "\(new.token) \(new.inode) \(new.stamp.rawValue) \(new.noteTime) \(new.unnotedStamp.rawValue)"
        var text = Array("\(numbers) \(new.journalMark)".utf8)
        text += repeatElement(UInt8(ascii: " "), count: 126 - text.count)
        let file = unsafe open(database + "-mesh", O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        isStale = unsafe file < 0 || write(file, text, text.count) != text.count
        if file >= 0 { _ = close(file) }
    }
}

/// The author ID of the file.
extension SharedDatabase {
    /// Loads the author ID, and returns whether the file may go on using it.
    func isOriginal(peer: SyncProgress) throws(TablesError) -> Bool {
        author = NodeID(try connection.setting("author").unsigned)
        sidecar.reload()
        guard author.rawValue > 0, let content = sidecar.content, content.inode == sidecar.inode else { return false }
        let stamp = transaction.progress[author]
        return try connection.setting("opening") == .integer(content.token) && max(content.stamp, peer[author]) <= stamp
    }

    func renewAuthor() throws(TablesError) {
        let former = author
        // A sidecar file that is ahead of its database tells what the original did after the backup.
        var original = try connection.setting("opening").integer == sidecar.content?.token ? sidecar.content : nil
        if let stamp = original?.stamp, stamp <= transaction.progress[former] { original = nil }
        try takeNewAuthor()
        if former.rawValue > 0 {
            let stamp = HybridLogicalClock.Stamp(latestStamp(for: former, at: wallClock()).rawValue + 1)
            var lastSent: WriteVersion?
            // The journal's last batch may be gone without having been sent.
            if let original, original.inode == sidecar.inode, try connection.hasNote(markedAs: original.journalMark) {
                lastSent = WriteVersion(stamp: HybridLogicalClock.Stamp(original.stamp.rawValue + 1), author: former)
            }
            let version = WriteVersion(stamp: stamp, author: former)
            transaction.inheritance = Transaction.Inheritance(
                until: sidecar.inheritedUntil, version: version, countVersion: lastSent ?? version,
                includesUnnoted: original?.unnotedStamp ?? .limit > transaction.progress[former],
                lastSentVersion: lastSent)
            let cause: String = lastSent != nil ? "has lost its journal" : "was copied, moved or restored"
            notify("the file \(cause), and now writes as \(author) instead of \(former)")
        }
    }

    func takeNewAuthor() throws(TablesError) {
        author = NodeID(randomNumber() % ((1 << 48) - 16) + 16)
        let token = Int64.random(in: 1..<(1 << 62))
        try connection.set("author", to: SQLValue(unsigned: author.rawValue))
        try connection.set("opening", to: .integer(token))
        transaction.formerSidecar = transaction.formerSidecar ?? sidecar.content
        sidecar.save(Sidecar.Content(token: token, inode: sidecar.inode, noteTime: sidecar.content?.noteTime ?? 0))
    }

    /// Takes a new author ID if a peer has batches of the current one that this file lacks.
    package func noteProgress(ofPeer peer: SyncProgress) throws(TablesError) {
        if peer[author] > transaction.progress[author] { try withCurrentState(peer: peer) {} }
    }
}
