import MeshCore

/// The SQL triggers that note the keys of the rows that any connection touches.
///
/// Their bodies name only columns that SQLite refuses to drop anyway. They insert into a table without constraints,
/// because the `OR` clause of the firing statement also applies inside a trigger.
struct CaptureTriggers {
    /// What happened to the row of a note.
    enum Event: Int64 {
        case insertion
        case update
        /// The row of the previous note now has this key.
        case keyChange
        /// The row was deleted, or `OR REPLACE` may be about to delete it.
        ///
        /// In a table with counters, the key of a deleted row is followed by 1.
        case deletion
        /// SQLite chooses the id of the next insertion. Instead of a key, the note has a random origin.
        case automaticID
        /// A counter is about to be updated. The key is followed by its column ID and its value.
        case counter
        /// An update is about to give a row this key, which may replace another row.
        case newKey
        /// Restoring a conflict has set a counter. The key is followed by its column ID and its value.
        case restoration
    }

    /// Increase this when ``statements`` changes, so that a file gets the new triggers when it is next opened.
    static let version: Int64 = 1

    /// The message with which the triggers of an append-only table refuse a statement, before the table's name.
    static let refusal: String = "rows of this table can only be added: "

    let table: Table
    let layout: TableLayout

    static func name(_ part: String, of table: Int64) -> String { "mesh_\(table)_\(part)" }

    /// Returns the table ID in the name of a capture trigger, or `nil` for a trigger of the application.
    static func table(of trigger: String) -> Int64? {
        let parts = trigger.split(separator: "_")
        let known: [Substring] = [
            "insert", "update", "delete", "replace", "evict", "move", "id", "columns", "counters",
        ]
        return parts.count == 3 && parts[0] == "mesh" && known.contains(parts[2]) ? Int64(parts[1]) : nil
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
        let list = "\(table.id), \(event.rawValue), julianday(), \(values.joined(separator: ", "))"
        let source = clauses.map { "SELECT \(list) \($0)" } ?? "VALUES (\(list))"
        return "INSERT INTO mesh_notes (t, event, time, \(columns)) \(source);"
    }

    /// The number of values in the longest note.
    var noteWidth: Int { layout.key.count + (layout.counters.isEmpty ? 0 : 2) }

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

    /// The statements that create the triggers.
    @_optimize(none)
    var statements: [String] {
        let target = quoted(table.name)
        let (old, new) = (keyNames.map { "OLD.\($0)" }, keyNames.map { "NEW.\($0)" })
        var statements: [String] = []
        func add(_ part: String, _ event: String, when condition: String? = nil, _ body: String) {
            let head = "CREATE TRIGGER \(Self.name(part, of: table.id)) \(event) ON \(target)"
            statements.append("\(head)\(condition.map { " WHEN \($0)" } ?? "") BEGIN \(body) END")
        }
        add("columns", "AFTER UPDATE OF \(layout.fields.map { $0.name }.quotedList)", when: "0", "SELECT 0;")
        add("insert", "AFTER INSERT", note(.insertion, new))
        if layout.choosesIDs {
            // Before an insertion, an id that SQLite has yet to choose reads as -1.
            add("id", "BEFORE INSERT", when: "\(new[0]) = -1", note(.automaticID, ["random()"]))
        }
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
            if case let counters = layout.counters, !counters.isEmpty {
                let body = counters.map(counterNote).joined(separator: " ")
                add("counters", "BEFORE UPDATE OF \(counters.map { $0.name }.quotedList)", body)
            }
        }
        // `OR REPLACE` fires no triggers for the rows that it deletes.
        let constraints = layout.definition.uniqueConstraints
        guard !constraints.isEmpty else { return statements }
        let conditions = constraints.map { parts in
            parts.map { "mesh_row.\(quoted($0.name)) = NEW.\(quoted($0.name)) COLLATE \(quoted($0.collation))" }
                .joined(separator: " AND ")
        }
        let rivals = "FROM \(target) AS mesh_row WHERE \(conditions.joined(separator: " OR "))"
        let body = note(.deletion, keyNames.map { "mesh_row.\($0)" }, rivals)
        let columns = constraints.flatMap { parts in parts.map { $0.name } }.quotedList
        add("replace", "BEFORE INSERT", when: "EXISTS (SELECT 1 \(rivals))", body)
        add("evict", "BEFORE UPDATE OF \(columns)", when: "EXISTS (SELECT 1 \(rivals))", body)
        return statements
    }
}
