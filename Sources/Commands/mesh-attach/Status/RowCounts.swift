import MeshTables

/// The numbers of rows and values that need a person's attention.
struct RowCounts {
    var conflicts: Int = 0
    /// The conflicts that newer ones have pushed out of the full list.
    var discardedConflicts: Int = 0
    var parkedRows: Int = 0
    var orphans: Int = 0
    /// Says that rows are withheld, and what brings them back; `nil` if none is.
    private(set) var parkingNotice: String?

    init() {}

    /// - Complexity: O(rows) if the database has foreign keys.
    init(_ database: SharedDatabase) throws {
        try countConflicts(in: database)
        let parked = try database.parkedRows
        (self.parkedRows, self.parkingNotice) = (parked.count, Self.parkingNotice(for: parked))
        self.orphans = try database.orphans.count
    }

    /// Updates the numbers of conflicts, which take no time in proportion to the tables.
    mutating func countConflicts(in database: SharedDatabase) throws {
        conflicts = try database.conflictCount
        discardedConflicts = try database.discardedConflictCount
    }

    static func discardNotice(_ count: Int) -> String? {
        guard count > 0 else { return nil }
        return "the list of conflicts was full, and has discarded the oldest \(count); "
            + "\"--dismiss all\" empties it, and --unlisted keeps columns out of it"
    }

    static func parkingNotice(for parked: [(table: String, row: [SQLValue], reason: String)]) -> String? {
        guard !parked.isEmpty else { return nil }
        let tables = Set(parked.map { $0.table }).sorted().joined(separator: ", ")
        let notice = "withheld from \(tables): \(Console.count(parked.count, "parked row")), which --conflicts lists"
        let duplicates = Set(parked.filter { $0.reason.hasSuffix(SharedDatabase.exclusionSuffix) }.map { $0.table })
        guard !duplicates.isEmpty else { return notice }
        return
            "\(notice); \"--merge-duplicates \(duplicates.sorted().joined(separator: ","))\" merges the rows that have "
            + "the same unique value, with their children"
    }

    var summary: String {
        [
            Console.count(conflicts, "conflict"), Console.count(parkedRows, "parked row"),
            Console.count(orphans, "orphan"),
        ]
        .joined(separator: ", ")
    }
}
