/// What the comparisons with one peer have found.
struct VerificationRecord {
    /// The Unix time at which all shared tables of this database were last found equal.
    var equalTime: UInt64?
    /// The tables that still differed after their repair.
    var differentTables: [String] = []
    /// The tables that the last comparison left out, with the reasons.
    var uncomparedTables: [(name: String, reason: String)] = []
    /// Whether the last comparison covered every shared table, and at least one, and found them all equal.
    var isEqual: Bool = false
    /// The tables that were found equal.
    var equalTables: Set<String> = []
}
