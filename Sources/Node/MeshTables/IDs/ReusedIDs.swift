import MeshCore

/// Rows that count as updated, although new rows may have taken their ids.
struct DoubtfulRows {
    /// The range of their ids.
    let ids: ClosedRange<Int64>
    /// The version of the batch with their updates.
    let version: WriteVersion
}

/// Decides whether a row is an updated one, or a new one that has taken the automatic id of a deleted row.
///
/// That is only in question if no trigger saw what happened. A wrong decision deletes nothing in other databases. Rows
/// that count as updated but may be new are *doubtful*, and concurrent changes to them are listed as conflicts.
final class ReusedIDs: DatabasePart {
    /// By table ID: a cache for one transaction.
    private var knownDoubts: [Int64: DoubtfulRows?] = [:]

    override func resetForTransaction() { knownDoubts = [:] }

    /// Gives new origins to the rows that have probably taken the automatic ids of deleted ones.
    ///
    /// SQLite only reuses an id once all rows from that id upwards are gone, so the search starts at the highest. A
    /// wrong guess deletes nothing in other databases, and lists their concurrent changes as conflicts.
    @_optimize(none)
    func identifyReusedIDs(of table: Table, after migration: Migration?, _ touched: [Int64: TouchedRows])
        throws(TablesError)
    {
        guard let layout = table.layout, let migration, layout.choosesIDs || migration.hadAutomaticIDs,
            !table.isAppendOnly, migration.hasLostTriggers, !migration.isFirstShare,
            let rows = touched[table.id]
        else { return }
        var ids: [Int64] = migration.scan?.shownIDs ?? []
        if migration.scan == nil {
            try store.forEachRow(of: table) { if let id = $0.shownKey?[0].integer { ids.append(id) } }
            ids.sort(by: >)
        }
        let wasEmptied = try wereCopiedBack(ids, rows, layout)
        var (replaced, doubtful): ([(row: Row, values: [SQLValue], isUnrelated: Bool)], [Row]) = ([], [])
        var hasEarlierRow = false
        for (position, id) in ids.enumerated() {
            guard let values = try connection.row([.integer(id)], layout),
                let row = try store.shownRow([.integer(id)], of: table)
            else { continue }
            let touch = rows[[.integer(id)]]
            if touch?.origin != nil { continue }
            guard let touch, !touch.isNoted || touch.wasDeleted else {
                hasEarlierRow = true
                break
            }
            let neighbor =
                position + 1 < ids.count ? try store.shownRow([.integer(ids[position + 1])], of: table) : nil
            let (lost, kept, unrelated) = try countValues(of: row, in: values, neighbor: neighbor, layout)
            // A rebuild sets the sequence of `AUTOINCREMENT` back to the highest id, below those deleted before it.
            let isKnown = touch.isVacated && !wasEmptied
            let isReplaced =
                isKnown
                ? layout.cells.contains { ![.none, .some(values[$0])].contains(row[shown: layout.fields[$0].id]) }
                : lost > 0 && kept == 0 && (touch.isVacated || unrelated > 1 || !layout.definition.isAutoincrement)
            if isReplaced, doubtful.isEmpty {
                replaced.append((row, values, unrelated > 1))
                continue
            }
            if kept > 0 || lost == 0 { hasEarlierRow = true }
            guard lost > (touch.isVacated ? 0 : kept) else { break }
            doubtful.append(row)
        }
        let areUnrelated = replaced.allSatisfy { $0.isUnrelated }
        for (row, values, _) in replaced {
            let key = layout.key(of: values)
            // A rebuild that converts all rows also changes them all.
            guard hasEarlierRow || areUnrelated || migration.wasUnshared || rows[key]?.wasDeleted == true else {
                doubtful.append(row)
                continue
            }
            rows.presumeReplaced(key, origin: ([row.id.value] + values).digest | 1)
            notify("\(table.name) \(key.listed) counts as a new row with a reused id, judging by its values")
            try listRemoteChildren(of: row, id: key[0], touched)
        }
        try recordDoubtfulRows(doubtful, of: table, layout, touched)
    }

