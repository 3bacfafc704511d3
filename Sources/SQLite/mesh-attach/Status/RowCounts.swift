import MeshTables

/// The numbers of rows and values that need a person's attention.
struct RowCounts {
    var conflicts: Int = 0
    var parkedRows: Int = 0
    var orphans: Int = 0
    /// Says that rows are withheld; `nil` if none is.
    private(set) var parkingNotice: String?

    init() {}

    /// - Complexity: O(rows) if the database has foreign keys.
    init(_ database: SharedDatabase) throws {
        self.conflicts = try database.conflictCount
        let parked = try database.parkedRows
        (self.parkedRows, self.parkingNotice) = (parked.count, Self.parkingNotice(for: parked))
        self.orphans = try database.orphans.count
    }

    static func parkingNotice(for parked: [(table: String, row: [SQLValue], reason: String)]) -> String? {
        guard !parked.isEmpty else { return nil }
        let tables = Set(parked.map { $0.table }).sorted().joined(separator: ", ")
        return "withheld from \(tables): \(Console.count(parked.count, "parked row")), which --conflicts lists"
    }

    var summary: String {
        [
            Console.count(conflicts, "conflict"), Console.count(parkedRows, "parked row"),
            Console.count(orphans, "orphan"),
        ]
        .joined(separator: ", ")
    }
}
