import MeshCore

/// Divides the batches and snapshots that arrive into transactions.
///
/// A batch is applied atomically, unless the database works in slices and it is part of a first exchange or migration.
final class Receiver: DatabasePart, UsesLongValues, UsesCatalog, UsesStore, UsesRestores, UsesMatcher, UsesAgreement,
    UsesMerger, UsesSnapshots, UsesRunner, UsesLongMerge, UsesTransactions
{
    func apply(_ batches: [Batch]) throws(TablesError) {
        if file.pace.worksInSlices, !batches.isEmpty {
            try applyInSlices(batches)
        } else {
            try applyAtOnce(batches)
        }
    }

    private func applyAtOnce(_ batches: [Batch]) throws(TablesError) {
        var peer = SyncProgress()
        for batch in batches { peer.include(batch.version) }
        if transaction.progress.covers(peer) {
            let hasNew = try transactions.withCurrentState(peer: peer) { () throws(TablesError) in
                for batch in batches where try !merger.isApplied(batch) { return true }
                return false
            }
            guard hasNew else { return }
        }
        try transactions.withTransaction(peer: peer) { () throws(TablesError) in
            for batch in batches where try !merger.tryApply(batch) { try merger.buffer(batch) }
            try merger.applyBuffered()
        }
    }

    /// Applies batches in transactions of limited size.
    private func applyInSlices(_ batches: [Batch]) throws(TablesError) {
        var (pace, rest) = (file.pace, batches[...])
        while let first = rest.first {
            if try isLongBatch(first), try beginMerge(of: first) {
                try longMerge.finishMerge()
                rest.removeFirst()
                continue
            }
            // A compressed row seldom has fewer than eight bytes.
            var (count, bytes) = (1, first.bytes.count)
            for batch in rest.dropFirst() {
                bytes += batch.bytes.count
                guard bytes <= 8 * pace.rowCount else { break }
                count += 1
            }
            _ = try pace.run { () throws(TablesError) in
                try applyAtOnce(Array(rest.prefix(count)))
                return rest.count > count
            }
            rest.removeFirst(count)
        }
    }

    private func isLongBatch(_ batch: Batch) throws(TablesError) -> Bool {
        guard batch.bytes.count > file.pace.rowCount, batch.stamp > transaction.progress[batch.author],
            let changes = try batch.changes(), !changes.isRepair
        else { return false }
        return try hasManyRows(changes) { $0.isPreexisting || $0.isUpdate }
    }

    private func beginMerge(of batch: Batch) throws(TablesError) -> Bool {
        let (context, long) = (try batch.context(), try longValues.storeParts(of: batch.bytes))
        return try transactions.withTransaction(peer: context.only(batch.author)) { () throws(TablesError) in
            guard batch.previous == transaction.progress[batch.author], try merger.missingDependency(of: batch) == nil
            else { return false }
            try longMerge.storeForMerge(batch.bytes, long, version: batch.version)
            try longMerge.begin(context: context)
            return true
        }
    }

    /// Stores a snapshot for ``LongMerge/finishMerge()``, or returns false if it is short or not the first.
    private func beginMerge(of snapshot: Snapshot, _ bytes: Bytes) throws(TablesError) -> Bool {
        guard file.pace.worksInSlices, try hasManyRows(snapshot.changes, \.isAlive) else {
            return false
        }
        let long = try longValues.storeParts(of: bytes)
        return try transactions.withTransaction(peer: snapshot.progress) { () throws(TablesError) in
            let compacted = snapshot.compaction.compacted.stamps
            guard !transaction.progress.covers(snapshot.progress),
                compacted.allSatisfy({ transaction.progress[$0.key] == .zero })
            else { return false }
            try longMerge.storeForMerge(bytes, long)
            try longMerge.begin(context: snapshot.progress)
            return true
        }
    }

    /// Whether the rows exceed one slice; it validates them, because a stored malformed one would block the file.
    private func hasManyRows(_ changes: Changes, _ isEarly: (Changes.Change) -> Bool) throws(TablesError) -> Bool {
        var weight = 0
        try changes.forEachRow { if isEarly($0) { weight += $0.weight } }
        return weight > file.pace.rowCount
    }

    func resync(with snapshot: Bytes) throws(TablesError) {
        let decoded = try snapshot.decoding(Snapshot.init)
        let disagreement: String? = try transactions.withCurrentState { agreement.disagreement(with: decoded.changes) }
        if let disagreement { throw .heldBack(disagreement) }
        if try beginMerge(of: decoded, snapshot) { return try longMerge.finishMerge() }
        let missed = try missedChanges(in: decoded)
        try transactions.withTransaction(peer: decoded.progress) { () throws(TablesError) in
            if transaction.progress.covers(decoded.progress) { return }
            if let missed, try isCurrent(missed) { return try snapshots.merge(missed.snapshot, freed: missed.freed) }
            let localIDs = try matcher.mappings(for: decoded.changes).mapValues { $0.table.id }
            try snapshots.merge(decoded, freed: try snapshots.freedRows(of: decoded, localIDs: localIDs))
        }
    }
}

/// Reducing a long snapshot to what a returning database has missed, without the write lock.
///
/// A snapshot does not say where a transaction ends, so those changes are then merged in one.
extension Receiver {
    struct MissedChanges {
        /// The snapshot without the live rows that the database has in the same state, which later writes only advance.
        var snapshot: Snapshot
        let freed: [FreedRow]
        /// The records of the tables and the batches with which the snapshot was compared.
        fileprivate let records: [Int64: Bytes]
        fileprivate let progress: SyncProgress
    }

    /// Returns `nil` if the whole snapshot should be merged.
    private func missedChanges(in snapshot: Snapshot) throws(TablesError) -> MissedChanges? {
        guard file.pace.worksInSlices, try hasManyRows(snapshot.changes, { _ in true }) else {
            return nil
        }
        let mappings = try transactions.withTransaction(peer: snapshot.progress) {
            () throws(TablesError) -> [Int64: TableMapping]? in
            transaction.progress.covers(snapshot.progress) ? nil : try matcher.mappings(for: snapshot.changes)
        }
        guard let mappings else { return nil }
        let records = catalog.storedTables
        let missed = try runner.withReadTransaction(collects: false) { () throws(TablesError) -> MissedChanges? in
            guard catalog.storedTables == records else { return nil }
            var (reduced, rows) = (snapshot, [Changes.Change]())
            try snapshot.changes.forEachRow { change throws(TablesError) in
                guard let mapping = mappings[change.table] else { return }
                let theirs = RowState(joining: mapping.local(change.entries))
                if try store.row(change.id, of: mapping.table).state != theirs || !theirs.isAlive {
                    rows.append(change)
                }
            }
            reduced.changes = snapshot.changes.with(rows)
            let freed = try snapshots.freedRows(of: snapshot, localIDs: mappings.mapValues { $0.table.id })
            return MissedChanges(snapshot: reduced, freed: freed, records: records, progress: transaction.progress)
        }
        return missed ?? nil
    }

    /// Whether the reduced snapshot is still enough; a restored file needs all rows to confirm its inherited changes.
    func isCurrent(_ missed: MissedChanges) throws(TablesError) -> Bool {
        try !restores.hasInheritedRows && transaction.progress.covers(missed.progress)
            && catalog.tables.allSatisfy { $0.encoded == missed.records[$0.id] }
    }
}
