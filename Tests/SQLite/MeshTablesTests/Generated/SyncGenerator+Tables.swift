import Foundation

/// Generating tables, by the grammar of <https://sqlite.org/lang_createtable.html>.
extension SyncGenerator {
    typealias Table = SchemaModel.Table
    typealias Column = SchemaModel.Column
    typealias Clause = SchemaModel.Clause

    private static let strictTypes: [String] = ["INT", "INTEGER", "REAL", "TEXT", "BLOB", "ANY"]
    private static let flexibleTypes: [String] = [
        "", "", "INT", "BIGINT", "TEXT", "TEXT", "VARCHAR(20)", "REAL", "DOUBLE PRECISION", "NUMERIC",
        "DECIMAL(10, 2)", "BOOLEAN", "DATETIME", "BLOB", "FLOATING POINT", "ANY",
    ]
    private static let oddNames: [String] = [
        "order", "select", "rowid", "oid", "_rowid_", "key", "value", "c0", "k", "t", "a b", "it's", "say \"x\"",
        "a.b", "a,b", "größe", "名前", "1st", "x;--", "(y)", "back`tick", "?1", "$a", "%", "batch_no", "CamelCase",
        "on conflict", "references", "/*",
    ]
    static let resolutions: [String] = ["ROLLBACK", "ABORT", "FAIL", "IGNORE", "REPLACE", "REPLACE"]

    // MARK: - Names

    /// Gives a table or column a name that the scenario has not used yet.
    func name(_ id: Int, prefix: String) {
        var plain = "\(prefix)\(scenario.ids.count + 1)"
        var quoted = plain
        if has(.oddNames, 40) {
            let odd = pick(Self.oddNames)
            let name = scenario.ids[odd] == nil ? odd : odd + plain
            let escaped = "`\(name.replacingOccurrences(of: "`", with: "``"))`"
            // A column name in double quotes would become a string where the column does not exist.
            let form = pick(["[\(name)]", escaped, prefix == "t" ? name.quotedIdentifier : escaped])
            // The name is reserved in any case, so that omitting it does not change later names.
            scenario.ids[name] = id
            scenario.ids[plain] = id
            if keeps(part(.clause)) { (plain, quoted) = (name, form) }
        }
        scenario.ids[plain] = id
        model.names.plain[id] = plain
        model.names.quoted[id] = quoted
    }

    // MARK: - Columns

    func type(in table: Table) -> String { pick(table.isStrict ? Self.strictTypes : Self.flexibleTypes) }

    func column(_ role: SchemaModel.Role, type: String, isOptional: Bool = true) -> Column {
        let id = isOptional ? part(.column) : -1 - scenario.ids.count
        name(id, prefix: "c")
        return Column(id: id, type: type, role: role)
    }

    func clause(_ text: String, isIndexed: Bool = false) -> Clause {
        Clause(id: part(.clause), isIndexed: isIndexed) { _ in text }
    }

    private func conflictClause() -> String {
        has(.conflictClauses, 50) ? " ON CONFLICT \(pick(Self.resolutions))" : ""
    }

    func collation() -> String {
        has(.collations, 40) ? " COLLATE \(pick(["NOCASE", "NOCASE", "RTRIM", "BINARY"]))" : ""
    }

    private func collationClauses() -> [Clause] {
        let text = collation()
        return text.isEmpty ? [] : [clause(String(text.dropFirst()))]
    }

    /// A column that is not part of a key.
    ///
    /// - Parameter isAdded: Whether the definition must be valid in `ALTER TABLE ... ADD COLUMN`.
    func valueColumn(in table: Table, isAdded: Bool = false) -> Column {
        if has(.generatedColumns, 25), let source = pickIfAny(table.columns(.tracked, .small)) {
            return generatedColumn(from: source.id, isAdded: isAdded)
        }
        if !isAdded, has(.mergeRules, 25) { return mergedColumn() }
        var column = column(chance(45) ? .tracked : .small, type: type(in: table))
        let id = column.id
        column.clauses = collationClauses()
        if has(.oddNames, 15) {
            let texts = ["/* UNIQUE, it's ( */", "NULL", "CONSTRAINT \"a, b\" NULL"]
            // `DROP COLUMN` can move the closing parenthesis of the table into a line comment.
            column.clauses.append(clause(pick(texts + ["-- PRIMARY KEY, \"\nNULL"])))
        }
        if chance(40) {
            let value = defaultValue(for: column, in: table, isConstant: isAdded)
            let notNull = has(.constraints, 40) && value != "NULL" ? "NOT NULL\(conflictClause()) " : ""
            column.clauses.append(clause("\(notNull)DEFAULT \(value)"))
        } else if !isAdded, has(.constraints, 10) {
            column.clauses.append(clause("NOT NULL\(conflictClause())"))
        }
        guard column.role == .small, !isAdded else { return column }
        if hasUnsafe(.constraints, 50) { column.clauses.append(clause("UNIQUE\(conflictClause())", isIndexed: true)) }
        if has(.constraints, 20) { column.clauses.append(Clause(id: part(.clause)) { "CHECK (\($0[id]) IS NOT 3)" }) }
        return column
    }

