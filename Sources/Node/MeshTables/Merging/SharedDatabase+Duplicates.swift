import MeshCore

/// Merging a parked row into the row that has the same natural key, on request.
extension SharedDatabase {
    /// How the reason ends for which such a row is parked.
    package static let exclusionSuffix: String = " excludes it"

    static func exclusion(by key: [SQLValue]) -> String { "the row \(key.listed)\(exclusionSuffix)" }

    /// Gives the children of each parked row to the row that has its unique value, and deletes it.
    ///
    /// A deleted row is listed as a conflict if it had other values. Two databases may show different ones of two rows,
    /// and would delete both, so a row is only ever merged into one that was inserted later.
    ///
    /// - Returns: The number of deleted rows.
    @_optimize(none)
    package func mergeDuplicates(in names: [String]) throws(TablesError) -> Int {
        try withTransaction { () throws(TablesError) in
            if let name = names.first(where: { sharedTable(named: $0)?.writableLayout == nil }) { throw .noTable(name) }
            var (count, earlierSteps) = (0, -1)
            // Merging parents can make duplicates of their children, which are merged too.
            while count + transaction.promotedRows.count > earlierSteps {
                earlierSteps = count + transaction.promotedRows.count
                for table in tablesFromParents {
                    let isNamed = names.contains { sharedTable(named: $0) === table }
                    count += try mergeDuplicates(in: table, isNamed: isNamed)
                }
            }
            return count
        }
    }

    @_optimize(none)
    private func mergeDuplicates(in table: Table, isNamed: Bool) throws(TablesError) -> Int {
        guard let layout = table.writableLayout else { return 0 }
        let writer = TableWriter(self, table, layout)
        var (count, outgoing): (Int, Set<EncodedKey>) = (0, [])
        for row in try liveParkedRows(of: table) where row.state.isAlive {
            let target = try writer.target(of: row)
            guard let rival = try writer.rival(of: target),
                isNamed || !transaction.redirectedRows.isDisjoint(with: [row.reference, rival.reference])
            else { continue }
            guard !outgoing.contains(rival.id) else { continue }
            let kept = writer.shownValues(of: rival)
            if row.isYounger(than: rival), transaction.promotedRows.insert(row.reference).inserted {
                try promote(target, to: kept, layout)
                outgoing.insert(rival.id)
            } else {
                try merge(target, into: kept, of: rival, layout)
                count += 1
            }
        }
        if count > 0 || !outgoing.isEmpty { try project() }
        return count
    }

    /// Writes the values of the visible row to a parked one, which thereby takes its place and parks it.
    @_optimize(none)
    private func promote(_ parked: TableWriter.Target, to values: [SQLValue], _ layout: TableLayout) throws(TablesError)
    {
        let (row, collector) = (parked.row, ChangeCollector(self))
        collector.version = version()
        let cells = layout.cells.filter { layout.fields[$0].rule == .lastWriterWins }
        if cells.contains(where: { parked.values[$0] != values[$0] }) {
            try recordLostRow(try self.values(of: row.state, row.table), row, isReplaced: true)
        }
        var entries: [Entry] = []
        for index in cells {
            collector.overwrite(layout.fields[index].id, in: row.state, &entries)
            entries.append(try collector.entry(values[index], layout.fields[index]))
        }
        if !entries.isEmpty { try write(entries, to: row) }
        transaction.markChanged(row)
    }

    func liveParkedRows(of table: Table) throws(TablesError) -> [Row] {
        var rows: [Row] = []
        for found in try connection.all("SELECT k FROM mesh_parked WHERE t = ?", [table.sqlID]) {
            rows.append(try row(EncodedKey(found[0]), of: table))
        }
        return rows.filter { $0.state.isAlive }
    }

    /// Deletes a parked row, after making its children refer to the row with other values.
    ///
    /// The deletion names that heir, so that each database can move the children in its unshared tables.
    @_optimize(none)
    private func merge(_ parked: TableWriter.Target, into kept: [SQLValue], of heir: Row, _ layout: TableLayout)
        throws(TablesError)
    {
        let row = parked.row
        if layout.cells.contains(where: { parked.values[$0] != kept[$0] }) {
            try recordLostRow(try values(of: row.state, row.table), row, state: row.state)
        }
        var (deletion, name) = (row.state.deletion(), WireWriter())
        heir.id.value.encode(into: &name)
        for index in deletion.indices { deletion[index].value = .blob(Bytes(name.bytes)) }
        try write(deletion, to: row)
        transaction.markChanged(row)
        for link in links where link.parent === row.table {
            let (old, new) = (link.parentFields.map { parked.values[$0] }, link.parentFields.map { kept[$0] })
            guard old != new, let childLayout = link.child.writableLayout else { continue }
            let writer = TableWriter(self, link.child, childLayout)
            for child in try liveParkedRows(of: link.child) {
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
        _ child: TableWriter.Target, _ changes: [(field: Int, value: SQLValue)], _ writer: TableWriter
    ) throws(TablesError) {
        let (layout, collector) = (writer.layout, ChangeCollector(self))
        collector.version = version()
        var (key, origins) = try child.row.id.parts(count: layout.key.count)
        if origins.isEmpty { origins = key.map { _ in 0 } }
        var (values, entries): ([SQLValue], [Entry]) = (child.values, [])
        for (index, value) in changes {
            values[index] = value
            if let position = layout.key.firstIndex(of: index) {
                let shared = try collector.sharedID(value, in: layout.fields[index])
                (key[position], origins[position]) = (shared.id, shared.origin)
            } else {
                collector.overwrite(layout.fields[index].id, in: child.row.state, &entries)
                entries.append(try collector.entry(value, layout.fields[index]))
            }
        }
        if !entries.isEmpty { try write(entries, to: child.row) }
        transaction.markChanged(child.row)
        let successor = try row(EncodedKey(key, origins: origins), of: writer.table)
        transaction.redirectedRows.insert(successor.reference)
        guard successor.id != child.row.id else { return }
        if !successor.state.isAlive {
            entries = [Entry(kind: .insertion, version: version(), tag: randomNumber())]
            for index in layout.cells {
                let field = layout.fields[index]
                // A reference keeps its origin, because its parent may be parked too.
                let reference = child.row.state.winner(.value, field.id).flatMap { $0.tag == 0 ? nil : $0 }
                collector.overwrite(field.id, in: successor.state, &entries)
                entries.append(
                    Entry(
                        column: field.id, kind: .value, version: version(), tag: reference?.tag ?? 0,
                        value: reference?.value ?? values[index]))
            }
            try write(entries, to: successor)
            transaction.markChanged(successor)
        }
        try merge(child, into: try writer.target(of: successor).values, of: successor, layout)
    }
}

extension Row {
    /// An order of live rows that does not depend on their later writes.
    fileprivate func isYounger(than other: Row) -> Bool {
        let (own, theirs) = (state.insertion?.version ?? .none, other.state.insertion?.version ?? .none)
        return own == theirs ? other.id.value.precedes(id.value) : own > theirs
    }
}
