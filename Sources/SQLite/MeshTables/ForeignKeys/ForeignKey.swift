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