    private func defaultValue(for column: Column, in table: Table, isConstant: Bool) -> String {
        if table.isStrict { return smallValue(for: column, in: table) }
        var values = [
            "0", "-1", "+2", "1.5", "'it''s'", "''", "x'00'", "NULL", "TRUE", "pending", "\"quoted\"", "0x10",
        ]
        if !isConstant { values += ["(1 + 1)", "(lower('A') || ',)')"] }
        if !isConstant, !scenario.hasSingleWriter, column.role == .tracked { values.append("CURRENT_TIMESTAMP") }
        return pick(values)
    }

    private func generatedColumn(from source: Int, isAdded: Bool) -> Column {
        var column = column(.generated, type: "TEXT")
        scenario.generatedColumns.insert(column.id)
        let function = pick(["typeof", "hex", "quote"])
        let keyword = pick(["AS", "GENERATED ALWAYS AS"])
        let storage = pick(isAdded ? ["", " VIRTUAL"] : ["", " VIRTUAL", " STORED", " STORED"])
        column.required = Clause(id: column.id, uses: [source]) { "\(keyword) (\(function)(\($0[source])))\(storage)" }
        if !isAdded, function != "typeof", hasUnsafe(.constraints, 20) {
            column.clauses = [clause("UNIQUE", isIndexed: true)]
        }
        return column
    }

    private func mergedColumn() -> Column {
        let role: SchemaModel.Role = pick([.counter, .counter, .set, .merged])
        var column = column(role, type: role == .counter ? "INTEGER" : "TEXT")
        let id = column.id
        if role == .counter {
            scenario.rules[id] = .counter
            column.required = Clause(id: id) { _ in "NOT NULL DEFAULT 0" }
            if hasUnsafe(.constraints, 40) { column.clauses = [Clause(id: part(.clause)) { "CHECK (\($0[id]) >= 0)" }] }
        } else if role == .set {
            scenario.rules[id] = .set
            column.required = Clause(id: id) { _ in "DEFAULT '[]'" }
        } else {
            // The second expression is neither commutative nor associative.
            scenario.rules[id] = .merge(pick(["max(a, b)", "substr(coalesce(b, '') || coalesce(a, 'x'), 1, 5)"]))
        }
        return column
    }

    // MARK: - Tables

    func table() -> Table {
        var table = Table(id: part(.definition))
        name(table.id, prefix: "t")
        table.isStrict = chance(20)
        table.prefix = pick(["", "", "", "IF NOT EXISTS ", "main."])
        addKey(to: &table)
        if hasUnsafe(.foreignKeys, 20) {
            var code = column(.uniqueKey, type: "TEXT", isOptional: false)
            code.required = Clause(id: code.id) { _ in "UNIQUE" }
            table.columns.append(code)
            table.alternateKey = code.id
        }
        for _ in 0..<2 where has(.foreignKeys, 50) {
            let parent = pick(model.tables.filter { !$0.isTally } + [table])
            if isUnsafe || parent.key.count == 1 { addForeignKey(to: &table, parent: parent, isKey: false) }
        }
        table.columns.append(column(.tracked, type: type(in: table)))
        for _ in 0...number(below: 4) {
            let column = valueColumn(in: table)
            table.columns.insert(column, at: chance(30) ? number(below: table.columns.count) : table.columns.count)
        }
        if has(.triggers, 70) {
            var revision = column(.revision, type: "INTEGER")
            revision.clauses = [clause("DEFAULT 0")]
            if !isUnsafe { scenario.rules[revision.id] = .counter }
            table.columns.append(revision)
        }
        if hasUnsafe(.constraints, 60) { table.constraints += tableConstraint(in: table) }
        return table
    }

