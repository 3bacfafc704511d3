import MeshCore

/// Finds what several writers cannot merge safely in a schema, and the SQL that removes it.
///
/// It cannot know the rules that only the application enforces, so an accepted table may still break them.
struct SchemaReview {
    /// What was found in one table.
    private struct Findings {
        var reasons: [String] = []
        var rewrite: TableRewrite
        /// The indices and triggers that must go.
        var dropped: [(kind: String, name: String)] = []
    }

    private let connection: Connection
    private let keys: [ForeignKey]
    private let merged: [(table: String, column: String)]
    private var shared: [TableDefinition] = []

    /// - Parameter merged: The columns that have merge rules.
    @_optimize(none)
    init(_ connection: Connection, shared names: [String], merged: [(table: String, column: String)])
        throws(TablesError)
    {
        (self.connection, self.keys) = (connection, try ForeignKey.all(connection))
        self.merged = merged.map { ($0.table.folded, $0.column.folded) }
        for name in Set(names.map { $0.folded }).sorted() {
            if let table = try TableDefinition(name, connection), !table.key.isEmpty { shared.append(table) }
        }
    }

    /// Returns the text that refuses some of the tables, by default all; `nil` if those are safe.
    @_optimize(none)
    func refusal(of names: [String]? = nil) throws(TablesError) -> String? {
        var (reasons, statements, drops): ([String], [String], [String]) = ([], [], [])
        for table in shared where names?.contains(where: { $0.folded == table.name.folded }) ?? true {
            var findings: Findings = Findings(rewrite: TableRewrite(table))
            reviewKey(of: table, &findings)
            try reviewReferences(of: table, &findings)
            reviewConstraints(of: table, &findings)
            try reviewTriggers(of: table, &findings)
            reasons += findings.reasons
            statements += try rebuild(for: findings)
            drops += findings.dropped.map { "DROP \($0.kind) IF EXISTS \(quoted($0.name));" }
        }
        guard !reasons.isEmpty else { return nil }
        var lines: [String] = ["several writers cannot merge this schema safely:"] + reasons.map { "  \($0)" }
        lines.append("one writer accepts any schema: replace --tables by --one-writer on every machine")
        // A rebuild creates the indices and triggers of its table again.
        statements += drops
        guard !statements.isEmpty else { return lines.joined(separator: "\n") }
        lines += ["or, if your application works without those rules, run this on every machine:"]
        lines += ["PRAGMA foreign_keys = OFF;", "PRAGMA legacy_alter_table = ON;", "BEGIN IMMEDIATE;"]
        return (lines + statements + ["COMMIT;", "PRAGMA legacy_alter_table = OFF;"]).joined(separator: "\n")
    }

