import MeshCore

/// Writes the changed rows to the application's tables.
///
/// A table's content is a function of the stored rows and the schema, so it does not depend on the order of arrival.
/// When ``project()`` returns, each changed row is saved, and is in its table, parked, or in a table marked as behind.
final class Projector: DatabasePart {
    /// Makes the tables show the transaction's changed rows.
    func project() throws(TablesError) {
        invariant(!transaction.isDeferred, "tables are written under the write lock")
        if transaction.isRehearsal { return try unshownRows.postponeProjection() }
        while true {
            try batchLog.publish()
            try addRowsOfBehindTables()
            for table in catalog.tables { try KeyChange(from: table, in: parts)?.forwardChanges() }
            // The rest writes the application's tables, which a rehearsal cannot do, so the row limit ends here.
            transaction.rowLimit = nil
            try parking.addParkedRows()
            guard !store.changedRows.isEmpty || idIndex.hasPendingIDs else { return }
            try renumberer.resolveNumberCollisions()
            try renumberer.addChildrenOfRenumberedRows()
            try parking.addParkedRows()
            try renumberer.identifyRenumberedParents()
            try writeChangedRows()
        }
    }

    private func addRowsOfBehindTables() throws(TablesError) {
        var hasCaughtUp = false
        for table in catalog.tables where table.isBehind {
            guard let layout = table.writableLayout else { continue }
            let ids =
                if let known = table.rowsBehind { Optional(known) } else { try scanner.scan(of: table)?.unsettled }
            table.isBehind = false
            let blindLinks = try delayedActions.linksToDeletedParents(from: table)
            let view = store.view(of: table, layout)
            func add(_ row: Row) throws(TablesError) {
                guard try !view.isCurrent(row) else { return }
                if !row.state.isAlive, row.remoteContext == nil {
                    row.remoteContext = try delayedActions.contextOfDeletion(of: row)
                }
                if try delayedActions.showsReference(row, through: blindLinks, view) { parking.noteReturn(of: row) }
                // It may have got children since its renumbering arrived.
                if layout.hasAutomaticIDs, let shown = row.shownKey, try shown != idIndex.key(of: row) {
                    idIndex.noteFormerID(shown[0], of: table)
                }
                store.markChanged(row)
            }
            try store.forEachRow(of: table, among: ids, add)
            try delayedActions.forgetContextsOfDeletions(in: table)
            try idIndex.advanceSequencePastWaitingIDs(of: table, layout)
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
                try parking.noteParkedChildren(
                    of: rows.filter { !$0.state.isAlive && $0.remoteContext != nil }, in: table)
                writers.append(TableWriter(parts, table, layout))
                try writers.last?.prepare(rows)
            } else {
                table.isBehind = true
                for row in rows { try store.save(row) }
                try idIndex.noteWaitingIDs(of: rows, in: table)
                try delayedActions.saveContextsOfDeletions(among: rows, in: table)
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
            try writer.placeRows(after: writers, afterUpdates: runLocalActions)
            try runLocalActions(of: writer)
        }
        if writers.contains(where: { !$0.refused.isEmpty }) {
            for writer in try resolveConflicts(writers) { try runLocalActions(of: writer) }
        }
        try orphanTracker.noteLateChildren(among: rows)
        let changed = store.takeChangedRows { _ in true }
        let merges = try orphanTracker.mergedParents(of: changed)
        let following = Set(merges.map { $0.orphan })
        changes += try (orphanTracker.mistakenParents(of: changed) + parking.missingParentsOfReturnedRows()).filter {
            !following.contains($0.orphan)
        }
        changes += merges
        changes += try orphanTracker.changesForReusedIDs()
        try batchLog.publish()
        // The triggers have noted the writes above, whereas the following ones are local changes.
        try connection.run("DELETE FROM mesh_notes")
        try keyActions.runActionsOnSharedTables(changes)
        try triggerRunner.stopApplying()
        try capture.collectLocalChanges()
        keyActions.forgetMovedOrphans()
    }
}

/// Parking the rows that refer to a parked row, so that parking leaves no orphans in shared tables.
///
/// Constraints are resolved first, among all live rows, and the children of the losers are taken out afterwards.
/// Neither step depends on the other's earlier results, so cycles of references need no special treatment.
extension Projector {
    /// Places the rows that their tables refused at first, and parks those that lose together with their children.
    ///
    /// - Parameter writers: The writers of the tables with changed rows, parents first.
    /// - Returns: These writers, and those of further tables in which children were parked.
    @_optimize(none)
    private func resolveConflicts(_ writers: [TableWriter]) throws(TablesError) -> [TableWriter] {
        // The outcome is found without triggers and undone, so that the triggers only see what really changes.
        let all = try connection.withTrial { () throws(TablesError) in
            for writer in writers { try writer.decide() }
            return try withholdChildren(writers)
        }
        for writer in all.reversed() {
            for (target, reason) in writer.trial.losers { try writer.park(target, reason) }
        }
        for writer in all { try writer.placeWinners() }
        return all
    }

    /// Adds the descendants of the losers to the losers, and returns the writers with those of further tables.
    @_optimize(none)
    private func withholdChildren(_ initial: [TableWriter]) throws(TablesError) -> [TableWriter] {
        var writers = initial
        var pending = writers.map { ($0, $0.trial.losers.map { $0.target }) }
        while let (parent, targets) = pending.popLast() {
            for link in catalog.links where link.parent === parent.table && !targets.isEmpty {
                let (layout, definition) = (link.childLayout, parent.layout.definition)
                let held = definition.condition(on: link.key.parentColumns, comparedAs: link.parentFields)
                var references: [[SQLValue]] = []
                for target in targets {
                    let reference = link.parentFields.map { target.values[$0] }
                    // The row that excludes a parked one may have the value to which children refer.
                    let query = "SELECT 1 FROM \(parent.layout.quotedName) WHERE \(held)"
                    if !reference.contains(.null), try !connection.hasRows(query, reference) {
                        references.append(reference)
                    }
                }
                if references.isEmpty { continue }
                let child = writers.first { $0.table === link.child } ?? TableWriter(parts, link.child, layout)
                if !writers.contains(where: { $0 === child }) { writers.append(child) }
                let found = try keyActions.children(
                    of: references, at: link.parentFields, in: definition, link.key, layout.definition)
                var withheld: [TableView.Target] = []
                for values in found.joined() {
                    let reason = "its row of \(parent.table.name) is parked"
                    if let target = try child.withhold(layout.key(of: values), reason) { withheld.append(target) }
                }
                pending.append((child, withheld))
            }
        }
        return writers
    }
}
