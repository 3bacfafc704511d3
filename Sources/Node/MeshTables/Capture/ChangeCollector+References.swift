import MeshCore

/// Completing the references that were shared before the origin of their parent was known.
extension ChangeCollector {
    /// Adds origins to this database's references to rows that were written while their table had no triggers.
    @_optimize(none)
    func identifyParents(of table: Table, _ layout: TableLayout) throws(TablesError) {
        let indices = layout.fields.indices.filter { index in
            guard let source = layout.fields[index].idSource, !layout.hasAutomaticIDs || index != layout.key[0] else {
                return false
            }
            return migrations[source]?.isFirstShare == true || migrations[source]?.wasUnshared == true
                || unnotedOrigins[source] != nil
        }
        guard !indices.isEmpty, migrations[table.id]?.isFirstShare != true else { return }
        for row in try scanner.rowsWithBareReferences(of: table) where row.state.isAlive {
            var entries: [Entry] = []
            for field in indices.filter({ !layout.key.contains($0) }).map({ layout.fields[$0] }) {
                for var entry in row.state[field.id] where entry.version.author == clock.author && entry.tag == 0 {
                    guard entry.isLive, row.shownKey == nil || row[shown: field.id] == .some(entry.value),
                        let parent = try lateParent(entry.value, in: field)
                    else { continue }
                    // The version stays, so adding the origin does not change which value wins.
                    (entry.value, entry.tag) = (parent.id, parent.origin)
                    entries.append(entry)
                }
            }
            if !entries.isEmpty { try editor.save(row, with: entries) }
            try identifyParents(inKeyOf: row, at: indices, layout)
        }
        table.isBehind = true
    }

    /// Returns the row to which a value refers, if its origin may have been unknown when the value was shared.
    private func lateParent(_ value: SQLValue, in field: TableLayout.Field) throws(TablesError) -> SharedID? {
        guard let source = field.idSource, case let parent = try sharedID(value, in: field), parent.origin != 0 else {
            return nil
        }
        let isLate = migrations[source]?.wasUnshared == true || unnotedOrigins[source]?.contains(parent.origin) != false
        return isLate ? parent : nil
    }

    /// Gives a row that only this database has inserted the identity in which its parents have their origins.
    @_optimize(none)
    private func identifyParents(inKeyOf row: Row, at indices: [Int], _ layout: TableLayout) throws(TablesError) {
        let insertions = row.state.liveInsertions
        guard var insertion = insertions.first, insertions.count == 1, insertion.rank == .write,
            insertion.version.author == clock.author
        else { return }
        var key = try row.keyParts
        for (position, index) in layout.key.enumerated() where indices.contains(index) && key[position].origin == 0 {
            key[position] = try lateParent(key[position].id, in: layout.fields[index]) ?? key[position]
        }
        let id = EncodedKey(parts: key)
        guard id != row.id else { return }
        let successor = try store.row(id, of: row.table)
        guard successor.shownKey == nil else { return }
        // The values keep their versions, unless a deletion of an earlier row with that identity would cover them.
        var entries = row.state.cellEntries
        insertion.version = clock.version()
        for index in entries.indices where entries[index].isLive && successor.state.isDeleted(entries[index]) {
            entries[index].version = insertion.version
        }
        (successor.shownKey, successor.shown, row.shownKey) = (row.shownKey, row.shown, nil)
        try editor.write(row.state.deletion(), to: row)
        try editor.write([insertion] + entries, to: successor, predecessor: row.id)
        for changed in [row, successor] {
            try store.save(changed)
            store.markChanged(changed)
        }
    }

    /// Lets the references of a foreign key that a migration has declared follow the rows that were renumbered before.
    func followLateForeignKeys(of table: Table, _ layout: TableLayout) throws(TablesError) {
        guard migrations[table.id]?.isFirstShare == false,
            layout.cells.contains(where: { layout.fields[$0].idSource != nil }),
            try idIndex.hasNumbers
        else { return }
        for row in try scanner.rowsWithBareReferences(of: table) where try renumberer.identifyRenumberedParents(of: row)
        {
            try store.save(row)
            table.isBehind = true
        }
    }

    /// Lets references follow the rows that were renumbered while their table was unshared or their key undeclared.
    func followEarlierRenumberings(of table: Table, _ layout: TableLayout) throws(TablesError) {
        let parents = layout.fields.compactMap { $0.idSource }
        guard parents.contains(where: { migrations[$0] != nil || migrations[table.id] != nil }) else { return }
        if try idIndex.hasNumbers { table.isBehind = true }
    }
}
