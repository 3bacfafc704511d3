import MeshCore

/// Frees what no peer needs any more: logged batches, deleted rows, and the values of dropped tables and columns.
///
/// It frees nothing on which a given peer still depends, and nothing at all without a peer.
final class Compactor: DatabasePart, UsesClock, UsesLongValues, UsesBatchLog, UsesCatalog, UsesStore, UsesTombstones,
    UsesMatcher, UsesTransactions
{
    @_optimize(none)
    func compact(heldBy others: [SyncProgress]) throws(TablesError) {
        guard !others.isEmpty else { return }
        var shared: SyncProgress { others.reduce(transaction.progress) { $0.intersection(with: $1) } }
        // A change that is concurrent with a deletion needs the rest of the row for its conflict.
        var hasFreeableRows: Bool {
            get throws(TablesError) {
                guard others.allSatisfy({ transaction.progress.covers($0) }) else { return false }
                return try connection.hasRows("SELECT 1 FROM mesh_rows WHERE \(Tombstones.isFreeable) LIMIT 1")
            }
        }
        let hasWork = try transactions.withCurrentState { () throws(TablesError) in
            try batchLog.compactedBatches().covers(shared) ? try hasFreeableRows : true
        }
        guard hasWork else { return try longValues.removeUnusedParts() }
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
            try tombstones.freeDeletedRows()
            return try hasFreeableRows
        }
        while try transactions.withTransaction(slice) { _ = try file.pace.pause(0, .zero) }
        try longValues.removeUnusedParts()
    }

    /// Returns the oldest of some batches that one slice can delete, or `nil` if it can delete all.
    private func firstPartOfLog(within progress: SyncProgress) throws(TablesError) -> SyncProgress? {
        var (part, size, hasMore): (SyncProgress, Int64, Bool) = (SyncProgress(), 0, false)
        try connection.rows("SELECT stamp, author, length(batch) FROM mesh_log WHERE stamp NOT NULL ORDER BY n") {
            row in
            let version = WriteVersion(stamp: row[0], author: row[1])
            guard progress.includes(version) else { return }
            hasMore = hasMore || size > 0 && size + row.integer(2) > file.pace.partSize
            size += row.integer(2)
            if !hasMore { part.include(version) }
        }
        return hasMore ? part : nil
    }
}

/// Freeing the stored values of tables and columns that no database has any longer.
extension Compactor {
    /// The days for which unused values are kept, because a table may be shared again or a migration reverted.
    private static let graceDays: Int64 = 7

    var unusedNames: Set<UInt64> {
        var (unused, used): (Set<UInt64>, Set<UInt64>) = ([], [])
        for table in catalog.tables {
            for id in Entry.wholeRow..<table.columns.count {
                if table.isInUse(id) { used.formUnion(table.nameHashes(id)) }
                if table.isGone(id) { unused.formUnion(table.nameHashes(id)) }
            }
        }
        return unused.subtracting(used)
    }

    func freeValues(unusedBy peers: [Set<UInt64>]) throws(TablesError) {
        guard !peers.isEmpty else { return }
        let hasWork = try transactions.withCurrentState { () throws(TablesError) in try reviewValues(peers, limit: 0) }
        guard hasWork else { return }
        try file.pace.repeating { limit throws(TablesError) in
            try transactions.withTransaction { () throws(TablesError) in try reviewValues(peers, limit: limit) }
        }
    }

    /// Frees the values of at most `limit` rows, and returns whether work remains; a limit of zero writes nothing.
    @_optimize(none)
    private func reviewValues(_ peers: [Set<UInt64>], limit: Int) throws(TablesError) -> Bool {
        for table in catalog.tables {
            for id in Entry.wholeRow..<table.columns.count where table.description.presence != .retired {
                let isUnused = table.isGone(id) && peers.allSatisfy { !$0.isDisjoint(with: table.nameHashes(id)) }
                // The setting is the day after which the values are freed, or the last possible day once they are.
                let name = "unused \(table.id) \(id)"
                let due = try connection.setting(name).integer
                let isDue = isUnused && due ?? .max < clock.today
                let next = isDue ? .max : isUnused ? due ?? clock.today + Self.graceDays : nil
                guard next != due else { continue }
                guard limit > 0 else { return true }
                let cursor = name + " freed up to"
                if isDue, id == Entry.wholeRow {
                    try matcher.retire(table)
                } else if isDue, let last = try free(id, of: table, after: try connection.setting(cursor), limit: limit)
                {
                    try connection.set(cursor, to: last.value)
                    return true
                }
                try connection.remove(cursor)
                try connection.set(name, to: next.map { .integer($0) } ?? .null)
            }
            guard table.description.presence == .retired, try store.hasStoredRows(table) else { continue }
            let deletion = "DELETE FROM mesh_rows WHERE rowid IN (SELECT rowid FROM mesh_rows WHERE t = ? LIMIT ?)"
            if limit > 0 { try connection.run(deletion, [table.sqlID, SQLValue(limit)]) }
            return true
        }
        return false
    }

    /// Frees the values of a column in the next rows, and returns the last of these, if there were any.
    private func free(_ column: Int, of table: Table, after last: SQLValue, limit: Int) throws(TablesError)
        -> EncodedKey?
    {
        let rows = try store.rows(
            of: table, after: last == .null ? nil : EncodedKey(last), limit: limit, in: connection)
        for row in rows where !row.state[column].isEmpty || row[shown: column] != .none {
            row.state = RowState(stored: row.state.entries.filter { $0.column != column })
            row[shown: column] = .none
            try store.save(row)
        }
        return rows.last?.id
    }
}

extension Table {
    private func presence(of column: Int) -> Presence {
        column == Entry.wholeRow ? description.presence : columns[column].presence
    }

    fileprivate func isInUse(_ column: Int) -> Bool {
        description.presence == .present
            && (column == Entry.wholeRow || presence(of: column) == .present)
    }

    fileprivate func isGone(_ column: Int) -> Bool {
        [.dropped, .retired].contains(presence(of: column))
    }

    /// Returns hashes of all names of a column, or of the table.
    fileprivate func nameHashes(_ column: Int) -> [UInt64] {
        var hashes: [UInt64] = []
        let names = column == Entry.wholeRow ? Names("") : columns[column].names
        for table in description.names.former + [description.names.folded] {
            for name in names.former + [names.folded] { hashes.append([SQLValue(table), SQLValue(name)].digest) }
        }
        return hashes
    }
}
