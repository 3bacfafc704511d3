import MeshCore

/// Remembers the deletions whose foreign key actions must run later, because the parent or child could not be written.
///
/// Its table may have been unshared, paused or in a rebuild, or a migration had yet to add its table or column. The
/// marks are stored, and are removed once every table has caught up.
final class DelayedActions: DatabasePart, UsesClock, UsesCatalog {
    // MARK: - Children that wait

    /// Whether some stored values are not in the application's tables, and may refer to a parent.
    private var hasWaitingValues: Bool {
        catalog.hasUnshownRows
            || catalog.tables.contains { table in
                table.description.presence != .retired
                    && (table.isBehind && table.writableLayout == nil
                        || table.columns.contains { $0.presence == .awaited })
            }
    }

    /// Records that the application has deleted rows whose children it may not have seen.
    func noteWaitingChildren(of table: Table) throws(TablesError) {
        if try file.hasRowsSetAside || hasWaitingValues { try file.set("orphans of \(table.id)", to: 1) }
    }

    func linksToDeletedParents(from table: Table) throws(TablesError) -> [TableLink] {
        var found: [TableLink] = []
        for link in catalog.links where link.child === table {
            if try file.setting("orphans of \(link.parent.id)") != .null { found.append(link) }
        }
        return found
    }

    /// Whether a row is about to show for the first time a reference that a peer has written.
    func showsReference(_ row: Row, through links: [TableLink], _ view: TableView) throws(TablesError) -> Bool {
        guard !links.isEmpty, row.state.isAlive else { return false }
        let changed = try view.target(of: row).changed
        return links.flatMap { $0.childFields }.contains { index in
            let write =
                view.layout.key.contains(index)
                ? row.state.insertion : row.state.winner(.value, view.layout.fields[index].id)
            return changed.contains(index) && write?.rank == .write && write?.version.author != clock.author
        }
    }

    func forgetDeletionsOfParents() throws(TablesError) {
        if !hasWaitingValues, try !file.hasRowsSetAside { try connection.removeSettings(startingWith: "orphans of ") }
    }

    // MARK: - Deletions that wait

    private func contextPrefix(of table: Table) -> String { "deleted after \(table.id) " }

    private func contextName(of row: Row) -> String { contextPrefix(of: row.table) + "\([row.id.value].digest)" }

    /// Records what the authors of deletions had seen, because the actions only concern the other children.
    func saveContextsOfDeletions(among rows: [Row], in table: Table) throws(TablesError) {
        guard catalog.foreignKeys.contains(where: { table.description.names.overlaps(Names($0.parent)) }) else {
            return
        }
        for row in rows where !row.state.isAlive && row.shownKey != nil {
            guard let context = row.remoteContext else { continue }
            // A concurrent update of the deleted row must not make its other children seem concurrent.
            let seen = try contextOfDeletion(of: row)?.union(with: context) ?? context
            try connection.set(contextName(of: row), to: .encoding(seen.encode))
        }
    }

    func contextOfDeletion(of row: Row) throws(TablesError) -> SyncProgress? {
        try connection.setting(contextName(of: row)).decoding(SyncProgress.init(from:))
    }

    func forgetContextsOfDeletions(in table: Table) throws(TablesError) {
        try connection.removeSettings(startingWith: contextPrefix(of: table))
    }
}
