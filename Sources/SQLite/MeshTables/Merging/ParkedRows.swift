import MeshCore

/// The live rows that a constraint keeps out of their table, which `mesh_parked` lists with the reasons.
///
/// A parked row keeps merging. It is tried again whenever its table, or one that a foreign key connects to it, changes.
/// Only a transaction with the write lock parks or returns a row; ``TableWriter`` decides which.
final class ParkedRows: DatabasePart, UsesCatalog, UsesStore {
    /// The rows that have just entered their table, and whose parents may have been deleted while they were absent.
    private(set) var returnedRows: [Row] = []

    override func resetForTransaction() { returnedRows = [] }

    func noteReturn(of row: Row) { returnedRows.append(row) }

    var hasParkedRows: Bool { get throws(TablesError) { try connection.hasRows("SELECT 1 FROM mesh_parked LIMIT 1") } }

    /// Returns the identities of the parked rows of a table.
    func identities(in table: Table) throws(TablesError) -> [EncodedKey] {
        try connection.all("SELECT k FROM mesh_parked WHERE t = ?", [table.sqlID]).map { EncodedKey($0[0]) }
    }

    func contains(_ row: Row) throws(TablesError) -> Bool {
        try connection.hasRows("SELECT 1 FROM mesh_parked WHERE t = ? AND k = ?", [row.table.sqlID, row.id.value])
    }

    func reasons(in table: Table) throws(TablesError) -> [EncodedKey: String] {
        let found = try connection.all("SELECT k, reason FROM mesh_parked WHERE t = ?", [table.sqlID])
        return Dictionary(found.map { (EncodedKey($0[0]), $0[1].string ?? "") }) { first, _ in first }
    }

    /// Records why a row is parked, or with `nil` that it no longer is.
    func setReason(_ reason: String?, for row: Row) throws(TablesError) {
        invariant(!transaction.isDeferred, "rows are parked and returned under the write lock")
        let key = [row.table.sqlID, row.id.value]
        guard let reason else { return try connection.run("DELETE FROM mesh_parked WHERE t = ? AND k = ?", key) }
        invariant(row.shownKey == nil, "a parked row is not in its table")
        try connection.run("INSERT OR REPLACE INTO mesh_parked VALUES (?, ?, ?)", key + [SQLValue(reason)])
    }

    /// Returns the values that each parked row would have in its table.
    func allParkedRows() throws(TablesError) -> [(table: String, row: [SQLValue], reason: String)] {
        var rows: [(table: String, row: [SQLValue], reason: String)] = []
        for found in try connection.all("SELECT t, k, reason FROM mesh_parked") {
            guard let table = catalog.table(found[0].integer ?? 0), let layout = table.layout else { continue }
            let target = try store.view(of: table, layout).target(
                of: try store.row(EncodedKey(found[1]), of: table))
            rows.append((table.name, target.values, found[2].string ?? ""))
        }
        return rows
    }

    /// Marks the parked rows as changed whose tables are touched, or are connected to such a table by foreign keys.
    func addParkedRows() throws(TablesError) {
        var (touched, last): (Set<Int64>, Table?) = (transaction.touchedTables, nil)
        transaction.touchedTables = []
        for row in store.changedRows where row.table !== last {
            last = row.table
            touched.insert(row.table.id)
        }
        guard !touched.isEmpty, try hasParkedRows else { return }
        while let link = catalog.links.first(where: { touched.contains($0.parent.id) != touched.contains($0.child.id) })
        {
            touched.formUnion([link.parent.id, link.child.id])
        }
        for table in catalog.tables where touched.contains(table.id) && table.writableLayout != nil {
            for id in try identities(in: table) {
                store.markChanged(try store.row(id, of: table))
            }
        }
    }

    /// Returns a deletion for each parent that has gone while its child was parked, and so out of reach of the action.
    func missingParentsOfReturnedRows() -> [ParentChange] {
        defer { returnedRows = [] }
        // A change has no effect if the parent exists.
        return returnedRows.flatMap { row in
            catalog.links.filter { $0.child === row.table }.compactMap { link in
                link.shownReference(of: row).map { link.deletion(of: $0, concerning: row) }
            }
        }
    }
}
