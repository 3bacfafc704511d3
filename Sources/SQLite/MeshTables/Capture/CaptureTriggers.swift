import MeshCore

/// The SQL triggers that note the keys of the rows that any connection touches.
///
/// Their bodies need only columns that SQLite refuses to drop anyway. Only that for counters names the table, which a
/// rename under `legacy_alter_table` does not update. They insert into a table without constraints, because the `OR`
/// clause of the firing statement also applies inside a trigger.
struct CaptureTriggers {
    /// What happened to the row of a note.
    enum Event: Int64 {
        case insertion
        case update
        /// The row of the previous note now has this key.
        case keyChange
        /// The row was deleted; the triggers of earlier releases also note one that `OR REPLACE` may delete.
        ///
        /// In a table with counters, the key of a deleted row is followed by 1.
        case deletion
        /// Only the triggers of earlier releases note the beginning of an insertion.
        case automaticID
        /// A counter is about to be updated. The key is followed by its column ID and its value.
        case counter
        /// An update is about to give a row this key, which may replace another row.
        case newKey
        /// Restoring a conflict has set a counter. The key is followed by its column ID and its value.
        case restoration
        /// The table was shared, and none of its rows is captured yet.
        case firstShare
    }

    /// Increase this when the statements change, so that a file gets the new triggers when it is next opened.
    static let version: Int64 = 2

    /// The message with which the triggers of an append-only table refuse a statement, before the table's name.
    static let refusal: String = "rows of this table can only be added: "

    /// The comment in the body of an interim trigger.
    static let interimMark: String = "/* interim */ "

    let table: Table
    let layout: TableLayout
    /// Whether the triggers only serve until a migration is followed.
    var isInterim: Bool = false

    /// What the name of a capture trigger says, as in `mesh_1_insert` or `mesh_1_insert_42`.
    ///
    /// A migration may save a table's triggers, drop them and create them again, each in a transaction of its own. So a
    /// trigger keeps its name for as long as it exists, and one that is found missing gets a name that none has had.
    struct Name {
        private static let parts: [Substring] = [
            "insert", "update", "delete", "replace", "evict", "move", "id", "columns", "counters",
        ]

        let table: Int64
        let part: String
        /// The `schema_version` at which the trigger was found missing; zero for the first one.
        let generation: Int64

        var text: String { "mesh_\(table)_\(part)" + (generation > 0 ? "_\(generation)" : "") }

        init(table: Int64, part: String, generation: Int64) {
            (self.table, self.part, self.generation) = (table, part, generation)
        }

        /// Returns `nil` for a trigger of the application.
        init?(_ text: String) {
            let words = text.split(separator: "_")
            guard (3...4).contains(words.count), words[0] == "mesh", Self.parts.contains(words[2]),
                let table = Int64(words[1]), let generation = words.count == 4 ? Int64(words[3]) : 0
            else { return nil }
            self.init(table: table, part: String(words[2]), generation: generation)
        }
    }

    /// Returns the youngest capture trigger of a kind, of which there are several while a migration restores them.
    static func latest(_ part: String, of table: Int64, among triggers: [Connection.Trigger]) -> Connection.Trigger? {
        triggers.filter { $0.owner == table && $0.captureName?.part == part }
            .max { $0.captureName?.generation ?? 0 < $1.captureName?.generation ?? 0 }
    }

    /// Returns the column names in the SQL of the trigger `columns`.
    ///
    /// That trigger never runs. SQLite updates its column list when a column is renamed, and ignores the list when one
    /// is dropped, which tells a renamed column from a new one.
    @_optimize(none)
    static func trackedColumns(in sql: String) -> [String] {
        var names: [String] = []
        var rest = sql.utf8.drop { $0 != UInt8(ascii: "\"") }
        while rest.popFirst() == UInt8(ascii: "\"") {
            var name: [UInt8] = []
            while let byte = rest.popFirst() {
                if byte == UInt8(ascii: "\"") {
                    guard rest.first == byte else { break }
                    rest.removeFirst()
                }
                name.append(byte)
            }
            names.append(String(decoding: name, as: UTF8.self))
            guard rest.starts(with: ", ".utf8) else { break }
            rest.removeFirst(2)
        }
        return names
    }