    @_optimize(none)
    private func rebuild(for findings: Findings) throws(TablesError) -> [String] {
        let name: String = findings.rewrite.table.name
        guard let rebuild = findings.rewrite.rebuild(as: "mesh_new_\(name)") else { return [] }
        let query: String = """
            SELECT name, sql FROM sqlite_schema
            WHERE tbl_name = ? COLLATE NOCASE AND type IN ('index', 'trigger') AND sql NOT NULL
            """
        let kept: [[SQLValue]] = try connection.all(query, [SQLValue(name)]).filter { object in
            CaptureTriggers.Name(object[0].string ?? "") == nil
                && !findings.dropped.contains { $0.name == object[0].string }
        }
        // The statement may end with a comment.
        return [rebuild] + kept.map { $0[1].string ?? "" }.map { $0 + ($0.includes("--") ? "\n;" : ";") }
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

    /// Two rows must be the same one exactly if their keys have the same bytes.
    @_optimize(none)
    private func reviewKey(of table: TableDefinition, _ findings: inout Findings) {
        let (key, rewrite) = (table.keyNames.map { $0.folded }, findings.rewrite)
        if ApplicationVersion.tables.contains(where: { $0.name == table.name.folded }) {
            return findings.reasons.append(
                "\(table.name): each machine runs its own migrations; leave it out of --tables")
        }
        let isCopied: Bool = keys.contains { $0.child == table.name.folded && $0.childColumns == key }
        if table.hasRowidKey, !isCopied {
            findings.reasons.append(
                "\(place(table.keyNames, in: table)): SQLite chooses the ids, so two machines give the same one to "
                    + "different rows; a random id must be read with RETURNING, not last_insert_rowid()")
            findings.rewrite.makeKeyRandom()
        }
        for column in table.key.map({ table.columns[$0] }) where !column.isNotNull && !table.hasRowidKey {
            findings.reasons.append("\(place([column.name], in: table)): a key that can be NULL identifies no row")
            findings.rewrite.requireValue(of: column.name)
        }
        for index in table.uniqueIndices {
            let columns: String =
                index.origin == "c"
                ? "\(table.name) (index \(index.name))" : place(index.parts.map(\.column), in: table)
            if index.origin == "pk", !index.parts.allSatisfy(\.isBinary) {
                findings.reasons.append(
                    "\(columns): with a collation, two machines can spell one key differently; "
                        + "without it, references must have the spelling of their key")
                let lists: [Range<Int>] = rewrite.clauses("primary").map { $0..<rewrite.tokens.endOfGroup(at: $0 + 2) }
                for range in key.compactMap(rewrite.definition) + lists {
                    for clause in rewrite.clauses("collate", in: range) { findings.rewrite.removeClause(at: clause) }
                }
            } else if !key.allSatisfy({ name in index.parts.contains { $0 == (name, true) } }) {
                // Rows that are equal in the whole key are one row.
                findings.reasons.append("\(columns): two machines can give the same unique value to different rows")
                if index.origin == "c" {
                    findings.dropped.append(("INDEX", index.name))
                    continue
                }
                for clause in rewrite.clauses("unique") { findings.rewrite.removeClause(at: clause) }
            }
        }
    }

    @_optimize(none)
    private func reviewReferences(of table: TableDefinition, _ findings: inout Findings) throws(TablesError) {
        let rewrite: TableRewrite = findings.rewrite
        for key in keys where key.child == table.name.folded {
            let columns: String = place(key.childColumns, in: table)
            guard let parent = shared.first(where: { $0.name.folded == key.parent }) else {
                findings.reasons.append(
                    "\(columns): it refers to \(key.parent), which is not shared; add that to --tables")
                continue
            }
            if key.childColumns.contains(where: { table.index(of: $0) == nil }) {
                findings.reasons.append("\(columns): a foreign key's action cannot reach a generated reference")
            } else if cells(of: table, in: key.childColumns).count > 1 {
                findings.reasons.append("\(columns): two machines can change different columns of one reference")
            } else if Set(key.parentColumns) != Set(parent.keyNames.map { $0.folded }) {
                findings.reasons.append("\(columns): it refers to other columns than the primary key of \(parent.name)")
            } else {
                continue
            }
            let inline: [Int] =
                key.childColumns.count > 1
                ? [] : rewrite.definition(of: key.childColumns[0]).map { rewrite.clauses("references", in: $0) } ?? []
            let listed: [Int] = rewrite.clauses("foreign").filter {
                rewrite.tokens.group(after: $0 + 1).filter { $0 != "," } == key.childColumns
            }
            for clause in inline + listed { findings.rewrite.removeClause(at: clause) }
        }
    }

    /// Columns merge one by one, so only a constraint on several of them, or on a combined value, can fail afterwards.
    @_optimize(none)
    private func reviewConstraints(of table: TableDefinition, _ findings: inout Findings) {
        let (rewrite, tokens) = (findings.rewrite, findings.rewrite.tokens)
        var constraints: [(clause: Int, words: [String])] = rewrite.clauses("check").map {
            ($0, tokens.group(after: $0))
        }
        // By generated column: the words of its expression.
        var expressions: [String: [String]] = [:]
        for name in table.generatedColumns {
            guard let column = rewrite.definition(of: name), let start = rewrite.clauses("as", in: column).first else {
                continue
            }
            expressions[name.folded] = tokens.group(after: start)
            let expression: Range<Int> = start..<tokens.endOfGroup(at: start + 1)
            constraints += rewrite.clauses("not", in: column).filter {
                tokens.keyword($0 + 1) == "null" && !expression.contains($0)
            }
            .map { ($0, [name.folded]) }
        }
        for (clause, words) in constraints {
            var named: Set<String> = Set(words)
            for _ in expressions { named.formUnion(named.flatMap { expressions[$0] ?? [] }) }
            let all: [[String]] = [words] + named.sorted().compactMap { expressions[$0] }
            let columns: [String] = Set(all.flatMap { cells(of: table, in: $0) }).sorted().map {
                table.columns[$0].name
            }
            guard columns.count > 1 || columns.contains(where: { isMerged($0, in: table.name) }) else { continue }
            findings.reasons.append(
                "\(place(columns, in: table)): changes of two machines can together violate a constraint")
            findings.rewrite.removeClause(at: clause)
        }
    }

    /// A trigger decides by the rows of one machine, and neither refuses a remote change nor repeats its writes for it.
    @_optimize(none)
    private func reviewTriggers(of table: TableDefinition, _ findings: inout Findings) throws(TablesError) {
        let triggers = try connection.triggers().filter { $0.owner == nil }
        for trigger in triggers.sorted(by: { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }) {
            let (name, sql) = (trigger.name, SQLTokens(trigger.sql))
            let readsRows = zip(sql.all, sql.all.dropFirst()).contains { $0 != "delete" && $1 == "from" }
            let condition = cells(
                of: table, in: zip(sql.all, sql.all.dropFirst()).filter { $0.0 == "new" || $0.0 == "old" }.map { $0.1 })
            let isRule = sql.all.contains("raise") && (readsRows || Set(condition).count > 1)
            let deletes = sql.statements("delete").contains { isShared($0.table) }
            let updates = sql.statements("update").filter { $0.table == table.name.folded }
            let isOwn: Bool = trigger.table.folded == table.name.folded
            if let column = updates.compactMap({ computedColumn(of: table, in: $0.words) }).first {
                findings.reasons.append(
                    "\(place([column], in: table)): the trigger \(name) computes it from the values of one machine; "
                        + "name it in --counters if it is a sum")
            } else if isOwn && (isRule || deletes)
                || updates.contains(where: { !selectsOneRow(of: table, in: $0.words) })
            {
                findings.reasons.append(
                    "\(table.name): the trigger \(name) keeps a rule, but sees only the writes of one machine")
            } else {
                continue
            }
            findings.dropped.append(("TRIGGER", name))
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
