import MeshCore

/// Turns the differences between touched rows and what was last shared into entries of the next batch.
final class ChangeCollector: DatabasePart {
    private(set) var touched: [Int64: TouchedRows] = [:]
    var migrations: [Int64: Migration] = [:]
    /// The version of the row that is being collected.
    var version: WriteVersion = .none
    /// The counters of that row at the time of a copy, if it was written both before and after it.
    private(set) var inheritedCounters: [Int: SQLValue]?
    /// The values to which restoring a conflict has set counters of that row, by column ID.
    var restoredCounters: [Int: Int64] = [:]
    private(set) var currentRow: (table: Table, values: [SQLValue])?
    /// Whether that row was changed by a rebuild, which may have copied it before remote changes arrived.
    private var isRebuilt: Bool = false
    /// Whether triggers have noted more changes of that row than a backfill explains.
    private(set) var isEdited: Bool = false
    /// Whether a trigger has noted that row, as it does for a backfill.
    private(set) var isNoted: Bool = false
    /// Whether triggers have noted all that happened to that row.
    private(set) var isFullyNoted: Bool = true
    /// By table ID: whether all rows were touched; `nil` until it is needed.
    private var isWhollyTouched: [Int64: Bool] = [:]
    /// By table ID: the deleted rows; the list stays empty while no row is parked.
    private var deletedRows: [Int64: [Row]] = [:]
    private var hasParkedRows: Bool = false
    /// The names of the new columns that already had other values than their default.
    var backfills: Set<String> = []
    /// The origins that were computed from values, and the IDs of the tables for which one is being computed.
    var origins: [Row.Reference: UInt64] = [:]
    var referringTables: [Int64] = []
    /// By table ID: the origins of the new rows that only a comparison has found.
    var unnotedOrigins: [Int64: Set<UInt64>] = [:]
    /// By table ID: the identities and keys of the parked rows; `nil` until they are needed.
    var parkedKeys: [Int64: [(id: EncodedKey, key: [SQLValue])]] = [:]
    /// By table ID: the identities of the parked rows by their other values; `nil` until they are needed.
    var parkedByValues: [Int64: [[SQLValue]: [EncodedKey]]] = [:]

    /// Returns the touched rows of a table, to which more can be added.
    func rows(of table: Table) -> TouchedRows {
        if let rows = touched[table.id] { return rows }
        let rows = TouchedRows()
        touched[table.id] = rows
        return rows
    }

    /// Collects the touched rows of all tables.
    func collect() throws(TablesError) {
        for table in catalog.tables where table.layout?.hasAutomaticIDs == true {
            try identifyMovedRows(of: table)
            try identifyReinsertedRows(of: table)
            try idReuse.identifyReusedIDs(of: table, after: migrations[table.id], touched)
            try idReuse.recordExplicitlyReusedIDs(of: table, touched)
        }
        for table in catalog.tablesFromParents {
            guard let layout = table.layout, let touches = touched[table.id]?.touches else { continue }
            if touched[table.id]?.includesAll == true { try collectAllRows(of: table, layout) }
            if let migration = migrations[table.id], touched[table.id]?.areAllNoted == true,
                migration.isExtension || migration.scan != nil && migration.hasOtherColumns
            {
                touched[table.id]?.areAllNoted = try hasTouchedAllRows(of: table)
            }
            var predecessors: [Int: EncodedKey] = [:]
            for index in touches.indices {
                guard let key = touches[index].formerKey else { continue }
                predecessors[index] = try store.shownRow(key, of: table)?.id
            }
            let isEmpty = touches.count > 1 ? try !store.hasStoredRows(table) : false
            for index in touches.indices {
                let stored = isEmpty ? (nil, nil) : try store.storedRows(at: touches[index].key, of: table)
                let values = try connection.row(touches[index].key, layout)
                try collect(touches[index], values, stored, predecessor: predecessors[index], table, layout)
            }
            try fillRemainingRows(of: table, layout)
            if migrations[table.id]?.isFirstShare == true, let mark = try idIndex.sequenceMark(of: table) {
                try editor.write(mark.state.entries, to: mark)
            }
        }
        migrations = migrations.filter { !$0.value.isExtension }
        for table in catalog.tables where !migrations.isEmpty {
            guard let layout = table.layout else { continue }
            try identifyParents(of: table, layout)
            try followLateForeignKeys(of: table, layout)
            try followEarlierRenumberings(of: table, layout)
            try fillParkedRows(of: table, layout)
            guard let former = migrations[table.id]?.former, let change = try KeyChange(from: former, in: parts)
            else { continue }
            migrations[former.id] = Migration()
            try collectFormerRows(change)
        }
        for table in catalog.tables { try parking.noteParkedChildren(of: deletedRows[table.id] ?? [], in: table) }
        for name in backfills.sorted() {
            notify("the first values of \(name) count as a backfill; any that lose are listed as conflicts")
        }
    }

