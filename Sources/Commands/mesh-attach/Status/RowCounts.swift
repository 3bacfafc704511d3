import MeshTables

/// The numbers of rows and values that need a person's attention.
struct RowCounts {
    var conflicts: Int = 0
    var parkedRows: Int = 0
    var orphans: Int = 0

    init() {}

    /// - Complexity: O(rows) if the database has foreign keys.
    init(_ database: SharedDatabase) throws {
        self.conflicts = try database.conflicts.count
        self.parkedRows = try database.parkedRows.count
        self.orphans = try database.orphans.count
    }

    var summary: String {
        [
            Console.count(conflicts, "conflict"), Console.count(parkedRows, "parked row"),
            Console.count(orphans, "orphan"),
        ]
        .joined(separator: ", ")
    }
}
