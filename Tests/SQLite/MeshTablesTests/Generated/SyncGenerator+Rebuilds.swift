/// Generating the rebuilds after which the identity of a table or of its rows is in doubt.
extension SyncGenerator {
    /// Lets each replica keep an original table or give up its automatic ids, while all of them insert and exchange.
    func lastRebuildSteps() -> [SyncScenario.Step] {
        let (before, replicas) = (model, 0..<scenario.replicaCount)
        var steps = replicas.map { SyncScenario.Step.migrate(replica: $0, version: scenario.migrations.count) }
        steps.append(.sync)
        let automatic = model.tables.indices.filter { !model.tables[$0].columns(.assignedKey).isEmpty }
        // A kept table that refers to others would make their rows undeletable.
        let keepable = model.tables.indices.filter { model.tables[$0].foreignKeys.isEmpty }
        let changesKey = !automatic.isEmpty && chance(70)
        guard let position = pickIfAny(changesKey ? automatic : keepable) else { return [] }
        let statements = changesKey ? changeKeyType(position) : rebuildKeepingOriginal(model.tables[position])
        let isKept = keeps(part(.definition)) && keeps(model.tables[position].id)
        scenario.migrations.append(Migration(statements: isKept ? statements : [], isAtomic: chance(60)))
        let after = model
        // Choices are made among six replicas, so that they stay the same when shrinking removes the third one.
        var migrated: Set<Int> = []
        for _ in 0..<(6 + number(below: 8)) {
            let choice = number(below: 6)
            let replica = choice % replicas.count
            switch number(below: 10) {
            case 0...4:
                // With one writer, a handover would migrate all replicas.
                let writer = scenario.hasSingleWriter ? 0 : replica
                model = migrated.contains(choice % 2) ? after : before
                let id = model.tables[position].id
                let children = model.tables.filter { $0.foreignKeys.contains { $0.parent == id } }
                let insertions = kept(
                    ([model.tables[position]] + children).filter { !$0.isTally }.map { insertion(into: $0) })
                let statements = chance(60) ? SyncScenario.Transaction(statements: insertions) : transaction()
                steps.append(.write(replica: writer, statements))
            case 5...6:
                migrated.insert(choice % 2)
                steps.append(.migrate(replica: replica, version: scenario.migrations.count))
            case 7...8: steps.append(.send(from: replica, to: (replica + 1) % replicas.count, faultSeed: nil))
            case _: steps.append(.detach(replica: replica))
            }
        }
        return steps
    }

    /// Lets a detached replica delete the last row, rebuild its table and insert another, while a peer still writes.
    func reusedIDSteps() -> [SyncScenario.Step] {
        guard let table = pickIfAny(model.tables.filter { !$0.columns(.assignedKey).isEmpty }) else { return [] }
        let family =
            [table] + model.tables.filter { $0.id != table.id && $0.foreignKeys.contains { $0.parent == table.id } }
        func insert(_ tables: [Table], at replica: Int) -> SyncScenario.Step {
            .write(replica: replica, SyncScenario.Transaction(statements: kept(tables.map { insertion(into: $0) })))
        }
        var steps = (0..<scenario.replicaCount).map {
            SyncScenario.Step.migrate(replica: $0, version: scenario.migrations.count)
        }
        steps += [insert([table], at: number(below: 2)), .sync, .detach(replica: 0)]
        let (name, id) = (model.names[table.id], model.names[table.key[0]])
        let deletion = "DELETE FROM \(name) WHERE \(id) = (SELECT max(\(id)) FROM \(name))"
        steps.append(.write(replica: 0, SyncScenario.Transaction(statements: [deletion])))
        let statements = rebuild(table)
        scenario.migrations.append(Migration(statements: keeps(table.id) ? statements : []))
        steps += [.migrate(replica: 0, version: scenario.migrations.count), insert(family, at: 0)]
        return steps + [insert(family.reversed(), at: 1), .write(replica: 1, transaction())]
    }

    private func changeKeyType(_ position: Int) -> [String] {
        var table = model.tables[position]
        guard let index = table.columns.firstIndex(where: { $0.role == .assignedKey }) else { return [] }
        let text = table.keyClause == nil ? "NOT NULL PRIMARY KEY" : "NOT NULL"
        table.columns[index].required = Clause(id: table.key[0]) { _ in text }
        (table.columns[index].type, table.columns[index].role) = (pick(["INT", "TEXT"]), .givenKey)
        model.tables[position] = table
        return rebuild(table)
    }

    private func rebuildKeepingOriginal(_ table: Table) -> [String] {
        let (name, kept) = (model.names[table.id], SyncScenario.keptTable)
        let columns = model.names.list(table.columns.filter { $0.role != .generated && keeps($0) }.map { $0.id })
        let objects = model.objects.filter { $0.definition.uses.contains(table.id) }
        let statements = [
            "PRAGMA legacy_alter_table = ON; ALTER TABLE \(name) RENAME TO \(kept); PRAGMA legacy_alter_table = OFF",
            definition(of: table), "INSERT INTO \(name) (\(columns)) SELECT \(columns) FROM \(kept)",
        ]
        return drop(objects) + statements + create(objects)
    }
}
