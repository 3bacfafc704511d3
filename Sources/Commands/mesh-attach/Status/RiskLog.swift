import MeshTables

/// Prints the warnings about the schema at the start, and those that a migration adds.
final class RiskLog {
    /// What `--strict` says to tables at risk.
    struct Refusal: Error, CustomStringConvertible {
        let tables: [String]
        var description: String { "--strict refuses \(tables.joined(separator: ", "))" }
    }

    private let path: String
    private let isStrict: Bool
    private var schemaVersion: Int64?
    private var warnings: [SchemaWarning] = []

    init(path: String, isStrict: Bool) { (self.path, self.isStrict) = (path, isStrict) }

    /// Reviews the schema if it has changed.
    ///
    /// - Parameter new: The tables that are about to be shared.
    func update(_ database: SharedDatabase, adding new: [SharedTable] = []) throws {
        if case let version = try database.schemaVersion, version != schemaVersion {
            let names = try new.map { $0.name } + database.sharedTables
            let rules = new.flatMap { table in
                (table.counters + table.sets + table.merges.keys).map { (table: table.name, column: $0) }
            }
            let merged = try rules + database.columnsWithRules
            let known = Set(warnings)
            warnings = try SchemaReview.warnings(for: names, merged: merged, in: path)
            schemaVersion = version
            for line in SchemaReport.lines(of: warnings.filter { !known.contains($0) }) { Console.print(line) }
        }
        guard isStrict, case let risky = Set(warnings.filter { $0.cause.isRisk }.map { $0.table }), !risky.isEmpty
        else {
            return
        }
        throw Refusal(tables: risky.sorted())
    }

    /// Reviews the schema at the next update, because another file may have the same version.
    func fileChanged() { schemaVersion = nil }
}
