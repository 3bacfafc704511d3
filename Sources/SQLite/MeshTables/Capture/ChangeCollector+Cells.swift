import MeshCore

/// The entries that stand for a local change of one cell.
///
/// Merge rules only choose among the kinds of entries. Any value can be written under any rule, and a value that does
/// not fit a counter or set is an ordinary write, so the application's values are never normalized.
extension ChangeCollector {
    func entry(_ value: SQLValue, _ field: TableLayout.Field, rank: Entry.Rank = .write) -> Entry {
        Entry(column: field.id, kind: .value, rank: rank, version: version, value: value)
    }

    /// Adds the entries for a change of a counter, of which the original of a copied file may have sent a part.
    ///
    /// Increments from before the copy count for the former author, and later ones for this one; see ``Inheritance``.
    private func addIncrement(
        of column: Int, from old: Int64, to new: Int64, _ state: RowState, tag: UInt64, to entries: inout [Entry]
    ) {
        let inheritance: Inheritance? = clock.inheritance
        func count(_ amount: Int64, _ version: WriteVersion) -> Entry {
            let version = version == inheritance?.version ? inheritance?.countVersion ?? version : version
            let own = state[column].first { $0.kind == .count && $0.version.author == version.author && $0.tag == tag }
            let total = SQLValue.integer((own?.value.integer ?? 0) &+ amount)
            return Entry(column: column, kind: .count, version: version, tag: tag, value: total)
        }
        guard let inheritance, version.author == clock.author else {
            return entries.append(count(new &- old, version))
        }
        let inherited: Int64 = inheritedCounters.flatMap { ($0[column] ?? .integer(new)).integer } ?? old
        var former: Entry = count(inherited &- old, inheritance.version)
        if inherited != new {
            // If two files close the slot, the one without inherited increments wins; the other may repeat its own.
            (former.isLive, former.rank) = (false, inherited == old ? .write : .backfill)
        }
        if inherited != old || inherited != new { entries.append(former) }
        entries.append(count(new &- inherited, version))
    }

    /// Adds the entries for a counter that restoring a conflict has set, or returns false for any other cell.
    ///
    /// The restored value is a write, so that it counts once however many databases restore it. Only what was added
    /// since is an increment.
    private func addRestoration(
        of value: SQLValue, _ field: TableLayout.Field, over state: RowState, tag: UInt64, to entries: inout [Entry]
    ) -> Bool {
        guard field.rule == .counter, let restored = touch.restoredCounters[field.id], let new = value.integer else {
            return false
        }
        entries += state.overwriting(field.id, by: version.author)
        let base = SQLValue.integer(restored &- state.sum(field.id))
        entries.append(Entry(column: field.id, kind: .value, version: version, value: base))
        addIncrement(of: field.id, from: restored, to: new, state, tag: tag, to: &entries)
        return true
    }

    /// Returns how the values of a new row in the table compete with concurrent writes to the same key.
    func intent(ofInserting row: Row, _ touch: TouchedRows.Touch) throws(TablesError) -> Entry.Intent {
        // Inserting a parked row again is how an application corrects it, and a restored file may be repeating updates.
        if touch.hasInheritedNote { return .update }
        if row.state.isAlive, try parking.contains(row) { return .update }
        return touch.isEditedSinceInsertion || !isFullyNoted ? .insertionOrUpdate : .insertion
    }

    /// Adds the entries for a cell of an inserted row.
    func addInsertion(
        of value: SQLValue, _ field: TableLayout.Field, _ row: Row, over seen: RowState, tag: UInt64,
        intent: Entry.Intent = .update, to entries: inout [Entry]
    ) throws(TablesError) {
        if addRestoration(of: value, field, over: seen, tag: tag, to: &entries) { return }
        entries += seen.overwriting(field.id, by: version.author)
        if field.rule == .counter, case .integer(let count) = value {
            // The counter starts at zero, unless it was shared earlier with another value and not deleted. A row that
            // is shared later may be a copy of this one, and so must not add to it.
            let wasDeleted = try seen.hasDeletion ? true : tombstones.wasDeletedBefore(row)
            let rank: Entry.Rank = wasDeleted ? .backfill : .preexisting
            entries.append(Entry(column: field.id, kind: .value, rank: rank, version: version, value: 0))
            return addIncrement(of: field.id, from: 0, to: count, RowState(), tag: tag, to: &entries)
        }
        var inserted = entry(value, field)
        // Notes do not say which columns an update has written, and a default is the least likely of its values.
        let isDefault = intent == .insertionOrUpdate ? try connection.isDefault(value, of: field) : false
        inserted.intent = isDefault ? .defaultOrUpdate : intent
        entries.append(inserted)
        guard field.rule == .set else { return }
        for element in try connection.elements(of: value) ?? [] {
            entries.append(Entry(column: field.id, kind: .element, version: version, tag: tag, value: .text(element)))
        }
    }

    /// Adds the entries for the value that a new column has.
    func addFill(
        _ value: SQLValue, _ fill: (declared: SQLValue, frequent: SQLValue), _ field: TableLayout.Field, _ row: Row,
        to entries: inout [Entry]
    ) throws(TablesError) {
        // A higher rank would replace the zero to which the increments of an inserted row are added.
        let isPlain = value == fill.frequent || row.state.has(.count, field.id)
        let first = columnFill(value, declared: fill.declared, isPlain: isPlain, field, of: row.table)
        guard let entry = try first.entry(for: row, isNoted: touch.isNoted, in: store) else { return }
        entries.append(entry)
        if entry.rank > .declaredDefault { backfills.insert("\(row.table.name).\(field.name)") }
    }

