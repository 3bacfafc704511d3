import MeshCore

/// What concurrent writes on two machines can do to a table that can be shared.
package struct TableVerdict: Sendable {
    package let table: String
    /// Each risk with the change that removes it; empty if the table is safe.
    package let risks: [String]

    /// Returns the verdicts on tables of a file, which depend only on its schema.
    ///
    /// - Parameter merged: The columns that have merge rules.
    @_optimize(none)
    package static func all(of names: [String], merged: [(table: String, column: String)] = [], in path: String)
        throws(TablesError)
        -> [TableVerdict]
    {
        let connection = try Connection(path, isReadOnly: true)
        try connection.run("BEGIN")
        let schema = try SchemaReview(connection, shared: names, merged: merged)
        var verdicts: [TableVerdict] = []
        for table in schema.shared {
            verdicts.append(TableVerdict(table: table.name, risks: try schema.risks(of: table)))
        }
        return verdicts
    }
}

/// The schema of a file, and the risks that follow from it.
private struct SchemaReview {
    private let connection: Connection
    private let keys: [ForeignKey]
    private let all: [TableDefinition]
    private let merged: [(table: String, column: String)]
    let shared: [TableDefinition]

    @_optimize(none)
    init(_ connection: Connection, shared names: [String], merged: [(table: String, column: String)])
        throws(TablesError)
    {
        var all: [TableDefinition] = []
        for name in try connection.strings("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name") {
            if !Bookkeeping.columns.contains(where: { $0.table == name }),
                let table = try TableDefinition(name, connection)
            {
                all.append(table)
            }
        }
        (self.connection, self.all, self.keys) = (connection, all, try ForeignKey.all(connection))
        self.merged = merged.map { ($0.table.folded, $0.column.folded) }
        self.shared = all.filter { table in !table.key.isEmpty && names.contains { $0.folded == table.name.folded } }
    }

    @_optimize(none)
    func risks(of table: TableDefinition) throws(TablesError) -> [String] {
        var risks = idRisks(of: table) + referenceRisks(of: table) + uniquenessRisks(of: table) + checkRisks(of: table)
        risks += try triggerRisks(of: table)
        let nullable = table.key.filter { !table.columns[$0].isNotNull }.map { table.columns[$0].name }
        if !table.hasRowidKey, !nullable.isEmpty {
            risks.append(
                "rows with NULL in their key are not shared; declare \(nullable.joined(separator: ", ")) NOT NULL")
        }
        return risks
    }

    private func isShared(_ name: String) -> Bool { shared.contains { $0.name.folded == name.folded } }

    private func isMerged(_ column: String, in table: String) -> Bool {
        merged.contains { $0 == (table.folded, column.folded) }
    }

    /// Returns the columns outside the key that SQL names, as often as it does; a function is no column.
    private func cells(of table: TableDefinition, in words: some Collection<String>) -> [Int] {
        zip(words, words.dropFirst() + [""]).compactMap { $1 == "(" ? nil : table.index(of: $0) }
            .filter { !table.key.contains($0) }
    }

    /// Returns the columns of a table that could be references, but are in no foreign key.
    private func undeclaredColumns(of table: TableDefinition) -> [String] {
        let declared = keys.filter { $0.child == table.name.folded }.flatMap { $0.childColumns }
        return table.columns.filter { $0.affinity != .real && !declared.contains($0.name.folded) }.map { $0.name }
    }

    /// Whether a column is named like a reference to a table, as `owner_id` or `owner` is to `app_owners`.
    private func isNamed(_ column: String, after table: TableDefinition) -> Bool {
        let (name, column) = (table.name.folded, column.folded)
        let words = [name, name.split(separator: "_").last.map(String.init) ?? name]
        let stems = words.flatMap { [$0, $0.hasSuffix("s") ? String($0.dropLast()) : $0] }
        return stems.contains { [$0, $0 + "_id", $0 + "id"].contains(column) }
    }

