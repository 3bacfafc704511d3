import MeshCore

/// Joins remote batches into the stored rows, each once and in causal order.
///
/// A batch whose dependencies are missing, or whose schema differs, waits in `mesh_waiting`. Merging only marks rows as
/// changed; the ``Projector`` then writes them to their tables.
final class Merger: DatabasePart, UsesClock, UsesBatchLog, UsesCatalog, UsesStore, UsesConflictLog, UsesEditor,
    UsesTombstones, UsesRestores, UsesMatcher, UsesAgreement
{
    /// Whether a batch was applied before.
    ///
    /// If two files wrote under one author ID, the version vector covers batches that were not.
    func isApplied(_ batch: Batch) throws(TablesError) -> Bool {
        guard batch.stamp <= transaction.progress[batch.author] else { return false }
        let version = batch.version.values
        guard batch.isIdempotent else { return true }
        if try file.hasBookkeeping("SELECT 1 FROM mesh_log WHERE stamp = ? AND author = ?", version) { return true }
        return try connection.hasRows("SELECT 1 FROM mesh_authors WHERE forgotten >= ? AND author = ?", version)
    }

    /// Returns what a batch has to wait for, or `nil` if it can be applied.
    func missingDependency(of batch: Batch) throws(TablesError) -> String? {
        if let reason = try agreement.hold(of: batch) { return reason }
        guard batch.previous <= transaction.progress[batch.author] else { return "an earlier batch of \(batch.author)" }
        let seen = try batch.context().without(batch.author)
        return transaction.progress.covers(seen) ? nil : "a batch that \(batch.author) had seen"
    }

    /// Names another schema first, even if that no longer holds the batch.
    private func reasonToWait(of batch: Batch) throws(TablesError) -> String {
        if let reason = try agreement.disagreement(with: batch) { return reason }
        return try missingDependency(of: batch) ?? ""
    }

    /// Applies a batch if needed, or returns false if it has to wait.
    func tryApply(_ batch: Batch) throws(TablesError) -> Bool {
        if try isApplied(batch) { return true }
        guard try missingDependency(of: batch) == nil else { return false }
        let context = try batch.context()
        transaction.latest = max(transaction.latest, batch.stamp)
        switch try batch.body() {
        case .operations(let operations): try merge(operations, version: batch.version, context: context)
        case .changes(let changes):
            try listForgottenWrites(replacedBy: changes, of: batch, context: context)
            try merge(changes, context: context)
            if batch.previous < transaction.progress[batch.author] { try resendRows(forgottenBy: batch) }
        }
        try batchLog.append(batch)
        try batchLog.publish()
        return true
    }

    func buffer(_ batch: Batch) throws(TablesError) {
        // A malformed batch must fail now, and not in every later transaction.
        if case .changes(let changes) = try batch.body() { try changes.validate() }
        try agreement.noteWaiting(batch)
        let reason = try reasonToWait(of: batch)
        try connection.run(
            "INSERT OR REPLACE INTO mesh_waiting (stamp, author, previous, reason, batch) VALUES (?, ?, ?, ?, ?)",
            batch.version.values
                + [SQLValue(unsigned: batch.previous.rawValue), SQLValue(reason), .blob(batch.bytes)])
    }

    /// Retries the buffered batches until no more can be applied.
    func applyBuffered() throws(TablesError) {
        let next = """
            SELECT batch, w.stamp, author FROM mesh_waiting AS w LEFT JOIN mesh_authors AS a USING (author)
            WHERE w.previous <= coalesce(a.stamp, 0) ORDER BY w.stamp
            """
        var isChanged = true
        while isChanged {
            isChanged = false
            for row in try connection.all(next) {
                let batch = try Batch(stored: row[0].bytes)
                if try tryApply(batch) {
                    isChanged = true
                    try connection.run("DELETE FROM mesh_waiting WHERE stamp = ? AND author = ?", [row[1], row[2]])
                } else {
                    try connection.run(
                        "UPDATE mesh_waiting SET reason = ?1 WHERE stamp = ?2 AND author = ?3 AND reason <> ?1",
                        [SQLValue(try reasonToWait(of: batch)), row[1], row[2]])
                }
            }
        }
    }

    /// Joins the rows of a batch or snapshot.
    ///
    /// - Parameter context: The batches that the sender had applied.
    func merge(_ changes: Changes, context: SyncProgress, isSnapshot: Bool = false) throws(TablesError) {
        invariant(!transaction.isDeferred, "remote rows are merged under the write lock")
        let mappings = try matcher.mappings(for: changes)
        // A sender that lacks compacted batches may still have rows that were deleted and freed here.
        let freed = try context.covers(batchLog.compactedBatches()) ? nil : try tombstones.freed
        // The projection has to see the new rows whose parents may have been deleted concurrently.
        let childTables = context.covers(transaction.progress) ? [] : catalog.links.map { $0.child.id }
        var writer: TableWriter?
        // A table's first rows arrive in key order, so those above the highest need not be looked up.
        var highest: (table: Table, id: EncodedKey?)?
        var moves: [(row: Row, source: EncodedKey)] = []
        try changes.forEachRow { change throws(TablesError) in
            guard let mapping = mappings[change.table] else { return }
            if highest?.table !== mapping.table {
                highest = (mapping.table, try store.hasStoredRows(mapping.table) ? nil : EncodedKey(SQLValue.null))
            }
            let isUnstored = highest?.id?.value.precedes(change.id.value) == true
            if isUnstored { highest?.id = change.id }
            let row =
                isUnstored
                ? store.changedRow(change.id, of: mapping.table) ?? Row(mapping.table, change.id)
                : try store.row(change.id, of: mapping.table)
            let isNew = row.state.entries.isEmpty
            if let freed, isNew,
                Tombstones.wasFreed(change.entries, freed: freed, progress: transaction.progress)
            {
                if !isSnapshot { try tombstones.repeatDeletion(of: row, mapping.local(change.entries), freed: freed) }
                return
            }
            let entries = mapping.local(change.entries)
            if isNew, change.predecessor == nil, !changes.isRepair, !childTables.contains(row.table.id),
                !row.table.isBehind, let layout = row.table.writableLayout, !layout.hasTriggers,
                try !restores.hasInheritedRows
            {
                if writer?.table !== row.table {
                    writer = TableWriter(of: row.table, layout, for: self)
                    transaction.touchedTables.insert(row.table.id)
                }
                if try writer?.insertAtOnce(entries, into: row) == true { return }
            }
            try merge(entries, into: row, context: context)
            if let source = change.predecessor { moves.append((row, source)) }
            if changes.isRepair, RowState(joining: entries) != row.state {
                try editor.write(row.state.entries, to: row)
            }
        }
        try recordMoves(moves, context: context)
    }

    /// Records whose place in the table each row takes over, given the key changes of one batch.
    private func recordMoves(_ moves: [(row: Row, source: EncodedKey)], context: SyncProgress) throws(TablesError) {
        var predecessors: [Row.Predecessor] = []
        var sources: [Row] = []
        for (row, id) in moves {
            let source = try store.row(id, of: row.table)
            let isSeen = (row.state.entries + source.state.entries).allSatisfy {
                context.includes($0.version) || [.implicitWriter, .legacyWriter].contains($0.version.author)
                    || $0.rank < .write
            }
            predecessors.append((source.predecessor?.id ?? id, isSeen && source.predecessor?.isExclusive != false))
            sources.append(source)
            store.markChanged(source)
        }
        for source in sources { source.predecessor = nil }
        for (move, predecessor) in zip(moves, predecessors) { move.row.predecessor = predecessor }
    }

    /// Sends the first values of a row again that are concurrent with the insertion by which it survives a deletion.
    ///
    /// A database drops such values if the deletion reaches it before that insertion.
    private func resendFirstValues(of row: Row, after entries: [Entry], context: SyncProgress) throws(TablesError) {
        let insertions = row.state.liveInsertions.map { $0.version }
        guard entries.contains(where: { $0.kind == .deletion || $0.rank < .write }),
            !insertions.allSatisfy(context.includes)
        else { return }
        let values = row.state.entries.filter { $0.rank < .write && !insertions.contains($0.version) }
        if !values.isEmpty { try editor.write(values, to: row) }
    }

    func merge(_ entries: [Entry], into row: Row, context: SyncProgress) throws(TablesError) {
        let before = row.state
        try editor.join(entries, into: row)
        if row.state.hasDeletion, row.state != before {
            try resendFirstValues(of: row, after: entries, context: context)
        }
        if row.remoteContext == nil || entries.first?.kind == .deletion { row.remoteContext = context }
        if !row.state.isAlive, row.state.hasDeletion {
            row.isNewlyDeleted = row.isNewlyDeleted || before.isAlive || !before.hasDeletion
        }
        store.markChanged(row)
        try restores.confirmInherited(entries, of: row)
        if row.state.isAlive, row.state.hasDeletion,
            entries.contains(where: {
                $0.kind != .deletion && $0.isLive && row.state.isDeleted($0) && !context.includes($0.version)
            })
        {
            // A restored file has written them in the name of its original, and others may have freed the deletion.
            try editor.write(row.state.entries(.deletion), to: row)
        }
        guard entries.first?.rank == .preexisting else { return }
        // The sender, or the database that gave it a snapshot, may have freed the deletion.
        if entries[0].kind == .insertion, !row.state.isAlive { try editor.write(row.state.entries, to: row) }
        try tombstones.deleteIfDeletedBefore(row)
    }
}