    private func collectAllRows(of table: Table, _ layout: TableLayout) throws(TablesError) {
        try connection.rows(layout.select(layout.fields.map { $0.name })) { found throws(TablesError) in
            let values = found.row
            let touch = TouchedRows.Touch(key: layout.key(of: values), isInherited: false)
            if !touch.key.contains(.null) { try collect(touch, values, (nil, nil), predecessor: nil, table, layout) }
        }
    }

    /// Gives the parked rows, which a migration has not seen, a value for new columns that need one.
    @_optimize(none)
    private func fillParkedRows(of table: Table, _ layout: TableLayout) throws(TablesError) {
        for (field, column) in zip(layout.fields, layout.definition.columns) where column.isNotNull {
            guard let fill = migrations[table.id]?.newColumns[field.id], fill.declared == .null, fill.frequent != .null
            else { continue }
            version = clock.version()
            for id in try parking.identities(in: table) {
                let row = try store.row(id, of: table)
                guard row.state.isAlive, row.state.winner(.value, field.id) == nil else { continue }
                try editor.save(row, with: [try entry(fill.frequent, field, rank: .declaredDefault)])
                let name = "\(table.name) \(try idIndex.key(of: row).listed)"
                notify("\(name) is parked, and gets the most frequent \(field.name), \(fill.frequent)")
            }
        }
    }

    /// Prepares for the entries of one row.
    func begin(_ touch: TouchedRows.Touch, of table: Table) {
        let migration = migrations[table.id]
        let unnotedVersion = touch.isNoted ? nil : migration?.unnotedVersion
        if let time = touch.time, unnotedVersion == nil, !touch.isInherited || clock.inheritance == nil {
            version = clock.version(ofWriteAt: time)
        } else {
            version = unnotedVersion ?? clock.version(isInherited: touch.isInherited)
        }
        isNoted = touch.isNoted
        let mayBeBackfilled = migration?.hasLostTriggers == false && touched[table.id]?.areAllNoted == true
        isEdited = touch.noteCount > (mayBeBackfilled ? 1 : 0)
        isFullyNoted = touch.isNoted && migration?.hasLostTriggers != true
        inheritedCounters = touch.isInherited ? nil : touch.inheritedCounters
        restoredCounters = touch.restoredCounters
        isRebuilt = !touch.isNoted && migrations[table.id]?.wasUnshared == false && !transaction.isUpgrade
    }

    /// Adds the entries of an inserted or updated row to the next batch.
    private func write(_ entries: [Entry], to row: Row, predecessor: EncodedKey?) throws(TablesError) {
        if version.author != clock.author {
            try restores.recordInherited(entries, of: row, version: version, isNoted: isNoted)
        } else if let inheritance = clock.inheritance {
            let counts: [Entry] = entries.filter { $0.kind == .count }
            try restores.recordInherited(counts, of: row, version: inheritance.version, isNoted: isNoted)
        }
        if !isFullyNoted, entries.contains(where: { $0.rank == .write }) {
            transaction.hasUnnotedChanges = true
        }
        try editor.write(entries, to: row, predecessor: predecessor)
    }

