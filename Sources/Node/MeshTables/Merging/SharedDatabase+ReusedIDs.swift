import MeshCore

/// Remembering the ids that concurrent changes have left without a row, and acting when SQLite chooses one again.
extension SharedDatabase {
    /// Returns what an orphan refers to instead of an id that another row has taken: an id that no row has.
    ///
    /// It is exact as a floating-point number. A `CHECK` constraint may accept only one `sign`.
    func placeholder(for id: Int64, in table: String, column: String, sign: Int64 = 1) throws(TablesError) -> SQLValue {
        var value = sign * (8 * Self.placeholderCount + Int64(id.magnitude % UInt64(Self.placeholderCount)))
        let query = "SELECT 1 FROM main.\(quoted(table)) WHERE \([column].condition)"
        while try connection.hasRows(query, [.integer(value)]) { value += sign }
        return .integer(value)
    }

    /// Returns what unshared tables refer to while a row is parked, which differs for rows that have had the same id.
    static func placeholder(forParked row: Row) -> SQLValue {
        .integer(7 * placeholderCount + Int64([row.id.value].digest % UInt64(placeholderCount)))
    }

    private static let placeholderCount: Int64 = 1_000_000_000_000_000

    /// Records that rows refer to an id whose row is deleted.
    ///
    /// - Parameter isShared: Whether those rows are in a shared table.
    func noteMissingID(_ id: SQLValue, origin: UInt64, of table: Table, isShared: Bool) throws(TablesError) {
        try connection.set(name(of: id, table, isShared: isShared), to: SQLValue(unsigned: origin))
        transaction.missingIDs = nil
    }

    func isMissingID(_ id: SQLValue, of table: Table, isShared: Bool = true) throws(TablesError) -> Bool {
        if transaction.missingIDs == nil {
            let names = try connection.all("SELECT name FROM mesh_state WHERE name GLOB 'missing *'")
            transaction.missingIDs = Set(names.compactMap { $0[0].string })
        }
        guard let names = transaction.missingIDs, !names.isEmpty else { return false }
        return names.contains(name(of: id, table, isShared: isShared))
    }

    /// Records that a row has taken an automatic id, if orphans refer to it.
    func noteTakenID(_ id: SQLValue, of table: Table) throws(TablesError) {
        if try !isMissingID(id, of: table), try !isMissingID(id, of: table, isShared: false) { return }
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        transaction.reusedIDs.append((table, id))
    }

    /// Returns the changes that keep shared orphans from the rows that have taken their ids, and lists unshared ones.
    @_optimize(none)
    func takeReusedIDs() throws(TablesError) -> [ParentChange] {
        defer { transaction.reusedIDs = [] }
        var changes: [ParentChange] = []
        for (table, id) in transaction.reusedIDs {
            // An application that chooses the id gives the orphans a parent on purpose.
            guard let layout = table.layout, let row = try shownRow([id], of: table),
                let origin = try row.id.parts(count: 1).origins.first
            else { continue }
            if try isMissingID(id, of: table) {
                let values = TableWriter(self, table, layout).shownValues(of: row)
                var change = ParentChange(layout.definition, old: values, new: nil, context: nil)
                (change.isArrival, change.isLocal, change.origin) = (true, true, origin)
                changes.append(change)
            }
            let former = try connection.setting(name(of: id, table, isShared: false))
            if former != .null, former.unsigned != origin { try listUnsharedChildren(of: row, id: id, layout) }
            for isShared in [true, false] { try connection.remove(name(of: id, table, isShared: isShared)) }
        }
        if !transaction.reusedIDs.isEmpty { transaction.missingIDs = nil }
        return changes
    }

    /// Lists the references of unshared tables, which do not say which of the rows with an id they mean.
    private func listUnsharedChildren(of row: Row, id: SQLValue, _ layout: TableLayout) throws(TablesError) {
        let columns = layout.definition.keyNames.map { $0.folded }
        for key in foreignKeys where key.parent == row.table.name.folded && key.parentColumns == columns {
            let query = "SELECT 1 FROM main.\(quoted(key.child)) WHERE \(key.childColumns.condition) LIMIT 1"
            guard sharedTable(named: key.child) == nil, try connection.hasRows(query, [id]) else { continue }
            let explanation = "rows of \(key.child) that refer to it may mean a deleted row that had its id"
            try recordConflict(row, explanation: explanation)
        }
    }

    private func name(of id: SQLValue, _ table: Table, isShared: Bool) -> String {
        "missing \(table.id) \(id.referencedID ?? id)\(isShared ? "" : " unshared")"
    }
}