    func tallyTable() -> Table {
        var table = Table(id: part(.definition))
        name(table.id, prefix: "t")
        var key = column(.uniqueKey, type: "TEXT", isOptional: false)
        key.required = Clause(id: key.id) { _ in "NOT NULL PRIMARY KEY" }
        let tally = column(.tally, type: "INTEGER", isOptional: false)
        scenario.rules[tally.id] = .counter
        scenario.tally = tally.id
        table.columns = [key, tally]
        table.key = [key.id]
        return table
    }

    private func addKey(to table: inout Table) {
        let parents = model.tables.filter { !$0.isTally }
        if has(.integerKeys, 60) {
            var key = column(
                chance(60) ? .givenKey : .integerKey, type: isUnsafe ? "INTEGER" : "INT", isOptional: false)
            let id = key.id
            let suffix = !isUnsafe ? " NOT NULL" : chance(40) ? " AUTOINCREMENT" : ""
            let text = "PRIMARY KEY\(pick(["", "", " ASC"]))\(conflictClause())\(suffix)"
            if chance(85) {
                key.required = Clause(id: id) { _ in text }
            } else {
                key.required = Clause(id: id) { _ in "NOT NULL" }
                table.keyClause = Clause(id: id) { "PRIMARY KEY (\($0[id]) DESC)" }
            }
            table.columns = [key]
            table.key = [id]
            guard key.role == .givenKey else { return }
            table.columns.append(column(.marker, type: "INTEGER"))
            scenario.markers.insert(table.columns[1].id)
            return
        }
        table.isWithoutRowid = chance(35)
        if has(.foreignKeys, 30), let parent = pickIfAny(parents) {
            addForeignKey(to: &table, parent: parent, isKey: true)
        }
        let isComposite = !table.key.isEmpty || chance(30)
        for _ in 0..<(isComposite && table.key.isEmpty ? 2 : 1) {
            let isUnique = !isComposite && chance(40)
            var key = column(
                isUnique ? .uniqueKey : .smallKey, type: isUnique ? "TEXT" : type(in: table), isOptional: false)
            if isUnsafe { key.clauses = collationClauses() }
            if !isUnsafe || chance(50) { key.required = Clause(id: key.id) { _ in "NOT NULL" } }
            if key.type == "INTEGER" { key.type = "INT" }
            table.columns.append(key)
            table.key.insert(key.id, at: number(below: table.key.count + 1))
        }
        let conflict = conflictClause()
        if !isComposite, chance(70) {
            let text = "PRIMARY KEY\(pick(["", "", " ASC", " DESC"]))\(conflict)"
            // With `DESC`, an `INTEGER PRIMARY KEY` is not an alias of the rowid.
            if table.columns[0].type == "INT", text.contains("DESC") { table.columns[0].type = "INTEGER" }
            let prefix = table.columns[0].required == nil ? "" : "NOT NULL "
            table.columns[0].required = Clause(id: table.key[0]) { _ in prefix + text }
        } else {
            // A foreign key needs the parent's index to have the collations of its columns.
            let terms = indexTerms(table.key, mayCollate: !has(.foreignKeys) && isUnsafe)
            let prefix = chance(30) ? "CONSTRAINT \"the key\" " : ""
            table.keyClause = Clause(id: table.key[0]) { "\(prefix)PRIMARY KEY (\(terms($0)))\(conflict)" }
        }
    }

    /// Columns with optional collations and orders.
    func indexTerms(_ columns: [Int], mayCollate: Bool = true) -> (SchemaModel.Names) -> String {
        let suffixes = columns.map { _ in (mayCollate ? collation() : "") + pick(["", "", " ASC", " DESC"]) }
        return { names in zip(columns, suffixes).map { names[$0] + $1 }.joined(separator: ", ") }
    }

