/// Something in a schema that concurrent writes on two machines can break.
package struct SchemaWarning: Hashable, Sendable {
    package enum Cause: CaseIterable, Sendable {
        case automaticID, undeclaredReference, generatedReference, compositeReference, unsharedParent, localParent
        case uniqueValue, keyCollation, constraintOnColumns, constraintOnMerge, triggerValue, triggerRule, nullKey
        case selfReference, position, total, unsharedChild, localTable

        /// Whether `--strict` refuses a table for it; it never does for the hints, with which released commands worked.
        package var isRisk: Bool { ![.selfReference, .position, .total, .unsharedChild, .localTable].contains(self) }
    }

    package let cause: Cause
    /// The shared table that is affected.
    package let table: String
    /// Where the cause is, such as `tags.name`.
    package let place: String
}