    /// Records the rows as doubtful that were deleted, and inserted with their ids but mostly other values.
    ///
    /// They count as updated, because an application may save a row in this way.
    func recordExplicitlyReusedIDs(of table: Table, _ touched: [Int64: TouchedRows]) throws(TablesError) {
        guard let layout = table.layout, let rows = touched[table.id], layout.choosesIDs, !table.isAppendOnly else {
            return
        }
        var ids: [Int64] = []
        for touch in rows.touches
        where touch.wasDeleted && touch.insertion != nil && touch.origin == nil && touch.formerKey == nil {
            guard let id = touch.key[0].integer, let row = try store.shownRow(touch.key, of: table),
                try row.id.hasOrigin, let values = try connection.row(touch.key, layout)
            else { continue }
            let cells = layout.cells.filter { values[$0] != .null }
            let equal = cells.count { row[shown: layout.fields[$0].id] == .some(values[$0]) }
            if equal * 2 < cells.count { ids.append(id) }
        }
        if !ids.isEmpty { try recordDoubtfulRows(ids, of: table) }
    }

    /// Whether triggers saw all rows deleted and several are there again, as after a migration that had copied them.
    private func wereCopiedBack(_ ids: [Int64], _ rows: TouchedRows, _ layout: TableLayout) throws(TablesError) -> Bool
    {
        guard ids.allSatisfy({ rows[[.integer($0)]]?.isVacated == true }) else { return false }
        var count = 0
        for id in ids where count < 2 {
            if try connection.row([.integer(id)], layout) != nil { count += 1 }
        }
        return count == 2
    }

    /// Prepares for listing the changes that are concurrent with the update of rows that may be new ones.
    @_optimize(none)
    private func recordDoubtfulRows(
        _ rows: [Row], of table: Table, _ layout: TableLayout, _ touched: [Int64: TouchedRows]
    ) throws(TablesError) {
        guard !rows.isEmpty else { return }
        let subject = "the last \(rows.count == 1 ? "row" : "\(rows.count) rows") of \(table.name)"
        notify("\(subject) may be new, but will count as updated; concurrent changes are listed")
        try recordDoubtfulRows(rows.compactMap { $0.shownKey?[0].integer }, of: table)
        // Concurrent changes may already have arrived, while the table could not be written.
        for row in rows where table.mayBeOutdated {
            if try !store.view(of: table, layout).isCurrent(row) {
                try listDoubtfulRow(row, changedIn: table)
            }
            try listRemoteChildren(of: row, id: row.shownKey?[0] ?? .null, touched)
        }
    }

    /// Lists a replaced row if children that other databases have given to it now refer to its replacement.
    @_optimize(none)
    private func listRemoteChildren(of row: Row, id: SQLValue, _ touched: [Int64: TouchedRows]) throws(TablesError) {
        for link in catalog.links where link.parent === row.table && link.refersToKey {
            let field = link.childLayout.fields[link.childFields[0]]
            let children = try store.shownRows(of: link.child, link.childLayout, where: [field.name].condition, [id])
            let hasRemoteChild = children.contains { child in
                guard let write = child.state.winner(.value, field.id) ?? child.state.insertion else { return false }
                return write.rank == .write && write.version.author != clock.author
                    && touched[link.child.id]?[child.shownKey ?? []]?.isNoted != true
            }
            let explanation = "rows of \(link.child.name) that refer to it may mean a deleted row that had its id"
            if hasRemoteChild { try conflictLog.recordConflict(row, explanation: explanation) }
        }
    }

