import MeshCore

/// Remembers the deletions whose foreign key actions must run later, because the application had not seen a child.
///
/// A migration may have yet to add its table or column. The marks are removed once every table has caught up.
final class DelayedActions: DatabasePart, UsesClock, UsesCatalog {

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
        if hasWaitingValues { try file.set("orphans of \(table.id)", to: 1) }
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
        if !hasWaitingValues { try connection.removeSettings(startingWith: "orphans of ") }
    }

}
