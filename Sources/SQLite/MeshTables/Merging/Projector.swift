import MeshCore

/// Writes the changed rows to the application's tables.
///
/// A table's content is a function of the stored rows and the schema, so it does not depend on the order of arrival.
/// When ``project()`` returns, each changed row is saved, and is in its table, parked, or in a table marked as behind.
final class Projector: DatabasePart, UsesBatchLog, UsesCatalog, UsesStore, UsesParking, UsesLateChildren,
    UsesDelayedActions, UsesTriggerRunner, UsesKeyActions, UsesCapture, UsesUnshownRows
{
    /// Makes the tables show the transaction's changed rows.
    func project() throws(TablesError) {
        invariant(!transaction.isDeferred, "tables are written under the write lock")
        if transaction.isRehearsal { return try unshownRows.postponeProjection() }
        while true {
            try batchLog.publish()
            try addRowsOfBehindTables()
            // The rest writes the application's tables, which a rehearsal cannot do, so the row limit ends here.
            transaction.rowLimit = nil
            try parking.addParkedRows()
            guard !store.changedRows.isEmpty else { return }
            try writeChangedRows()
        }
    }

    private func addRowsOfBehindTables() throws(TablesError) {
        var hasCaughtUp = false
        for table in catalog.tables where table.isBehind {
            guard let layout = table.writableLayout else { continue }
            let ids = table.rowsBehind
            table.isBehind = false
            let blindLinks = try delayedActions.linksToDeletedParents(from: table)
            let view = store.view(of: table, layout)
            func add(_ row: Row) throws(TablesError) {
                guard try !view.isCurrent(row) else { return }
                if try delayedActions.showsReference(row, through: blindLinks, view) { parking.noteReturn(of: row) }
                store.markChanged(row)
            }
            try store.forEachRow(of: table, among: ids, add)
            hasCaughtUp = true
        }
        if hasCaughtUp { try delayedActions.forgetDeletionsOfParents() }
    }

    private func writeChangedRows() throws(TablesError) {
        let rows = Dictionary(grouping: store.changedRows) { $0.table.id }
        var writers: [TableWriter] = []
        for table in catalog.tablesFromParents {
            guard let rows = rows[table.id] else { continue }
            if let layout = table.writableLayout {
                writers.append(TableWriter(of: table, layout, for: self))
                try writers.last?.prepare(rows)
            } else {
                table.isBehind = true
                for row in rows { try store.save(row) }
            }
        }
        try triggerRunner.startApplying()
        var changes: [ParentChange] = []
        func runLocalActions(of writer: TableWriter) throws(TablesError) {
            changes += try keyActions.runActionsOnLocalTables(exchange(&writer.parentChanges, with: []))
        }
        for writer in writers {
            try writer.deleteRows()
            try runLocalActions(of: writer)
        }
        for writer in writers {
            try writer.placeRows(afterUpdates: runLocalActions)
            try runLocalActions(of: writer)
        }
        try lateChildren.note(among: rows)
        store.takeChangedRows()
        changes += parking.missingParentsOfReturnedRows()
        try batchLog.publish()
        // The triggers have noted the writes above, whereas the following ones are local changes.
        try connection.run("DELETE FROM mesh_notes")
        try keyActions.runActionsOnSharedTables(changes)
        try triggerRunner.stopApplying()
        try capture.collectLocalChanges()
    }
}
