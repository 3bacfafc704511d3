/// A value that was overwritten by a concurrent change.
public struct Conflict: Hashable, Sendable, CustomStringConvertible {
    /// Identifies the conflict within this database.
    public let id: Int64
    public let table: String
    /// The primary key of the row.
    public let key: [SQLValue]
    /// The column; `nil` if the row was concurrently updated and deleted.
    public let column: String?
    /// The losing value, or the values of the deleted row in column order.
    public let lost: [SQLValue]
    /// What happened to the row, if it was not deleted.
    package var explanation: String?
    /// The names of the columns of the lost values.
    var names: [String] = []
    /// By name: the values that a lost row had in columns which the table lacks.
    package var otherValues: [String: SQLValue] = [:]

    public var description: String {
        let row = "\(table) \(key.map { $0.description }.joined(separator: ", "))"
        let others: [String] = otherValues.map { "\($0) = \($1)" }.sorted()
        let value = (lost.map { $0.description } + others).joined(separator: ", ")
        if let column, let explanation { return "\(row): \(column) became \(value), \(explanation)" }
        if let explanation { return "\(row): \(explanation)\(lost.isEmpty ? "" : "; it held \(value)")" }
        return column.map { "\(row): \($0) was also \(value)" } ?? "\(row): deleted, but changed to \(value)"
    }
}
