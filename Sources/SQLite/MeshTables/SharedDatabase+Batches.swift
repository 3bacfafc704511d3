public import MeshCore

/// Providing batches and snapshots to other databases.
extension SharedDatabase {
    /// The version vector of this database, including its own changes.
    public var progress: SyncProgress {
        get throws(TablesError) { try transactions.withCurrentState { transaction.progress } }
    }

    /// Returns the batches that another database lacks, in causal order.
    ///
    /// - Parameter limit: The approximate number of bytes to return; at least one batch is returned if any is missing.
    /// - Throws: ``TablesError/forgotten`` if one of the batches was compacted; see ``compact(heldBy:)``.
    public func batches(after progress: SyncProgress, limit: Int = 1 << 20) throws(TablesError) -> [Batch] {
        let batches = try transactions.withCurrentState(peer: progress) { () throws(TablesError) -> [Batch]? in
            guard try progress.covers(batchLog.compactedBatches()) else { return nil }
            var (batches, count): ([Batch], Int) = ([], 0)
            for entry in try batchLog.logEntries(after: progress) where count < limit || batches.isEmpty {
                let batch = try entry.log.loggedBatch(at: entry.number)
                batches.append(batch)
                count += batch.bytes.count
            }
            return batches
        }
        guard let batches else { throw .forgotten }
        return batches
    }

    /// The batches that are not in the log, because of ``compact(heldBy:)`` or ``resync(with:)``.
    package var compacted: SyncProgress {
        get throws(TablesError) { try transactions.withCurrentState(batchLog.compactedBatches) }
    }

    /// Writes a copy of the database to a new file, from which another replica can start.
    public func copy(to path: String) throws(TablesError) {
        try transactions.flushBookkeeping()
        try connection.backUp(to: try Connection(path))
    }

    /// Returns a snapshot of the shared tables for a database that lacks compacted batches; see ``resync(with:)``.
    ///
    /// - Complexity: O(shared rows) in time and memory.
    public func snapshot() throws(TablesError) -> Bytes {
        try transactions.withCurrentState(snapshots.snapshot)
    }

    /// Takes a new author ID if a peer has batches of the current one that this file lacks.
    package func noteProgress(ofPeer peer: SyncProgress) throws(TablesError) {
        if peer[author] > transaction.progress[author] { try transactions.withCurrentState(peer: peer) {} }
    }

    /// Covers all batches that this database has returned.
    package var sidecarCopy: SidecarCopy? { file.sidecar.content.map(SidecarCopy.init) }

}
