/// Generating a rebuild that keeps the original table.
extension SyncGenerator {
    /// Lets each replica keep an original table , while all of them insert and exchange.
    func lastRebuildSteps() -> [SyncScenario.Step] {
        let (before, replicas) = (model, 0..<scenario.replicaCount)
        var steps = replicas.map { SyncScenario.Step.migrate(replica: $0, version: scenario.migrations.count) }
        steps.append(.sync)
        // A kept table that refers to others would make their rows undeletable.
        let keepable = model.tables.indices.filter { model.tables[$0].foreignKeys.isEmpty }
        guard let position = pickIfAny(keepable) else { return [] }
        let statements = rebuildKeepingOriginal(model.tables[position])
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