    private func collect(
        _ touch: TouchedRows.Touch, _ values: [SQLValue]?, _ stored: (shown: Row?, other: Row?),
        predecessor: EncodedKey?, _ table: Table, _ layout: TableLayout
    ) throws(TablesError) {
        begin(touch, of: table)
        let (shown, unshown) = stored
        if let fresh = try voidSentRows(touch, shown, table, layout) {
            guard let values else { return }
            begin(fresh, of: table)
            currentRow = (table, values)
            let row: Row = try store.row(try identity(of: fresh, shown, table, layout).id, of: table)
            row.shownKey = touch.key
            return try insert(row, values, fresh, predecessor: nil, layout)
        }
        guard let values else {
            guard let shown else {
                if layout.usesSequence { try deleteUnsentRow(touch, of: table) }
                return try restores.recordUndoneInsertion(touch, of: table)
            }
            // The row may only have moved to the table that replaces a paused one.
            guard table.rival == nil else { return }
            try delete(shown)
            try deleteParkedCopies(of: shown, at: touch.hasMoved ? nil : touch.key)
            return try deleteParkedTwins(of: shown)
        }
        currentRow = (table, values)
        let (id, isNew) = try identity(of: touch, shown, table, layout)
        var predecessor = predecessor
        if let shown {
            guard isNew, shown.id != id, try !isOrphan(touch, layout) else {
                if restartsCounters(touch, shown, values, layout) {
                    try delete(shown)
                    shown.shownKey = touch.key
                    return try insert(shown, values, touch, predecessor: nil, layout)
                }
                return try update(shown, to: values, layout, predecessor: predecessor)
            }
            try delete(shown)
            // Only the parent in its key has changed, so other computers update the row instead of deleting it.
            if touch.insertion == nil, !touch.wasDeleted { predecessor = shown.id }
            // The same applies if the replacement is only inferred, so that it does not cascade to unshared tables.
            if touch.isPresumedReplaced { predecessor = shown.id }
        }
        let row =
            id == EncodedKey(touch.key) && shown == nil ? unshown ?? Row(table, id) : try store.row(id, of: table)
        // The key of a row changes without its identity when an unshared table follows a renumbered parent.
        let isMoved = row.shownKey != nil
        row.shownKey = touch.key
        if isMoved {
            try update(row, to: values, layout)
            return try store.save(row)
        }
        if layout.hasAutomaticIDs, !touch.isNoted, migrations[table.id]?.isFirstShare == false {
            unnotedOrigins[table.id, default: []].formUnion(try id.parts(count: 1).origins)
            try moveIfIDWasUsed(row, layout)
        }
        if try continueOrphan(as: row, values, layout) { return }
        try insert(row, values, touch, predecessor: predecessor, layout)
    }

    /// Whether a row was deleted and inserted again with counters that start anew, which is then not an update.
    ///
    /// Two such updates would each subtract the former count. But an application may also save a row in this way, and
    /// two insertions would each add that count, so a counter has to be closer to zero than to its former value.
    private func restartsCounters(_ touch: TouchedRows.Touch, _ row: Row, _ values: [SQLValue], _ layout: TableLayout)
        -> Bool
    {
        guard touch.hasEndedCounters, touch.insertion != nil, touch.formerKey == nil, row.state.isAlive,
            migrations[row.table.id] == nil, clock.inheritance == nil, !row.table.mayBeOutdated
        else { return false }
        var isRestarted = false
        for (field, value) in zip(layout.fields, values) where field.rule == .counter {
            guard let old = row[shown: field.id]?.integer, old != 0, let new = value.integer else { continue }
            guard new.magnitude < (new &- old).magnitude else { return false }
            isRestarted = true
        }
        return isRestarted
    }

    /// Gives a new row the entries of the orphan whose key has got a placeholder, or returns false for any other row.
    ///
    /// The values keep their versions, because nobody has written them anew. The insertion keeps its tag, by which
    /// counters and sets continue, and by which other databases know to forward their concurrent writes.
    private func continueOrphan(as row: Row, _ values: [SQLValue], _ layout: TableLayout) throws(TablesError) -> Bool {
        guard row.state.entries.isEmpty, let key = row.shownKey,
            let orphan = keyActions.orphan(movedTo: key, in: row.table),
            let tag = orphan.state.insertion?.tag,
            orphan.state.entries.allSatisfy({ !$0.belongsToInsertion || $0.tag == tag })
        else { return false }
        row.shown = orphan.shown
        let insertion = Entry(kind: .insertion, version: version, tag: tag)
        try write([insertion] + orphan.state.cellEntries, to: row, predecessor: orphan.id)
        try update(row, to: values, layout)
        try store.save(row)
        return true
    }

