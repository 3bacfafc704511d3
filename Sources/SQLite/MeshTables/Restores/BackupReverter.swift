import MeshCore

/// Why the shared tables cannot be set back to a backup.
package struct RevertError: Error, CustomStringConvertible {
    package let description: String
}

/// What going back to a backup has done.
package struct Reversion {
    /// The number of writes, and of the deletions among them.
    package fileprivate(set) var count: Int = 0
    package fileprivate(set) var deletionCount: Int = 0
    /// The append-only tables, which stay as they are.
    package fileprivate(set) var skipped: [String] = []
}

/// Takes the shared tables back to a backup by ordinary writes, which reach all machines.
///
/// They come from a temporary copy, so the backup itself is never written.
final class BackupReverter: DatabasePart, UsesCatalog, UsesStore, UsesEditor, UsesParking, UsesTransactions {
    /// How often the tables are compared; the application's triggers and `OR REPLACE` can undo an earlier write.
    private static let revertPasses: Int = 4

    @_optimize(none)
    func revert(to path: String, of name: String? = nil) throws -> Reversion {
        try checkGroup(ofBackup: path, name)
        let backup: Connection = try SharedDatabase(copyOf: path).connection
        let shared = try transactions.withTransaction {
            catalog.tables.filter { $0.isShared && $0.isPresent }
        }
        let targets = shared.filter { !$0.isAppendOnly }
        for table in targets { try checkColumns(of: table, in: backup) }
        var result = Reversion(skipped: shared.filter { $0.isAppendOnly }.map { $0.name })
        try deleteParkedRows(of: targets, &result)
        try revert(targets, to: backup, &result)
        return result
    }

    /// Refuses a file that would replace the rows of all machines by those of some other database.
    @_optimize(none)
    private func checkGroup(ofBackup path: String, _ name: String?) throws {
        let (wasAttached, theirs): (Bool, String?)
        do throws(TablesError) {
            let backup = try Connection(path, isReadOnly: true)
            let isAttached = try backup.bookkeepingTables().contains("mesh_state")
            (wasAttached, theirs) = (isAttached, isAttached ? try backup.setting("group").string : nil)
        } catch {
            throw RevertError(description: "the backup \(path) cannot be read: \(error)")
        }
        guard let own = try connection.setting("group").string,
            theirs.map({ $0 != name ?? own }) ?? (!wasAttached && name != own)
        else {
            return
        }
        let fact = theirs.map { "is a backup of \($0), not of \(name ?? own)" } ?? "was never attached"
        let advice = "add --name \(theirs ?? own) if all machines of \(own) are to have only its rows"
        throw RevertError(description: "\(path) \(fact); \(advice)")
    }

    @_optimize(none)
    private func checkColumns(of table: Table, in backup: Connection) throws {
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
    }

    /// Deletes and lists rows that the application has not seen.
    @_optimize(none)
    private func deleteParkedRows(of targets: [Table], _ result: inout Reversion)
        throws(TablesError)
    {
        let count = try transactions.withTransaction { () throws(TablesError) in
            var count = 0
            for table in catalog.tables where targets.contains(where: { $0.id == table.id }) {
                for id in try parking.identities(in: table) {
                    try editor.deleteAndList(try store.row(id, of: table))
                    count += 1
                }
            }
            return count
        }
        (result.count, result.deletionCount) = (result.count + count, result.deletionCount + count)
    }

    @_optimize(none)
    private func revert(
        _ targets: [Table], to backup: Connection,
        _ result: inout Reversion
    ) throws {
        let checksKeys = connection.checksForeignKeys
        connection.checksForeignKeys = false
        defer { connection.checksForeignKeys = checksKeys }
        try transactions.withApplicationWrite {
            for _ in 0..<Self.revertPasses {
                let count = result.count
                for table in targets { try revert(table, to: backup, &result) }
                if result.count == count { return }
            }
            throw RevertError(description: "triggers or constraints keep the tables from taking the backup's rows")
        }
    }

    @_optimize(none)
    private func revert(_ table: Table, to backup: Connection, _ result: inout Reversion)
        throws(TablesError)
    {
        guard let layout = table.writableLayout else { return }
        for key in try connection.all(layout.select(layout.definition.keyNames)) where !key.contains(.null) {
            guard try backup.row(key, layout) == nil else { continue }
            try connection.run(layout.deleteRow.plain, key)
            (result.count, result.deletionCount) = (result.count + 1, result.deletionCount + 1)
        }
        try backup.rows(layout.selectAll) { found throws(TablesError) in
            let (old, key) = (found.row, layout.key(of: found.row))
            guard !key.contains(.null), case let current = try connection.row(key, layout), current != old
            else { return }
            result.count += 1
            if let current {
                let changed = layout.cells.filter { current[$0] != old[$0] }
                try connection.run("UPDATE OR REPLACE \(layout.update(of: changed))", changed.map { old[$0] } + key)
            } else {
                try connection.run("INSERT OR REPLACE \(layout.insertion)", old)
            }
            // The counters then count once, even if several machines go back.
            try file.noteRestoration(of: layout.counters(in: old), at: key, in: table)
        }
    }
}
