import MeshCore

/// Checking tables before they are shared.
extension SharedDatabase {
    /// Returns the reasons why tables of a file cannot be shared, without changing the file.
    public static func validationErrors(for tables: [SharedTable], in path: String) throws(TablesError) -> [TablesError]
    {
        let connection = try Connection(path, isReadOnly: true)
        var errors: [TablesError] = []
        do throws(TablesError) {
            _ = try connection.bookkeepingTables()
        } catch {
            if case .sqlite = error { throw error }
            errors.append(error)
        }
        let shared: [String] = try connection.triggers().filter { $0.owner != nil }.map { $0.table }
        return try errors + connection.validationErrors(for: tables, besides: shared)
    }

}

extension Connection {
    /// Returns why tables cannot be shared in addition to those that are.
    @_optimize(none)
    func validationErrors(for tables: [SharedTable], besides shared: [String]) throws(TablesError) -> [TablesError] {
        var errors: [TablesError] = []
        for table in tables { errors += try validationErrors(for: table) }
        let merged: [(table: String, column: String)] = tables.flatMap { table in
            (table.counters + table.sets + table.merges.keys).map { (table.name, $0) }
        }
        let names: [String] = tables.map { $0.name }
        let refusal: String? = try SchemaReview(self, shared: names + shared, merged: merged).refusal(of: names)
        return errors + (refusal.map { [.refused($0)] } ?? [])
    }

    @_optimize(none)
    private func validationErrors(for table: SharedTable) throws(TablesError) -> [TablesError] {
        guard let definition = try TableDefinition(table.name, self) else { return [.noTable(table.name)] }
        if Bookkeeping.hasTable(table.name.folded) { return [.nameClash(table.name)] }
        if definition.isVirtual { return [.unsupported(table: table.name, "no rows of its own")] }
        if try hasRows("SELECT 1 FROM pragma_table_list(?) WHERE type = 'shadow'", [SQLValue(definition.name)]) {
            return [.unsupported(table: table.name, "the internal data of a virtual table")]
        }
        guard !definition.key.isEmpty else { return [.noKey(table: table.name)] }
        if let name = try definition.ambiguousName(self) {
            return [.unsupported(table: table.name, "the name \(name) in two Unicode spellings")]
        }
        var errors: [TablesError] = []
        let readError = try definition.readError(self)
        if let error = readError == nil ? try definition.writeError(self) : readError {
            errors.append(
                .unsupported(
                    table: table.name, "a constraint, index or trigger that only its application can run (\(error))"))
        }
        for name in table.unlistedColumns where definition.index(of: name) == nil {
            errors.append(.noColumn(table: table.name, column: name))
        }
        let names = table.counters + table.sets + table.merges.keys.sorted()
        for (position, name) in names.enumerated() where !names[..<position].contains(name) {
            guard let index = definition.index(of: name) else {
                errors.append(.noColumn(table: table.name, column: name))
                continue
            }
            var reason: String?
            if definition.key.contains(index) {
                reason = "it is part of the primary key"
            } else if names.count(where: { $0.folded == name.folded }) > 1,
                table.merges[name] != nil || table.sets.contains(name)
            {
                reason = "it has more than one rule"
            } else if readError == nil {
                reason = try validationError(for: table.rule(of: name), definition.columns[index], definition)
            }
            if let reason { errors.append(.noMerge(table: table.name, column: name, reason)) }
        }
        return errors
    }

    /// Returns why a rule does not suit a column or its values.
    @_optimize(none)
    private func validationError(
        for rule: MergeRule, _ column: TableDefinition.Column, _ table: TableDefinition
    ) throws(TablesError) -> String? {
        let name = quoted(column.name)
        let query = "SELECT \(name) FROM main.\(quoted(table.name)) NOT INDEXED WHERE \(name) IS NOT NULL AND"
        switch rule {
        case .lastWriterWins: return nil
        case .custom(let expression): return try validationError(for: expression)
        case .counter:
            if let value = try value("\(query) typeof(\(name)) <> 'integer' LIMIT 1") {
                return "a counter must hold integers, but it holds \(value)"
            }
            return column.affinity == .real || column.affinity == .text
                ? "a counter needs a column of an integer type" : nil
        case .set:
            let isArray =
                "CASE WHEN typeof(\(name)) = 'text' AND json_valid(\(name)) THEN json_type(\(name)) END IS 'array'"
            return try value("\(query) NOT (\(isArray)) LIMIT 1").map {
                "a set must hold JSON arrays, but it holds \($0)"
            }
        }
    }
}
