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
        /// Whether the machine has booted, or something else has written the sidecar, since Mesh last did.
        ///
        /// The database may then have been set back together with it.
        var mayBeSetBack: Bool = false
    }

    private static let length: Int = 192

    /// A number that changes when the machine boots.
    private static let boot: UInt64 = {
        var text: [UInt8] = [UInt8](repeating: 0, count: 36)
        let file: Int32 = unsafe open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC)
        _ = (unsafe read(file, &text, text.count), close(file))
        return [SQLValue.blob(Bytes(text))].digest
    }()

    /// Returns the second in which an open file has last changed, which no restore can set back.
    private static func changeTime(of file: Int32) -> UInt64 {
        var status: stat = stat()
        return unsafe fstat(file, &status) == 0 ? UInt64(clamping: status.st_ctim.tv_sec) : 0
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
        var text = [UInt8](repeating: 0, count: 2 * Self.length)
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
        content?.mayBeSetBack =
            numbers.count > 7 && (numbers[6] != Self.boot || numbers[7] != Self.changeTime(of: file))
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
        let file = unsafe open(database + "-mesh", O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        isStale = file < 0
        guard file >= 0 else { return }
        defer { _ = close(file) }
        // The text has the time of its own write, so it is written again if that is in a later second.
        for _ in 0..<3 {
            let time: UInt64 = Self.changeTime(of: file)
            var text = Array("\(numbers) \(new.journalMark) \(new.mayBeSetBack ? 0 : Self.boot) \(time)".utf8)
            text += repeatElement(UInt8(ascii: " "), count: Self.length - text.count)
            isStale = unsafe pwrite(file, text, text.count, 0) != text.count
            if Self.changeTime(of: file) == time { return }
        }
    }
}

/// What a copy or a backup knows about the changes that it has in common with its original.
///
/// The file's own changes may be in a backup too, which would send them in the former author's name. So an own
/// increment or insertion *closes* that slot, by an entry that is not live and thus wins against the backup's.
struct Inheritance {
    /// The Unix time in milliseconds up to which the notes are the original's.
    let until: Int64
    /// The version that their changes get.
    let version: WriteVersion
    /// The version of their increments; it replaces the original's if the file has all that those contain.
    let countVersion: WriteVersion
    /// Whether the original may also have sent changes that have no notes.
    let includesUnnoted: Bool
    /// The last batch of the former author, if the file has only lost the journal that recorded it.
    let lastSentVersion: WriteVersion?
}
