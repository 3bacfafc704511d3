import MeshCore

/// Turns the differences between touched rows and what was last shared into entries of the next batch.
final class ChangeCollector {
    /// What a migration did to a table, all of whose rows are therefore compared.
    struct Migration {
        /// Whether the table is shared for the first time.
        var isFirstShare: Bool = false
        /// The new columns by ID, with their declared default and their most frequent value.
        var newColumns: [Int: (declared: SQLValue, frequent: SQLValue)] = [:]
        /// The IDs of the columns whose affinity changed.
        var convertedColumns: [Int] = []
    }

    /// A row's integer id as all replicas know it.
    struct SharedID {
        let id: SQLValue
        var origin: UInt64 = 0
        /// Whether the row is new in this batch.
        var isNew: Bool = false
    }

    let database: SharedDatabase
    private var touched: [Int64: TouchedRows] = [:]
    var migrations: [Int64: Migration] = [:]
    /// The version of the row that is being collected.
    private(set) var version: WriteVersion = .none

    init(_ database: SharedDatabase) { self.database = database }

    /// Returns the touched rows of a table, to which more can be added.
    func rows(of table: Table) -> TouchedRows {
        if let rows = touched[table.id] { return rows }
        let rows = TouchedRows()
        touched[table.id] = rows
        return rows
    }

    /// Collects the touched rows of all tables.
    func collect() throws(TablesError) {
        for table in database.tables {
            guard let layout = table.layout, let touches = touched[table.id]?.touches else { continue }
            var predecessors: [Int: EncodedKey] = [:]
            for index in touches.indices {
                guard let key = touches[index].formerKey else { continue }
                predecessors[index] = try database.shownRow(key, of: table)?.id
            }
            let isEmpty = touches.count > 1 ? try !database.hasStoredRows(table) : false
            for index in touches.indices {
                let stored = isEmpty ? (nil, nil) : try database.storedRows(at: touches[index].key, of: table)
                try collect(touches[index], stored, predecessor: predecessors[index], table, layout)
            }
        }
    }

    private func collect(
        _ touch: TouchedRows.Touch, _ stored: (shown: Row?, other: Row?), predecessor: EncodedKey?, _ table: Table,
        _ layout: TableLayout
    ) throws(TablesError) {
        version = database.version(isInherited: touch.isInherited)
        let (shown, unshown) = stored
        guard let values = try database.connection.row(touch.key, layout) else {
            if let shown { try delete(shown) }
            return
        }
        let (id, isNew) = try identity(of: touch, shown, table, layout)
        if let shown {
            guard isNew, shown.id != id else { return try update(shown, to: values, layout) }
            try delete(shown)
        }
        let row =
            id == EncodedKey(touch.key) && shown == nil ? unshown ?? Row(table, id) : try database.row(id, of: table)
        // The key of a row changes without its identity when an unshared table follows a renumbered parent.
        let isMoved = row.shownKey != nil
        row.shownKey = touch.key
        if isMoved {
            try update(row, to: values, layout)
            return try database.save(row)
        }
        try insert(row, values, tag: touch.insertion ?? version.stamp.rawValue, predecessor: predecessor, layout)
    }

    // MARK: - Identity

    /// Returns the identity of a row that is in the table, and whether a part of its key is a newly chosen id.
    private func identity(
        of touch: TouchedRows.Touch, _ shown: Row?, _ table: Table, _ layout: TableLayout
    ) throws(TablesError) -> (id: EncodedKey, isNew: Bool) {
        guard layout.key.contains(where: { layout.fields[$0].idSource != nil }) else {
            return (EncodedKey(touch.key), false)
        }
        var parts: [SharedID] = []
        for (index, value) in zip(layout.key, touch.key) {
            let part =
                layout.hasAutomaticIDs
                ? try sharedID(value, touch, shown, table) : try sharedID(value, in: layout.fields[index])
            parts.append(part)
        }
        return (EncodedKey(parts.map { $0.id }, origins: parts.map { $0.origin }), parts.contains { $0.isNew })
    }

    /// Returns the row to which a value refers, or the value itself if the column holds no automatic ids.
    func sharedID(_ value: SQLValue, in field: TableLayout.Field) throws(TablesError) -> SharedID {
        guard case .integer = value, let source = field.idSource, let parent = database.table(source) else {
            return SharedID(id: value)
        }
        return try sharedID(value, touched[source]?[[value]], try database.shownRow([value], of: parent), parent)
    }

    /// Whether a value may refer to a row that has taken over the id of a deleted one in this batch.
    func isReusedID(_ value: SQLValue, in field: TableLayout.Field) -> Bool {
        field.idSource.flatMap { touched[$0]?[[value]]?.origin } != nil
    }

