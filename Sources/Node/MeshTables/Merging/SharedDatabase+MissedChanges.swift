import MeshCore

/// Reducing a long snapshot to what a returning database has missed, without the write lock.
///
/// A snapshot does not say where a transaction ends, so those changes are then merged in one.
extension SharedDatabase {
    struct MissedChanges {
        /// The snapshot without the live rows that the database has in the same state, which later writes only advance.
        var snapshot: Snapshot
        let freed: [FreedRow]
        /// The records of the tables and the batches with which the snapshot was compared.
        fileprivate let records: [Int64: Bytes]
        fileprivate let progress: SyncProgress
    }

    /// Returns `nil` if the whole snapshot should be merged.
    func missedChanges(in snapshot: Snapshot) throws(TablesError) -> MissedChanges? {
        guard worksInSlices, !snapshot.isLegacy, try isLong(snapshot.changes, { _ in true }) else { return nil }
        let mappings = try withTransaction(peer: snapshot.progress) {
            () throws(TablesError) -> [Int64: TableMapping]? in
            transaction.progress.covers(snapshot.progress) ? nil : try self.mappings(for: snapshot.changes)
        }
        guard let mappings else { return nil }
        let records = storedTables
        let missed = try withReadTransaction(collects: false) { () throws(TablesError) -> MissedChanges? in
            guard storedTables == records else { return nil }
            var (reduced, rows) = (snapshot, [Changes.Change]())
            try snapshot.changes.forEachRow { change throws(TablesError) in
                guard let mapping = mappings[change.table] else { return }
                var theirs = RowState()
                theirs.join(mapping.local(change.entries))
                if try row(change.id, of: mapping.table).state != theirs || !theirs.isAlive { rows.append(change) }
            }
            reduced.changes = snapshot.changes.with(rows)
            let freed = try freedRows(of: snapshot, localIDs: mappings.mapValues { $0.table.id })
            return MissedChanges(snapshot: reduced, freed: freed, records: records, progress: transaction.progress)
        }
        return missed ?? nil
    }

    /// Whether there was no migration or restore since; even an unchanged row confirms an inherited change.
    func isCurrent(_ missed: MissedChanges) throws(TablesError) -> Bool {
        try !hasInheritedRows && transaction.progress.covers(missed.progress)
            && tables.allSatisfy { $0.encoded == missed.records[$0.id] }
    }
}