    private var keyNames: [String] { layout.definition.keyNames.map(quoted) }

    private func note(_ event: Event, _ values: [String], _ clauses: String? = nil) -> String {
        let columns = values.indices.map { "k\($0)" }.joined(separator: ", ")
        let list =
            "\(table.id), \(event.rawValue), julianday(), \(values.joined(separator: ", "))"
        let source = clauses.map { "SELECT \(list) \($0)" } ?? "VALUES (\(list))"
        return "INSERT INTO mesh_notes (t, event, time, \(columns)) \(source);"
    }

    /// The number of values in the longest note.
    var noteWidth: Int { max(2, layout.key.count + (layout.counters.isEmpty ? 0 : 2)) }

    /// Notes the value of a counter, which tells the increments before a backup from those after its restore.
    ///
    /// Once the column is renamed or dropped, the name resolves to the outer query, so SQLite does not object.
    private func counterNote(_ field: TableLayout.Field) -> String {
        let condition = keyNames.map { "mesh_row.\($0) = OLD.\($0)" }.joined(separator: " AND ")
        let row = "SELECT * FROM \(quoted(table.name)) AS mesh_row WHERE \(condition)"
        let value = "(SELECT \(quoted(field.name)) FROM (\(row)))"
        return note(
            .counter, keyNames.map { "OLD.\($0)" } + ["\(field.id)", value],
            "FROM (SELECT NULL AS \(quoted(field.name)))")
    }

    /// Returns the statements that create the triggers.
    ///
    /// - Parameter generation: That of the triggers which replace none of the `installed` ones.
    @_optimize(none)
    func statements(replacing installed: [Connection.Trigger], generation: Int64) -> [String] {
        let (old, new) = (keyNames.map { "OLD.\($0)" }, keyNames.map { "NEW.\($0)" })
        var statements: [String] = []
        func add(_ part: String, _ event: String, when condition: String? = nil, _ body: String) {
            let name =
                Self.latest(part, of: table.id, among: installed)?.captureName
                ?? Name(table: table.id, part: part, generation: generation)
            let head = "CREATE TRIGGER \(name.text) \(event) ON \(quoted(table.name))"
            let body = (isInterim ? Self.interimMark : "") + body
            statements.append("\(head)\(condition.map { " WHEN \($0)" } ?? "") BEGIN \(body) END")
        }
        if !isInterim {
            add("columns", "AFTER UPDATE OF \(layout.fields.map { $0.name }.quotedList)", when: "0", "SELECT 0;")
        }
        add("insert", "AFTER INSERT", note(.insertion, new))
        if table.isAppendOnly {
            let refusal = "SELECT RAISE(ABORT, '\((Self.refusal + table.name).doubling(UInt8(ascii: "'")))');"
            add("update", "BEFORE UPDATE", when: "sqlite_source_id() <> 'mesh'", refusal)
            add("delete", "BEFORE DELETE", when: "sqlite_source_id() <> 'mesh'", refusal)
        } else {
            // A collation may treat two keys as equal although their bytes differ.
            let isMoved = zip(old, new).map { "\($1) IS NOT \($0) COLLATE BINARY OR typeof(\($1)) <> typeof(\($0))" }
            let keyChange = note(.keyChange, new, "WHERE \(isMoved.joined(separator: " OR "))")
            add("update", "AFTER UPDATE", "\(note(.update, old)) \(keyChange)")
            add("delete", "AFTER DELETE", note(.deletion, old + (layout.counters.isEmpty ? [] : ["1"])))
            // Replacing the row with the new key may delete the updated row too, which then gets no note.
            add(
                "move", "BEFORE UPDATE OF \(keyNames.joined(separator: ", "))", when: isMoved.joined(separator: " OR "),
                note(.newKey, new))
            if case let counters = layout.counters, !counters.isEmpty, !isInterim {
                let body = counters.map(counterNote).joined(separator: " ")
                add("counters", "BEFORE UPDATE OF \(counters.map { $0.name }.quotedList)", body)
            }
        }
        return statements
    }
}
