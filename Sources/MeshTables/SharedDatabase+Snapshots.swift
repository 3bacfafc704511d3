public import MeshCore

/// Creating snapshots, and resyncing a database that lacks compacted batches.
extension SharedDatabase {
    private static let snapshotVersion: UInt8 = 2

    /// Returns a snapshot of the shared tables for a database that lacks compacted batches; see ``resync(with:)``.
    ///
    /// - Complexity: O(shared rows) in time and memory.
    public func snapshot() throws(TablesError) -> Bytes {
        try withCurrentState { () throws(TablesError) in
            var header = WireWriter()
            header.byte(Self.snapshotVersion)
            transaction.progress.encode(into: &header)
            try freed.encode(into: &header)
            var changes = ChangeWriter()
            for table in tables where table.description.presence != .retired {
                changes.describe(table)
                try forEachRow(of: table) { changes.add($0.state.entries, to: $0) }
            }
            return changes.encoded(after: header)
        }
    }

    /// Merges another database's snapshot, and keeps the changes that the snapshot lacks.
    @_optimize(none)
    public func resync(with snapshot: Bytes) throws(TablesError) {
        var reader = WireReader(snapshot)
        let (version, progress) = try decoded { () throws(WireError) in
            let version = try reader.byte()
            guard version == Self.snapshotVersion || version == LegacyBatch.format else {
                throw .unknownVersion(version)
            }
            return (version, try SyncProgress(from: &reader))
        }
        let (freed, changes) = try decoded { () throws(WireError) -> (SyncProgress, Changes) in
            guard version == Self.snapshotVersion else { return (SyncProgress(), try Changes(legacySnapshot: &reader)) }
            return (try SyncProgress(from: &reader), try Changes(from: &reader))
        }
        try withTransaction(peer: progress) { () throws(TablesError) in
            if transaction.progress.covers(progress) { return }
            transaction.latest = max(transaction.latest, progress.latest)
            let mappings = try merge(changes, context: progress, isSnapshot: true)
            if !freed.stamps.isEmpty {
                try deleteRows(missingFrom: changes, mappings, freed: freed, progress: progress)
            }
            for (author, stamp) in progress.stamps where stamp > transaction.progress[author] {
                transaction.progress[author] = stamp
                try connection.run(
                    "INSERT OR REPLACE INTO mesh_authors (stamp, forgotten, author) VALUES (?1, ?1, ?2)",
                    WriteVersion(stamp: stamp, author: author).values)
            }
            try publish()
            try applyBuffered()
        }
    }

    /// Deletes the rows that the snapshot's database had, and has deleted and freed.
    @_optimize(none)
    private func deleteRows(
        missingFrom snapshot: Changes, _ mappings: [Int64: TableMapping], freed: SyncProgress, progress: SyncProgress
    ) throws(TablesError) {
        // The snapshot may have a late update of such a row, or a new row with its key.
        var included: [Row.Reference: [Entry]] = [:]
        try snapshot.forEachRow { row in
            guard let table = mappings[row.table]?.table else { return }
            included[Row.Reference(table: table.id, id: row.id), default: []] += row.entries
        }
        var deletions: [(row: Row, entries: [Entry])] = []
        for table in tables where mappings.values.contains(where: { $0.table === table }) {
            try forEachRow(of: table) { row in
                let theirs = included[row.reference] ?? []
                func isMissing(_ entry: Entry) -> Bool {
                    !theirs.contains { $0.version == entry.version && $0.kind == entry.kind }
                }
                let hasLegacyInsertion = theirs.contains { $0.kind == .insertion && $0.version.author == .legacyWriter }
                let missing = row.state[Entry.wholeRow].filter { isMissing($0) && ($0.isLive || !hasLegacyInsertion) }
                guard row.state.isAlive, Self.wasFreed(missing, freed: freed, progress: progress) else { return }
                let entries = row.state.deletion {
                    isMissing($0) && (progress.includes($0.version) || $0.version.author == .legacyWriter)
                }
                deletions.append((row, entries))
            }
        }
        for (row, entries) in deletions { try merge(entries, into: row, context: progress) }
        try addFreed(freed)
    }
}
