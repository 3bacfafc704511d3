import MeshCore

/// How to read and write the application's table of a ``Table``.
///
/// Arrays of values are in the order of `fields`.
final class TableLayout {
    /// A column of the application's table that is not generated.
    struct Field: Equatable {
        let id: Int
        let name: String
        let affinity: Affinity
        var rule: MergeRule
        let defaultValue: String?
    }

    let definition: TableDefinition
    var fields: [Field]
    /// The indices of the key fields, in key order.
    let key: [Int]
    /// The indices of the other fields.
    let cells: [Int]
    /// Whether the application has triggers on the table.
    var hasTriggers: Bool = false
    /// Whether a trigger of the application may write to the table.
    var isTriggerTarget: Bool = false
    /// Whether the database stores text as UTF-8, and so byte for byte.
    var isUTF8: Bool = true

    let quotedName: String
    let keyCondition: String
    let selectAll: String
    let selectRow: String
    /// An `INSERT` of all fields, without its first word.
    let insertion: String

    var deleteRow: RowStatement { RowStatement("DELETE", "FROM \(quotedName) WHERE \(keyCondition)") }

    /// An `UPDATE` of some fields of one row, without its first word; their values precede the key.
    func update(of indices: some Sequence<Int>) -> String {
        "\(quotedName) SET \(indices.map { fields[$0].name }.assignments) WHERE \(keyCondition)"
    }

    /// - Parameter ids: The column ID of each column of the definition.
    init(_ definition: TableDefinition, ids: [Int], rules: [MergeRule]) {
        let names = definition.columns.map { $0.name }
        self.definition = definition
        self.fields = zip(definition.columns, zip(ids, rules)).map {
            Field(id: $1.0, name: $0.name, affinity: $0.affinity, rule: $1.1, defaultValue: $0.defaultValue)
        }
        self.key = definition.key
        self.cells = names.indices.filter { !definition.key.contains($0) }
        self.quotedName = "main.\(quoted(definition.name))"
        self.keyCondition = definition.keyCondition
        self.selectAll = "SELECT \(definition.selection(names)) FROM \(quotedName)"
        self.selectRow = "\(selectAll) WHERE \(keyCondition)"
        self.insertion = "INTO \(quotedName) (\(names.quotedList)) VALUES (\(placeholders(names.count)))"
    }

    /// Creates a layout for reading a table whose columns have no IDs yet.
    convenience init(_ definition: TableDefinition) {
        let count = definition.columns.count
        self.init(definition, ids: Array(0..<count), rules: Array(repeating: .lastWriterWins, count: count))
    }

    /// The counter fields.
    var counters: [Field] { fields.filter { $0.rule == .counter } }

    /// Returns the integers that the counters of a row hold, by column ID.
    func counters(in values: [SQLValue]) -> [Int: Int64] {
        var counts: [Int: Int64] = [:]
        for (field, value) in zip(fields, values) where field.rule == .counter { counts[field.id] = value.integer }
        return counts
    }

    /// The query for some columns of all rows in key order, in which each database appends to its indices.
    func select(_ names: [String]) -> String {
        "SELECT \(definition.selection(names)) FROM \(quotedName) ORDER BY \(definition.keyNames.quotedList)"
    }

    func key(of values: [SQLValue]) -> [SQLValue] { key.map { values[$0] } }

    /// Returns a row that has these values in some fields, and NULL in the others.
    func row(with values: [SQLValue], at indices: [Int]) -> [SQLValue] {
        var row = [SQLValue](repeating: .null, count: fields.count)
        for (index, value) in zip(indices, values) { row[index] = value }
        return row
    }
}

extension Connection {
    /// Returns the row whose key is equal to this one under the table's affinities and collations.
    func row(matching key: [SQLValue], _ layout: TableLayout) throws(TablesError) -> [SQLValue]? {
        var found: [SQLValue]?
        try rows(layout.selectRow, key) { found = $0.row }
        return found
    }

    /// Returns the row with exactly this key.
    func row(_ key: [SQLValue], _ layout: TableLayout) throws(TablesError) -> [SQLValue]? {
        guard let found = try row(matching: key, layout) else { return nil }
        return zip(layout.key, key).allSatisfy { found[$0] == $1 } ? found : nil
    }

    /// Whether an insertion that does not care about a column would give it this value.
    ///
    /// Frameworks such as Django keep their defaults out of the schema, and these are mostly zero or empty.
    func isDefault(_ value: SQLValue, of field: TableLayout.Field) throws(TablesError) -> Bool {
        guard value != .null, let sql = field.defaultValue else { return [.null, 0, ""].contains(value) }
        return try evaluate(default: sql).isEquivalent(to: value)
    }

    /// Evaluates the default value of a column.
    func evaluate(default sql: String?) throws(TablesError) -> SQLValue {
        guard let sql else { return .null }
        do throws(TablesError) {
            return try value("SELECT (\(sql)\n)") ?? .null
        } catch {
            guard let message = error.rejection else { throw error }
            if message.includes("function") { return .null }
            // SQLite takes an identifier as a string.
            guard let first = sql.first, "\"`[".contains(first) else { return SQLValue(sql) }
            let inner = String(sql.dropFirst().dropLast())
            return SQLValue(first == "[" ? inner : inner.replacing("\(first)\(first)", with: "\(first)"))
        }
    }
}
