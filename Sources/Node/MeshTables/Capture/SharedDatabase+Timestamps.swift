package import MeshCore

/// The hybrid logical clock that orders writes.
extension SharedDatabase {
    /// How far a timestamp may be ahead of the clock before one of them counts as wrong.
    ///
    /// Clocks that are synchronized differ by less than a second, and a free-running one by a few seconds a day.
    package static var clockTolerance: Interval { .seconds(60) }

    /// A clock of the application's own has no relation to the notes, so its writes count from their capture.
    static func timeOfWrite(_ note: Instant, now: Instant) -> Instant {
        let system = systemTime()
        return max(now, system) < min(now, system) + clockTolerance ? note : now
    }

    private static func isInFuture(_ stamp: HybridLogicalClock.Stamp, at now: Instant) -> Bool {
        stamp.lead(over: now) > clockTolerance
    }

    /// Whether this author's last batch has a timestamp from a wrong clock, which its next ones would have to exceed.
    var isAheadOfClock: Bool { Self.isInFuture(transaction.progress[author], at: wallClock()) }

    /// Continues under a new author ID, whose timestamps follow the clock again.
    func followClock() throws(TablesError) {
        let lead = transaction.progress[author].lead(over: wallClock()).nanoseconds / 1_000_000_000
        try takeNewAuthor()
        notify(
            "the clock is \(lead) s behind this file's last write, so it is or was wrong; writes follow it from now on")
    }

    /// Returns the timestamp that an author's next write must exceed.
    ///
    /// Those from the future are left out, or else one wrong clock would put the number of writes in the place of their
    /// time on all machines. A write replaces the values that it has seen whatever their timestamps are.
    func latestStamp(for author: NodeID, at now: Instant) -> HybridLogicalClock.Stamp {
        guard Self.isInFuture(transaction.latest, at: now) else { return transaction.latest }
        let plausible = transaction.progress.stamps.values.filter { !Self.isInFuture($0, at: now) }
        return plausible.reduce(transaction.progress[author], max)
    }

    /// Returns the version of the next batch, and of the local writes in it that have no time of their own.
    ///
    /// A change that a copied or restored file inherited may also have been sent by the original. It gets the
    /// original's author and a timestamp just before the original's next one, so that it counts once.
    func version(isInherited: Bool = false) -> WriteVersion {
        if isInherited, let inheritance = transaction.inheritance { return inheritance.version }
        if let version = transaction.version { return version }
        let now = wallClock()
        let earliest = HybridLogicalClock.Stamp(latestStamp(for: author, at: now).rawValue + 2)
        let version = WriteVersion(stamp: max(HybridLogicalClock.Stamp(wall: now), earliest), author: author)
        (transaction.version, transaction.latest) = (version, max(transaction.latest, version.stamp))
        (transaction.earliestStamp, transaction.captureTime) = (earliest, now)
        return version
    }

    /// Returns the version of a noted write, which lies between those of the author's last batch and its next one.
    func version(ofWriteAt noteTime: Instant) -> WriteVersion {
        let batch = version()
        let stamp = HybridLogicalClock.Stamp(wall: timeOfWrite(noteTime, transaction.captureTime))
        return WriteVersion(stamp: min(max(stamp, transaction.earliestStamp), batch.stamp), author: author)
    }
}
