/// Generating transactions.
extension SyncGenerator {
    private typealias Assignment = (column: Int, value: String)

    func transaction() -> SyncScenario.Transaction {
        var transaction = SyncScenario.Transaction(statements: [])
        var route = SyncScenario.Transaction.Route.application
        if has(.libraryWrites, 40) { route = .library }
        if has(.bypasses, 25) { route = .withoutTriggers }
        if keeps(part(.clause)) { transaction.route = route }
        transaction.isRolledBack = chance(5)
        for _ in 0...number(below: 5) {
            let table = pick(model.tables)
            if !table.isTally, has(.keyUpdates, 12) {
                let statements = kept([keyUpdate(of: table)])
                transaction.statements += statements
                transaction.changesKeys = transaction.changesKeys || !statements.isEmpty
            } else if !scenario.comparesTriggerCounts, has(.triggers, 4),
                let trigger = trigger(on: table, isTemporary: true).first
            {
                // A temporary trigger fires before all triggers of the database.
                let creation = create([trigger]).map { "CREATE TEMP" + $0.dropFirst("CREATE".count) }
                transaction.statements += creation + kept([statement(on: table)]) + drop([trigger])
            } else if chance(4) {
                transaction.statements += kept(["SAVEPOINT s", statement(on: table), "ROLLBACK TO s"])
            } else {
                transaction.statements += kept([statement(on: table)])
            }
        }
        return transaction
    }

    private func statement(on table: Table) -> String {
        let name = model.names[table.id]
        if let tally = table.columns(.tally).first.map({ model.names[$0.id] }) {
            tallyCount += 1
            return "UPDATE \(name) SET \(tally) = \(tally) + \(tallyCount < 31 ? 1 << (2 * tallyCount) : 0)"
        }
        switch number(below: 20) {
        case 0...7: return insertion(into: table)
        case 8:
            let insertion = insertion(into: table)
            return "\(insertion) ON CONFLICT DO UPDATE SET \(list(assignments(in: table, isSingleRow: true), table))"
        case 9...14:
            let assignments = assignments(in: table, isSingleRow: true) + assignments(in: table, isSingleRow: true)
            return "UPDATE\(resolution()) \(name) SET \(list(assignments, table)) WHERE \(anyRow(of: table))"
        case 15: return "UPDATE\(resolution()) \(name) SET \(list(assignments(in: table, isSingleRow: false), table))"
        case 16: return swap(in: table)
        case _: return "DELETE FROM \(name)" + (chance(8) ? "" : " WHERE \(anyRow(of: table))")
        }
    }

    func insertion(into table: Table) -> String {
        var values: [Assignment] = []
        for column in table.columns {
            switch column.role {
            case .generated, .revision, .reference, .witness, .tally: break
            case .givenKey, .integerKey, .uniqueKey, .smallKey, .marker:
                values.append((column.id, value(for: column, in: table)))
            case .tracked, .small, .counter, .set, .merged:
                if chance(80) { values.append((column.id, value(for: column, in: table))) }
            }
        }
        values += table.foreignKeys.flatMap(reference)
        values.removeAll { !keeps($0.column) }
        let prefix = "INSERT\(resolution()) INTO \(model.names[table.id])"
        guard !values.isEmpty else { return "\(prefix) DEFAULT VALUES" }
        let columns = model.names.list(values.map { $0.column })
        return "\(prefix) (\(columns)) VALUES (\(values.map { $0.value }.joined(separator: ", ")))"
    }

    private func keyUpdate(of table: Table) -> String {
        let candidates = table.columns(.integerKey, .uniqueKey, .smallKey)
        guard let key = pickIfAny(candidates) else { return statement(on: table) }
        let name = model.names[key.id]
        // The new key may compare equal to the old one.
        let isRespelled = key.role != .integerKey && !table.isStrict && chance(30)
        let value =
            isRespelled
            ? pick(["upper(\(name))", scenario.hasSingleWriter ? "\(name) * 1.0" : name]) : value(for: key, in: table)
        return "UPDATE\(resolution()) \(model.names[table.id]) SET \(name) = \(value) WHERE \(anyRow(of: table))"
    }

    /// Statements that make two rows exchange the values of a column.
    private func swap(in table: Table) -> String {
        guard let column = pickIfAny(table.columns(.small)) else { return insertion(into: table) }
        let name = model.names[column.id]
        let update = "UPDATE \(model.names[table.id]) SET \(name) ="
        return "\(update) 9 WHERE \(name) = 1; \(update) 1 WHERE \(name) = 0; \(update) 0 WHERE \(name) = 9"
    }

    private func resolution() -> String { has(.conflictClauses, 30) ? " OR \(pick(Self.resolutions))" : "" }

