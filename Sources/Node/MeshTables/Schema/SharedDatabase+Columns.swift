import MeshCore

/// Recognizing the columns of a table after a migration.
extension SharedDatabase {
    /// Returns the ID that each column had before, or `nil` if the primary key has changed.
    ///
    /// - Parameter tracked: The current names of the former columns; `nil` if the table has lost its triggers.
    @_optimize(none)
    func matchColumns(_ table: Table, _ definition: TableDefinition, tracked: [String]?) throws(TablesError) -> [Int?]?
    {
        let old = table.presentColumns
        var ids = [Int?](repeating: nil, count: definition.columns.count)
        guard !old.isEmpty else {
            for (index, id) in zip(definition.key, table.key) { ids[index] = id }
            return definition.key.count == table.key.count ? ids : nil
        }
        let recorded = old.map { table.columns[$0].names.current }
        let current = tracked?.count == old.count ? tracked ?? recorded : recorded
        // A renamed column may have taken the name of a dropped one.
        for isRenamed in [true, false] {
            for position in old.indices where (current[position] != recorded[position]) == isRenamed {
                if let index = definition.index(of: current[position]), ids[index] == nil { ids[index] = old[position] }
            }
        }
        guard definition.key.count == table.key.count else { return nil }
        var isKeyRenamed = false
        for (index, id) in zip(definition.key, table.key) where ids[index] != id {
            guard ids[index] == nil, !ids.contains(id) else { return nil }
            (ids[index], isKeyRenamed) = (id, true)
        }
        // Peers match equal lists of names one to one, so values that have moved between those are writes.
        guard tracked == nil, recorded.map({ $0.folded }) != definition.columns.map({ $0.name.folded }),
            try definition.readError(connection) == nil
        else { return ids }
        // A rebuild leaves no trace of a rename but the values.
        let (layout, noted) = (TableLayout(definition), try notedKeys(of: table))
        let rows = try sampleRows(of: table)
        var sample: [SampledRow] = []
        for row in rows {
            guard let key = row.shownKey, let values = try connection.row(matching: key, layout) else { continue }
            sample.append(SampledRow(before: row, after: values, isEdited: noted.contains(EncodedKey(key))))
        }
        if isKeyRenamed, sample.isEmpty, rows.contains(where: { !noted.contains(EncodedKey($0.shownKey ?? [])) }) {
            // The rows have other keys, unless they were all deleted.
            if try connection.hasRows("\(layout.selectAll) LIMIT 1") { return nil }
        }
        try followMovedValues(in: table, definition, &ids, sample)
        let vanished = old.filter { !ids.contains($0) }
        for id in vanished {
            var matches: [Int] = []
            for index in ids.indices where ids[index] == nil {
                if try isRenamed(id, of: table, to: index, of: definition, ids, sample) { matches.append(index) }
            }
            if let index = matches.first(where: { $0 == table.records[id].position }) ?? matches.first {
                ids[index] = id
                let (name, new) = (table.columns[id].names.current, definition.columns[index].name)
                notify("after the rebuild, \(table.name).\(new) counts as \(name) renamed")
            }
        }
        if let id = vanished.first(where: { !ids.contains($0) }), let index = ids.firstIndex(of: nil) {
            let (name, new) = (table.columns[id].names.current, definition.columns[index].name)
            notify(
                "\(table.name).\(new) counts as a new column and not as \(name) renamed, judging by its values"
            )
        }
        return ids
    }

    /// A row before and after a rebuild.
    struct SampledRow {
        let before: Row
        let after: [SQLValue]
        /// Whether the application changed the row before the rebuild, so that any of its values may differ.
        let isEdited: Bool
    }

    /// Whether a new column of a rebuilt table has the values of a vanished one, or its place and nothing against it.
    @_optimize(none)
    private func isRenamed(
        _ id: Int, of table: Table, to index: Int, of definition: TableDefinition, _ ids: [Int?], _ sample: [SampledRow]
    ) throws(TablesError) -> Bool {
        // A peer that had renamed the column would not have it waiting as a new one.
        let name = definition.columns[index].name.folded
        let isAwaited = table.columns.contains { $0.presence == .awaited && $0.names.folded == name }
        let old = table.presentColumns
        let fill = try connection.evaluate(default: definition.columns[index].defaultValue)
        var (equal, different, hasOwnValue): ([SQLValue], Int, Bool) = ([], 0, false)
        for row in sample {
            let (before, after) = (row.before[shown: id] ?? .null, row.after[index])
            let isOwn = after != .null && !after.isEquivalent(to: fill)
            if before.isEquivalent(to: after) {
                if before != .null { equal.append(after) }
            } else if !row.isEdited || !isOwn {
                different += 1
            }
            hasOwnValue = hasOwnValue || isOwn
        }
        // If other columns came or went, the place is that behind the same column, which says less.
        let predecessor = old.prefix { $0 != id }.last { ids.contains($0) }
        let hasPlace =
            old.count == ids.count && table.records[id].position == index
            || hasOwnValue && predecessor == (index == 0 ? nil : ids[index - 1] ?? -1)
        let isInPlace = hasPlace && table.records[id].affinity == definition.columns[index].affinity
        // The values of a counter or set may all have changed since the rebuild, but hardly to one constant.
        let changed = sample.filter { !($0.before[shown: id] ?? .null).isEquivalent(to: $0.after[index]) }
        let isConstant = Dictionary(grouping: changed) { $0.after[index] }.values.contains { rows in
            rows.count * 2 > sample.count && Set(rows.map { $0.before[shown: id] }).count > 1
        }
        if !isAwaited, !isConstant, table.columns[id].rule != .lastWriterWins,
            isInPlace && (hasOwnValue || different == 0)
                || different == 0 && equal.contains(where: { $0 != 0 && $0 != "[]" && $0 != fill })
        {
            return true
        }
        // Taking a column for a new one loses nothing, whereas a wrong guess mixes two. One value may be a backfill.
        let values = Set(sample.map { $0.after[index] })
        let isDistinctive = values.count > 1 || sample.count == 1 && hasOwnValue && values.isDisjoint(with: [0, 1, ""])
        guard isDistinctive || table.columns[id].names.former.contains(name) else { return false }
        return equal.count >= different && (isInPlace && !isAwaited || Set(equal).count > 1)
    }

