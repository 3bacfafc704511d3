import MeshCore

/// Turns the differences between touched rows and what was last shared into entries of the next batch.
final class ChangeCollector: DatabasePart, UsesClock, UsesCatalog, UsesStore, UsesConflictLog, UsesEditor,
    UsesTombstones, UsesRestores, UsesParking, UsesDelayedActions
{
    private(set) var touched: [Int64: TouchedRows] = [:]
    var migrations: [Int64: Migration] = [:]
    /// The row that is being collected.
    private(set) var touch: TouchedRows.Touch = TouchedRows.Touch(key: [])
    /// The version of its changes.
    var version: WriteVersion = .none
    /// Its counters at the time of a copy, if it was written both before and after that.
    var inheritedCounters: [Int: SQLValue]? { touch.isInherited ? nil : touch.inheritedCounters }
    /// Whether triggers have noted all that happened to that row.
    private(set) var isFullyNoted: Bool = true
    private var tablesWithDeletions: Set<Int64> = []
    /// The names of the new columns that already had other values than their default.
    var backfills: Set<String> = []

    /// Returns the touched rows of a table, to which more can be added.
    func rows(of table: Table) -> TouchedRows {
        if let rows = touched[table.id] { return rows }
        let rows = TouchedRows()
        touched[table.id] = rows
        return rows
    }

    /// Collects the touched rows of all tables.
    func collect() throws(TablesError) {
        for table in catalog.tablesFromParents {
            guard let layout = table.layout else { continue }
            let touches: [TouchedRows.Touch] = touched[table.id]?.touches ?? []
            if touched[table.id]?.includesAll == true { try collectAllRows(of: table, layout) }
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
        }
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

    /// Prepares for the entries of one row.
    func begin(_ touch: TouchedRows.Touch, of table: Table) {
        let migration = migrations[table.id]
        let unnotedVersion = touch.isNoted ? nil : migration?.unnotedVersion
        if let time = touch.time, unnotedVersion == nil, !touch.isInherited || clock.inheritance == nil {
            version = clock.version(ofWriteAt: time)
        } else {
            version = unnotedVersion ?? clock.version(isInherited: touch.isInherited)
        }
        self.touch = touch
        isFullyNoted = touch.isNoted && migration?.hasLostTriggers != true
    }

    /// Adds the entries of an inserted or updated row to the next batch.
    private func write(_ entries: [Entry], to row: Row, predecessor: EncodedKey?) throws(TablesError) {
        if version.author != clock.author {
            try restores.recordInherited(entries, of: row, version: version, isNoted: touch.isNoted)
        } else if let inheritance = clock.inheritance {
            let counts: [Entry] = entries.filter { $0.kind == .count }
            try restores.recordInherited(counts, of: row, version: inheritance.version, isNoted: touch.isNoted)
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
            let row: Row = try store.row(shown?.id ?? EncodedKey(touch.key), of: table)
            row.shownKey = touch.key
            return try insert(row, values, fresh, predecessor: nil, layout)
        }
        guard let values else {
            guard let shown else { return try restores.recordUndoneInsertion(touch, of: table) }
            return try delete(shown)
        }
        if let shown {
            guard restartsCounters(touch, shown, values, layout) else {
                return try update(shown, to: values, layout, predecessor: predecessor)
            }
            try delete(shown)
            shown.shownKey = touch.key
            return try insert(shown, values, touch, predecessor: nil, layout)
        }
        let row: Row = unshown ?? Row(table, EncodedKey(touch.key))
        // The row is in the table under a key that SQLite had converted.
        let isMoved = row.shownKey != nil
        row.shownKey = touch.key
        guard isMoved else { return try insert(row, values, touch, predecessor: predecessor, layout) }
        try update(row, to: values, layout)
        try store.save(row)
    }

    /// Whether the updates and deletions of a table are undone instead of being sent.
    private func undoesChanges(of table: Table) -> Bool {
        table.isAppendOnly || migrations[table.id]?.keepsSharedRows == true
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

    // MARK: - Rows

    func delete(_ row: Row) throws(TablesError) {
        guard !undoesChanges(of: row.table) else {
            row.shownKey = nil
            store.markChanged(row)
            return try store.save(row)
        }
        if row.table.mayBeOutdated, row.state.isAlive, let layout = row.table.layout,
            try !store.view(of: row.table, layout).isCurrent(row)
        {
            // The table has not shown the latest changes of the row.
            try conflictLog.recordLoss(of: row)
        }
        try listAwaitedValues(of: row)
        row.shownKey = nil
        if row.state.isAlive {
            try restores.recordDeletionOfInherited(row)
            if tablesWithDeletions.insert(row.table.id).inserted {
                try delayedActions.noteWaitingChildren(of: row.table)
            }
            try editor.write(row.state.deletion(), to: row)
        }
        try store.save(row)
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
        row.shown = [SQLValue?](repeating: .none, count: row.table.columns.count)
        // The application has not seen the values of a live row that was not in its table, so they are concurrent.
        let seen = row.state.isAlive || isPreexisting ? RowState() : row.state
        let intent = try intent(ofInserting: row, touch)
        for index in layout.cells {
            let field = layout.fields[index]
            row.shown[field.id] = .some(values[index])
            if isPreexisting {
                entries.append(entry(values[index], field, rank: .preexisting))
            } else if let fill = migrations[row.table.id]?.newColumns[field.id],
                version.author != clock.author || isInherited && values[index].isEquivalent(to: fill.declared)
            {
                // The original may have inserted the row without the column, and a peer may have filled it since.
                try addFill(values[index], fill, field, row, to: &entries)
            } else if field.rule == .counter, predecessor != nil, !row.state.isAlive {
                // Two computers that make the same change of the key must not add up the values that they carry over.
                entries += seen.overwriting(field.id, by: version.author) + [entry(values[index], field)]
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
                // The first values of a column count once anyway.
                let rowVersion = version
                if version == migration?.unnotedVersion, !isFullyNoted { version = clock.version() }
                try addFill(new, fill, field, row, to: &entries)
                version = rowVersion
            } else if old ?? .null == new, mayHaveBeenSentOtherwise(field, new), !row.table.isAppendOnly {
                try addWrite(of: new, field, row, to: &entries)
            } else if old ?? .null == new {
                continue
            } else if undoesChanges(of: row.table) {
                store.markChanged(row)
                isReverted = true
            } else {
                try addWrite(of: new, field, row, to: &entries)
            }
            row[shown: field.id] = .some(new)
            isChanged = true
        }
        let predecessor = predecessor == row.id ? nil : predecessor
        if !entries.isEmpty || predecessor != nil { try write(entries, to: row, predecessor: predecessor) }
        // A conversion can lose against a write that was concurrent with the value which it replaces.
        if migration?.converts == true, try !store.view(of: row.table, layout).isCurrent(row) { store.markChanged(row) }
        if isReverted {
            try conflictLog.recordConflict(
                row, explanation: "a change was undone", lost: ConflictLog.encodeLostRow(row.shown))
        }
        if isChanged { try store.save(row) }
    }
}
