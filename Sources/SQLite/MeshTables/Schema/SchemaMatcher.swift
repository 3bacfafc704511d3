import MeshCore

/// The local table and columns that a peer's description stands for.
struct TableMapping {
    let table: Table
    /// The local ID of each remote column; `nil` if its values are no longer needed.
    let columns: [Int?]
    private let isIdentity: Bool

    init(table: Table, columns: [Int?]) {
        self.table = table
        self.columns = columns
        self.isIdentity = columns.indices.allSatisfy { columns[$0] == $0 }
    }

    /// Returns entries with local column IDs.
    func local(_ entries: [Entry]) -> [Entry] {
        guard !isIdentity else { return entries }
        return entries.compactMap { entry in
            guard let column = entry.column == Entry.wholeRow ? entry.column : columns[entry.column] else {
                return nil
            }
            var local = entry
            local.column = column
            return local
        }
    }

}

/// Matches another database's tables and columns with the local ones, by their present and former names.
///
/// What matches nothing is stored as awaited, so that adding a table or a column holds no change back.
final class SchemaMatcher: DatabasePart, UsesCatalog, UsesStore, UsesConflictLog, UsesEditor {
    /// Returns the mappings of the tables of a batch or snapshot, by the sender's IDs.
    func mappings(for changes: Changes) throws(TablesError) -> [Int64: TableMapping] {
        var mappings: [Int64: TableMapping] = [:]
        for (id, remote) in changes.tables.sorted(by: { $0.key < $1.key }) { mappings[id] = try mapping(for: remote) }
        return mappings
    }

    /// Returns the records that a description may stand for, the best first.
    func records(for remote: TableDescription) -> [Table] {
        func rank(_ table: Table) -> Int {
            (table.isShared ? 0 : 4) + (table.wasCaptured ? 0 : 2) + (table.name.folded == remote.names.folded ? 0 : 1)
        }
        return catalog.tables.filter {
            $0.description.presence != .retired && $0.description.names.overlaps(remote.names)
                && $0.description.hasSameKey(as: remote)
        }.sorted { rank($0) < rank($1) }
    }

    /// Returns the local ID of each remote column that has one; a present column has the first choice.
    func columns(of table: Table, for remote: TableDescription) -> [Int?] {
        var ids: [Int?] = remote.columns.map { _ in nil }
        for (remoteID, id) in zip(remote.key, table.key) { ids[remoteID] = id }
        for (isPresent, byFormerName) in [(true, false), (true, true), (false, false), (false, true)] {
            for (remoteID, column) in remote.columns.enumerated()
            where ids[remoteID] == nil && column.presence != .retired && (column.presence == .present) == isPresent {
                let names: [String] = byFormerName ? column.names.former : [column.names.current]
                ids[remoteID] = names.lazy.compactMap(table.column(everNamed:)).first { !ids.contains($0) }
            }
        }
        return ids
    }

    func mapping(for remote: TableDescription) throws(TablesError) -> TableMapping {
        let candidates: [Table] = records(for: remote)
        let table: Table = candidates.first ?? catalog.addTable(awaited(remote))
        if table.description.presence == .awaited, !table.isShared, remote.presence == .dropped {
            table.description.presence = .dropped
        }
        learn(remote.names, as: &table.description.names, isLocal: table.isShared || table.wasCaptured)
        // A database that has started with the new name may have stored older changes under the former one.
        for other in candidates.dropFirst() where !other.wasCaptured && !other.isShared {
            try absorb(other, into: table)
        }
        return TableMapping(table: table, columns: try addColumns(of: remote, to: table))
    }

    private func awaited(_ remote: TableDescription) -> TableDescription {
        var description: TableDescription = remote
        description.presence = .awaited
        for id in remote.columns.indices {
            if remote.columns[id].presence == .present { description.columns[id].presence = .awaited }
            description.columns[id].rule = .lastWriterWins
        }
        return description
    }

    private func learn(_ remote: Names, as names: inout Names, isLocal: Bool) {
        if !isLocal, remote.follows(names) { names.rename(to: remote.current) }
        if names.folded == remote.folded { names.addFormer(remote.former) }
    }

    /// Like ``columns(of:for:)``, but adds the missing columns, and records what the sender knows about the others.
    private func addColumns(of remote: TableDescription, to table: Table) throws(TablesError) -> [Int?] {
        var ids: [Int?] = columns(of: table, for: remote)
        for (remoteID, column) in remote.columns.enumerated() where column.presence != .retired {
            if ids[remoteID] == nil, column.presence == .present || table.column(everNamed: column.names.current) == nil
            {
                ids[remoteID] = table.add(TableDescription.Column(names: column.names, presence: .awaited))
            }
            guard let id = ids[remoteID] else { continue }
            let isLocal: Bool = table.hadColumn(id)
            learn(column.names, as: &table.columns[id].names, isLocal: isLocal)
            if !isLocal, column.presence == .dropped { table.columns[id].presence = .dropped }
            if [column.presence, remote.presence, table.columns[id].presence].allSatisfy({ $0 == .present }) {
                table.records[id].hasOtherRule = column.rule != table.columns[id].rule
            }
            for other in table.columns.indices where table.columns[other].presence == .awaited && !ids.contains(other) {
                if column.names.follows(table.columns[other].names) { try absorb(column: other, into: id, of: table) }
            }
        }
        return ids
    }

    /// Moves the stored rows of a table that only peers have had into the one that it turns out to be.
    func absorb(_ source: Table, into table: Table) throws(TablesError) {
        let mapping: TableMapping = TableMapping(
            table: table, columns: try addColumns(of: source.description, to: table))
        for old in try store.allRows(of: source) {
            let row: Row = try store.row(old.id, of: table)
            try editor.join(mapping.local(old.state.entries), into: row)
            try store.save(row)
        }
        table.isBehind = true
        try retire(source)
    }

    /// Moves the values of a column that only peers have had into the one that it turns out to be.
    func absorb(column source: Int, into id: Int, of table: Table) throws(TablesError) {
        let mapping: TableMapping = TableMapping(
            table: table, columns: table.columns.indices.map { $0 == source ? id : nil })
        table.isBehind = true
        try conflictLog.moveConflicts(ofColumn: source, to: id, of: table)
        for row in try store.allRows(of: table) where !row.state[source].isEmpty {
            let moved: [Entry] = mapping.local(Array(row.state[source]))
            row.state = RowState(stored: row.state.entries.filter { $0.column != source })
            try editor.join(moved, into: row)
            try store.save(row)
        }
        table.columns[source].presence = .retired
    }

    /// Gives up a record, whose rows the ``Compactor`` then deletes in slices; its conflicts stay.
    func retire(_ table: Table) throws(TablesError) {
        (table.description.presence, table.isShared) = (.retired, false)
        try connection.run("DELETE FROM mesh_parked WHERE t = ?", [table.sqlID])
    }
}
