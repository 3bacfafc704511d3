import MeshCore

/// The deletion of a live row that a snapshot's database has deleted and freed.
typealias FreedRow = (table: Int64, id: EncodedKey, entries: [Entry])

/// Creates snapshots, and merges them into a database that lacks compacted batches.
///
/// A merge keeps the local changes that the snapshot lacks, and deletes the rows that its sender has deleted and freed.
/// Afterwards the version vector covers the snapshot's.
final class Snapshots: DatabasePart, UsesBatchLog, UsesCatalog, UsesStore, UsesConflictLog, UsesTombstones, UsesMerger {
    func snapshot() throws(TablesError) -> Bytes {
        var header = WireWriter()
        header.byte(Batch.version)
        header.values(transaction.progress, try tombstones.compactionState)
        var changes = ChangeWriter()
        for table in catalog.tablesFromParents where table.description.presence != .retired {
            changes.describe(table)
            try store.forEachRow(of: table) { changes.add($0.state.entries, to: $0) }
        }
        return changes.encoded(after: header)
    }

    @_optimize(none)
    func merge(_ snapshot: Snapshot, freed: [FreedRow]) throws(TablesError) {
        let (progress, compaction) = (snapshot.progress, snapshot.compaction)
        transaction.latest = max(transaction.latest, progress.latest)
        transaction.lateChildren = compaction.lateChildren
        for hash in compaction.lateChildren.sorted() { try tombstones.addLateChild(hash) }
        try merger.merge(snapshot.changes, context: progress, isSnapshot: true)
        for (tableID, id, entries) in freed {
            guard let table = catalog.table(tableID), case let row = try store.row(id, of: table) else { continue }
            if let insertion = row.state.insertion, insertion.rank < .write, !progress.includes(insertion.version) {
                try conflictLog.recordLoss(of: row)
            }
            // The sender may since have received children of the row, which its deletion had not seen.
            try merger.merge(entries, into: row, context: compaction.compacted)
        }
        if !compaction.freed.stamps.isEmpty { try tombstones.addFreed(compaction.freed) }
        for (author, stamp) in progress.stamps where stamp > transaction.progress[author] {
            transaction.progress[author] = stamp
            try connection.run(
                "INSERT OR REPLACE INTO mesh_authors (stamp, forgotten, author) VALUES (?1, ?1, ?2)",
                WriteVersion(stamp: stamp, author: author).values)
        }
        try batchLog.publish()
        try merger.applyBuffered()
    }

    /// - Parameter localIDs: The ID of the local table for each of the snapshot's.
    @_optimize(none)
    func freedRows(of snapshot: Snapshot, localIDs: [Int64: Int64]) throws(TablesError) -> [FreedRow] {
        let (progress, compaction, freed) = (snapshot.progress, snapshot.compaction, snapshot.compaction.freed)
        guard !freed.stamps.isEmpty else { return [] }
        // The snapshot may have a late update of such a row, or a new row with its key.
        var included: [Row.Reference: [Entry]] = [:]
        try snapshot.changes.forEachRow { row in
            guard let table = localIDs[row.table] else { return }
            included[Row.Reference(table: table, id: row.id), default: []] += row.entries
        }
        var deletions: [FreedRow] = []
        for table in catalog.tables {
            let remoteIDs = localIDs.filter { $0.value == table.id }.keys
            guard !remoteIDs.isEmpty else { continue }
            try store.forEachRow(of: table) { row in
                guard let insertion = row.state.insertion else { return }
                let theirs = included[row.reference] ?? []
                func isMissing(_ entry: Entry) -> Bool {
                    !theirs.contains { $0.version == entry.version && $0.kind == entry.kind }
                }
                let isOldCopy =
                    insertion.rank < .write && !theirs.contains { $0.kind == .insertion && $0.isLive }
                    && remoteIDs.contains {
                        compaction.deletedHashes.contains(CompactionState.hash(of: row.id, inTable: $0))
                    }
                let hasLegacyInsertion = theirs.contains { $0.kind == .insertion && $0.version.author == .legacyWriter }
                let missing = row.state[Entry.wholeRow].filter { isMissing($0) && ($0.isLive || !hasLegacyInsertion) }
                guard isOldCopy || Tombstones.wasFreed(missing, freed: freed, progress: progress) else { return }
                // What a restored file has written in the name of its original may be in no batch of that author.
                let entries = row.state.deletion {
                    isOldCopy && $0.kind == .insertion
                        || isMissing($0)
                            && (progress.includes($0.version) || freed.includes($0.version)
                                || $0.version.author == .legacyWriter)
                }
                deletions.append((table.id, row.id, entries))
            }
        }
        return deletions
    }
}
