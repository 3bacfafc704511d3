package import MeshCore

/// Telling at a start whether the file continues what the followers have, or was set back.
extension Replica {
    /// The time without a commit after which the log is copied into the file; less than a backup needs to start.
    static var idleTime: Interval { .milliseconds(200) }
    /// The longest time for which a busy writer's position is not saved.
    private static var markInterval: Interval { .seconds(1) }

    mutating func start(isSameFile: Bool, at now: Instant) throws(Store.Failure) {
        let end: Position? = try readFile(at: now)
        let (wasWriter, checksum, new): (Bool, UInt64, UInt64) = (record.isWriter, checksum, store.randomNumber())
        let hasRows: Bool = isSameFile ? true : try store.hasRows()
        changeCount = (record.marks.last?.position ?? .unknown).endOfRun.count &+ 1
        let first: Position = position
        try change { record in
            record.stamp = 0
            if !isSameFile {
                record.becomeCopy(member: new)
                record.hasContents = record.hasContents && (hasRows || end != nil)
                if let end { record.mark(checksum, at: end) }
            } else if wasWriter {
                record.setLineage(new, continuingUpTo: end)
                record.mark(checksum, at: first)
            }
        }
        if !isSameFile { notices.append(.isCopy) }
        if !isSameFile, end != nil { claimRole(at: now) }
        try enforceRole(at: now)
    }

    /// Hashes all pages, and returns the position up to which a writer's file has provably had only commits since.
    ///
    /// The record may have been set back too, which only a follower can tell, by a later position.
    private mutating func readFile(at now: Instant) throws(Store.Failure) -> Position? {
        let isStamped: Bool = record.stamp == 0 ? false : try store.hasStamp(record.stamp)
        if record.isWriter, !isStamped {
            var replayed: PageTable = PageTable()
            try store.replayLog { replayed.apply($0, at: now) }
            table = replayed
        }
        if let changes = try store.readChanges(rescanning: true) { table.apply(changes, at: now) }
        guard isStamped else { return record.isWriter ? record.marks.last { table.hasHad($0.id) }?.position : nil }
        // Damage keeps the stamp, as commits do.
        if try store.isSound() { return (record.marks.last?.position ?? .unknown).endOfRun }
        hasUntoldChange = true
        notices.append(.changedWithoutCommit)
        return nil
    }

    /// Saves a writer's position, and gives an idle file all its commits, so that a plain copy of it is complete.
    mutating func keepFileCurrent(at now: Instant) throws(Store.Failure) {
        let isIdle: Bool = checkpointTime.map { now >= $0 } ?? false
        // First, because a checkpoint leaves no earlier state to be found in the log.
        if record.isWriter, isIdle || now >= nextMark {
            nextMark = now + Self.markInterval
            try markPosition()
        }
        guard isIdle else { return }
        checkpointTime = now + Self.idleTime
        if try store.checkpoint() { checkpointTime = nil }
    }

    mutating func markPosition() throws(Store.Failure) {
        let (checksum, position): (UInt64, Position) = (checksum, position)
        try change { $0.mark(checksum, at: position) }
    }

    /// Marks a writer's file, so that the next start can tell later commits from an earlier file in its place.
    ///
    /// No other step may follow. Returns `false` while an application has the write lock.
    package mutating func stop(at now: Instant) throws(Store.Failure) -> Bool {
        guard record.isWriter else { return true }
        // The stamp vouches for every page.
        if isStopping { try refresh(at: now) } else { try rescan(at: now) }
        isStopping = true
        guard let stamp = try store.stamp() else { return false }
        try change { $0.stamp = stamp }
        return true
    }

    /// Whether this file has only had commits since it had the contents of a lineage at a position.
    func continues(_ lineage: UInt64, from earlier: Position) -> Bool {
        lineage != 0
            && (record.ancestors + [Mark(id: record.lineage, position: position)]).contains {
                $0.id == lineage && earlier <= $0.position
            }
    }
}
