import MeshCore

/// Providing batches to other databases, and compacting the log.
extension SharedDatabase {
    /// The version vector of this database, including its own changes.
    public var progress: SyncProgress {
        get throws(TablesError) { try withCurrentState { transaction.progress } }
    }

    /// Returns the batches that another database lacks, in causal order.
    ///
    /// - Parameter limit: The approximate number of bytes to return; at least one batch is returned if any is missing.
    /// - Throws: ``TablesError/forgotten`` if one of the batches was compacted; see ``compact(heldBy:)``.
    public func batches(after progress: SyncProgress, limit: Int = 1 << 20) throws(TablesError) -> [Batch] {
        let batches = try withCurrentState(peer: progress) { () throws(TablesError) -> [Batch]? in
            guard try progress.covers(compactedBatches()) else { return nil }
            var (batches, count): ([Batch], Int) = ([], 0)
            for entry in try logEntries(after: progress) where count < limit || batches.isEmpty {
                let batch = try entry.log.loggedBatch(at: entry.number)
                batches.append(batch)
                count += batch.bytes.count
            }
            return batches
        }
        guard let batches else { throw .forgotten }
        return batches
    }

    /// Returns where the logged batches are that another database lacks, in the order in which they were applied.
    @_optimize(none)
    func logEntries(
        after progress: SyncProgress
    ) throws(TablesError) -> [(log: Connection, number: Int64, stamp: HybridLogicalClock.Stamp)] {
        var entries: [(log: Connection, number: Int64, stamp: HybridLogicalClock.Stamp)] = []
        for case let log? in [connection, overlay] {
            var rows: [[SQLValue]] = []
            for (author, stamp) in transaction.progress.stamps where stamp > progress[author] {
                let known = WriteVersion(stamp: progress[author], author: author)
                rows += try log.all("SELECT n, stamp FROM mesh_log WHERE stamp > ? AND author = ?", known.values)
            }
            entries += rows.map { (log, $0[0].integer ?? 0, HybridLogicalClock.Stamp($0[1].unsigned)) }.sorted {
                $0.1 < $1.1
            }
        }
        return entries
    }

    /// Deletes the logged batches that all of the given databases have applied, and what is left of deleted rows.
    ///
    /// A database that later turns out to lack one of them must start from a snapshot or from a copy of this file; see
    /// ``resync(with:)`` and ``copy(to:)``.
    @_optimize(none)
    public func compact(heldBy others: [SyncProgress]) throws(TablesError) {
        guard !others.isEmpty else { return }
        var shared: SyncProgress { others.reduce(transaction.progress) { $0.intersection(with: $1) } }
        // A change that is concurrent with a deletion needs the rest of the row for its conflict.
        var hasFreeableRows: Bool {
            get throws(TablesError) {
                guard others.allSatisfy({ transaction.progress.covers($0) }) else { return false }
                return try connection.hasRows("SELECT 1 FROM mesh_rows WHERE \(Self.isFreeable) LIMIT 1")
            }
        }
        let hasWork = try withCurrentState { () throws(TablesError) in
            try compactedBatches().covers(shared) ? try hasFreeableRows : true
        }
        guard hasWork else { return try removeUnusedParts() }
        /// Returns whether batches or rows remain to be deleted.
        func slice() throws(TablesError) -> Bool {
            let part = try firstPartOfLog(within: shared)
            for (author, stamp) in (part ?? shared).stamps {
                let values = WriteVersion(stamp: stamp, author: author).values
                try connection.run("DELETE FROM mesh_log WHERE stamp <= ? AND author = ?", values)
                try connection.run(
                    "UPDATE mesh_authors SET forgotten = ?1 WHERE author = ?2 AND forgotten < ?1", values)
            }
            guard part == nil, try hasFreeableRows else { return part != nil }
            for id in try readConflicts().resolved {
                try connection.run("DELETE FROM mesh_conflicts WHERE n = ?", [id])
            }
            try freeDeletedRows()
            return try hasFreeableRows
        }
        while try withTransaction(slice) { _ = try pace.pause(0, .zero) }
        try removeUnusedParts()
    }

    /// Returns the oldest of some batches that one slice can delete, or `nil` if it can delete all.
    private func firstPartOfLog(within progress: SyncProgress) throws(TablesError) -> SyncProgress? {
        var (part, size, hasMore): (SyncProgress, Int64, Bool) = (SyncProgress(), 0, false)
        try connection.rows("SELECT stamp, author, length(batch) FROM mesh_log WHERE stamp NOT NULL ORDER BY n") {
            row in
            let version = WriteVersion(stamp: .init(row[0].unsigned), author: NodeID(row[1].unsigned))
            guard progress.includes(version) else { return }
            hasMore = hasMore || size > 0 && size + row.integer(2) > pace.partSize
            size += row.integer(2)
            if !hasMore { part[version.author] = max(part[version.author], version.stamp) }
        }
        return hasMore ? part : nil
    }

    /// The batches that are not in the log, because of ``compact(heldBy:)`` or ``resync(with:)``.
    package var compacted: SyncProgress {
        get throws(TablesError) { try withCurrentState { () throws(TablesError) in try compactedBatches() } }
    }

    func compactedBatches() throws(TablesError) -> SyncProgress {
        SyncProgress(try connection.all("SELECT author, forgotten FROM mesh_authors WHERE forgotten > 0"))
    }

    /// Writes a copy of the database to a new file, from which another replica can start.
    public func copy(to path: String) throws(TablesError) {
        try flushBookkeeping()
        try connection.backUp(to: path)
    }
}
