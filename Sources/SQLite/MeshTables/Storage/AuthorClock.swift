import MeshCore

/// The author ID of the file, and the hybrid logical clock that orders its writes.
///
/// No two files write under one author ID: a copy or a restored backup takes a new one before its first write. The
/// writes of a batch have timestamps after the author's previous batch, and not after their own.
final class AuthorClock: DatabasePart {
    private(set) var author: NodeID = NodeID(0)
    var wallClock: () -> Instant = SharedDatabase.systemTime
    /// Translates the time of a note, which the system clock gave it, to the ``wallClock``, whose time is `now`.
    var timeOfWrite: (_ note: Instant, _ now: Instant) -> Instant = AuthorClock.timeOfWrite
    var randomNumber: () -> UInt64 = { .random(in: .min ... .max) }
    /// Set if this transaction has found the file to be a copy or a backup.
    private(set) var inheritance: Inheritance?
    /// The version of the next batch, once a write has needed it.
    private var batchVersion: WriteVersion?
    /// The lowest timestamp that the writes of that batch may have, and the time at which it was begun.
    private(set) var earliestStamp: HybridLogicalClock.Stamp = .zero
    private var captureTime: Instant = .zero

    override func resetForTransaction() {
        (inheritance, batchVersion, earliestStamp, captureTime) = (nil, nil, .zero, .zero)
    }

    /// Makes the next write begin another batch.
    func endBatch() { batchVersion = nil }

    static var clockTolerance: Interval { .seconds(60) }

    /// A clock of the application's own has no relation to the notes, so its writes count from their capture.
    static func timeOfWrite(_ note: Instant, now: Instant) -> Instant {
        let system = SharedDatabase.systemTime()
        return max(now, system) < min(now, system) + Self.clockTolerance ? note : now
    }

    private static func isInFuture(_ stamp: HybridLogicalClock.Stamp, at now: Instant) -> Bool {
        stamp.lead(over: now) > clockTolerance
    }

    /// Whether this author's last batch has a timestamp from a wrong clock, which its next ones would have to exceed.
    private var isAheadOfClock: Bool { Self.isInFuture(transaction.progress[author], at: wallClock()) }

    /// The number of authors up to which a mere doubt adds one; each takes about 15 bytes in every batch.
    private static let authorLimit: Int = 256

    /// Whether the file is the original, but cannot safely go on under its author ID.
    var needsNewAuthor: Bool {
        isAheadOfClock
            || file.sidecar.content?.mayBeSetBack == true && transaction.progress.stamps.count < Self.authorLimit
    }

    /// Continues under a new author ID, whose writes follow the clock and replace none that the file has forgotten.
    func replaceAuthor() throws(TablesError) {
        if isAheadOfClock {
            let lead = transaction.progress[author].lead(over: wallClock()).nanoseconds / 1_000_000_000
            notify(
                "the clock is \(lead) s behind this file's last write, so it is or was wrong; "
                    + "writes follow it from now on")
        }
        try takeNewAuthor()
    }

    /// Returns the timestamp that an author's next write must exceed.
    ///
    /// Those from the future are left out, or else one wrong clock would put the number of writes in the place of their
    /// time on all machines. A write replaces the values that it has seen whatever their timestamps are.
    private func latestStamp(for author: NodeID, at now: Instant) -> HybridLogicalClock.Stamp {
        guard Self.isInFuture(transaction.latest, at: now) else { return transaction.latest }
        let plausible = transaction.progress.stamps.values.filter { !Self.isInFuture($0, at: now) }
        return plausible.reduce(transaction.progress[author], max)
    }

    /// Returns the version of the next batch, and of the local writes in it that have no time of their own.
    ///
    /// A change that a copied or restored file inherited may also have been sent by the original. It gets the
    /// original's author and a timestamp just before the original's next one, so that it counts once.
    func version(isInherited: Bool = false) -> WriteVersion {
        if isInherited, let inheritance { return inheritance.version }
        if let version = batchVersion { return version }
        let now = wallClock()
        let earliest = HybridLogicalClock.Stamp(latestStamp(for: author, at: now).rawValue + 2)
        let version = WriteVersion(stamp: max(HybridLogicalClock.Stamp(wall: now), earliest), author: author)
        (batchVersion, transaction.latest) = (version, max(transaction.latest, version.stamp))
        (earliestStamp, captureTime) = (earliest, now)
        return version
    }

    /// Returns the version of a noted write, which lies between those of the author's last batch and its next one.
    func version(ofWriteAt noteTime: Instant) -> WriteVersion {
        let batch = version()
        let stamp = HybridLogicalClock.Stamp(wall: timeOfWrite(noteTime, captureTime))
        return WriteVersion(stamp: min(max(stamp, earliestStamp), batch.stamp), author: author)
    }

    /// The number of days since 1970.
    var today: Int64 { wallClock().nanoseconds / 86_400_000_000_000 }
}

/// The author ID of the file.
extension AuthorClock {
    /// Loads the author ID, and returns whether the file may go on using it.
    func isOriginal(peer: SyncProgress) throws(TablesError) -> Bool {
        author = NodeID(try connection.setting("author").unsigned)
        file.sidecar.reload()
        guard author.rawValue > 0, let content = file.sidecar.content, content.inode == file.sidecar.inode else {
            return false
        }
        let stamp = transaction.progress[author]
        return try connection.setting("opening") == .integer(content.token) && max(content.stamp, peer[author]) <= stamp
    }

    func renewAuthor() throws(TablesError) {
        let former = author
        // A sidecar file that is ahead of its database tells what the original did after the backup.
        var original =
            try connection.setting("opening").integer == file.sidecar.content?.token ? file.sidecar.content : nil
        if let stamp = original?.stamp, stamp <= transaction.progress[former] { original = nil }
        try takeNewAuthor()
        if former.rawValue > 0 {
            let stamp = HybridLogicalClock.Stamp(latestStamp(for: former, at: wallClock()).rawValue + 1)
            var lastSent: WriteVersion?
            // The journal's last batch may be gone without having been sent.
            if let original, original.inode == file.sidecar.inode,
                try connection.hasNote(markedAs: original.journalMark)
            {
                lastSent = WriteVersion(stamp: HybridLogicalClock.Stamp(original.stamp.rawValue + 1), author: former)
            }
            let version = WriteVersion(stamp: stamp, author: former)
            inheritance = Inheritance(
                until: file.sidecar.inheritedUntil, version: version, countVersion: lastSent ?? version,
                includesUnnoted: original?.unnotedStamp ?? .limit > transaction.progress[former],
                lastSentVersion: lastSent)
            let cause: String = lastSent != nil ? "has lost its journal" : "was copied, moved or restored"
            notify("the file \(cause), and now writes as \(author) instead of \(former)")
        }
    }

    func takeNewAuthor() throws(TablesError) {
        invariant(!transaction.isDeferred, "the author ID changes under the write lock")
        author = NodeID(randomNumber() % ((1 << 48) - 16) + 16)
        let token = Int64.random(in: 1..<(1 << 62))
        try connection.set("author", to: SQLValue(unsigned: author.rawValue))
        try connection.set("opening", to: .integer(token))
        transaction.formerSidecar = transaction.formerSidecar ?? file.sidecar.content
        file.sidecar.save(
            Sidecar.Content(token: token, inode: file.sidecar.inode, noteTime: file.sidecar.content?.noteTime ?? 0))
    }
}
