/// Generating migrations.
extension SyncGenerator {
    typealias Migration = SyncScenario.Migration

    /// Generates a migration, and applies it to the model.
    func migration() -> Migration {
        let id = part(.definition)
        let position = number(below: model.tables.count)
        let table = model.tables[position]
        var choices: [() -> Migration] = [{ self.addTable() }]
        if !table.isTally {
            choices += [{ self.addColumn(position) }, { self.addColumn(position) }, { self.dropColumn(position) }]
            choices += [{ self.dropColumn(position) }, { self.dropTable(position) }, { self.dropObject() }]
            if has(.foreignKeys) { choices.append { self.addReference(position) } }
            if has(.indexes) { choices.append { self.add(self.index(on: table)) } }
            if has(.triggers) { choices.append { self.add(self.trigger(on: table)) } }
        }
        if has(.renames) { choices += [{ self.rename(table) }, { self.renameColumn(of: table) }] }
        if has(.rebuilds) { choices += Array(repeating: { self.redefine(position) }, count: 3) }
        let names = model.names
        var migration = pick(choices)()
        let isAtomic = !has(.nonAtomicMigrations, 50)
        if keeps(part(.clause)) { migration.isAtomic = isAtomic }
        if keeps(id), keeps(table.id) { return migration }
        // Later statements must not use the new name if the renaming is omitted.
        model.names.plain.merge(names.plain) { _, old in old }
        model.names.quoted.merge(names.quoted) { _, old in old }
        return Migration()
    }

    func declareForeignKeys(of id: Int) -> Migration {
        undeclared = []
        guard let table = model.tables.first(where: { $0.id == id }) else { return Migration() }
        let statements = rebuild(table)
        return Migration(statements: keeps(part(.definition)) && keeps(id) ? statements : [])
    }

    private func addTable() -> Migration {
        let table = table()
        model.tables.append(table)
        return Migration(statements: keeps(table.id) ? [definition(of: table)] : [])
    }

    private func dropTable(_ position: Int) -> Migration {
        let id = model.tables[position].id
        let isParent = model.tables.contains { $0.id != id && $0.foreignKeys.contains { $0.parent == id } }
        guard !isParent, model.tables.count > 1 else { return addColumn(position) }
        let triggers = removeObjects(using: id).filter { $0.table != id }
        model.tables.remove(at: position)
        return Migration(statements: drop(triggers) + ["DROP TABLE \(model.names[id])"])
    }

    private func addColumn(_ position: Int) -> Migration {
        let table = model.tables[position]
        let column = valueColumn(in: table, isAdded: true)
        model.tables[position].columns.append(column)
        let name = model.names[table.id]
        var migration = Migration(statements: ["ALTER TABLE \(name) ADD COLUMN \(definition(of: column))"])
        if column.role != .generated, !table.isStrict, chance(40), let source = pickIfAny(table.columns(.tracked)) {
            let backfill = kept(["UPDATE \(name) SET \(model.names[column.id]) = typeof(\(model.names[source.id]))"])
            if keeps(source.id) { migration.backfill = backfill }
        }
        return keeps(column) ? migration : Migration()
    }

    private func addReference(_ position: Int) -> Migration {
        let old = model.tables[position]
        var table = old
        let parent = pick(model.tables.filter { !$0.isTally })
        if isUnsafe || parent.key.count == 1 { addForeignKey(to: &table, parent: parent, isKey: false) }
        model.tables[position] = table
        let added = table.columns.dropFirst(old.columns.count).filter(keeps)
        let name = model.names[table.id]
        guard table.constraints.count > old.constraints.count else {
            return Migration(statements: added.map { "ALTER TABLE \(name) ADD COLUMN \(definition(of: $0))" })
        }
        return Migration(statements: rebuild(table, filling: added.map { ($0.id, "NULL") }))
    }