    @_optimize(none)
    private func idRisks(of table: TableDefinition) -> [String] {
        guard keys.hasAutomaticIDs(table) else { return [] }
        let id = (table: table.name.folded, column: table.keyNames[0].folded)
        var risks: [String] = [
            "if SQLite chooses the same \(table.keyNames[0]) on two machines, both rows get new ones, and only "
                + "declared foreign keys follow; use random keys, or INT PRIMARY KEY if your application chooses them"
        ]
        for other in all {
            for column in other.generatedColumns where keys.source(of: column, in: other.name) == id {
                risks.append(
                    "\(other.name).\(column) is generated, so it does not follow a new id; make it an ordinary column")
            }
            for column in undeclaredColumns(of: other) where !isShared(other.name) && isNamed(column, after: table) {
                risks.append(
                    "\(other.name).\(column) does not follow a new id; if it holds one, declare it with REFERENCES")
            }
        }
        return risks
    }

    @_optimize(none)
    private func referenceRisks(of table: TableDefinition) -> [String] {
        var risks: [String] = undeclaredColumns(of: table).compactMap { undeclaredRisk(of: $0, in: table) }
        for key in keys where key.child == table.name.folded {
            let columns = key.childColumns.joined(separator: ", ")
            if !isShared(key.parent) {
                risks.append(
                    "\(columns) refers to \(key.parent), so on another machine it may mean another row, or none; "
                        + "share \(key.parent) too")
            } else if key.childColumns.contains(where: { table.index(of: $0) == nil }) {
                risks.append(
                    "\(columns) is generated, so its action misses a row that is written concurrently; "
                        + "make it an ordinary column")
            } else if cells(of: table, in: key.childColumns).count > 1 {
                risks.append(
                    "if two machines change different ones of \(columns), the row may refer to no row or to another; "
                        + "refer to \(key.parent) by one column")
            }
        }
        return risks
    }

    /// Only its name suggests that a column is a reference.
    @_optimize(none)
    private func undeclaredRisk(of name: String, in table: TableDefinition) -> String? {
        let isKey = [name] == table.keyNames
        let isID = name.folded.hasSuffix("_id") || name.hasSuffix("Id") || name.hasSuffix("ID")
        let isNumber = table.index(of: name).map { table.columns[$0].affinity != .text } == true
        let parent = all.first { other in
            other.key.count == 1 && !(isKey && other.name == table.name) && isNamed(name, after: other)
                && (isID || isNumber && keys.hasAutomaticIDs(other))
        }
        if let parent, !isShared(parent.name) {
            return "\(name) may refer to \(parent.name), so on another machine it may mean another row, or none; "
                + "if it does, declare it with REFERENCES, and share \(parent.name) too"
        }
        if let parent, !keys.hasAutomaticIDs(parent) {
            return "\(name) may refer to a row of \(parent.name) that another machine deletes, which nothing reports; "
                + "if it does, declare it with REFERENCES"
        }
        guard parent != nil || isID && !isKey && shared.contains(where: keys.hasAutomaticIDs) else { return nil }
        return "\(name) does not follow a row that gets a new id; if it holds one, declare it with REFERENCES"
    }

    @_optimize(none)
    private func uniquenessRisks(of table: TableDefinition) -> [String] {
        let children = Set(keys.filter { $0.parent == table.name.folded && isShared($0.child) }.map { $0.child })
            .sorted()
        let loss =
            children.isEmpty ? "one is parked" : "one is parked with its rows of \(children.joined(separator: ", "))"
        let risks: [String] = table.uniqueIndices.compactMap { index in
            let columns = index.parts.map { table.columns[$0.column].name }.joined(separator: ", ")
            let value = index.isPlain ? columns : "value in \(index.name)"
            if index.isKey {
                guard let collation = table.keyCollations.first(where: { $0 != .binary }) else { return nil }
                return
                    "if two machines write keys that are equal only under \(collation.rawValue.uppercased()), \(loss); "
                    + "store \(columns) in one form, and remove its collation"
            }
            // Rows that are equal in the whole key are one row.
            if table.keyCollations.allSatisfy({ $0 == .binary }),
                table.key.allSatisfy({ key in index.parts.contains { $0.column == key && $0.collation == .binary } })
            {
                return nil
            }
            return
                "if two machines write rows with the same \(value), \(loss) "
                + "until you run --merge-duplicates; derive the primary key from that value, or drop the uniqueness"
        }
        return Set(risks).sorted()
    }

