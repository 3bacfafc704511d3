import MeshCore

/// Why the shared tables cannot be set back to a backup.
package struct RevertError: Error, CustomStringConvertible {
    package let description: String
}

/// Going back to a backup by ordinary writes, which reach all machines.
extension SharedDatabase {
    /// How often the tables are compared; the application's triggers and `OR REPLACE` can undo an earlier write.
    private static let revertPasses: Int = 4

    /// Gives the shared tables the rows that they have in a backup, in one transaction.
    ///
    /// - Parameter name: The group of the backup, if that is not the file's.
    /// - Returns: The number of writes, and the append-only tables, which stay as they are.
    @_optimize(none)
    package func revert(to path: String, of name: String? = nil) throws -> (count: Int, skipped: [String]) {
        let (backup, theirs) = try Self.openBackup(path)
        if let theirs, let own = try group?.name, theirs != name ?? own {
            let advice = "add --name \(theirs) if all machines of \(own) are to have its rows"
            throw RevertError(description: "\(path) is a backup of \(theirs), not of \(name ?? own); \(advice)")
        }
        let shared = try withCurrentState { tables.filter { $0.isShared && $0.description.presence == .present } }
        var layouts: [TableLayout] = []
        for table in shared where !table.isAppendOnly {
            guard let layout = table.writableLayout else {
                throw RevertError(description: "\(table.name) waits for \(table.obstacle ?? "a migration")")
            }
            let old = try TableDefinition(table.name, backup)
            guard old?.columns.map({ $0.name.folded }).sorted() == layout.fields.map({ $0.name.folded }).sorted(),
                old?.keyNames.map({ $0.folded }) == layout.definition.keyNames.map({ $0.folded })
            else {
                let reason = old == nil ? "has no table \(table.name)" : "has other columns in \(table.name)"
                throw RevertError(description: "the backup \(reason); run your migrations on a copy of it first")
            }
            layouts.append(layout)
        }
        let checksKeys = connection.checksForeignKeys
        connection.checksForeignKeys = false
        defer { connection.checksForeignKeys = checksKeys }
        let count = try write { _ in
            var total = 0
            for _ in 0..<Self.revertPasses {
                let count = try layouts.reduce(0) { try $0 + revert($1, to: backup) }
                if count == 0 { return total }
                total += count
            }
            throw RevertError(description: "triggers or constraints keep the tables from taking the backup's rows")
        }
        return (count, shared.filter { $0.isAppendOnly }.map { $0.name })
    }

    /// Begins to read a backup, and returns the name of its group if it has one.
    private static func openBackup(_ path: String) throws(RevertError) -> (Connection, group: String?) {
        do throws(TablesError) {
            let backup = try Connection(path, isReadOnly: true)
            try backup.run("BEGIN")
            return (
                backup, try backup.bookkeepingTables().contains("mesh_state") ? backup.setting("group").string : nil
            )
        } catch {
            throw RevertError(description: "the backup \(path) cannot be read: \(error)")
        }
    }

    /// Returns the number of writes.
    @_optimize(none)
    private func revert(_ layout: TableLayout, to backup: Connection) throws(TablesError) -> Int {
        var count = 0
        for key in try connection.all(layout.select(layout.definition.keyNames)) where !key.contains(.null) {
            guard try backup.row(key, layout) == nil else { continue }
            try connection.run("DELETE FROM \(layout.quotedName) WHERE \(layout.keyCondition)", key)
            count += 1
        }
        try backup.rows(layout.selectAll) { found throws(TablesError) in
            let (old, key) = (found.row, layout.key(of: found.row))
            guard !key.contains(.null), case let current = try connection.row(key, layout), current != old else {
                return
            }
            count += 1
            guard let current else { return try connection.run("INSERT OR REPLACE \(layout.insertion)", old) }
            let changed = layout.cells.filter { current[$0] != old[$0] }
            let assignments = changed.map { layout.fields[$0].name }.assignments
            try connection.run(
                "UPDATE OR REPLACE \(layout.quotedName) SET \(assignments) WHERE \(layout.keyCondition)",
                changed.map { old[$0] } + key)
        }
        return count
    }
}