    private func assignments(in table: Table, isSingleRow: Bool) -> [Assignment] {
        let foreignKeys = table.foreignKeys.filter { !table.key.contains($0.columns[0]) }
        if chance(25), let foreignKey = pickIfAny(foreignKeys) { return reference(foreignKey) }
        guard let column = pickIfAny(table.columns(.tracked, .small, .counter, .set, .merged)) else { return [] }
        let name = model.names[column.id]
        if chance(5) { return [(column.id, name)] }
        if column.role == .counter, chance(80) { return [(column.id, "\(name) + \(pick([-2, -1, 1, 3]))")] }
        // A unique value must end up in one cell at most.
        let isShared = column.role == .tracked && !isSingleRow
        return [(column.id, isShared ? smallValue(for: column, in: table) : value(for: column, in: table))]
    }

    private func list(_ assignments: [Assignment], _ table: Table) -> String {
        let texts = assignments.filter { keeps($0.column) }.map { "\(model.names[$0.column]) = \($0.value)" }
        let key = model.names[table.key[0]]
        return texts.isEmpty ? "\(key) = \(key)" : texts.joined(separator: ", ")
    }

    /// A query for columns of the row at an offset from either end of a table.
    private func select(_ columns: String, from table: Int, key: [Int], at position: Int) -> String {
        let order = key.map { model.names[$0] + (position % 2 == 0 ? "" : " DESC") }.joined(separator: ", ")
        let offset = position < 4 ? "" : " OFFSET 1"
        return "(SELECT \(columns) FROM \(model.names[table]) ORDER BY \(order) LIMIT 1\(offset))"
    }

    private func anyRow(of table: Table) -> String {
        let key = model.names.list(table.key)
        return "(\(key)) = \(select(key, from: table.id, key: table.key, at: number(below: 6)))"
    }

    /// Assignments that make a foreign key refer to a row of its parent, or to none if there is no such row.
    private func reference(_ foreignKey: SchemaModel.ForeignKey) -> [Assignment] {
        let position = number(below: 6)
        func parentValue(_ expression: String) -> String {
            guard keeps(foreignKey.parent) else { return "NULL" }
            return select(expression, from: foreignKey.parent, key: foreignKey.parentKey, at: position)
        }
        var assignments: [Assignment] = zip(foreignKey.columns, foreignKey.parentKey).map {
            ($0, parentValue(model.names[$1]))
        }
        if let witness = foreignKey.witness, keeps(witness.marker) {
            assignments.append((witness.column, parentValue("-" + model.names[witness.marker])))
        }
        return assignments
    }

    // MARK: - Values

    private func value(for column: Column, in table: Table) -> String {
        switch column.role {
        case .integerKey: return "\(pick([-1, 0, 1, 2, 3, 4, 1 << 40]))"
        case .givenKey: return "\(uniqueValue() % 1000 * 100)"
        case .uniqueKey: return "'k\(uniqueValue() % 1000)'"
        case .marker: return "\(uniqueValue())"
        case .counter: return "\(number(below: 4))"
        case .set: return pick(["'[]'", "'[1]'", "'[2]'", "'[1,2]'", "'[2,3]'"])
        case .merged: return pick(["'a'", "'b'", "'c'", "NULL"])
        case .tracked where chance(85):
            let value = uniqueValue()
            let digits = String(value).utf8.map { String($0, radix: 16) }.joined()
            return literal(["\(value)", "\(value).5", "'w\(value)'", "x'\(digits)'"], for: column, in: table)
        case .tracked:
            let integer = pick(["9223372036854775807", "-9223372036854775808", "NULL"])
            let real = pick(["-0.0", "1e999", "5e-324", "0.1", "-1.5e300"])
            let text = pick(["''", "'it''s ü'", "'a' || char(0) || 'b'", "' 1'", "'1e2'"])
            return literal([integer, real, text, pick(["x''", "x'00ff'", "zeroblob(5000)"])], for: column, in: table)
        case .small where chance(12): return "NULL"
        case _: return smallValue(for: column, in: table)
        }
    }

    /// One of a few values, some of which are equal only under an affinity or a collation.
    func smallValue(for column: Column, in table: Table) -> String {
        let number = number(below: 4)
        if !table.isStrict, chance(55) { return "\(number)" }
        let text = pick(["'\(number)'", "'a'", "'A'", "'a '", "'b'"])
        // Two writers that spell one key as 1 and 1.0 park each other's row.
        let real = column.role == .smallKey && !scenario.hasSingleWriter ? "\(number).5" : "\(number).0"
        return literal(["\(number)", real, text, "x'3\(number)'"], for: column, in: table)
    }

    /// Chooses among an integer, a real, a text and a blob, according to what the column accepts.
    private func literal(_ forms: [String], for column: Column, in table: Table) -> String {
        let index = ["INT": 0, "INTEGER": 0, "REAL": 1, "TEXT": 2, "BLOB": 3][column.type]
        guard let index, table.isStrict || chance(70) else { return forms[pick([0, 0, 1, 2, 2, 3])] }
        return forms[index]
    }
}