    /// Columns merge one by one, so only a constraint on several of them, or on a combined value, can fail afterwards.
    @_optimize(none)
    private func checkRisks(of table: TableDefinition) -> [String] {
        let definitions = SQLTokens(table.sql).definitions
        // By generated column: the words of its expression.
        var expressions: [String: [String]] = [:]
        for item in definitions where table.generatedColumns.contains(where: { $0.folded == item.first }) {
            expressions[item[0]] = SQLTokens.groups(after: "as", in: item).first
        }
        var constraints: [(kind: String, words: [String])] = []
        for item in definitions {
            constraints += SQLTokens.groups(after: "check", in: item).map { ("CHECK", $0) }
            if let name = item.first, expressions[name] != nil,
                zip(item, item.dropFirst()).contains(where: { $0 == "not" && $1 == "null" })
            {
                constraints.append(("NOT NULL in \(name)", [name]))
            }
        }
        return constraints.compactMap { kind, words in
            var named = Set(words)
            for _ in expressions { named.formUnion(named.flatMap { expressions[$0] ?? [] }) }
            let all = [words] + named.sorted().compactMap { expressions[$0] }
            let columns = Set(all.flatMap { cells(of: table, in: $0) }).sorted()
            guard columns.count > 1 else {
                return columns.map { table.columns[$0].name }.first { isMerged($0, in: table.name) }.map {
                    "if the merged value of \($0) violates its \(kind), the row is parked; drop the constraint"
                }
            }
            return "if changes of \(columns.map { table.columns[$0].name }.joined(separator: ", ")) on two machines "
                + "together violate their \(kind), the row is parked; keep these values in one column, or drop the "
                + "constraint"
        }
    }

    /// A trigger decides by the rows of one machine, and neither refuses a remote change nor repeats its writes for it.
    @_optimize(none)
    private func triggerRisks(of table: TableDefinition) throws(TablesError) -> [String] {
        let query = "SELECT name, tbl_name, sql FROM sqlite_schema WHERE type = 'trigger' ORDER BY name"
        return try connection.all(query).compactMap { found in
            guard let name = found[0].string, CaptureTriggers.Name(name) == nil else { return nil }
            let sql = SQLTokens(found[2].string ?? "")
            let readsRows = zip(sql.all, sql.all.dropFirst()).contains { $0 != "delete" && $1 == "from" }
            let condition = cells(of: table, in: sql.all.drop { $0 != "on" }.dropFirst(2))
            let isRule = sql.all.contains("raise") && (readsRows || Set(condition).count > 1)
            let deletes = sql.statements("delete").contains { isShared($0.table) }
            let updates = sql.statements("update").filter { $0.table == table.name.folded }
            if let column = updates.compactMap({ computedColumn(of: table, in: $0.words) }).first {
                return "the trigger \(name) computes \(column) from the values on one machine, so it is wrong after "
                    + "concurrent writes; name it in --counters if it is a sum, or compute it in a view"
            }
            let isOwn: Bool = found[1].string?.folded == table.name.folded
            guard isOwn && (isRule || deletes) || updates.contains(where: { !selectsOneRow(of: table, in: $0.words) })
            else { return nil }
            return "the trigger \(name) sees only the writes of one machine, so concurrent ones can break its rule; "
                + "express that in keys and foreign keys, or drop the trigger"
        }
    }

    /// Whether an update names its row by the key, as in `WHERE id = NEW.id`; any other can miss a concurrent row.
    private func selectsOneRow(of table: TableDefinition, in update: [String]) -> Bool {
        guard let start = update.lastIndex(of: "where"), case let condition = update[start...],
            !condition.contains(where: { ["<", ">", "!", "not", "or"].contains($0) })
        else { return false }
        let named: [String] = zip(condition, condition.dropFirst()).filter { $0.0 != "new" && $0.0 != "old" }.map {
            $0.1
        }
        return named.contains("rowid") || table.keyNames.allSatisfy { named.contains($0.folded) }
    }

    /// Returns the column without a merge rule that an update computes from itself, other rows or several columns.
    ///
    /// A constant, or a function of one other column, is written together with what it depends on.
    private func computedColumn(of table: TableDefinition, in update: [String]) -> String? {
        let used = cells(of: table, in: update.drop { $0 != "set" })
        guard let first = used.first, !isMerged(table.columns[first].name, in: table.name) else { return nil }
        let isComputed = used.dropFirst().contains(first) || Set(used).count > 2 || update.contains("from")
        return isComputed ? table.columns[first].name : nil
    }
}
