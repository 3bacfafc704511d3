import MeshCore

/// Finds the warnings for the tables of a file, which depend only on its schema.
///
/// It cannot know the rules that only the application enforces, so a table without a warning may still break them.
package struct SchemaReview {
    private typealias Finding = (cause: SchemaWarning.Cause, place: String)

    /// The tables that frameworks fill on each machine, with ids or rows that differ between machines.
    private static let localTables: [String] = [
        "alembic_version", "auth_permission", "django_content_type", "django_migrations",
    ]
    private static let positionWords: Set<String> = [
        "idx", "index", "lft", "number", "order", "ordinal", "pos", "position", "rank", "rght", "seq", "sequence",
        "step",
    ]
    private static let totalWords: Set<String> = [
        "balance", "count", "credits", "hits", "inventory", "likes", "num", "points", "qty", "quantity", "remaining",
        "stock", "sum", "total", "views", "visits", "votes",
    ]

    private let connection: Connection
    private let keys: [ForeignKey]
    private let all: [TableDefinition]
    private let merged: [(table: String, column: String)]
    private let shared: [TableDefinition]

    /// Returns the warnings for sharing some tables.
    ///
    /// - Parameter merged: The columns that have merge rules.
    @_optimize(none)
    package static func warnings(for names: [String], merged: [(table: String, column: String)] = [], in path: String)
        throws(TablesError) -> [SchemaWarning]
    {
        let connection = try Connection(path, isReadOnly: true)
        try connection.run("BEGIN")
        let review = try SchemaReview(connection, shared: names, merged: merged)
        var warnings: [SchemaWarning] = []
        for table in review.shared {
            for (cause, place) in try review.findings(of: table) {
                let warning = SchemaWarning(cause: cause, table: table.name, place: place)
                if !warnings.contains(warning) { warnings.append(warning) }
            }
        }
        return warnings
    }

    @_optimize(none)
    private init(_ connection: Connection, shared names: [String], merged: [(table: String, column: String)])
        throws(TablesError)
    {
        var all: [TableDefinition] = []
        for name in try connection.strings("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name") {
            if !Bookkeeping.hasTable(name), let table = try TableDefinition(name, connection) { all.append(table) }
        }
        (self.connection, self.all, self.keys) = (connection, all, try ForeignKey.all(connection))
        self.merged = merged.map { ($0.table.folded, $0.column.folded) }
        self.shared = all.filter { table in !table.key.isEmpty && names.contains { $0.folded == table.name.folded } }
    }

    @_optimize(none)
    private func findings(of table: TableDefinition) throws(TablesError) -> [Finding] {
        var findings = ids(of: table) + references(of: table) + uniqueness(of: table) + constraints(of: table)
        findings += try triggers(of: table)
        let nullable = table.key.filter { !table.columns[$0].isNotNull }
        if !table.hasRowidKey, !nullable.isEmpty { findings.append((.nullKey, place(nullable, in: table))) }
        if Self.localTables.contains(table.name.folded) { findings.append((.localTable, table.name)) }
        for key in keys where key.parent == table.name.folded && !isShared(key.child) {
            findings.append((.unsharedChild, "\(key.child) -> \(table.name)"))
        }
        return findings + numbers(of: table)
    }

    private func place(_ columns: [Int], in table: TableDefinition) -> String {
        place(columns.map { table.columns[$0].name }, in: table)
    }

    private func place(_ names: [String], in table: TableDefinition) -> String {
        names.count == 1 ? "\(table.name).\(names[0])" : "\(table.name)(\(names.joined(separator: ", ")))"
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
    private func ids(of table: TableDefinition) -> [Finding] {
        guard keys.hasAutomaticIDs(table) else { return [] }
        let id = (table: table.name.folded, column: table.keyNames[0].folded)
        var findings: [Finding] = [(.automaticID, place(table.key, in: table))]
        for other in all {
            for column in other.generatedColumns where keys.source(of: column, in: other.name) == id {
                findings.append((.generatedReference, place([column], in: other)))
            }
            for column in undeclaredColumns(of: other) where !isShared(other.name) && isNamed(column, after: table) {
                findings.append((.undeclaredReference, place([column], in: other)))
            }
        }
        return findings
    }

    @_optimize(none)
    private func references(of table: TableDefinition) -> [Finding] {
        var findings: [Finding] = undeclaredColumns(of: table).flatMap { undeclaredReference($0, in: table) }
        for key in keys where key.child == table.name.folded {
            let columns = place(key.childColumns, in: table)
            if !isShared(key.parent) {
                findings.append(unsharedParent(key.parent, of: columns))
            } else if key.childColumns.contains(where: { table.index(of: $0) == nil }) {
                findings.append((.generatedReference, columns))
            } else if cells(of: table, in: key.childColumns).count > 1 {
                findings.append((.compositeReference, columns))
            }
            if key.parent == key.child { findings.append((.selfReference, columns)) }
        }
        return findings
    }

    private func unsharedParent(_ parent: String, of columns: String) -> Finding {
        (Self.localTables.contains(parent.folded) ? .localParent : .unsharedParent, "\(columns) -> \(parent)")
    }

    /// Only its name suggests that a column is a reference.
    @_optimize(none)
    private func undeclaredReference(_ name: String, in table: TableDefinition) -> [Finding] {
        let (isKey, column) = ([name] == table.keyNames, place([name], in: table))
        let isID = name.folded.hasSuffix("_id") || name.hasSuffix("Id") || name.hasSuffix("ID")
        let isNumber = table.index(of: name).map { table.columns[$0].affinity != .text } == true
        let parent = all.first { other in
            other.key.count == 1 && !(isKey && other.name == table.name) && isNamed(name, after: other)
                && (isID || isNumber && keys.hasAutomaticIDs(other))
        }
        var findings: [Finding] = []
        if parent != nil || isID && !isKey && shared.contains(where: keys.hasAutomaticIDs) {
            findings.append((.undeclaredReference, column))
        }
        if let parent, !isShared(parent.name) { findings.append(unsharedParent(parent.name, of: column)) }
        if !isKey,
            parent?.name == table.name || ["parent", "parent_id", "parentid"].contains(name.folded) && parent == nil
        {
            findings.append((.selfReference, column))
        }
        return findings
    }

    @_optimize(none)
    private func uniqueness(of table: TableDefinition) -> [Finding] {
        let isBinary = table.keyCollations.allSatisfy { $0 == .binary }
        return table.uniqueIndices.compactMap { index in
            let columns = place(index.parts.map { $0.column }, in: table)
            if index.isKey { return isBinary ? nil : (.keyCollation, columns) }
            // Rows that are equal in the whole key are one row.
            let hasKey = table.key.allSatisfy { key in
                index.parts.contains { $0.column == key && $0.collation == .binary }
            }
            return isBinary && hasKey
                ? nil : (.uniqueValue, index.isPlain ? columns : "\(table.name) (index \(index.name))")
        }
    }

    /// Finds the numbers that an application probably computes from other rows, or from their former value.
    ///
    /// Besides the names, an integer that only tells apart the rows of one parent suggests a position.
    @_optimize(none)
    private func numbers(of table: TableDefinition) -> [Finding] {
        let declared = keys.filter { $0.child == table.name.folded }.flatMap { $0.childColumns }
        return table.columns.enumerated().compactMap { index, column -> Finding? in
            let words = Set(Self.words(in: column.name))
            guard Self.mayHoldNumbers(column), !declared.contains(column.name.folded),
                words.isDisjoint(with: ["id", "at", "date", "time", "is", "has"]),
                !isMerged(column.name, in: table.name), !(table.hasRowidKey && table.key == [index])
            else { return nil }
            let endsKey = table.key.count > 1 && table.key.last == index && column.affinity == .numeric
            if endsKey || !words.isDisjoint(with: Self.positionWords) { return (.position, place([index], in: table)) }
            return table.key.contains(index) || words.isDisjoint(with: Self.totalWords)
                ? nil : (.total, place([index], in: table))
        }
    }

    /// The affinity does not tell, because SQLite also gives the numeric one to types such as `DATETIME` and `JSON`.
    private static func mayHoldNumbers(_ column: TableDefinition.Column) -> Bool {
        column.affinity == .real || ["", "any"].contains(column.type)
            || ["int", "num", "dec"].contains(where: column.type.includes)
    }

    /// Splits a name such as `viewCount` or `view_count` into folded words.
    private static func words(in name: String) -> [String] {
        let spaced = zip(" " + name, name).map { $0.isLowercase && $1.isUppercase ? "_\($1)" : "\($1)" }
        return spaced.joined().folded.split { !$0.isLetter }.map(String.init)
    }

    /// Columns merge one by one, so only a constraint on several of them, or on a combined value, can fail afterwards.
    @_optimize(none)
    private func constraints(of table: TableDefinition) -> [Finding] {
        let definitions = SQLTokens(table.sql).definitions
        // By generated column: the words of its expression.
        var expressions: [String: [String]] = [:]
        for item in definitions where table.generatedColumns.contains(where: { $0.folded == item.first }) {
            expressions[item[0]] = SQLTokens.groups(after: "as", in: item).first
        }
        var constraints: [[String]] = []
        for item in definitions {
            constraints += SQLTokens.groups(after: "check", in: item)
            if let name = item.first, expressions[name] != nil,
                zip(item, item.dropFirst()).contains(where: { $0 == "not" && $1 == "null" })
            {
                constraints.append([name])
            }
        }
        return constraints.compactMap { words in
            var named = Set(words)
            for _ in expressions { named.formUnion(named.flatMap { expressions[$0] ?? [] }) }
            let all = [words] + named.sorted().compactMap { expressions[$0] }
            let columns = Set(all.flatMap { cells(of: table, in: $0) }).sorted()
            if columns.count > 1 { return (.constraintOnColumns, place(columns, in: table)) }
            let hasRule = columns.contains { isMerged(table.columns[$0].name, in: table.name) }
            return hasRule ? (.constraintOnMerge, place(columns, in: table)) : nil
        }
    }

    /// A trigger decides by the rows of one machine, and neither refuses a remote change nor repeats its writes for it.
    @_optimize(none)
    private func triggers(of table: TableDefinition) throws(TablesError) -> [Finding] {
        let triggers = try connection.triggers().filter { $0.owner == nil }
        return triggers.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }.compactMap { trigger in
            let (name, sql) = (trigger.name, SQLTokens(trigger.sql))
            let readsRows = zip(sql.all, sql.all.dropFirst()).contains { $0 != "delete" && $1 == "from" }
            let condition = cells(of: table, in: sql.all.drop { $0 != "on" }.dropFirst(2))
            let isRule = sql.all.contains("raise") && (readsRows || Set(condition).count > 1)
            let deletes = sql.statements("delete").contains { isShared($0.table) }
            let updates = sql.statements("update").filter { $0.table == table.name.folded }
            if let column = updates.compactMap({ computedColumn(of: table, in: $0.words) }).first {
                return (.triggerValue, "\(place([column], in: table)) (trigger \(name))")
            }
            let isOwn: Bool = trigger.table.folded == table.name.folded
            guard isOwn && (isRule || deletes) || updates.contains(where: { !selectsOneRow(of: table, in: $0.words) })
            else { return nil }
            return (.triggerRule, "\(table.name) (trigger \(name))")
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
