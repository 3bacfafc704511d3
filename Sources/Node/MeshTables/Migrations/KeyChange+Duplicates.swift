import MeshCore

/// Leaving one copy of each former row, although several computers have made one.
extension KeyChange {
    /// Deletes the changed copies that are outdated or duplicates.
    @_optimize(none)
    func reviewOtherCopies() throws(TablesError) {
        for other in store.changedRows where other.table === table {
            guard let source = other.source else { continue }
            let row = try store.row(EncodedKey(source), of: former)
            if row.state.entries.isEmpty { continue }
            if try isOutdated(other, row) {
                try delete(other)
            } else if hasLocalIdentities, try keepEarliest(other, row) {
                row[shown: link] = .some(other.id.value)
                try store.save(row)
            }
        }
    }

    /// Whether the former row was deleted or got another key, which the author of its copy has yet to learn.
    private func isOutdated(_ copy: Row, _ row: Row) throws(TablesError) -> Bool {
        guard row.state.isAlive else { return true }
        guard !hasLocalIdentities, !former.isAppendOnly else { return false }
        for (field, part) in zip(layout.key, try idIndex.key(of: copy))
        where try value(of: row, at: field)?.local.isEquivalent(to: part) == false {
            return true
        }
        return false
    }

    /// Merges a copy with this computer's, and returns whether it is the one that remains.
    @_optimize(none)
    private func keepEarliest(_ other: Row, _ row: Row) throws(TablesError) -> Bool {
        guard let own = try copy(of: row), own.source == other.source, let mine = own.state.insertion,
            let theirs = other.state.insertion
        else { return row.shownKey != nil }
        guard own.id != other.id else { return false }
        let (kept, duplicate) = mine.beats(theirs) ? (own, other) : (other, own)
        let keyNames = Set(layout.definition.keyNames.map { $0.folded })
        let isParent = catalog.foreignKeys.contains {
            $0.parent == table.name.folded && !keyNames.isDisjoint(with: $0.parentColumns)
        }
        let keys = (try idIndex.key(of: kept), try idIndex.key(of: duplicate))
        guard !isParent || keys.0 == keys.1 else {
            // Rows that refer to the duplicate would get another parent, or none.
            notify(
                "\(table.name) \(keys.0.listed) and \(keys.1.listed) were one row, which migrations gave two keys")
            return false
        }
        var entries = duplicate.state.entries.filter { $0.rank == .write && $0.column != Entry.wholeRow }
        let written = Set(entries.filter { $0.kind == .value }.map { $0.column })
        entries += kept.state.entries.filter { $0.rank < .write && written.contains($0.column) }.map { $0.overwritten }
        if !entries.isEmpty { try editor.write(entries, to: kept) }
        try editor.write(duplicate.state.deletion(marked: Entry.duplicate), to: duplicate)
        if kept.shownKey == nil { kept.predecessor = (duplicate.id, false) }
        for copy in [kept, duplicate] { store.markChanged(copy) }
        return kept === other
    }

    /// Deletes the former row of a copy that the application deletes, so that its copies with other keys follow.
    func deleteSource(of copy: Row) throws(TablesError) {
        guard let source = copy.source, table === copy.table, hasLocalIdentities else { return }
        let row = try store.row(EncodedKey(source), of: former)
        guard row.state.isAlive, row[shown: link] == .some(copy.id.value) else { return }
        (row.shownKey, row[shown: link]) = (nil, .none)
        try editor.save(row, with: row.state.deletion())
    }
}

extension Row {
    /// The identity of the former row, if the row is nothing but a copy of one.
    var source: SQLValue? {
        guard let value = state.insertion?.value, value != .null,
            state[Entry.wholeRow].allSatisfy({ $0.kind != .insertion || $0.value == value })
        else { return .none }
        return value
    }
}
