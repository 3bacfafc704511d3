import MeshCore

/// What concurrent writes on two machines can do to a table that can be shared.
package struct TableVerdict: Sendable {
    package let table: String
    /// Each risk with the change that removes it; empty if the table is safe.
    package let risks: [String]

    /// Returns the verdicts on tables of a file, without changing it.
    @_optimize(none)
    package static func all(of names: [String], in path: String) throws(TablesError) -> [TableVerdict] {
        let schema = try SchemaReview(try Connection(path, isReadOnly: true), shared: names)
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
    let shared: [TableDefinition]

    @_optimize(none)
    init(_ connection: Connection, shared names: [String]) throws(TablesError) {
        var all: [TableDefinition] = []
        for name in try connection.strings("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name") {
            if !Bookkeeping.columns.contains(where: { $0.table == name }),
                let table = try TableDefinition(name, connection)
            {
                all.append(table)
            }
        }
        (self.connection, self.all, self.keys) = (connection, all, try ForeignKey.all(connection))
        self.shared = all.filter { table in !table.key.isEmpty && names.contains { $0.folded == table.name.folded } }
    }

    @_optimize(none)
    func risks(of table: TableDefinition) throws(TablesError) -> [String] {
        var risks = idRisks(of: table) + referenceRisks(of: table) + uniquenessRisks(of: table) + checkRisks(of: table)
        if try table.readError(connection) == nil, case let count = try table.nullKeyCount(connection), count > 0 {
            risks.append("rows with NULL in their key are not shared, and it has \(count); declare the key NOT NULL")
        }
        return risks
    }

    private func isShared(_ name: String) -> Bool { shared.contains { $0.name.folded == name.folded } }

    /// Returns the columns of a table that are neither a foreign key nor its whole primary key.
    private func undeclaredColumns(of table: TableDefinition) -> [String] {
        table.columns.filter { $0.affinity != .real }.map { $0.name }.filter { name in
            [name] != table.keyNames && keys.source(of: name, in: table.name) == (table.name.folded, name.folded)
        }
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
        let numbered = shared.filter(keys.hasAutomaticIDs)
        let undeclared = undeclaredColumns(of: table).filter { name in
            let isID = name.folded.hasSuffix("_id") || name.hasSuffix("Id") || name.hasSuffix("ID")
            let isNumber = table.index(of: name).map { table.columns[$0].affinity != .text } == true
            return numbered.contains { isID || isNumber && isNamed(name, after: $0) }
        }
        let unshared = keys.filter { $0.child == table.name.folded && !isShared($0.parent) }
        return undeclared.map {
            "\($0) does not follow a row that gets a new id; if it holds one, declare it with REFERENCES"
        }
            + unshared.map {
                "\($0.childColumns.joined(separator: ", ")) refers to \($0.parent), so on another machine it may mean "
                    + "another row, or none; share \($0.parent) too"
            }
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

    /// Columns merge one by one, so only a constraint on several of them can fail after a merge.
    @_optimize(none)
    private func checkRisks(of table: TableDefinition) -> [String] {
        var (risks, named): ([String], Set<Int>) = ([], [])
        var (depth, checkDepth): (Int, Int?) = (0, nil)
        for token in Self.tokens(of: table.sql) {
            if token == "check" { checkDepth = checkDepth ?? depth }
            depth += token == "(" ? 1 : token == ")" ? -1 : 0
            guard checkDepth != nil else { continue }
            if let column = table.index(of: token), !table.key.contains(column) { named.insert(column) }
            guard token == ")", depth == checkDepth else { continue }
            if named.count > 1 {
                let columns = named.sorted().map { table.columns[$0].name }.joined(separator: ", ")
                risks.append(
                    "if changes of \(columns) on two machines together violate their CHECK, the row is parked; "
                        + "keep these values in one column, or drop the constraint")
            }
            (named, checkDepth) = ([], nil)
        }
        return risks
    }

    /// Returns the words, quoted names and parentheses of SQL.
    @_optimize(none)
    private static func tokens(of sql: String) -> [String] {
        let closers: [Character: Character] = ["'": "'", "\"": "\"", "`": "`", "[": "]"]
        func isWord(_ character: Character) -> Bool { character.isLetter || character.isNumber || character == "_" }
        var (tokens, rest): ([String], Substring) = ([], sql[...])
        while let first = rest.popFirst() {
            if let closer = closers[first] {
                let inner = rest.prefix { $0 != closer }
                rest = rest.dropFirst(inner.count + 1)
                if first != "'" { tokens.append(String(inner)) }
            } else if first == "-", rest.first == "-" {
                rest = rest.drop { !$0.isNewline }
            } else if isWord(first) {
                let tail = rest.prefix(while: isWord)
                rest = rest.dropFirst(tail.count)
                tokens.append(String(first) + tail)
            } else if first == "(" || first == ")" {
                tokens.append(String(first))
            }
        }
        return tokens
    }
}
