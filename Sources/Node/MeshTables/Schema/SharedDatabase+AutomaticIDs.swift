import MeshCore

/// Remembering which tables have automatic ids, because their rows keep their origins when the key gets another type.
///
/// In such a table, the ids that SQLite chose earlier or on another computer are still renumbered if they collide, and
/// references to them still carry their origins.
extension SharedDatabase {
    /// How a table has come by automatic ids.
    private enum IDSource: Int64 {
        /// SQLite chose them when the schema was last seen.
        case rowid = 1
        /// SQLite chose them before a migration, or on another computer.
        case earlierRows
    }

    private func idSource(of table: Table) throws(TablesError) -> IDSource? {
        try connection.setting("ids \(table.id)").integer.flatMap { IDSource(rawValue: $0) }
    }

    private func setIDSource(_ source: IDSource, of table: Table) throws(TablesError) {
        try connection.set("ids \(table.id)", to: .integer(source.rawValue))
    }

    /// Whether a table has ids that SQLite chooses or has chosen, and that are not copied from another table.
    func hasAutomaticIDs(_ table: Table, _ definition: TableDefinition) throws(TablesError) -> Bool {
        guard foreignKeys.hasOwnKey(definition) else { return false }
        return try definition.hasRowidKey ? true : idSource(of: table) != nil
    }

    /// Records whether SQLite chooses the ids of a table, and returns whether a migration has just ended that.
    func updateIDSource(of table: Table) throws(TablesError) -> Bool {
        guard let layout = table.layout, layout.hasAutomaticIDs else { return false }
        let (old, new) = (try idSource(of: table), layout.choosesIDs ? IDSource.rowid : .earlierRows)
        if old != new { try setIDSource(new, of: table) }
        guard old == .rowid, new == .earlierRows else { return false }
        notify("SQLite no longer chooses the ids of \(table.name); those that it has chosen can still be renumbered")
        return true
    }

    /// Notices the changed rows whose ids SQLite chose on a computer where their table has another type of key.
    func adoptAutomaticIDs() throws(TablesError) {
        for row in transaction.changedRows where row.table.layout?.hasAutomaticIDs == false && row.table.key.count == 1
        {
            guard let layout = row.table.layout, try row.id.hasOrigin,
                foreignKeys.hasOwnKey(layout.definition)
            else { continue }
            // The origin may be that of a parent, whose foreign key is not declared here yet.
            var isReference = false
            for other in tables
            where other !== row.table && other.key.count == 1 && other.description.presence != .retired {
                if try !self.row(row.id, of: other).state.entries.isEmpty { isReference = true }
            }
            if isReference { continue }
            try setIDSource(.earlierRows, of: row.table)
            layout.hasAutomaticIDs = true
            findIDSources()
            // Saving the record again makes other processes load it.
            storedTables[row.table.id] = nil
        }
    }

    /// Returns the row that a table with automatic ids last held under an id.
    func shownRow(withID id: SQLValue, of table: Table) throws(TablesError) -> Row? {
        try shownRow(table.key(forID: id), of: table)
    }
}

extension Table {
    /// Returns the key under which the table holds an automatic id, which may be given in any storage class.
    func key(forID id: SQLValue) -> [SQLValue] {
        switch records[key[0]].affinity {
        case .text: [Affinity.text.convertingInteger(id)]
        case .real: [id.referencedID?.integer.map { .real(Double($0)) } ?? id]
        case .numeric, .blob: [id.referencedID ?? id]
        }
    }
}
