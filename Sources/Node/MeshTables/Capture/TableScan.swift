import MeshCore

/// Which rows of a long table need attention after a migration, found out without the write lock.
///
/// A transaction that would have to visit every row asks for a scan, and is rolled back. Its next attempt visits only
/// the rows that the scan or a note names. A scan decides nothing and is never stored, so it can be abandoned.
final class TableScan {
    /// What must be unchanged for the result to hold.
    struct Basis: Equatable {
        let schema: UInt64
        /// Changes when any process has followed the migration.
        let revision: SQLValue
        let journalMark: UInt64
    }

    /// The table as the attempt that was rolled back has seen it.
    let table: Table
    let layout: TableLayout
    /// `nil` if the table is not compared, because triggers have noted all its changes.
    let migration: Migration?
    var basis: Basis?
    /// The number and time of the last note, which a restore would remove.
    var lastNote: [SQLValue]?

    /// The stored rows that may differ from the table, or whose state may differ from what the table shows.
    var unsettled: Set<EncodedKey> = []
    /// The stored rows that refer to an automatic id without its origin.
    private(set) var withBareReferences: Set<EncodedKey> = []
    /// The keys of the table that no stored row has.
    private(set) var unstoredKeys: Set<EncodedKey> = []
    /// The automatic ids that the table last held, from the highest down.
    var shownIDs: [Int64] = []
    /// How many rows the table last held, with those that are not shared because their key has a NULL.
    private(set) var rowCount: Int64 = 0
    let holders: UniqueValueHolders

    init(_ table: Table, _ layout: TableLayout, after migration: Migration?) {
        (self.table, self.layout, self.migration) = (table, layout, migration)
        self.holders = UniqueValueHolders(layout)
    }

    /// Whether a later attempt has understood the table in the same way.
    func fits(_ other: TableLayout, after later: Migration?) -> Bool {
        guard other.definition.name == layout.definition.name, other.fields == layout.fields else { return false }
        guard let later else { return true }
        return migration?.newColumns.keys == later.newColumns.keys
            && migration?.convertedColumns == later.convertedColumns
    }

    /// Takes all keys of the table, before any stored row is visited.
    func start(keys: [EncodedKey], nullKeyCount: Int64) { (unstoredKeys, rowCount) = (Set(keys), nullKeyCount) }

    func visit(_ row: Row, _ view: TableView) throws(TablesError) {
        if try hasBareReference(row) { withBareReferences.insert(row.id) }
        if let migration, let key = row.shownKey {
            unstoredKeys.remove(EncodedKey(key))
            rowCount += 1
            if layout.hasAutomaticIDs, let id = key[0].integer { shownIDs.append(id) }
            if try !isUnchanged(row, at: key, by: migration, in: view.store) { unsettled.insert(row.id) }
            for (id, fill) in migration.newColumns { row[shown: id] = .some(fill.frequent) }
            holders.add(row, layout)
        }
        if try !view.isCurrent(row) { unsettled.insert(row.id) }
    }

    /// Whether a row has kept its values, and has in each new column the most frequent one and no rival of it.
    private func isUnchanged(
        _ row: Row, at key: [SQLValue], by migration: Migration, in store: RowStore
    ) throws(TablesError) -> Bool {
        guard let values = try store.connection.row(key, layout) else { return false }
        for index in layout.cells {
            let (field, value) = (layout.fields[index], values[index])
            if let fill = migration.newColumns[field.id] {
                let isPlain = table.records[field.id].dropTime == .zero && (field.idSource == nil || value == .null)
                guard value == fill.frequent, row[shown: field.id] == .none,
                    row.state[field.id].allSatisfy({ isPlain && $0.kind == .value && $0.value == value && $0.tag == 0 })
                else { return false }
            } else if row[shown: field.id] ?? .null != value {
                return false
            } else if migration.convertedColumns.contains(field.id),
                try store.value(of: field.id, rule: field.rule, in: row.state) ?? .null != value
            {
                return false
            }
        }
        return true
    }

    private func hasBareReference(_ row: Row) throws(TablesError) -> Bool {
        for index in layout.cells where layout.fields[index].idSource != nil {
            let entries = row.state[layout.fields[index].id]
            if entries.contains(where: { $0.tag == 0 && $0.value.referencedID != nil }) { return true }
        }
        guard !layout.hasAutomaticIDs, layout.hasIDsInKey else { return false }
        return try zip(layout.key, row.keyParts).contains { layout.fields[$0].idSource != nil && $1.origin == 0 }
    }
}
