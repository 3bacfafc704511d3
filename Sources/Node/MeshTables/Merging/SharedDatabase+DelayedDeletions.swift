import MeshCore

/// Running the actions of foreign keys late, because the parent or the child could not be written at the deletion.
///
/// Its table may have been unshared, paused or in a rebuild, or a migration had yet to add its table or column.
extension SharedDatabase {
    // MARK: - Children that wait

    /// Whether some stored values are not in the application's tables, and may refer to a parent.
    private var hasWaitingValues: Bool {
        hasUnshownRows
            || tables.contains { table in
                table.description.presence != .retired
                    && (table.isBehind && table.writableLayout == nil
                        || table.columns.contains { $0.presence == .awaited })
            }
    }

    /// Records that the application has deleted rows whose children it may not have seen.
    func noteWaitingChildren(of table: Table) throws(TablesError) {
        if try hasRowsSetAside || hasWaitingValues { try set("orphans of \(table.id)", to: 1) }
    }

    func linksToDeletedParents(from table: Table) throws(TablesError) -> [TableLink] {
        var found: [TableLink] = []
        for link in links where link.child === table {
            if try setting("orphans of \(link.parent.id)") != .null { found.append(link) }
        }
        return found
    }

    /// Whether a row is about to show for the first time a reference that a peer has written.
    func showsReference(_ row: Row, through links: [TableLink], _ writer: TableWriter) throws(TablesError) -> Bool {
        guard !links.isEmpty, row.state.isAlive else { return false }
        let changed = try writer.target(of: row).changed
        return links.flatMap { $0.childFields }.contains { index in
            let write =
                writer.layout.key.contains(index)
                ? row.state.insertion : row.state.winner(.value, writer.layout.fields[index].id)
            return changed.contains(index) && write?.rank == .write && write?.version.author != author
        }
    }

    func forgetDeletionsOfParents() throws(TablesError) {
        if !hasWaitingValues, try !hasRowsSetAside { try connection.removeSettings(startingWith: "orphans of ") }
    }

    // MARK: - Deletions that wait

    private func contextPrefix(of table: Table) -> String { "deleted after \(table.id) " }

    private func contextName(of row: Row) -> String { contextPrefix(of: row.table) + "\([row.id.value].digest)" }

    /// Records what the authors of deletions had seen, because the actions only concern the other children.
    func saveContextsOfDeletions(among rows: [Row], in table: Table) throws(TablesError) {
        guard foreignKeys.contains(where: { table.description.names.overlaps(Names($0.parent)) }) else { return }
        for row in rows where !row.state.isAlive && row.shownKey != nil {
            guard let context = row.remoteContext else { continue }
            // A concurrent update of the deleted row must not make its other children seem concurrent.
            let seen = try contextOfDeletion(of: row)?.union(with: context) ?? context
            var writer = WireWriter()
            seen.encode(into: &writer)
            try connection.set(contextName(of: row), to: .blob(Bytes(writer.take())))
        }
    }

    func contextOfDeletion(of row: Row) throws(TablesError) -> SyncProgress? {
        guard case .blob(let bytes) = try connection.setting(contextName(of: row)) else { return nil }
        var reader = WireReader(bytes)
        return try decoded { () throws(WireError) in try SyncProgress(from: &reader) }
    }

    func forgetContextsOfDeletions(in table: Table) throws(TablesError) {
        try connection.removeSettings(startingWith: contextPrefix(of: table))
    }
}
