import MeshCore

/// A declared foreign key, with all names folded.
struct ForeignKey {
    enum Action {
        case none, cascade, setNull, setDefault

        init(_ sql: SQLValue) {
            self =
                sql == "CASCADE" ? .cascade : sql == "SET NULL" ? .setNull : sql == "SET DEFAULT" ? .setDefault : .none
        }
    }

    let child: String
    let parent: String
    var childColumns: [String] = []
    var parentColumns: [String] = []
    let onUpdate: Action
    let onDelete: Action

    /// Reads the foreign keys of all tables.
    @_optimize(none)
    static func all(_ connection: Connection) throws(TablesError) -> [ForeignKey] {
        let query = """
            SELECT s.name, f."table", f.seq, f."from", f."to", f.on_update, f.on_delete
            FROM sqlite_schema AS s, pragma_foreign_key_list(s.name, 'main') AS f
            WHERE s.type = 'table' AND s.rootpage > 0 ORDER BY s.name, f.id, f.seq
            """
        var keys: [ForeignKey] = []
        for row in try connection.all(query) {
            let names = row.map { ($0.string ?? "").folded }
            if row[2] == 0 {
                keys.append(
                    ForeignKey(child: names[0], parent: names[1], onUpdate: Action(row[5]), onDelete: Action(row[6])))
            }
            let implied = "SELECT name FROM pragma_table_info(?, 'main') WHERE pk = ? + 1"
            let target = row[4] == .null ? try connection.strings(implied, [row[1], row[2]]).first ?? "" : names[4]
            keys[keys.count - 1].childColumns.append(names[3])
            keys[keys.count - 1].parentColumns.append(target.folded)
        }
        return keys
    }
}

extension [ForeignKey] {
    /// Follows references from a column to the column in which its values originate, which may be the column itself.
    func source(of column: String, in table: String) -> (table: String, column: String) {
        var found = (table: table.folded, column: column.folded)
        // The bound ends a cycle of references.
        for _ in indices {
            guard let key = first(where: { $0.child == found.table && $0.childColumns.contains(found.column) }),
                let index = key.childColumns.firstIndex(of: found.column)
            else { break }
            found = (key.parent, key.parentColumns[index])
        }
        return found
    }

    /// Whether SQLite may choose the ids of a table, and they are not copied from another table.
    func hasAutomaticIDs(_ table: TableDefinition) -> Bool { table.hasRowidKey && hasOwnKey(table) }

    /// Whether the primary key of a table is one column, whose values are not copied from another table.
    func hasOwnKey(_ table: TableDefinition) -> Bool {
        table.key.count == 1
            && source(of: table.keyNames[0], in: table.name) == (table.name.folded, table.keyNames[0].folded)
    }
}