/// Handling an author that was set back together with its sidecar file, and has written again under the same ID.
extension Merger {
    /// Sends the rows again that the author has forgotten.
    ///
    /// Its version vector covers those batches, so it would never ask for them.
    private func resendRows(forgottenBy batch: Batch) throws(TablesError) {
        notify("\(batch.author) was set back without noticing; sending its earlier changes again. Run --verify")
        let after = WriteVersion(stamp: batch.previous, author: batch.author).values
        // A forgotten batch may also arrive after the one that has taken its place.
        var forgotten = batch.stamp < transaction.progress[batch.author] ? [batch] : []
        for found in try connection.all("SELECT batch FROM mesh_log WHERE stamp > ? AND author = ?", after) {
            forgotten.append(try Batch(stored: try connection.loggedBytes(found[0])))
        }
        for earlier in forgotten {
            guard let changes = try earlier.changes() else { continue }
            let mappings = try matcher.mappings(for: changes)
            try changes.forEachRow { change throws(TablesError) in
                guard let table = mappings[change.table]?.table else { return }
                let row = try store.row(change.id, of: table)
                if !row.state.entries.isEmpty { try editor.write(row.state.entries, to: row) }
            }
        }
    }

    /// Lists the rows in which a batch is about to replace writes that its own author has forgotten.
    ///
    /// That goes on until the author has received a later batch of this database, and with it those writes.
    @_optimize(none)
    func listForgottenWrites(replacedBy changes: Changes, of batch: Batch, context: SyncProgress) throws(TablesError) {
        let names = ["from", "to", "until"].map { "forgotten \(batch.author.rawValue) \($0)" }
        if batch.previous < transaction.progress[batch.author] {
            let stamps = [batch.previous, transaction.progress[batch.author], transaction.latest]
            for (name, stamp) in zip(names, stamps) { try connection.set(name, to: SQLValue(unsigned: stamp.rawValue)) }
        }
        guard case let until = try connection.setting(names[2]), until != .null else { return }
        guard context[clock.author].rawValue <= until.unsigned else { return try connection.set(names[2], to: .null) }
        let (first, last) = (try connection.setting(names[0]).unsigned, try connection.setting(names[1]).unsigned)
        let mappings = try matcher.mappings(for: changes)
        try changes.forEachRow { change throws(TablesError) in
            guard let mapping = mappings[change.table] else { return }
            let row = try store.row(change.id, of: mapping.table)
            var joined = row.state
            joined.join(mapping.local(change.entries))
            let isReplaced = row.state.entries.contains { entry in
                entry.isLive && entry.column != Entry.wholeRow && entry.version.author == batch.author
                    && entry.version.stamp.rawValue > first && entry.version.stamp.rawValue <= last
                    && !joined[entry.column].contains { $0.isLive && $0.kind == entry.kind && $0.value == entry.value }
            }
            if isReplaced { try conflictLog.recordLoss(of: row, isReplaced: true) }
        }
    }
}