    /// Returns how many values a row has lost, and how many it has kept that are unlikely to be equal by chance.
    ///
    /// Numbers below 1,000, defaults, and the values of a neighbor are common in any table.
    /// A lost value is *unrelated* if it is a text that neither contains the new one nor is contained in it.
    private func countValues(of row: Row, in values: [SQLValue], neighbor: Row?, _ layout: TableLayout)
        throws(TablesError) -> (lost: Int, kept: Int, unrelated: Int)
    {
        var (lost, kept, unrelated) = (0, 0, 0)
        for index in layout.cells {
            let field = layout.fields[index]
            guard let old = row[shown: field.id], old != .null, field.idSource == nil, field.rule != .counter else {
                continue
            }
            if try !connection.converts(old, to: values[index]) {
                lost += 1
                if let old = old.string?.folded, let new = values[index].string?.folded, !old.includes(new),
                    !new.includes(old)
                {
                    unrelated += 1
                }
            } else if old != "", old.integer?.magnitude ?? .max >= 1_000, neighbor?[shown: field.id] != .some(old),
                try !connection.evaluate(default: field.defaultValue).isEquivalent(to: old)
            {
                kept += 1
            }
        }
        return (lost, kept, unrelated)
    }
}

/// Listing the concurrent changes that would have meant a deleted row if that guess was wrong.
extension ReusedIDs {
    /// Records doubtful rows, which extend those that a table had before.
    private func recordDoubtfulRows(_ ids: [Int64], of table: Table) throws(TablesError) {
        let earlier = try doubtfulRows(of: table).map { [$0.ids.lowerBound, $0.ids.upperBound] } ?? []
        guard !ids.isEmpty, let first = (ids + earlier).min(), let last = (ids + earlier).max() else { return }
        var writer = WireWriter()
        writer.signed(first)
        writer.signed(last)
        clock.version().encode(into: &writer)
        try file.set("doubtful \(table.id)", to: .blob(Bytes(writer.take())))
        knownDoubts[table.id] = nil
    }

    private func doubtfulRows(of table: Table) throws(TablesError) -> DoubtfulRows? {
        if let known = knownDoubts[table.id] { return known }
        let rows = try file.setting("doubtful \(table.id)").decoding { reader throws(WireError) in
            let (first, last) = (try reader.signed(), try reader.signed())
            return DoubtfulRows(ids: first...max(first, last), version: try WriteVersion(from: &reader))
        }
        knownDoubts[table.id] = .some(rows)
        return rows
    }

    /// Lists the doubtful rows that remote entries change or refer to, if their author has not seen the updates.
    func listDoubtfulRows(concernedBy entries: [Entry], of row: Row, context: SyncProgress) throws(TablesError) {
        guard let layout = row.table.layout else { return }
        for (index, field) in layout.fields.enumerated() {
            guard let source = field.idSource, let parent = catalog.table(source),
                let doubtful = try doubtfulRows(of: parent),
                !context.includes(doubtful.version)
            else { continue }
            let writes = entries.filter { $0.isLive && $0.rank == .write && !transaction.progress.includes($0.version) }
            var references = writes.filter { $0.column == field.id && $0.kind == .value }.map { ($0.value, $0.tag) }
            // The same migration on another computer writes the values that the row already has.
            if let position = layout.key.firstIndex(of: index),
                writes.contains(where: {
                    $0.kind != .deletion && $0.kind != .number
                        && ($0.kind != .value || row[shown: $0.column] ?? .null != $0.value)
                })
            {
                let part = try row.keyParts[position]
                references.append((part.id, part.origin))
            }
            for (value, origin) in references {
                guard let id = value.referencedID,
                    case let meant = try store.row(EncodedKey([id], origins: [origin]), of: parent),
                    let shown = meant.shownKey?[0].referencedID?.integer, doubtful.ids.contains(shown)
                else { continue }
                try listDoubtfulRow(meant, changedIn: row.table)
            }
        }
    }

    /// Lists a doubtful row once for each table with such changes.
    private func listDoubtfulRow(_ row: Row, changedIn table: Table) throws(TablesError) {
        let explanation = "a concurrent change in \(table.name) may mean a deleted row that had its id"
        try conflictLog.recordOnce(row, explanation: explanation)
    }
}
