import MeshTables

/// Prints the risks of the shared tables at the start, and those that a migration adds.
final class RiskLog {
    /// What `--strict` says to tables at risk.
    struct Refusal: Error, CustomStringConvertible {
        let tables: [String]
        var description: String { "--strict refuses \(tables.joined(separator: ", "))" }
    }

    private let path: String
    private let isStrict: Bool
    private var schemaVersion: Int64?
    private var risky: [TableVerdict] = []

    init(path: String, isStrict: Bool) { (self.path, self.isStrict) = (path, isStrict) }

    static func lines(of verdict: TableVerdict) -> [String] {
        verdict.risks.map { "\(verdict.table) is at risk: \($0)" }
    }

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
            let known = Set(risky.flatMap(Self.lines))
            risky = try TableVerdict.all(of: names, merged: merged, in: path).filter { !$0.risks.isEmpty }
            schemaVersion = version
            for line in risky.flatMap(Self.lines) where !known.contains(line) { Console.print(line) }
        }
        if isStrict, !risky.isEmpty { throw Refusal(tables: risky.map { $0.table }) }
    }

    /// Reviews the schema at the next update, because another file may have the same version.
    func fileChanged() { schemaVersion = nil }
}