    /// Gives the defaults of the new columns to the rows that no trigger has noted, if those were not compared.
    func fillRemainingRows(of table: Table, _ layout: TableLayout) throws(TablesError) {
        guard let migration = migrations[table.id], migration.isExtension else { return }
        for field in layout.fields {
            guard let value = migration.newColumns[field.id]?.declared, value != .null else { continue }
            begin(TouchedRows.Touch(key: [], isInherited: false), of: table)
            version = clock.version()
            store.add(columnFill(value, declared: value, isPlain: true, field, of: table), to: table)
        }
        if try !store.isLong(table) { try store.sendFillsAtOnce(of: table) }
    }

    private func columnFill(
        _ value: SQLValue, declared: SQLValue, isPlain: Bool, _ field: TableLayout.Field, of table: Table
    ) -> ColumnFill {
        let migration = migrations[table.id] ?? Migration()
        let rank: Entry.Rank = value.isEquivalent(to: declared) ? .declaredDefault : isPlain ? .preexisting : .backfill
        let kept = table.columns.indices.filter {
            table.columns[$0].presence == .present && migration.newColumns[$0] == nil
        }
        return ColumnFill(
            entry: entry(value, field, rank: rank), shown: value, keptColumns: kept,
            droppedColumns: migration.droppedColumns)
    }

    /// Lists a deleted row if a peer has written a column of it that this database does not have yet.
    ///
    /// The usual defaults do not count, because every row that the peer inserts has them.
    func listAwaitedValues(of row: Row) throws(TablesError) {
        let hidden = row.state.entries.first {
            $0.kind == .value && $0.isLive && $0.rank > .declaredDefault
                && row.table.columns[$0.column].presence == .awaited && ![.null, 0, ""].contains($0.value)
        }
        guard let hidden else { return }
        let name = row.table.name(of: hidden.column)
        try conflictLog.recordConflict(
            row, explanation: "deleted while its \(name), \(hidden.value), waited for that column",
            lost: ConflictLog.encodeLostRow(try store.values(of: row.state, row.table)))
    }

    /// Adds the entries for a changed cell.
    func addWrite(
        of value: SQLValue, _ field: TableLayout.Field, _ row: Row, to entries: inout [Entry]
    ) throws(TablesError) {
        let (state, old) = (row.state, row[shown: field.id] ?? .null)
        let tag = state.insertion?.tag ?? 0
        if addRestoration(of: value, field, over: state, tag: tag, to: &entries) { return }
        var entry = entry(value, field)
        entry.provenance.source = state.source(of: field.id)
        if entry.provenance.source > .zero {
            entry.provenance.seen = state[field.id].reduce(entry.provenance.source) { max($0, $1.provenance.seen) }
        }
        if migrations[row.table.id]?.converts == true, field.rule == .lastWriterWins,
            entry.version.author == clock.author
        {
            // Every machine converts its own copy, so this loses against an edit, and against the conversion of one.
            let written: [Entry] = state[field.id].filter { $0.kind == .value && $0.isLive }
            var source = written.map { $0.rank == .write ? $0.version.stamp : $0.provenance.source }.reduce(
                Provenance.unknown, max)
            if touch.isNotedAgain { source = HybridLogicalClock.Stamp(source.rawValue + 1) }
            (entry.rank, entry.provenance) = (.backfill, Provenance(seen: source, source: source))
        }
        if case .integer(let new) = value {
            let hasBase = state.winner(.value, field.id)?.value.integer != nil
            if field.rule == .counter, old == .null || hasBase && old.integer != nil {
                addIncrement(of: field.id, from: old.integer ?? 0, to: new, state, tag: tag, to: &entries)
                guard old == .null else { return }
                entry.value = 0
            }
            // The increments stay, and are added to whatever integer wins.
            entry.value = .integer((entry.value.integer ?? 0) &- state.sum(field.id))
        }
        var seen = Array(state[field.id])
        if row.table.mayBeOutdated,
            try store.value(of: field.id, rule: field.rule, in: state)?.isEquivalent(to: old) == false
        {
            // The table has not shown what arrived while it could not be written, so that is concurrent.
            seen.removeAll { !$0.value.isEquivalent(to: old) }
        } else if field.rule == .lastWriterWins, !isFullyNoted {
            // The write may be older than the conflicts of its cell, or they were hidden while the table was unshared.
            seen.removeAll(where: state.losers.contains)
        }
        entries += RowState(stored: seen).overwriting(field.id, by: version.author) + [entry]
        guard field.rule == .set || state.has(.element, field.id) else { return }
        let before = Set(try connection.elements(of: old) ?? [])
        let after = Set(try connection.elements(of: value) ?? [])
        var known = state[field.id].filter { $0.kind == .element && $0.isLive }
        if !state.has(.element, field.id) {
            known = before.sorted().map {
                Entry(column: field.id, kind: .element, version: .implicit, tag: tag, value: .text($0))
            }
            entries += known
        }
        entries += known.filter {
            !after.contains($0.value.bytes) && (before.contains($0.value.bytes) || !old.startsArray)
        }
        .map { $0.overwritten }
        for element in after.subtracting(before).sorted() {
            entries.append(Entry(column: field.id, kind: .element, version: version, tag: tag, value: .text(element)))
        }
    }
}
