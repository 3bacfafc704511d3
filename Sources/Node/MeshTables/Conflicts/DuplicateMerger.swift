import MeshCore

/// Merges each parked row into the row that has its unique value, on the operator's request.
///
/// Databases that do so concurrently keep the same row, and the children of the other one follow it.
final class DuplicateMerger: DatabasePart {
    /// The rows whose parents this transaction has merged into others.
    private var redirectedRows: Set<Row.Reference> = []
    /// The parked rows to which it has given the values of the visible ones.
    private var promotedRows: Set<Row.Reference> = []

    override func resetForTransaction() { (redirectedRows, promotedRows) = ([], []) }

    /// Gives the children of each parked row to the row that has its unique value, and deletes it.
    @_optimize(none)
    func mergeDuplicates(in names: [String]) throws(TablesError) -> Int {
        try transactions.withTransaction { () throws(TablesError) in
            if let name = names.first(where: { catalog.sharedTable(named: $0)?.writableLayout == nil }) {
                throw .noTable(name)
            }
            var (count, earlierSteps) = (0, -1)
            // Merging parents can make duplicates of their children, which are merged too.
            while count + promotedRows.count > earlierSteps {
                earlierSteps = count + promotedRows.count
                for table in catalog.tablesFromParents {
                    let isNamed = names.contains { catalog.sharedTable(named: $0) === table }
                    count += try mergeDuplicates(in: table, isNamed: isNamed)
                }
            }
            return count
        }
    }

    @_optimize(none)
    private func mergeDuplicates(in table: Table, isNamed: Bool) throws(TablesError) -> Int {
        guard let layout = table.writableLayout else { return 0 }
        let writer = TableWriter(parts, table, layout)
        var (count, outgoing): (Int, Set<EncodedKey>) = (0, [])
        for row in try parking.liveParkedRows(of: table) where row.state.isAlive {
            let target = try writer.target(of: row)
            guard let rival = try writer.rival(of: target),
                isNamed || !redirectedRows.isDisjoint(with: [row.reference, rival.reference])
            else { continue }
            guard !outgoing.contains(rival.id) else { continue }
            let kept = rival.shownValues(layout)
            if row.isYounger(than: rival), promotedRows.insert(row.reference).inserted {
                try promote(target, to: kept, layout)
                outgoing.insert(rival.id)
            } else {
                try merge(target, into: kept, of: rival, layout)
                count += 1
            }
        }
        if count > 0 || !outgoing.isEmpty { try projector.project() }
        return count
    }

    /// Writes the values of the visible row to a parked one, which thereby takes its place and parks it.
    @_optimize(none)
    private func promote(_ parked: TableView.Target, to values: [SQLValue], _ layout: TableLayout) throws(TablesError) {
        let (row, collector) = (parked.row, ChangeCollector(parts))
        collector.version = clock.version()
        let cells = layout.cells.filter { layout.fields[$0].rule == .lastWriterWins }
        if cells.contains(where: { parked.values[$0] != values[$0] }) {
            try conflictLog.recordLoss(of: row, isReplaced: true)
        }
        var entries: [Entry] = []
        for index in cells {
            entries += try collector.entries(writing: values[index], layout.fields[index], over: row.state)
        }
        if !entries.isEmpty { try editor.write(entries, to: row) }
        store.markChanged(row)
    }

    /// Deletes a parked row, after making its children refer to the row with other values.
    ///
    /// The deletion names that heir, so that each database can move the children in its unshared tables.
    @_optimize(none)
    private func merge(_ parked: TableView.Target, into kept: [SQLValue], of heir: Row, _ layout: TableLayout)
        throws(TablesError)
    {
        let row = parked.row
        if layout.cells.contains(where: { parked.values[$0] != kept[$0] }) {
            try conflictLog.recordLoss(of: row, withOrigins: true)
        }
        try editor.change(row, by: row.state.deletion(marked: .encoding(heir.id.value.encode)))
        for link in catalog.links where link.parent === row.table {
            let (old, new) = (link.parentFields.map { parked.values[$0] }, link.parentFields.map { kept[$0] })
            guard old != new else { continue }
            let writer = store.view(of: link.child, link.childLayout)
            for child in try parking.liveParkedRows(of: link.child) {
                let target = try writer.target(of: child)
                guard zip(link.childFields, old).allSatisfy({ target.values[$0].isEquivalent(to: $1) }) else {
                    continue
                }
                try redirect(target, Array(zip(link.childFields, new)), writer)
            }
        }
    }

    /// Gives some fields of a parked row other values; if they are part of its key, it continues as another row.
    @_optimize(none)
    private func redirect(
        _ child: TableView.Target, _ changes: [(field: Int, value: SQLValue)], _ writer: TableView
    ) throws(TablesError) {
        let (layout, collector) = (writer.layout, ChangeCollector(parts))
        collector.version = clock.version()
        var key = try child.row.keyParts
        var (values, entries): ([SQLValue], [Entry]) = (child.values, [])
        for (index, value) in changes {
            values[index] = value
            if let position = layout.key.firstIndex(of: index) {
                key[position] = try collector.sharedID(value, in: layout.fields[index])
            } else {
                entries += try collector.entries(writing: value, layout.fields[index], over: child.row.state)
            }
        }
        if !entries.isEmpty { try editor.write(entries, to: child.row) }
        store.markChanged(child.row)
        let successor = try store.row(EncodedKey(parts: key), of: writer.table)
        redirectedRows.insert(successor.reference)
        guard successor.id != child.row.id else { return }
        if !successor.state.isAlive {
            entries = [Entry(kind: .insertion, version: clock.version(), tag: clock.randomNumber())]
            for index in layout.cells {
                let field = layout.fields[index]
                // A reference keeps its origin, because its parent may be parked too.
                let reference = child.row.state.winner(.value, field.id).flatMap { $0.tag == 0 ? nil : $0 }
                entries += successor.state.overwriting(field.id, by: clock.author)
                entries.append(
                    Entry(
                        column: field.id, kind: .value, version: clock.version(), tag: reference?.tag ?? 0,
                        value: reference?.value ?? values[index]))
            }
            try editor.change(successor, by: entries)
        }
        try merge(child, into: try writer.target(of: successor).values, of: successor, layout)
    }
}

extension Row {
    /// An order of live rows that does not depend on their later writes.
    fileprivate func isYounger(than other: Row) -> Bool {
        let (own, theirs) = (state.insertion?.version ?? .none, other.state.insertion?.version ?? .none)
        return own == theirs ? other.id < id : own > theirs
    }
}