    /// Returns some of the rows that a table last held, which are enough to see what most rows have in common.
    func sampleRows(of table: Table) throws(TablesError) -> [Row] {
        var rows: [Row] = []
        let query = "SELECT k, alias, state FROM mesh_rows WHERE t = ? AND deleted IS NULL LIMIT 200"
        try connection.rows(query, [table.sqlID]) { found throws(TablesError) in
            rows.append(try load(found, of: table))
        }
        return rows.filter { $0.shownKey != nil }
    }

    /// Makes a record describe the application's table.
    ///
    /// - Parameter ids: The ID that each column had before.
    @_optimize(none)
    func adopt(_ definition: TableDefinition, ids: [Int?], in table: Table) throws(TablesError)
        -> ChangeCollector.Migration
    {
        var (ids, migration) = (ids, ChangeCollector.Migration())
        for (index, id) in zip(definition.key, table.key) { ids[index] = id }
        table.description.names.rename(to: definition.name)
        table.description.presence = .present
        table.description.columnsDigest = definition.columns.map { SQLValue($0.name.folded) }.digest >> 36
        if table.description.names.tokens.isEmpty { table.description.names.addTokens([newToken()]) }
        for id in table.presentColumns where !ids.contains(id) {
            if table.columns[id].rule != .lastWriterWins {
                notify(
                    "the column \(table.name).\(table.columns[id].names.current) is gone, and its merge rule with it")
            }
            table.columns[id].presence = .dropped
            migration.droppedColumns.append(id)
            // A file from before the sharing may have yet to add the column, which must then reset nothing.
            guard table.wasCaptured else { continue }
            table.records[id].dropTime = max(transaction.latest, HybridLogicalClock.Stamp(1))
        }
        for (index, column) in definition.columns.enumerated() {
            let names = Names(column.name)
            let absent = table.columns.indices.filter {
                [.awaited, .dropped].contains(table.columns[$0].presence) && !ids.contains($0)
            }
            let namesakes = absent.filter { table.columns[$0].names.folded == names.folded }
            if let id = ids[index] {
                if table.records[id].affinity != column.affinity { migration.convertedColumns.append(id) }
                if migration.convertedColumns.last == id, table.columns[id].rule == .counter,
                    !column.affinity.preserves(1)
                {
                    notify("the counter \(definition.name).\(column.name) has no integer type; its last writer wins")
                }
            } else {
                let known =
                    namesakes.first { table.columns[$0].presence == .awaited } ?? namesakes.first
                    ?? absent.first {
                        table.columns[$0].presence == .awaited && table.columns[$0].names.follows(names)
                            && definition.index(of: table.columns[$0].names.current) == nil
                    }
                let id = known ?? table.add(TableDescription.Column(names: names, presence: .present))
                ids[index] = id
                if table.wasCaptured { migration.newColumns[id] = try fill(of: column, in: definition) }
                if table.wasCaptured { table.records[id].addTime = HybridLogicalClock.Stamp(wall: wallClock()) }
                if table.wasCaptured, known != nil { table.markBehind(try waitingRows(for: id, of: table)) }
            }
            guard let id = ids[index] else { continue }
            let oldNames = table.columns[id].names
            table.columns[id].names.rename(to: column.name)
            table.columns[id].presence = .present
            if table.columns[id].names.tokens.isEmpty { table.columns[id].names.addTokens([newToken()]) }
            (table.records[id].position, table.records[id].affinity) = (index, column.affinity)
            for other in namesakes where other != id {
                if table.columns[other].presence == .awaited {
                    try absorb(column: other, into: id, of: table)
                } else if oldNames.folded != names.folded,
                    try isReplacement(id, in: table, isKnown: table.columns[other].names.follows(oldNames))
                {
                    try replace(column: other, by: id, in: table)
                }
                table.columns[other].presence = .retired
            }
        }
        try joinReplacedColumns(after: migration, in: table)
        return migration
    }

    private func newToken() -> UInt64 { .random(in: 0..<(1 << 28)) }

    /// The most frequent value is probably a default that the migration has dropped, and so ranks below the others.
    private func fill(
        of column: TableDefinition.Column, in table: TableDefinition
    ) throws(TablesError) -> (declared: SQLValue, frequent: SQLValue) {
        let query = """
            SELECT value FROM (SELECT \(column.selection) COLLATE BINARY AS value
                FROM main.\(quoted(table.name)) NOT INDEXED LIMIT 1000)
            GROUP BY 1 ORDER BY count(*) DESC LIMIT 1
            """
        let frequent = try connection.compilationError(query) == nil ? try connection.value(query) : .none
        return (try connection.evaluate(default: column.defaultValue), frequent ?? .null)
    }
}
