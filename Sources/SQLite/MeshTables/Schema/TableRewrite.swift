/// Edits the `CREATE TABLE` statement of a table, and writes the SQL that rebuilds the table with the result.
struct TableRewrite {
    /// The words that can follow the parent of a foreign key.
    private static let actionWords: Set<String> = [
        "on", "delete", "update", "set", "null", "default", "cascade", "restrict", "no", "action", "match", "simple",
        "deferrable", "initially", "deferred", "immediate",
    ]

    let table: TableDefinition
    let tokens: SQLTokens
    private var edits: [(range: Range<String.Index>, text: String)] = []
    /// By folded name: the SQL that gives a column its value, if that is not its former one.
    private var sources: [String: String] = [:]

    init(_ table: TableDefinition) { (self.table, self.tokens) = (table, SQLTokens(table.sql)) }

    /// Returns the indices of the tokens that define a column.
    func definition(of column: String) -> Range<Int>? {
        tokens.definitions.first { $0.first.map { tokens.all[$0] } == column.folded }
    }

    /// Returns where a keyword begins a clause, in all definitions or in one.
    func clauses(_ keyword: String, in definition: Range<Int>? = nil) -> [Int] {
        (definition ?? tokens.all.indices).filter { tokens.keyword($0) == keyword }
    }

    /// Makes the rowid an ordinary key with a random default, which JavaScript's numbers hold exactly.
    mutating func makeKeyRandom() {
        guard let column = definition(of: table.keyNames[0]), column.count > 1 else { return }
        edits.append((tokens.ranges[column.lowerBound + 1], "INT NOT NULL DEFAULT (abs(random() % 9007199254740991))"))
        for index in clauses("autoincrement") { edits.append((tokens.ranges[index], "")) }
    }

    mutating func requireValue(of column: String) {
        guard let end = definition(of: column).map({ tokens.ranges[$0.upperBound].lowerBound }) else { return }
        edits.append((end..<end, " NOT NULL"))
        sources[column.folded] = "coalesce(\(quoted(column)), lower(hex(randomblob(16))))"
    }

    /// Removes the constraint that begins with the keyword at an index, together with its name.
    mutating func removeClause(at index: Int) {
        var end: Int = index
        if tokens.keyword(end) == "foreign" { end = tokens.endOfGroup(at: end + 2) }
        if tokens.keyword(end) == "references" {
            end = tokens.endOfGroup(at: end + 2)
            while let word = tokens.keyword(end),
                Self.actionWords.contains(word) || word == "not" && tokens.keyword(end + 1) == "deferrable"
            {
                end += 1
            }
        } else {
            end = ["collate", "not"].contains(tokens.keyword(end)) ? end + 2 : tokens.endOfGroup(at: end + 1)
            if tokens.keyword(end) == "on" { end += 3 }
        }
        var start: Int = tokens.keyword(index - 2) == "constraint" ? index - 2 : index
        if tokens.definitions.contains(start..<end) { start -= 1 }
        edits.append((tokens.ranges[start].lowerBound..<tokens.ranges[end - 1].upperBound, ""))
    }

    /// Returns the statements of the rebuild, or `nil` without an edit.
    ///
    /// They stand in one line, so that even SQLite's shell does not drop the table after an error.
    func rebuild(as temporary: String) -> String? {
        guard !edits.isEmpty else { return nil }
        var (body, position): (String, String.Index) = ("", tokens.ranges[tokens.bodyStart].lowerBound)
        for edit in edits.sorted(by: {
            ($0.range.lowerBound, $0.range.upperBound) < ($1.range.lowerBound, $1.range.upperBound)
        })
        where edit.range.lowerBound >= position {
            body += table.sql[position..<edit.range.lowerBound] + edit.text
            position = edit.range.upperBound
        }
        let (old, new, names) = (quoted(table.name), quoted(temporary), table.columns.map(\.name))
        let values: String = names.map { sources[$0.folded] ?? quoted($0) }.joined(separator: ", ")
        return "CREATE TABLE \(new) \(body)\(table.sql[position...]); INSERT INTO \(new) (\(names.quotedList)) "
            + "SELECT \(values) FROM \(old); DROP TABLE \(old); ALTER TABLE \(new) RENAME TO \(old);"
    }
}