    /// Whether a write is the work of a migration, whose author does not know what other computers have written.
    ///
    /// Besides a rebuild, that is an update of all rows within a minute after their column was added. A wrong guess
    /// only lists the overwritten values as conflicts.
    func isMigrating(_ column: Int, of table: Table) throws(TablesError) -> Bool {
        if isRebuilt || migrations[table.id]?.newColumns[column] != nil { return true }
        let added = table.records[column].addTime
        guard added > .zero, version.stamp.milliseconds < added.milliseconds + 60_000 else { return false }
        return try hasTouchedAllRows(of: table)
    }

    private func hasTouchedAllRows(of table: Table) throws(TablesError) -> Bool {
        let count = touched[table.id]?.touches.count ?? 0
        let query = "SELECT 1 FROM main.\(quoted(table.name)) NOT INDEXED LIMIT 1 OFFSET ?"
        return try isWhollyTouched[table.id].cached(!connection.hasRows(query, [SQLValue(count)]))
    }

    // MARK: - Rows

    func delete(_ row: Row) throws(TablesError) {
        let key = row.shownKey ?? []
        if row.table.mayBeOutdated, !row.table.isAppendOnly, row.state.isAlive, let layout = row.table.layout,
            try !store.view(of: row.table, layout).isCurrent(row)
        {
            // The table has not shown the latest changes of the row.
            try conflictLog.recordLoss(of: row)
        } else if isRebuilt, !row.table.isAppendOnly,
            row.state.entries.contains(where: {
                $0.isLive && $0.rank == .write && $0.kind == .value && $0.version.author != version.author
            })
        {
            try conflictLog.recordLostRow(row.shown, row)
        }
        if !row.table.isAppendOnly, try !listHiddenWrites(of: row) {
            try listAwaitedValues(of: row)
        }
        row.shownKey = nil
        if row.table.isAppendOnly {
            try revert(row, key)
        } else if row.state.isAlive {
            for former in catalog.tables where row.source != .none {
                try KeyChange(from: former, in: parts)?.deleteSource(of: row)
            }
            try restores.recordDeletionOfInherited(row)
            if deletedRows[row.table.id] == nil {
                deletedRows[row.table.id] = []
                hasParkedRows = try parking.hasParkedRows
                try delayedActions.noteWaitingChildren(of: row.table)
            }
            // The copy has no remote context, by which `noteParkedChildren` recognizes a local deletion.
            if hasParkedRows { deletedRows[row.table.id]?.append(Row(row.table, row.id)) }
            try editor.write(row.state.deletion(), to: row)
        }
        try store.save(row)
    }

    private func revert(_ row: Row, _ key: [SQLValue]) throws(TablesError) {
        notify("\(row.table.name) \(key.listed): a change was undone, because rows can only be added")
        store.markChanged(row)
    }

