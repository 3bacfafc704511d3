import MeshCore

/// Installing the ``CaptureTriggers``.
extension SharedDatabase {
    private func widenNotes(to width: Int) throws(TablesError) {
        let count = Int(try connection.integer("SELECT count(*) FROM pragma_table_info('mesh_notes')")) - 4
        for index in count..<max(count, width) { try connection.run("ALTER TABLE mesh_notes ADD COLUMN k\(index)") }
    }

    /// Creates the triggers of each table whose definition has changed, and returns those tables.
    ///
    /// Being the youngest, they run before a trigger of the application can end the statement with `RAISE`.
    @_optimize(none)
    func replaceTriggers(_ triggers: [Connection.Trigger]) throws(TablesError) -> [Table] {
        var changed: [Table] = []
        for table in tables {
            if table.layout == nil {
                table.signature = 0
            } else if try table.signature != signature(of: table) {
                changed.append(table)
            }
        }
        let schemaVersion = try connection.integer("PRAGMA schema_version")
        for trigger in triggers {
            let owner = trigger.owner.flatMap { table($0) }
            guard trigger.isInterim || owner?.layout == nil || changed.contains(where: { $0 === owner }) else {
                continue
            }
            try connection.run("DROP TRIGGER IF EXISTS main.\(quoted(trigger.name))")
        }
        for table in changed {
            guard let layout = table.layout else { continue }
            let new = CaptureTriggers(table: table, layout: layout)
            try widenNotes(to: new.noteWidth)
            let statements = new.statements(replacing: triggers, generation: table.wasCaptured ? schemaVersion : 0)
            for statement in statements { try connection.run(statement) }
            table.signature = try signature(of: table)
        }
        return changed
    }

    /// Makes sure that all further writes leave notes, while the migration stays to be followed.
    @_optimize(none)
    func installInterimTriggers() throws(TablesError) {
        let (installed, generation) = (try connection.triggers(), try connection.integer("PRAGMA schema_version"))
        for table in tables where storedTables[table.id] != nil {
            guard let layout = table.layout else { continue }
            let youngest = installed.filter { $0.table.folded == table.name.folded }.reversed().prefix {
                $0.owner != nil
            }
            let parts = youngest.filter { $0.owner == table.id }.compactMap { $0.captureName?.part }
            guard !Set(parts).isSuperset(of: ["insert", "update", "delete"]) else { continue }
            let interim = CaptureTriggers(table: table, layout: layout, isInterim: true)
            try widenNotes(to: interim.noteWidth)
            for statement in interim.statements(replacing: [], generation: generation) { try connection.run(statement) }
        }
    }

    func signature(of table: Table) throws(TablesError) -> UInt64 {
        try connection.schemaDigest(of: table.name) | 1
    }
}
