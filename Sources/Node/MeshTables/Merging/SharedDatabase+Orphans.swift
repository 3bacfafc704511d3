import MeshCore

/// Keeping an orphan from getting a row as its parent that merely has the id of the one that its author meant.
extension SharedDatabase {
    /// Returns a change for each id by which a changed row has come to refer to the wrong parent.
    ///
    /// This covers an orphan that arrives after that row, and one that follows the renumbering of its deleted parent.
    func mistakenParents(of rows: [Row]) throws(TablesError) -> [ParentChange] {
        var changes: [ParentChange] = []
        let returned = Set(transaction.returnedRows.map { $0.reference })
        var deletions: [Row.Reference: SyncProgress] = [:]
        for row in rows where !row.state.isAlive { deletions[row.reference] = row.remoteContext }
        for row in rows {
            guard row.shownKey != nil, let layout = row.table.layout else { continue }
            for index in layout.fields.indices {
                guard let id = layout.fields[index].idSource, !layout.hasAutomaticIDs || index != layout.key[0],
                    let table = table(id), let parentLayout = table.layout,
                    let (parent, meant) = try mistakenParent(
                        of: row, at: index, layout, in: table, hasReturned: returned.contains(row.reference),
                        deletions: deletions)
                else { continue }
                let values = TableWriter(self, table, parentLayout).shownValues(of: parent)
                var change = ParentChange(parentLayout.definition, old: values, new: nil, context: nil)
                // If the deletion of the right parent is known, its action runs as it does at the orphan's author.
                change.isArrival = !meant.state.has(.deletion, Entry.wholeRow)
                (change.isLocal, change.orphan) = (true, row.reference)
                change.origin = try (change.isArrival ? parent : meant).id.parts(count: 1).origins.first ?? 0
                changes.append(change)
            }
        }
        return changes
    }

    /// Marks the parked children of deleted rows, which the actions of foreign keys cannot reach until they return.
    ///
    /// The author of a remote deletion has handled the children that it had seen, or has left them as orphans.
    func noteParkedChildren(of deleted: [Row], in table: Table) throws(TablesError) {
        for link in links where link.parent === table && !deleted.isEmpty {
            let parked = try connection.all("SELECT k FROM mesh_parked WHERE t = ?", [link.child.sqlID])
            guard !parked.isEmpty, let layout = link.child.layout, let parentKey = table.layout?.key else { continue }
            // Other values of a deleted row may have changed since a child referred to them.
            let positions = link.parentFields.compactMap { parentKey.firstIndex(of: $0) }
            let isKey = positions.count == link.parentFields.count
            var parents: [[SQLValue]: [Row]] = [:]
            for row in deleted {
                let key = try key(of: row)
                parents[isKey ? positions.map { key[$0].looseKey } : [], default: []].append(row)
            }
            let writer = TableWriter(self, link.child, layout)
            for found in parked {
                let child = try row(EncodedKey(found[0]), of: link.child)
                guard child.state.isAlive else { continue }
                let values = try writer.target(of: child).values
                let writes = child.writes(of: link.childFields.map { layout.fields[$0].id })
                let isMissed = parents[isKey ? link.childFields.map { values[$0].looseKey } : []]?.contains { parent in
                    parent.remoteContext.map { isAnyConcurrent(writes, of: child, with: $0) } ?? true
                }
                if isMissed == true { try set(Self.orphanMark(of: child), to: 1) }
            }
        }
    }

    /// Removes the mark of a row that is no longer parked, and returns whether it had one.
    func takeOrphanMark(of row: Row) throws(TablesError) -> Bool {
        try connection.remove(Self.orphanMark(of: row))
    }

    private static func orphanMark(of row: Row) -> String { "orphans \(row.table.id) \([row.id.value].digest)" }

    /// Returns a deletion for each parent that has gone while its child was parked, and so out of reach of the action.
    @_optimize(none)
    func missingParentsOfReturnedRows() throws(TablesError) -> [ParentChange] {
        defer { transaction.returnedRows = [] }
        var changes: [ParentChange] = []
        for row in transaction.returnedRows where row.shownKey != nil {
            for link in links where link.child === row.table {
                guard let layout = link.child.layout, let parent = link.parent.layout else { continue }
                let values = TableWriter(self, link.child, layout).shownValues(of: row)
                let reference = link.childFields.map { values[$0] }
                var old = [SQLValue](repeating: .null, count: parent.fields.count)
                for (index, value) in zip(link.parentFields, reference) { old[index] = value }
                var change = ParentChange(parent.definition, old: old, new: nil, context: nil)
                (change.isLocal, change.orphan) = (true, row.reference)
                // Without an origin, the change has no effect if the parent exists.
                if !reference.contains(.null) { changes.append(change) }
            }
        }
        return changes
    }

