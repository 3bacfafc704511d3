import MeshCore

/// Rows that count as updated, although new rows may have taken their ids.
struct DoubtfulRows {
    /// The range of their ids.
    let ids: ClosedRange<Int64>
    /// The version of the batch with their updates.
    let version: WriteVersion
}

/// Listing the concurrent changes that would have meant a deleted row if that guess was wrong.
extension SharedDatabase {
    /// Records doubtful rows, which extend those that a table had before.
    func recordDoubtfulRows(_ ids: [Int64], of table: Table) throws(TablesError) {
        let earlier = try doubtfulRows(of: table).map { [$0.ids.lowerBound, $0.ids.upperBound] } ?? []
        guard !ids.isEmpty, let first = (ids + earlier).min(), let last = (ids + earlier).max() else { return }
        var writer = WireWriter()
        writer.signed(first)
        writer.signed(last)
        version().encode(into: &writer)
        try set("doubtful \(table.id)", to: .blob(Bytes(writer.take())))
        transaction.doubtfulRows[table.id] = nil
    }

    private func doubtfulRows(of table: Table) throws(TablesError) -> DoubtfulRows? {
        if let known = transaction.doubtfulRows[table.id] { return known }
        var rows: DoubtfulRows?
        if case .blob(let bytes) = try setting("doubtful \(table.id)") {
            var reader = WireReader(bytes)
            rows = try decoded { () throws(WireError) in
                let (first, last) = (try reader.signed(), try reader.signed())
                return DoubtfulRows(ids: first...max(first, last), version: try WriteVersion(from: &reader))
            }
        }
        transaction.doubtfulRows[table.id] = .some(rows)
        return rows
    }

    /// Lists the doubtful rows that remote entries change or refer to, if their author has not seen the updates.
    func listDoubtfulRows(concernedBy entries: [Entry], of row: Row, context: SyncProgress) throws(TablesError) {
        guard let layout = row.table.layout else { return }
        for (index, field) in layout.fields.enumerated() {
            guard let source = field.idSource, let parent = table(source), let doubtful = try doubtfulRows(of: parent),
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
                let (key, origins) = try row.id.parts(count: layout.key.count)
                references.append((key[position], origins.isEmpty ? 0 : origins[position]))
            }
            for (value, origin) in references {
                guard let id = value.referencedID,
                    case let meant = try self.row(EncodedKey([id], origins: [origin]), of: parent),
                    let shown = meant.shownKey?[0].referencedID?.integer, doubtful.ids.contains(shown)
                else { continue }
                try listDoubtfulRow(meant, changedIn: row.table)
            }
        }
    }

    /// Lists a doubtful row once for each table with such changes.
    func listDoubtfulRow(_ row: Row, changedIn table: Table) throws(TablesError) {
        let explanation = "a concurrent change in \(table.name) may mean a deleted row that had its id"
        let query = "SELECT 1 FROM mesh_conflicts WHERE t = ? AND k = ? AND c = ?"
        guard try !connection.hasRows(query, [row.table.sqlID, row.id.value, SQLValue(explanation)]) else { return }
        try recordConflict(row, explanation: explanation)
    }
}