    private func insert(
        _ row: Row, _ values: [SQLValue], _ touch: TouchedRows.Touch, predecessor: EncodedKey?, _ layout: TableLayout
    ) throws(TablesError) {
        let isPreexisting = migrations[row.table.id]?.isFirstShare == true
        let isKnown = !row.state.entries.isEmpty
        // A deletion that has seen the original's insertion also covers that of a restored file, whatever came later.
        let isInherited = touch.isInsertionInherited && !isPreexisting
        // All rows from before the sharing count as one insertion.
        let insertion = Entry(
            kind: .insertion, rank: isPreexisting ? .preexisting : .write,
            version: isInherited ? clock.version(isInherited: true) : version,
            tag: isPreexisting ? 0 : touch.insertion ?? version.stamp.rawValue)
        var entries = [Entry](reserving: layout.fields.count + 1)
        entries.append(insertion)
        if let inheritance = clock.inheritance, insertion.version.author == clock.author,
            touch.insertion != nil, !isPreexisting, !row.state.isAlive
        {
            entries.append(Entry(kind: .insertion, isLive: false, version: inheritance.version, tag: insertion.tag))
        }
        if layout.hasAutomaticIDs, let origin = try row.origin,
            try idIndex.number(of: origin) != nil
        {
            if isPreexisting {
                // Another copy of the row was renumbered, and this one follows with its children.
                idIndex.noteFormerID(values[layout.key[0]], of: row.table)
            } else {
                entries.append(Entry(kind: .number, version: version, value: values[layout.key[0]]))
            }
        }
        row.shown = [SQLValue?](repeating: .none, count: row.table.columns.count)
        // The application has not seen the values of a live row that was not in its table, so they are concurrent.
        let seen = row.state.isAlive || isPreexisting ? RowState() : row.state
        let intent = try intent(ofInserting: row, touch)
        for index in layout.cells {
            let field = layout.fields[index]
            row.shown[field.id] = .some(values[index])
            if isPreexisting {
                entries.append(try entry(values[index], field, rank: .preexisting))
            } else if let fill = migrations[row.table.id]?.newColumns[field.id],
                version.author != clock.author || isInherited && values[index].isEquivalent(to: fill.declared)
            {
                // The original may have inserted the row without the column, and a peer may have filled it since.
                try addFill(values[index], fill, field, row, to: &entries)
            } else if field.rule == .counter, predecessor != nil, !row.state.isAlive {
                // Two computers that make the same change of the key must not add up the values that they carry over.
                entries += try self.entries(writing: values[index], field, over: seen)
            } else {
                try addInsertion(
                    of: values[index], field, row, over: seen, tag: insertion.tag, intent: intent, to: &entries)
            }
        }
        if row.state.isAlive,
            row.state.entries.contains(where: {
                $0.version.author == version.author && ($0.rank == .write || !isPreexisting)
            })
        {
            // An author has one entry per cell, so its writes to a parked row cannot stay beside the new ones.
            try conflictLog.recordLoss(of: row, isReplaced: true)
        }
        let isConcurrent = isKnown && (row.state.isAlive || isPreexisting || isInherited)
        try write(entries, to: row, predecessor: predecessor)
        if isConcurrent { store.markChanged(row) }
        if layout.hasAutomaticIDs { try idIndex.noteTakenID(values[layout.key[0]], of: row.table) }
        if isPreexisting { try tombstones.deleteIfDeletedBefore(row) }
        try store.save(row)
    }

    private func update(_ row: Row, to values: [SQLValue], _ layout: TableLayout, predecessor: EncodedKey? = nil)
        throws(TablesError)
    {
        let migration = migrations[row.table.id]
        var entries: [Entry] = []
        var (isChanged, isReverted) = (false, false)
        for index in layout.cells {
            let (field, new) = (layout.fields[index], values[index])
            let old = row[shown: field.id]
            if let fill = migration?.newColumns[field.id] {
                // The first values of a column count once anyway, and a late rename looks for them by their author.
                let rowVersion = version
                if version == migration?.unnotedVersion, !isFullyNoted { version = clock.version() }
                try addFill(new, fill, field, row, to: &entries)
                version = rowVersion
            } else if old ?? .null == new, mayHaveBeenSentOtherwise(field, new), !row.table.isAppendOnly {
                try addWrite(of: new, field, row, to: &entries)
            } else if old ?? .null == new {
                if migration?.convertedColumns.contains(field.id) == true {
                    try settleType(of: new, field, row, &entries)
                }
                guard isReusedID(new, in: field), try !isMissingID(new, in: field) else { continue }
                let tag = row.state.winner(.value, field.id)?.tag
                if try sharedID(new, in: field).origin != tag { try addWrite(of: new, field, row, to: &entries) }
            } else if migration?.convertedColumns.contains(field.id) == true, let old,
                try connection.converts(old, to: new)
            {
                // SQLite converted the value, and does the same on every computer that migrates. But it may also
                // have converted a value that was written for the new type.
                if try store.value(of: field.id, rule: field.rule, in: row.state) != .some(old) {
                    store.markChanged(row)
                }
            } else if row.table.isAppendOnly {
                if !isReverted { try revert(row, layout.key(of: values)) }
                isReverted = true
            } else {
                try addWrite(of: new, field, row, to: &entries)
            }
            row[shown: field.id] = .some(new)
            isChanged = true
        }
        let predecessor = predecessor == row.id ? nil : predecessor
        if !entries.isEmpty || predecessor != nil { try write(entries, to: row, predecessor: predecessor) }
        if isReverted { try conflictLog.recordLostRow(row.shown, row) }
        if isChanged { try store.save(row) }
    }
}