    func addForeignKey(to table: inout Table, parent: Table, isKey: Bool) {
        var columns: [Column] = []
        let parentKey = parent.alternateKey.flatMap { chance(60) ? [$0] : nil } ?? parent.key
        for key in parentKey {
            let type = parent.columns.first { $0.id == key }?.type ?? ""
            let isValid = !table.isStrict || Self.strictTypes.contains(type)
            var column = column(.reference, type: isValid ? type : "ANY", isOptional: !isKey)
            if isKey { column.required = Clause(id: column.id) { _ in "NOT NULL" } }
            columns.append(column)
        }
        let ids = columns.map { $0.id }
        var foreignKey = SchemaModel.ForeignKey(columns: ids, parent: parent.id, parentKey: parentKey)
        let actions = ["CASCADE", "CASCADE", "RESTRICT", "NO ACTION"] + (isKey ? [] : ["SET NULL", "SET DEFAULT"])
        var options = chance(75) ? " ON DELETE \(pick(actions))" : ""
        if chance(50) { options += " ON UPDATE \(pick(actions))" }
        options += pick(["", "", " DEFERRABLE INITIALLY DEFERRED", " NOT DEFERRABLE", " MATCH SIMPLE DEFERRABLE"])
        let (parentID, namesKey, suffix) = (parent.id, chance(50) || parentKey != parent.key, options)
        let references = { (names: SchemaModel.Names) in
            "REFERENCES \(names[parentID])\(namesKey ? " (\(names.list(parentKey)))" : "")\(suffix)"
        }
        let id = part(.clause)
        if ids.count == 1, chance(60) {
            columns[0].clauses.append(Clause(id: id, uses: [parentID], sql: references))
        } else {
            let sql = { (names: SchemaModel.Names) in "FOREIGN KEY (\(names.list(ids))) \(references(names))" }
            table.constraints.append(Clause(id: id, uses: ids + [parentID], sql: sql))
        }
        let isLate =
            !isKey && undeclared.isEmpty && !scenario.schema.contains { $0.hasPrefix("CREATE") }
            && features.contains(.rebuilds) && extraChance(8)
        if isLate { undeclared.append((id, table.id)) }
        if parentKey == parent.key, let marker = parent.columns(.marker).first {
            let witness = column(.witness, type: "INTEGER")
            columns.append(witness)
            foreignKey.witness = (witness.id, marker.id)
            let link = SyncScenario.Link(
                child: table.id, reference: ids[0], witness: witness.id, parent: parentID, key: parentKey[0],
                marker: marker.id)
            // A reference need not follow its parent while no replica has declared it.
            if keeps(id), !isLate { scenario.links.append(link) }
        }
        table.columns += columns
        table.foreignKeys.append(foreignKey)
        if isKey { table.key += ids }
    }

    private func tableConstraint(in table: Table) -> [Clause] {
        let candidates = table.columns(.small, .reference).map { $0.id }
        guard let one = pickIfAny(candidates), let other = pickIfAny(candidates.filter { $0 != one }) else { return [] }
        let id = part(.clause)
        let prefix = chance(30) ? "CONSTRAINT rule_\(id) " : ""
        if chance(50) {
            let (terms, conflict) = (indexTerms([one, other]), conflictClause())
            return [Clause(id: id, uses: [one, other]) { "\(prefix)UNIQUE (\(terms($0)))\(conflict)" }]
        }
        let comparison = pick(["<>", "<="])
        return [Clause(id: id, uses: [one, other]) { "\(prefix)CHECK (\($0[one]) \(comparison) \($0[other]))" }]
    }

    // MARK: - SQL

    func keeps(_ column: Column) -> Bool { keeps(column.id) && (column.required.map(keeps) ?? true) }

    func definition(of column: Column) -> String {
        let clauses = (column.required.map { [$0] } ?? []) + column.clauses.filter(keeps)
        let words = [model.names[column.id], column.type] + clauses.map { $0.sql(model.names) }
        return words.filter { !$0.isEmpty }.joined(separator: " ")
    }

    func definition(of table: Table, named name: String? = nil) -> String {
        let constraints = (table.keyClause.map { [$0] } ?? []) + table.constraints.filter(keeps)
        let items = table.columns.filter(keeps).map(definition) + constraints.map { $0.sql(model.names) }
        let options = (table.isStrict ? [" STRICT"] : []) + (table.isWithoutRowid ? [" WITHOUT ROWID"] : [])
        let body = items.joined(separator: ", ")
        return "CREATE TABLE \(table.prefix)\(name ?? model.names[table.id]) (\(body))\(options.joined(separator: ","))"
    }
}

extension String {
    /// The string as an SQL identifier in double quotes.
    var quotedIdentifier: String { "\"\(replacingOccurrences(of: "\"", with: "\"\""))\"" }
}
