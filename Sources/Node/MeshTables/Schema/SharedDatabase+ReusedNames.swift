package import MeshCore

/// Preparing a new database for old batches, whose names mean other tables or columns in the latest schema.
///
/// It matches the latest descriptions first, and so learns the tokens by which it recognizes the older ones.
extension SharedDatabase {
    /// The descriptions of the tables in which one column has taken the name of another, or that share a name.
    package var reusedNames: Bytes {
        var changes = ChangeWriter()
        for table in tables where hasReusedNames(table.description) { changes.describe(table) }
        return changes.isEmpty ? Bytes() : changes.encoded(after: WireWriter())
    }

    /// Matches the ``reusedNames`` of a peer.
    package func match(reusedNames bytes: Bytes) throws(TablesError) {
        var reader = WireReader(bytes)
        let changes = try decoded { () throws(WireError) in try Changes(from: &reader) }
        try withTransaction { () throws(TablesError) in
            try matchReusedNames(in: changes.tables, among: Array(changes.tables.values))
        }
    }

    /// Matches the descriptions with reused names in some batches, starting with the latest.
    func matchReusedNames(in batches: [Batch]) throws(TablesError) {
        guard batches.count > 1 else { return }
        var described: [(author: NodeID, tables: [Int64: TableDescription])] = []
        for batch in batches.sorted(by: { $0.stamp > $1.stamp }) {
            guard !batch.isLegacy, batch.stamp > transaction.progress[batch.author] else { continue }
            let tables = try batch.changes().tables.filter { hasReusedNames($0.value) }
            if !tables.isEmpty { described.append((batch.author, tables)) }
        }
        var distinct: [NodeID: [TableDescription]] = [:]
        for (author, tables) in described {
            for table in tables.values where distinct[author]?.contains(table) != true {
                distinct[author, default: []].append(table)
            }
        }
        for (author, tables) in described { try matchReusedNames(in: tables, among: distinct[author] ?? []) }
    }

    private func matchReusedNames(in described: [Int64: TableDescription], among others: [TableDescription])
        throws(TablesError)
    {
        for id in described.keys.sorted() {
            guard let remote = described[id], hasReusedNames(remote),
                sharedTable(named: remote.names.current)?.description.columnsDigest == remote.columnsDigest
            else { continue }
            _ = try mapping(for: remote, among: others)
        }
    }

    private func hasReusedNames(_ table: TableDescription) -> Bool {
        guard table.presence == .present else { return false }
        // A column without tokens was joined with another, whose name it only seems to share.
        let columns = table.columns.indices.filter { !table.columns[$0].names.tokens.isEmpty }
        return !table.namesakes.isEmpty || columns.contains(where: table.hasReusedName)
            || table.names.former.contains { sharedTable(named: $0) != nil }
    }
}
