import MeshCore

/// Writing changed rows to the application's tables.
///
/// A table's content is a function of the stored rows and the schema, so it does not depend on the order of arrival.
extension SharedDatabase {
    /// Makes the tables show the transaction's changed rows.
    func project() throws(TablesError) {
        if transaction.isRehearsal { return try postponeProjection() }
        while true {
            try publish()
            try addRowsOfBehindTables()
            for table in tables { try KeyChange(from: table, in: self)?.forwardChanges() }
            // A rehearsal would save nothing of the rest.
            transaction.rowLimit = nil
            try addParkedRows()
            guard
                !transaction.changedRows.isEmpty || !transaction.formerNumbers.isEmpty || !transaction.reusedIDs.isEmpty
            else { return }
            try resolveNumberCollisions()
            try addChildrenOfRenumberedRows()
            try addParkedRows()
            try identifyRenumberedParents()
            try writeChangedRows()
        }
    }

    private func addRowsOfBehindTables() throws(TablesError) {
        var hasCaughtUp = false
        for table in tables where table.isBehind {
            guard let layout = table.writableLayout else { continue }
            let ids = if let known = table.rowsBehind { Optional(known) } else { try scan(of: table)?.unsettled }
            table.isBehind = false
            let blindLinks = try linksToDeletedParents(from: table)
            let writer = TableWriter(self, table, layout)
            func add(_ row: Row) throws(TablesError) {
                guard try !writer.isCurrent(row) else { return }
                if !row.state.isAlive, row.remoteContext == nil { row.remoteContext = try contextOfDeletion(of: row) }
                if try showsReference(row, through: blindLinks, writer) { transaction.returnedRows.append(row) }
                // It may have got children since its renumbering arrived.
                if layout.hasAutomaticIDs, let shown = row.shownKey, try shown != key(of: row) {
                    transaction.formerNumbers.append((table, shown[0]))
                }
                transaction.markChanged(row)
            }
            if let ids { for row in try rows(ids, of: table) { try add(row) } } else { try forEachRow(of: table, add) }
            try forgetContextsOfDeletions(in: table)
            try advanceSequencePastWaitingIDs(of: table, layout)
            hasCaughtUp = true
        }
        if hasCaughtUp { try forgetDeletionsOfParents() }
    }

    private func writeChangedRows() throws(TablesError) {
        let rows = Dictionary(grouping: transaction.changedRows) { $0.table.id }
        var writers: [TableWriter] = []
        for table in tablesFromParents {
            guard let rows = rows[table.id] else { continue }
            if let layout = table.writableLayout {
                try noteParkedChildren(of: rows.filter { !$0.state.isAlive && $0.remoteContext != nil }, in: table)
                writers.append(TableWriter(self, table, layout))
                try writers.last?.prepare(rows)
            } else {
                table.isBehind = true
                for row in rows { try save(row) }
                try noteWaitingIDs(of: rows, in: table)
                try saveContextsOfDeletions(among: rows, in: table)
            }
        }
        try startApplying()
        var changes: [ParentChange] = []
        for writer in writers {
            try writer.deleteRows()
            changes += try runActionsOnLocalTables(writer.takeParentChanges())
        }
        for writer in writers {
            try writer.placeRows(after: writers) { () throws(TablesError) in
                changes += try runActionsOnLocalTables(writer.takeParentChanges())
            }
            changes += try runActionsOnLocalTables(writer.takeParentChanges())
        }
        if writers.contains(where: { !$0.refused.isEmpty }) {
            for writer in try resolveConflicts(writers) {
                changes += try runActionsOnLocalTables(writer.takeParentChanges())
            }
        }
        try noteLateChildren(among: rows)
        let changed = transaction.takeChangedRows { _ in true }
        let merges = try mergedParents(of: changed)
        let following = Set(merges.map { $0.orphan })
        changes += try (mistakenParents(of: changed) + missingParentsOfReturnedRows()).filter {
            !following.contains($0.orphan)
        }
        changes += merges
        changes += try takeReusedIDs()
        try publish()
        // The triggers have noted the writes above, whereas the following ones are local changes.
        try connection.run("DELETE FROM mesh_notes")
        try runActionsOnSharedTables(changes)
        try stopApplying()
        try collectLocalChanges()
        transaction.movedOrphans = [:]
    }
}
