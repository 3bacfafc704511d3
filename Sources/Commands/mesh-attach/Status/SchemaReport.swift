import MeshTables

/// The text of the warnings about a schema, grouped by their cause.
enum SchemaReport {
    private static let oneWriter: String =
        "use one writer: \"mesh attach --writer\" on one machine, and \"--follow\" on the others"

    /// What the dry run has looked at, and what it cannot know.
    static let scope: [String] = [
        "checked: primary keys, unique and CHECK constraints, foreign keys, triggers, and the names of columns",
        "not checked: rules that only your application enforces, and values that it computes from what it has read",
    ]

    /// Returns each cause once, followed by its places and its remedy.
    static func lines(of warnings: [SchemaWarning]) -> [String] {
        var lines: [String] = []
        var needingOneWriter: Set<String> = []
        for cause in SchemaWarning.Cause.allCases {
            let found = warnings.filter { $0.cause == cause }
            guard !found.isEmpty else { continue }
            lines.append("\(cause.isRisk ? "risk" : "hint"): \(cause.effect)")
            lines.append("  in: \(Set(found.map { $0.place }).sorted().joined(separator: ", "))")
            lines.append("  remedy: \(cause.remedy)")
            if cause.needsOneWriter { needingOneWriter.formUnion(found.map { $0.table }) }
        }
        guard !needingOneWriter.isEmpty else { return lines }
        let tables = needingOneWriter.sorted().joined(separator: ", ")
        return lines + ["if you cannot apply these remedies to \(tables), \(oneWriter)"]
    }
}

extension SchemaWarning.Cause {
    fileprivate var effect: String {
        switch self {
        case .automaticID: "if two machines choose the same id, rows get new ids, and only declared foreign keys follow"
        case .undeclaredReference:
            "a reference without REFERENCES does not follow a new id, and nothing reports the deletion of its row"
        case .generatedReference:
            "a generated reference does not follow a new id, and its action misses a concurrently written row"
        case .compositeReference:
            "if two machines change different columns of a reference, it may refer to no row or to another"
        case .unsharedParent: "a reference to an unshared table may mean another row, or none, on another machine"
        case .localParent:
            "a reference to a table that each machine's migrations fill may mean another row on another machine"
        case .uniqueValue: "if two machines write the same unique value, one row is parked together with its children"
        case .keyCollation: "if two machines write keys that are equal only under NOCASE or RTRIM, one row is parked"
        case .constraintOnColumns:
            "if changes of different columns on two machines together violate a constraint, the row is parked"
        case .constraintOnMerge: "if a merged value violates its constraint, the row is parked"
        case .triggerValue:
            "a trigger computes a column from the values on one machine, so it is wrong after concurrent writes"
        case .triggerRule: "a trigger sees only the writes of one machine, so concurrent ones can break its rule"
        case .nullKey: "rows with NULL in their key are not shared"
        case .selfReference:
            "a table refers to itself, so moves on two machines can form a cycle, which nothing reports"
        case .position:
            "a number looks like a position, so two machines can give it to different items, or edit the wrong one"
        case .total: "a number looks like a total, so of two concurrent changes only one counts"
        case .unsharedChild:
            "a child table is not shared, so its rows stay on this machine, but remote deletions reach them"
        case .localTable:
            "each machine's migrations fill this table, so sharing it can skip migrations or duplicate rows"
        }
    }

    fileprivate var remedy: String {
        switch self {
        case .automaticID: "use random keys, or INT PRIMARY KEY if your application chooses them"
        case .undeclaredReference: "if the column is a reference, declare it with REFERENCES"
        case .generatedReference: "make it an ordinary column"
        case .compositeReference: "refer to the parent by one column"
        case .unsharedParent: "share the parent table too"
        case .localParent:
            "leave the parent unshared; share the referring table only if the parent's ids are equal everywhere"
        case .uniqueValue:
            "run --merge-duplicates when that happens, derive the primary key from the value, or drop UNIQUE"
        case .keyCollation: "store the key in one form, and remove its collation"
        case .constraintOnColumns: "keep these values in one column, or drop the constraint"
        case .constraintOnMerge: "drop the constraint"
        case .triggerValue: "name it in --counters if it is a sum, or compute it in a view"
        case .triggerRule: "express the rule in keys and foreign keys, or drop the trigger"
        case .nullKey: "declare the key NOT NULL"
        case .selfReference: "never change the parent of an existing row, or detect cycles in your application"
        case .position: "identify items by random keys, and sort them by a value that need not be unique or consecutive"
        case .total: "name it in --counters if changes add up, or compute it from rows"
        case .unsharedChild: "add it to --tables unless it is meant to be local"
        case .localTable: "remove it from --tables"
        }
    }

    /// Whether no merge can be right, so that only the remedy or a single writer helps.
    fileprivate var needsOneWriter: Bool {
        switch self {
        case .undeclaredReference, .generatedReference, .compositeReference, .localParent, .constraintOnColumns,
            .constraintOnMerge, .triggerValue, .triggerRule, .selfReference, .position, .total:
            true
        case .automaticID, .unsharedParent, .uniqueValue, .keyCollation, .nullKey, .unsharedChild, .localTable: false
        }
    }
}
