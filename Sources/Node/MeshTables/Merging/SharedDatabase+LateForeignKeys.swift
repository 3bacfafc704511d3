import MeshCore

/// Letting references follow a renumbered row although their author had not declared the foreign key yet.
///
/// Such a reference has no origin. It gets that of a renumbered row if its author must have seen that row under the id.
extension SharedDatabase {
    /// Adds origins to the references of the changed rows.
    func identifyRenumberedParents() throws(TablesError) {
        guard try hasNumbers else { return }
        var unsaved: [Row.Reference: [Row]] = [:]
        for row in transaction.changedRows where row.table.key.count == 1 {
            guard try row.id.hasOrigin else { continue }
            let id = EncodedKey(try row.id.parts(count: row.table.key.count).key)
            unsaved[Row.Reference(table: row.table.id, id: id), default: []].append(row)
        }
        for row in transaction.changedRows { _ = try identifyRenumberedParents(of: row, unsaved: unsaved) }
    }

    /// Adds origins to the references of a row, and returns whether it did.
    ///
    /// - Parameter unsaved: The changed rows with automatic ids, by their first id.
    func identifyRenumberedParents(of row: Row, unsaved: [Row.Reference: [Row]] = [:]) throws(TablesError) -> Bool {
        guard let layout = row.table.layout, row.state.isAlive else { return false }
        var entries: [Entry] = []
        for index in layout.cells {
            guard let source = layout.fields[index].idSource, let table = table(source) else { continue }
            for var entry in row.state[layout.fields[index].id] where entry.kind == .value && entry.tag == 0 {
                guard entry.isLive, let id = entry.value.referencedID else { continue }
                let known = unsaved[Row.Reference(table: source, id: EncodedKey([id]))] ?? []
                let candidates = known + (try storedRows(withFirstID: id, of: table))
                // An author's own row keeps the id in its table, even if that was unshared when the others arrived.
                let own = candidates.filter { $0.state.hasFirstID(forAuthorOf: entry) }
                for parent in own.isEmpty ? candidates : own where entry.tag == 0 {
                    guard try isMeant(parent, by: entry, of: row, id: id) else { continue }
                    // With its version unchanged, the entry replaces itself and beats no other.
                    entry.tag = try parent.id.parts(count: 1).origins.first ?? 0
                    entries.append(entry)
                }
            }
        }
        if !entries.isEmpty { try write(entries, to: row) }
        return !entries.isEmpty
    }

    private func storedRows(withFirstID id: SQLValue, of table: Table) throws(TablesError) -> [Row] {
        var writer = WireWriter()
        id.encode(into: &writer)
        let prefix = writer.take()
        let bounds: [SQLValue] = [.blob(Bytes(prefix)), .blob(Bytes(prefix + [UInt8](repeating: 0xff, count: 11)))]
        var rows: [Row] = []
        for found in try connection.all(
            "SELECT k FROM mesh_rows WHERE t = ? AND k > ? AND k < ?", [table.sqlID] + bounds)
        {
            rows.append(try row(EncodedKey(found[0]), of: table))
        }
        return rows
    }

    /// Whether the author of a reference had a row under its first id, and had not heard of its renumbering.
    private func isMeant(_ parent: Row, by write: Entry, of child: Row, id: SQLValue) throws(TablesError) -> Bool {
        let numbers = parent.state[Entry.wholeRow].filter { $0.kind == .number }.map { $0.version }
        let insertions = parent.state[Entry.wholeRow].filter { $0.kind == .insertion }.map { $0.version }
        guard !numbers.isEmpty else { return false }
        let isOwn = insertions.contains { $0.author == write.version.author && $0 <= write.version }
        if isOwn, numbers.allSatisfy({ $0.stamp > write.version.stamp }) { return true }
        if write.version.author == author, parent.shownKey == parent.table.key(forID: id) {
            return insertions.contains { $0.stamp <= write.version.stamp }
        }
        guard let context = child.remoteContext, context.includes(write.version),
            !numbers.contains(where: context.includes),
            insertions.contains(where: { context.includes($0) && $0.stamp <= write.version.stamp })
        else { return false }
        guard !isOwn, let holder = try shownRow(withID: id, of: parent.table), holder.id != parent.id else {
            return true
        }
        return holder.state.insertion.map { !context.includes($0.version) } ?? true
    }
}

extension RowState {
    /// Whether the author of a write had inserted the row before, and nobody had renumbered it by then.
    fileprivate func hasFirstID(forAuthorOf write: Entry) -> Bool {
        let entries = self[Entry.wholeRow]
        return entries.contains {
            $0.kind == .insertion && $0.version.author == write.version.author && $0.version <= write.version
        } && !entries.contains { $0.kind == .number && $0.version.stamp <= write.version.stamp }
    }
}