    /// - Parameter deletions: What the authors of the deletions that have just arrived had seen.
    private func mistakenParent(
        of row: Row, at index: Int, _ layout: TableLayout, in table: Table, hasReturned: Bool,
        deletions: [Row.Reference: SyncProgress]
    )
        throws(TablesError) -> (parent: Row, meant: Row)?
    {
        let (column, position) = (layout.fields[index].id, layout.key.firstIndex(of: index))
        guard var write = position == nil ? row.state.winner(.value, column) : row.state.insertion else { return nil }
        var shown = row[shown: column]
        if let position {
            let (key, origins) = try row.id.parts(count: layout.key.count)
            (write.value, write.tag) = (key[position], origins.isEmpty ? 0 : origins[position])
            shown = row.shownKey?[position]
        }
        let earlier = transaction.earlierProgress
        // A row from before the sharing is no news to a database that has had another copy of it.
        let hadCopy =
            write.rank < .write
            && row.state[write.column].contains {
                $0.kind == write.kind && $0.rank < .write && earlier.includes($0.version)
                    && (position != nil || $0.value == write.value && $0.tag == write.tag)
            }
        let context = hadCopy || earlier.includes(write.version) ? nil : row.remoteContext
        guard try number(of: write.tag) != nil || hasReturned || context?.covers(earlier) == false,
            let firstID = write.value.referencedID, let id = shown?.referencedID
        else { return nil }
        let meant = EncodedKey([firstID], origins: [write.tag])
        guard let parent = try shownRow(withID: id, of: table) else {
            let original = try self.row(meant, of: table)
            let isDeleted = original.state.has(.deletion, Entry.wholeRow)
            // An application leaves the orphan by itself if it deletes the parent of a row that it has seen, or refers
            // to a row whose deletion it has seen.
            var isMissed = isDeleted ? deletions[original.reference]?.includes(write.version) != true : write.tag != 0
            if isMissed, write.tag == 0, let context, context[write.version.author] == write.version.stamp {
                isMissed = try mayLackDeletion(of: original, context)
            }
            if isMissed {
                try noteMissingID(id, origin: write.tag, of: table, isShared: true)
            }
            return nil
        }
        guard write.tag != 0, parent.id != meant, case let original = try self.row(meant, of: table),
            !original.wasDuplicate
        else { return nil }
        if hasReturned, !original.state.isAlive, try !parent.id.parts(count: 1).origins.isEmpty {
            return (parent, original)
        }
        // An application that has seen the row may have given it the orphan on purpose.
        if let renumbering = original.state.winner(.number, Entry.wholeRow),
            !(context ?? earlier).includes(renumbering.version)
        {
            return (parent, original)
        }
        guard let context, let claim = parent.state.winner(.number, Entry.wholeRow) ?? parent.state.insertion else {
            return nil
        }
        return earlier.includes(claim.version) && !context.includes(claim.version) ? (parent, original) : nil
    }

    /// Whether a database that had applied some batches may not have seen the deletion of a row.
    @_optimize(none)
    private func mayLackDeletion(of row: Row, _ context: SyncProgress) throws(TablesError) -> Bool {
        guard try context.covers(compactedBatches()) else { return true }
        if let ids = transaction.unseenDeletions[context] { return ids.contains(row.id) }
        var ids: Set<EncodedKey> = []
        for (log, number, _) in try logEntries(after: context) {
            let batch = try log.loggedBatch(at: number)
            guard !batch.isLegacy else { return true }
            try batch.changes().forEachRow { change in
                if change.entries.contains(where: { $0.kind == .deletion }) { ids.insert(change.id) }
            }
        }
        transaction.unseenDeletions[context] = ids
        return ids.contains(row.id)
    }
}

extension SQLValue {
    /// A form that is the same for all values that a foreign key may match, whatever their affinity and collation.
    fileprivate var looseKey: SQLValue {
        if let id = referencedID { return id }
        guard let text = string else { return self }
        let trimmed = String(text.folded.reversed().drop { $0 == " " }.reversed())
        guard let number = Double(trimmed), !number.isNaN else { return SQLValue(trimmed) }
        return SQLValue.real(number).referencedID ?? .real(number)
    }
}
