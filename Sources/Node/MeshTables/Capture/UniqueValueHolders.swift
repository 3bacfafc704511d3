import MeshCore

/// An index in memory from the unique values of a table to the keys of their rows.
///
/// `OR REPLACE` deletes rows without firing a trigger, and the row count only says how many. This index says which, so
/// that the table need not be compared. It is a mere hint, and may be out of date.
final class UniqueValueHolders {
    private var keys: [UInt64: EncodedKey] = [:]
    /// The keys of the rows that have had the same unique values as another.
    private(set) var rivals: Set<EncodedKey> = []
    private let indexCount: Int

    init(_ layout: TableLayout) { indexCount = layout.definition.uniqueIndices.count }

    func add(_ row: Row, _ layout: TableLayout) {
        guard let shownKey = row.shownKey, case let key = EncodedKey(shownKey) else { return }
        for (number, index) in layout.definition.uniqueIndices.enumerated() {
            let values: [SQLValue] = index.parts.map { part in
                let value = layout.key.firstIndex(of: part.column).map { shownKey[$0] }
                return part.collation.normalized(value ?? row[shown: layout.fields[part.column].id] ?? .null)
            }
            guard !values.isEmpty, !values.contains(.null) else { continue }
            if let rival = keys.updateValue(key, forKey: (values + [SQLValue(number)]).digest), rival != key {
                rivals.formUnion([rival, key])
            }
        }
    }

    /// Also empties the index once most of its values are no longer in use.
    func forgetRivals(rowCount: Int64) {
        rivals = []
        if keys.count > 2 * indexCount * Int(rowCount) { keys = [:] }
    }
}