    /// The result is the same before and after the row itself is collected.
    private func sharedID(
        _ number: SQLValue, _ touch: TouchedRows.Touch?, _ shown: Row?, _ table: Table
    ) throws(TablesError) -> SharedID {
        let known = try shown?.id.parts(count: 1)
        if let touch, let origin = touch.origin, touch.wasDeleted || known == nil || known?.origins == [origin] {
            return SharedID(id: number, origin: origin, isNew: true)
        }
        if let known { return SharedID(id: known.key[0], origin: known.origins.first ?? 0) }
        guard let touch, touch.insertion == nil, migrations[table.id]?.isFirstShare != true, let layout = table.layout,
            let values = try database.connection.row([number], layout)
        else { return SharedID(id: number) }
        // No note says who chose the id, so the row is the same as another computer's only if all values are.
        return SharedID(id: number, origin: ([SQLValue(table.name.folded)] + values).digest | 1)
    }

    // MARK: - Rows

    private func delete(_ row: Row) throws(TablesError) {
        let key = row.shownKey ?? []
        if row.table.isBehind, !row.table.isAppendOnly, row.state.isAlive, let layout = row.table.layout,
            try !TableWriter(database, row.table, layout).isCurrent(row)
        {
            // The table has not shown the latest changes of the row.
            try database.recordLostRow(try database.values(of: row.state, row.table), row)
        }
        row.shownKey = nil
        if row.table.isAppendOnly {
            try revert(row, key)
        } else if row.state.isAlive {
            try database.write(row.state.deletion(), to: row)
        }
        try database.save(row)
    }

    private func revert(_ row: Row, _ key: [SQLValue]) throws(TablesError) {
        database.notify("\(row.table.name) \(key.listed): a change was undone, because rows can only be added")
        database.transaction.markChanged(row)
    }

    private func insert(
        _ row: Row, _ values: [SQLValue], tag: UInt64, predecessor: EncodedKey?, _ layout: TableLayout
    ) throws(TablesError) {
        let isPreexisting = migrations[row.table.id]?.isFirstShare == true
        let isKnown = !row.state.entries.isEmpty
        // All rows from before the sharing count as one insertion.
        let insertion = Entry(
            kind: .insertion, rank: isPreexisting ? .preexisting : .write, version: version,
            tag: isPreexisting ? 0 : tag)
        var entries = [Entry](reserving: layout.fields.count + 1)
        entries.append(insertion)
        if layout.hasAutomaticIDs, let origin = try row.id.parts(count: 1).origins.first,
            try database.number(of: origin) != nil
        {
            entries.append(Entry(kind: .number, version: version, value: values[layout.key[0]]))
        }
        row.shown = [SQLValue?](repeating: .none, count: row.table.columns.count)
        // The application has not seen the values of a live row that was not in its table, so they are concurrent.
        let seen = row.state.isAlive || isPreexisting ? RowState() : row.state
        for index in layout.cells {
            let field = layout.fields[index]
            row.shown[field.id] = .some(values[index])
            if isPreexisting {
                entries.append(try entry(values[index], field, rank: .preexisting))
            } else {
                try addInsertion(of: values[index], field, over: seen, tag: insertion.tag, to: &entries)
            }
        }
        if row.state.isAlive,
            row.state.entries.contains(where: { $0.version.author == version.author && $0.rank == .write })
        {
            // An author has one entry per cell, so its writes to a parked row cannot stay beside the new ones.
            try database.recordLostRow(try database.values(of: row.state, row.table), row)
        }
        let isConcurrent = isKnown && (row.state.isAlive || isPreexisting)
        try database.write(entries, to: row, predecessor: predecessor)
        if isConcurrent { database.transaction.markChanged(row) }
        if isPreexisting { try database.deleteIfDeletedBefore(row) }
        try database.save(row)
    }

    private func update(_ row: Row, to values: [SQLValue], _ layout: TableLayout) throws(TablesError) {
        let migration = migrations[row.table.id]
        var entries: [Entry] = []
        var isChanged = false
        for index in layout.cells {
            let (field, new) = (layout.fields[index], values[index])
            let old = row[shown: field.id]
            if let fill = migration?.newColumns[field.id] {
                try addFill(new, fill, field, row, to: &entries)
            } else if old == .some(new) {
                guard isReusedID(new, in: field) else { continue }
                let tag = row.state.winner(.value, field.id)?.tag
                if try sharedID(new, in: field).origin != tag { try addWrite(of: new, field, row, to: &entries) }
            } else if migration?.convertedColumns.contains(field.id) == true, old?.isEquivalent(to: new) == true {
                // SQLite converted the value, and does the same on every computer that migrates.
            } else if row.table.isAppendOnly {
                try revert(row, layout.key(of: values))
            } else {
                try addWrite(of: new, field, row, to: &entries)
            }
            row[shown: field.id] = .some(new)
            isChanged = true
        }
        if !entries.isEmpty { try database.write(entries, to: row) }
        if isChanged { try database.save(row) }
    }
}
