/// What the comparisons with one peer have found.
struct VerificationRecord {
    /// The Unix time at which all tables that both databases share were last found equal.
    var equalTime: UInt64?
    /// The tables that still differed after their repair.
    var differentTables: [String] = []
}
