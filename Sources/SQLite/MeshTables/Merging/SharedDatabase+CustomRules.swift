import CSQLite
import MeshCore

/// Columns whose concurrent values are merged by a user-defined SQL expression.
///
/// Each cell is a multi-value register whose concurrent values are folded in version order. The result therefore does
/// not depend on the order of arrival, even if the expression is neither commutative nor associative.
extension SharedDatabase {
    /// Defines a Swift function for use in the expressions of ``SharedTable/merges``, such as `longest(a, b)`.
    ///
    /// The function must depend only on its arguments. Define it each time the database is opened; while it is missing,
    /// remote changes to tables that use it wait. Other applications, including `mesh attach`, do not have the
    /// function, so such changes keep waiting there.
    public func define(
        _ name: String, _ function: @escaping @Sendable (SQLValue, SQLValue) -> SQLValue
    ) throws(TablesError) {
        try connection.define(name, argumentCount: 2, isDeterministic: true) { function($0[0], $0[1]) }
        catalog.invalidate()
    }
}

extension Connection {
    /// Merges two values, or returns `nil` if the expression fails.
    func merge(_ one: SQLValue, _ other: SQLValue, by expression: String) -> SQLValue? {
        try? value(Self.merging(expression), [one, other])
    }

    private static func merging(_ expression: String) -> String {
        "SELECT (\(expression)) FROM (SELECT ?1 AS a, ?2 AS b)"
    }

    /// Returns the reason why an expression cannot be a merge rule, or `nil` if it is valid.
    func validationError(for expression: String) throws(TablesError) -> String? {
        if validatedRules.contains(expression) { return nil }
        do throws(TablesError) {
            // SQLite rejects a generated column that depends on anything but the two values.
            let creation = "CREATE TEMP TABLE mesh_merge (a, b, merged AS (\(expression)))"
            guard unsafe try Statement.prepare(creation, handle).rest.isEmpty else { return "not an expression" }
            _ = try value(Self.merging(expression), [1, 2])
            try run(creation)
            defer { try? run("DROP TABLE temp.mesh_merge") }
            try run("INSERT INTO temp.mesh_merge VALUES (1, 2)")
            _ = try value("SELECT merged FROM temp.mesh_merge")
            validatedRules.insert(expression)
            return nil
        } catch {
            guard case .sqlite(let code, let text, _) = error, code & 0xff == SQLITE_ERROR else { throw error }
            return text
        }
    }
}
