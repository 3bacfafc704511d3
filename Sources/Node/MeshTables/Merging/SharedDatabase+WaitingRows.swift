import MeshCore

/// Sharing a long table for which remote rows have arrived already.
///
/// Those are *set aside* as a snapshot, and the table starts with an empty record. An ordinary first exchange follows,
/// in slices: the capture of the local rows, and then the merge of that snapshot.
extension SharedDatabase {
    /// Exists while the snapshot that is being merged is such a one.
    static let setAsideSetting: String = "set aside"

    struct WaitingRows {
        fileprivate let snapshot: Bytes
        fileprivate var parts: LongValue?
        /// The records of their tables by ID, and the batches that the database had.
        fileprivate let records: [Int64: Bytes]
        fileprivate let progress: SyncProgress
    }

    var hasRowsSetAside: Bool {
        get throws(TablesError) { try connection.setting(Self.setAsideSetting) != .null }
    }

    /// Returns `nil` if no rows wait for the tables, or if one slice can share them.
    @_optimize(none)
    func copyWaitingRows(of requests: [SharedTable]) throws(TablesError) -> WaitingRows? {
        guard worksInSlices else { return nil }
        var waiting = try withCurrentState { () throws(TablesError) -> WaitingRows? in
            var (found, isAnyLong) = ([Table](), false)
            for request in requests where sharedTable(named: request.name) == nil {
                guard try TableDefinition(request.name, connection) != nil else { return nil }
                let query = "SELECT 1 FROM main.\(quoted(request.name)) NOT INDEXED LIMIT 1 OFFSET \(pace.rowCount)"
                if try connection.compilationError(query) == nil, try connection.hasRows(query) { isAnyLong = true }
                for table in tables where table.description.presence == .awaited && !table.wasCaptured {
                    guard table.name.folded == request.name.folded, try hasStoredRows(table) else { continue }
                    found.append(table)
                    if try isLong(table) { isAnyLong = true }
                }
            }
            guard isAnyLong, !found.isEmpty else { return nil }
            let records = storedTables.filter { id, _ in found.contains { $0.id == id } }
            return WaitingRows(
                snapshot: try snapshot(of: parentsFirst(found)), records: records, progress: transaction.progress)
        }
        if let snapshot = waiting?.snapshot { waiting?.parts = try storeParts(of: snapshot) }
        return waiting
    }

    /// Orders tables that have no layout yet by the foreign keys of the application's tables.
    private func parentsFirst(_ unordered: [Table]) -> [Table] {
        var (ordered, visited): ([Table], Set<Int64>) = ([], [])
        func visit(_ table: Table) {
            guard visited.insert(table.id).inserted else { return }
            for key in foreignKeys where key.child == table.name.folded {
                for parent in unordered where parent.name.folded == key.parent { visit(parent) }
            }
            ordered.append(table)
        }
        for table in unordered { visit(table) }
        return ordered
    }

    /// Replaces the stored rows by their snapshot, unless another process has changed them since.
    @_optimize(none)
    func setAside(_ waiting: WaitingRows) throws(TablesError) {
        guard transaction.progress.without(author) == waiting.progress.without(author),
            waiting.records.allSatisfy({ table($0.key)?.encoded == $0.value })
        else { return }
        for table in tables where waiting.records[table.id] != nil {
            let empty = addTable(table.description)
            empty.isBehind = true
            try noteWaitingID(try highestWaitingID(of: table), in: empty)
            table.description.names.takeTokens()
            try retire(table, keepsRows: true)
        }
        try storeForMerge(try name(ifWhole: waiting.parts) ?? .blob(waiting.snapshot), [.null, .null])
        try connection.set(Self.setAsideSetting, to: 1)
    }

    /// Returns the rows that were set aside and whose parent the application has deleted without seeing them.
    ///
    /// Peers take that deletion to have seen them, so this database must run the actions of the foreign keys.
    func missedChildren(among changes: Changes) throws(TablesError) -> [Row.Reference: Row] {
        guard try hasRowsSetAside else { return [:] }
        var children: [Row.Reference: Row] = [:]
        let mappings = try mappings(for: changes)
        for (id, mapping) in mappings {
            let links = try linksToDeletedParents(from: mapping.table)
            guard !links.isEmpty, let layout = mapping.table.writableLayout else { continue }
            let writer = TableWriter(self, mapping.table, layout)
            for change in changes.rows where change.table == id {
                let row = try row(change.id, of: mapping.table)
                row.state.join(mapping.local(change.entries))
                for link in links where row.state.isAlive {
                    let isArriving = mappings.values.contains { $0.table === link.parent }
                    guard try hasLostParent(row, link, writer, isArriving: isArriving) else { continue }
                    children[Row.Reference(table: id, id: change.id)] = row
                }
            }
        }
        return children
    }

    /// - Parameter isArriving: Whether the parent's table was set aside too, so that a missing row may yet come. Its
    ///   remote deletions come last, so those that it has are the application's.
    private func hasLostParent(_ row: Row, _ link: TableLink, _ writer: TableWriter, isArriving: Bool)
        throws(TablesError) -> Bool
    {
        let target = try writer.target(of: row)
        let reference = link.childFields.map { target.values[$0] }
        guard let parent = link.parent.layout, !reference.contains(.null),
            link.childFields.contains(where: target.changed.contains),
            isArriving ? true : try showsReference(row, through: [link], writer)
        else { return false }
        if link.parentFields == parent.key {
            let meant = try self.row(try identity(ofParentOf: row, reference, link, writer.layout), of: link.parent)
            if !meant.state.isAlive, !isArriving || meant.state.has(.deletion, Entry.wholeRow) { return true }
        }
        let query =
            "SELECT 1 FROM \(parent.quotedName) WHERE \(link.parentFields.map { parent.fields[$0].name }.condition)"
        return isArriving ? false : try !connection.hasRows(query, reference)
    }
}
