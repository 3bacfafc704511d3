import MeshCore

/// Keeps the ``CaptureTriggers`` in the file in step with the shared tables.
///
/// After ``replaceTriggers(_:)``, exactly the tables that have a layout have triggers, and the signature of each is
/// that of its current definition.
final class TriggerInstaller: DatabasePart, UsesCatalog {
    /// Creates the triggers of each table whose definition has changed, and returns those tables.
    ///
    /// Being the youngest, they run before a trigger of the application can end the statement with `RAISE`.
    @_optimize(none)
    func replaceTriggers(_ triggers: [Connection.Trigger]) throws(TablesError) -> [Table] {
        if let original = transaction.triggersOfOriginal,
            catalog.tables.contains(where: { $0.layout != nil && !$0.isCaptured(by: original) })
        {
            throw .interrupted
        }
        var changed: [Table] = []
        for table in catalog.tables {
            if table.layout == nil {
                table.signature = 0
            } else if try table.signature != signature(of: table) {
                changed.append(table)
            }
        }
        let schemaVersion = try connection.integer("PRAGMA schema_version")
        for trigger in triggers {
            let owner = trigger.owner.flatMap { catalog.table($0) }
            guard trigger.isInterim || owner?.layout == nil || changed.contains(where: { $0 === owner }) else {
                continue
            }
            try file.changeSchema("DROP TRIGGER IF EXISTS main.\(quoted(trigger.name))")
        }
        for table in changed {
            guard let layout = table.layout else { continue }
            let new = CaptureTriggers(table: table, layout: layout)
            try file.widenNotes(to: new.noteWidth)
            let statements = new.statements(replacing: triggers, generation: table.wasCaptured ? schemaVersion : 0)
            for statement in statements { try file.changeSchema(statement) }
            table.signature = try signature(of: table)
        }
        return changed
    }

    /// Makes sure that all further writes leave notes, while the migration stays to be followed.
    @_optimize(none)
    func installInterimTriggers() throws(TablesError) {
        try catalog.readTables()
        let (installed, generation) = (try connection.triggers(), try connection.integer("PRAGMA schema_version"))
        for table in catalog.tables where table.isShared {
            // A renamed table has taken its triggers along.
            if let name = installed.first(where: { $0.owner == table.id })?.table,
                try TableDefinition(table.name, connection) == nil
            {
                table.description.names.rename(to: name)
            }
            guard !table.isCaptured(by: installed), let definition = try TableDefinition(table.name, connection),
                definition.key.count == table.key.count
            else { continue }
            let layout: TableLayout = TableLayout(definition)
            let interim = CaptureTriggers(table: table, layout: layout, isInterim: true)
            try file.widenNotes(to: interim.noteWidth)
            for statement in interim.statements(replacing: [], generation: generation) { try connection.run(statement) }
        }
    }

    func signature(of table: Table) throws(TablesError) -> UInt64 {
        try connection.schemaDigest(of: table.name) | 1
    }
}

extension Table {
    /// Whether these triggers note every write to the table, before one of the application's can end the statement.
    func isCaptured(by triggers: [Connection.Trigger]) -> Bool {
        let youngest = triggers.filter { $0.table.folded == name.folded }.reversed().prefix { $0.owner != nil }
        let parts = youngest.filter { $0.owner == id }.compactMap { $0.captureName?.part }
        return Set(parts).isSuperset(of: ["insert", "update", "delete"])
    }

}
