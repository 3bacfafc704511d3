public import MeshCore

/// The operations that one part of the database performs.
extension SharedDatabase {
    /// Returns the latest events since the last call, such as parked rows, as lines for a log.
    package func takeNotices() -> [String] { exchange(&file.notices, with: []) }

    /// How far a timestamp may be ahead of the clock before one of them counts as wrong.
    ///
    /// Clocks that are synchronized differ by less than a second, and a free-running one by a few seconds a day.
    package static var clockTolerance: Interval { AuthorClock.clockTolerance }

    /// Writes deferred bookkeeping to the file, which takes the write lock.
    package func flushBookkeeping() throws(TablesError) { try transactions.flushBookkeeping() }

    /// Applies batches from other databases, each atomically.
    ///
    /// Batches may arrive in any order and more than once. A batch is buffered until its dependencies have been
    /// applied. Values for a table or column that does not exist locally are kept until it does. ``blockedReasons``
    /// lists what is missing. Applying may create a local batch, for example for the action of a foreign key.
    ///
    /// - Throws: ``TablesError/paused(_:)`` while there is a ``pauseReason``; apply the batches again later.
    public func apply(_ batches: [Batch]) throws(TablesError) { try Receiver(for: self).apply(batches) }

    /// Merges another database's snapshot, and keeps the changes that the snapshot lacks.
    ///
    /// - Throws: ``TablesError/heldBack(_:)`` until both have the same schema.
    public func resync(with snapshot: Bytes) throws(TablesError) { try Receiver(for: self).resync(with: snapshot) }

    /// Deletes the logged batches that all of the given databases have applied, and what is left of deleted rows.
    ///
    /// A database that later turns out to lack one of them must start from a snapshot or from a copy of this file; see
    /// ``resync(with:)`` and ``copy(to:)``.
    public func compact(heldBy others: [SyncProgress]) throws(TablesError) {
        try Compactor(for: self).compact(heldBy: others)
    }

    /// Starts sharing tables, including their existing rows, which lose against any write that another database made.
    ///
    /// To change the rules of a table that is already shared, first stop sharing it.
    ///
    /// - Throws: ``TablesError/refused(_:)`` for a schema that cannot be merged safely.
    public func share(_ tables: [SharedTable]) throws(TablesError) { try TableSharing(for: self).share(tables) }

    /// Replaces the winning value with the losing one, or inserts a deleted row again.
    ///
    /// A conflict without a value is only dismissed.
    public func restore(_ conflict: Conflict) throws { try ConflictResolver(for: self).restore(conflict) }

    /// Discards a losing value, on this replica only.
    public func dismiss(_ conflict: Conflict) throws(TablesError) { try ConflictResolver(for: self).dismiss(conflict) }

    /// Gives the shared tables the rows that they have in a backup, in one transaction.
    ///
    /// - Parameter name: The group of the backup, if that is not the file's; the file's if it was never attached.
    package func revert(to path: String, of name: String? = nil) throws -> Reversion {
        try BackupReverter(for: self).revert(to: path, of: name)
    }

    /// Hashes of the names that tables and columns had, and that no shared one has or had.
    package var unusedNames: Set<UInt64> { Compactor(for: self).unusedNames }

    /// Frees the values of dropped and unshared tables and of dropped columns, a week after all peers have followed.
    ///
    /// - Parameter peers: The ``unusedNames`` of each peer.
    package func freeValues(unusedBy peers: [Set<UInt64>]) throws(TablesError) {
        try Compactor(for: self).freeValues(unusedBy: peers)
    }

    /// Whether bookkeeping waits for ``flushBookkeeping()``, as of the last transaction.
    package var hasDeferredBookkeeping: Bool { file.overlay != nil }

    package func dismissAll() throws(TablesError) {
        try transactions.withTransaction(whilePaused: true) { () throws(TablesError) in
            try conflictLog.remove(where: "1")
        }
    }

    /// Declares the unshared tables, such as caches, whose rows are not listed when a remote deletion cascades to them.
    package func setUnlistedTables(_ names: [String]) throws(TablesError) {
        let folded = names.map { $0.folded }
        guard try conflictLog.unlistedTables != folded else { return }
        try transactions.withTransaction(whilePaused: true) { () throws(TablesError) in
            try conflictLog.setUnlistedTables(folded)
        }
    }
}