    private func dropColumn(_ position: Int) -> Migration {
        let table = model.tables[position]
        let sources = table.columns.flatMap { $0.required?.uses ?? [] }
        let candidates = table.columns(.tracked, .small, .generated, .revision, .counter, .set, .merged)
        guard let column = pickIfAny(candidates.filter { !sources.contains($0.id) }) else { return addColumn(position) }
        let statements = drop(removeObjects(using: column.id))
        model.tables[position].columns.removeAll { $0.id == column.id }
        model.tables[position].constraints.removeAll { $0.uses.contains(column.id) }
        let isConstrained = model.tables[position].constraints.count < table.constraints.count
        if isConstrained || column.clauses.contains(where: { $0.isIndexed }) || has(.rebuilds, 30) {
            return Migration(statements: statements + rebuild(model.tables[position]))
        }
        let statement = "ALTER TABLE \(model.names[table.id]) DROP COLUMN \(model.names[column.id])"
        return Migration(statements: statements + (keeps(column) ? [statement] : []))
    }

    private func rename(_ table: Table) -> Migration {
        let old = model.names[table.id]
        name(table.id, prefix: "t")
        return Migration(statements: ["ALTER TABLE \(old) RENAME TO \(model.names[table.id])"])
    }

    private func renameColumn(of table: Table) -> Migration {
        let column = pick(table.columns)
        let old = model.names[column.id]
        name(column.id, prefix: "c")
        let statement = "ALTER TABLE \(model.names[table.id]) RENAME COLUMN \(old) TO \(model.names[column.id])"
        return Migration(statements: keeps(column) ? [statement] : [])
    }

    private func add(_ objects: [Object]) -> Migration {
        model.objects += objects
        return Migration(statements: create(objects))
    }

    private func dropObject() -> Migration {
        guard !model.objects.isEmpty else { return addTable() }
        return Migration(statements: drop([model.objects.remove(at: number(below: model.objects.count))]))
    }

    private func removeObjects(using id: Int) -> [Object] {
        defer { model.objects.removeAll { $0.definition.uses.contains(id) } }
        return model.objects.filter { $0.definition.uses.contains(id) }
    }

    // MARK: - Rebuilding

    /// Changes a table in a way that `ALTER TABLE` cannot.
    private func redefine(_ position: Int) -> Migration {
        var table = model.tables[position]
        var filled: [(column: Int, value: String)] = []
        let index = number(below: table.columns.count)
        let isValue = [.tracked, .small].contains(table.columns[index].role)
        if isValue, !table.isStrict, has(.typeChanges) {
            table.columns[index].type = type(in: table)
        } else if !table.isTally, chance(40) {
            // As Django adds a field with a default: the rows get a constant, and the column has no default.
            var column = column(.tracked, type: type(in: table))
            if chance(60) { column.clauses = [clause("NOT NULL")] }
            filled = [(column.id, smallValue(for: column, in: table))]
            table.columns.append(column)
        } else if isValue, chance(50) {
            table.columns[index].clauses.removeAll { $0.isIndexed }
        } else if chance(40) {
            table.isWithoutRowid.toggle()
        } else if chance(70) {
            table.columns.append(table.columns.remove(at: index))
        }
        model.tables[position] = table
        // Another type can make a value violate its constraint.
        let cleanup = ["DELETE FROM \(model.names[table.id])"]
        return Migration(statements: rebuild(table, filling: filled), cleanup: cleanup, fillsColumn: !filled.isEmpty)
    }

    /// Copies a table's rows into its new definition, in either order of <https://sqlite.org/lang_altertable.html>.
    func rebuild(_ table: Table, filling filled: [(column: Int, value: String)] = []) -> [String] {
        let name = model.names[table.id]
        let columns = table.columns.filter { $0.role != .generated && keeps($0) }.map { $0.id }
        let values = columns.map { id in filled.first { $0.column == id }?.value ?? model.names[id] }
        let copy = "(\(model.names.list(columns))) SELECT \(values.joined(separator: ", ")) FROM"
        let objects = model.objects.filter { $0.definition.uses.contains(table.id) }
        var statements = drop(objects.filter { $0.table != table.id })
        if chance(65) {
            statements += [definition(of: table, named: "new_table"), "INSERT INTO new_table \(copy) \(name)"]
            statements += ["DROP TABLE \(name)", "ALTER TABLE new_table RENAME TO \(name)"]
        } else {
            // Without the pragma, the foreign keys of other tables would follow the old table.
            let renaming = "ALTER TABLE \(name) RENAME TO old_table"
            statements.append("PRAGMA legacy_alter_table = ON; \(renaming); PRAGMA legacy_alter_table = OFF")
            statements += [definition(of: table), "INSERT INTO \(name) \(copy) old_table", "DROP TABLE old_table"]
        }
        return statements + create(objects)
    }
}
