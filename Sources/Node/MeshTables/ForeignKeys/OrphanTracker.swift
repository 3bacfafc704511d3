import MeshCore

/// Finds the shared rows whose parent was deleted, merged or replaced without their author knowing.
///
/// An orphan must not become the child of another row that merely has the id of the one that its author meant. This
/// type changes no table: it returns a ``ParentChange`` for each case, which ``ForeignKeyActions`` carries out.
final class OrphanTracker: DatabasePart {
    /// By version vector: the identities of the rows that the logged batches outside it delete; a cache.
    private var unseenDeletions: [SyncProgress: Set<EncodedKey>] = [:]

    override func resetForTransaction() { unseenDeletions = [:] }

    /// Returns a change for each id by which a changed row has come to refer to the wrong parent.
    ///
    /// This covers an orphan that arrives after that row, and one that follows the renumbering of its deleted parent.
    func mistakenParents(of rows: [Row]) throws(TablesError) -> [ParentChange] {
        var changes: [ParentChange] = []
        let returned = Set(parking.returnedRows.map { $0.reference })
        var deletions: [Row.Reference: SyncProgress] = [:]
        for row in rows where !row.state.isAlive { deletions[row.reference] = row.remoteContext }
        for row in rows {
            guard row.shownKey != nil, let layout = row.table.layout else { continue }
            for index in layout.fields.indices {
                guard let id = layout.fields[index].idSource, !layout.hasAutomaticIDs || index != layout.key[0],
                    let table = catalog.table(id), let parentLayout = table.layout,
                    let (parent, meant) = try mistakenParent(
                        of: row, at: index, layout, in: table, hasReturned: returned.contains(row.reference),
                        deletions: deletions)
                else { continue }
                let values = store.view(of: table, parentLayout).shownValues(of: parent)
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
        guard try idIndex.number(of: write.tag) != nil || hasReturned || context?.covers(earlier) == false,
            let firstID = write.value.referencedID, let id = shown?.referencedID
        else { return nil }
        let meant = EncodedKey([firstID], origins: [write.tag])
        guard let parent = try store.shownRow(withID: id, of: table) else {
            let original = try store.row(meant, of: table)
            let isDeleted = original.state.has(.deletion, Entry.wholeRow)
            // An application leaves the orphan by itself if it deletes the parent of a row that it has seen, or refers
            // to a row whose deletion it has seen.
            var isMissed = isDeleted ? deletions[original.reference]?.includes(write.version) != true : write.tag != 0
            if isMissed, write.tag == 0, let context, context[write.version.author] == write.version.stamp {
                isMissed = try mayLackDeletion(of: original, context)
            }
            if isMissed {
                try idIndex.noteMissingID(id, origin: write.tag, of: table, isShared: true)
            }
            return nil
        }
        guard write.tag != 0, parent.id != meant, case let original = try store.row(meant, of: table),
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
        guard try context.covers(batchLog.compactedBatches()) else { return true }
        if let ids = unseenDeletions[context] { return ids.contains(row.id) }
        var ids: Set<EncodedKey> = []
        for (log, number, _) in try batchLog.logEntries(after: context) {
            let batch = try log.loggedBatch(at: number)
            guard !batch.isLegacy else { return true }
            try batch.changes().forEachRow { change in
                if change.entries.contains(where: { $0.kind == .deletion }) { ids.insert(change.id) }
            }
        }
        unseenDeletions[context] = ids
        return ids.contains(row.id)
    }

    /// Returns the changes that keep shared orphans from the rows that have taken their ids, and lists unshared ones.
    @_optimize(none)
    func changesForReusedIDs() throws(TablesError) -> [ParentChange] {
        var changes: [ParentChange] = []
        for (table, id) in idIndex.takeReusedIDs() {
            // An application that chooses the id gives the orphans a parent on purpose.
            guard let layout = table.layout, let row = try store.shownRow([id], of: table),
                let origin = try row.id.parts(count: 1).origins.first
            else { continue }
            if try idIndex.isMissingID(id, of: table) {
                let values = store.view(of: table, layout).shownValues(of: row)
                var change = ParentChange(layout.definition, old: values, new: nil, context: nil)
                (change.isArrival, change.isLocal, change.origin) = (true, true, origin)
                changes.append(change)
            }
            let former = try idIndex.forgetMissingID(id, of: table)
            if former != .null, former.unsigned != origin { try listUnsharedChildren(of: row, id: id, layout) }
        }
        return changes
    }

    /// Lists the references of unshared tables, which do not say which of the rows with an id they mean.
    private func listUnsharedChildren(of row: Row, id: SQLValue, _ layout: TableLayout) throws(TablesError) {
        let columns = layout.definition.keyNames.map { $0.folded }
        for key in catalog.foreignKeys where key.parent == row.table.name.folded && key.parentColumns == columns {
            guard catalog.sharedTable(named: key.child) == nil,
                try connection.hasRow(in: key.child, key.childColumns, [id])
            else { continue }
            let explanation = "rows of \(key.child) that refer to it may mean a deleted row that had its id"
            try conflictLog.recordConflict(row, explanation: explanation)
        }
    }
}

/// Redirecting the children of a merged duplicate to its *heir*, the row that stays, whenever they arrive.
extension OrphanTracker {
    /// Returns the key of the live row into which a deleted one was merged, perhaps by way of others.
    func keyOfHeir(of row: Row) throws(TablesError) -> [SQLValue]? {
        var (pending, visited): ([Row], Set<EncodedKey>) = (row.state.isAlive ? [] : [row], [])
        while let next = pending.popLast() {
            if next.state.isAlive { return try idIndex.key(of: next) }
            for entry in next.state[Entry.wholeRow] where entry.kind == .deletion {
                guard let id = try? entry.value.decoding(EncodedKey.init(from:)), visited.insert(id).inserted else {
                    continue
                }
                pending.append(try store.row(id, of: row.table))
            }
        }
        return nil
    }

    /// Records that a table has a merged row, so that only references to such tables have to be checked.
    func noteMerge(ofDeleted row: Row) throws(TablesError) {
        if try keyOfHeir(of: row) != nil { try connection.set("merged \(row.table.id)", to: 1) }
    }

    /// Returns a change for each reference by which one of these rows still names a merged one.
    @_optimize(none)
    func mergedParents(of rows: [Row]) throws(TablesError) -> [ParentChange] {
        var changes: [ParentChange] = []
        for link in catalog.links {
            guard let layout = link.child.layout, let parent = link.parent.layout, link.parentFields == parent.key,
                try connection.setting("merged \(link.parent.id)") != .null
            else { continue }
            let view = store.view(of: link.child, layout)
            for row in rows where row.table === link.child && row.shownKey != nil {
                let values = view.shownValues(of: row)
                let reference = link.childFields.map { values[$0] }
                guard !reference.contains(.null),
                    case let meant = try identity(ofParentOf: row, reference, link, layout),
                    let heir = try keyOfHeir(of: try store.row(meant, of: link.parent))
                else { continue }
                var old = [SQLValue](repeating: .null, count: parent.fields.count)
                for (index, value) in zip(parent.key, reference) { old[index] = value }
                var change = ParentChange(parent.definition, old: old, new: nil, context: nil)
                (change.isLocal, change.orphan, change.heir) = (true, row.reference, heir)
                changes.append(change)
            }
        }
        return changes
    }

    /// Returns the identity of the row whose key a reference means.
    func identity(ofParentOf row: Row, _ reference: [SQLValue], _ link: TableLink, _ layout: TableLayout)
        throws(TablesError) -> EncodedKey
    {
        let (key, origins) = try row.id.parts(count: layout.key.count)
        let parts: [(value: SQLValue, origin: UInt64)] = zip(link.childFields, reference).map { index, shown in
            if let position = layout.key.firstIndex(of: index) {
                return (key[position], origins.isEmpty ? 0 : origins[position])
            }
            return row.state.winner(.value, layout.fields[index].id).map { ($0.value, $0.tag) } ?? (shown, 0)
        }
        return EncodedKey(
            parts.map { $0.origin == 0 ? $0.value : $0.value.referencedID ?? $0.value },
            origins: parts.map { $0.origin })
    }
}

/// Telling the receiver of a snapshot which children its deletions had not seen.
///
/// A *late child* arrives after the deletion of its parent. Its action is left to the databases that had it first, but
/// the version vector of a snapshot includes both, as if the application had left the orphan on purpose.
extension OrphanTracker {
    /// Records the late children among the rows that were just written to their tables.
    func noteLateChildren(among rows: [Int64: [Row]]) throws(TablesError) {
        let earlier = transaction.earlierProgress
        for link in catalog.links {
            guard let children = rows[link.child.id], let layout = link.child.writableLayout,
                let parent = link.parent.writableLayout
            else { continue }
            let deleted: [Row] = (rows[link.parent.id] ?? []).filter { $0.isNewlyDeleted && !$0.state.isAlive }
            let contexts = Set(deleted.compactMap { $0.remoteContext })
            let view = store.view(of: link.child, layout)
            let columns = link.childFields.map { layout.fields[$0].id }
            let condition = link.parentFields.map { parent.fields[$0].name }.condition
            let query = "SELECT 1 FROM \(parent.quotedName) WHERE \(condition)"
            for child in children where child.shownKey != nil {
                guard let context = child.remoteContext, !deleted.isEmpty || !context.covers(earlier) else { continue }
                var writes = child.writes(among: child.writes(of: columns), unseenBy: earlier)
                let values = view.shownValues(of: child)
                let reference = link.childFields.map { values[$0] }
                guard !writes.isEmpty, !reference.contains(.null), try !connection.hasRows(query, reference) else {
                    continue
                }
                // A deletion that has arrived together with the child may have seen it.
                var seen: Set<SyncProgress> = contexts
                if link.parentFields == parent.key,
                    case let meant = try store.row(
                        try identity(ofParentOf: child, reference, link, layout), of: link.parent),
                    meant.state.has(.deletion, Entry.wholeRow)
                {
                    seen = meant.isNewlyDeleted ? Set([meant.remoteContext].compactMap { $0 }) : []
                }
                for context in seen { writes = child.writes(among: writes, unseenBy: context) }
                for write in writes { try tombstones.addLateChild(CompactionState.hash(of: write, to: child.id)) }
            }
        }
    }
}
