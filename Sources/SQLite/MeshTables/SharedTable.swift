/// A table to share, and the merge rules of its columns.
///
/// All replicas must use the same rules. Columns without a rule are last-writer-wins.
public struct SharedTable: Hashable, Sendable, ExpressibleByStringLiteral {
    public var name: String
    /// Counter columns, whose concurrent changes are added up.
    public var counters: [String]
    /// Set columns, which hold a JSON array in which an addition wins over a concurrent removal.
    public var sets: [String]
    /// Columns with a custom rule: an SQL expression that merges two concurrent values.
    ///
    /// For example, `["best": "max(a, b)"]` keeps the highest score. `a` was written before `b` according to their
    /// authors' clocks, and more than two values are merged starting with the earliest. Any expression that depends
    /// only on `a` and `b` therefore gives the same result on all replicas.
    public var merges: [String: String]
    /// Whether rows can only be inserted, and never updated or deleted.
    public var isAppendOnly: Bool
    /// Columns whose losing values are not worth listing as conflicts, such as the time of the last change.
    ///
    /// Unlike the merge rules, these may differ between replicas, and each ``SharedDatabase/share(_:)`` sets them anew.
    public var unlistedColumns: [String] = []

    public init(
        _ name: String, counters: [String] = [], sets: [String] = [], merges: [String: String] = [:],
        isAppendOnly: Bool = false
    ) {
        self.name = name
        self.counters = counters
        self.sets = sets
        self.merges = merges
        self.isAppendOnly = isAppendOnly
    }

    /// Creates a table whose columns are all last-writer-wins.
    public init(stringLiteral value: String) { self.init(value) }

    func rule(of column: String) -> MergeRule {
        let name = column.folded
        if counters.contains(where: { $0.folded == name }) { return .counter }
        if sets.contains(where: { $0.folded == name }) { return .set }
        return merges.first { $0.key.folded == name }.map { .custom($0.value) } ?? .lastWriterWins
    }
}
