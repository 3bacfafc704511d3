/// Generating collisions of automatic ids while one replica does not share a parent or its child.
extension SyncGenerator {
    /// Lets all replicas insert parents and children and exchange them, before that replica shares the table again.
    func unsharedParentSteps() -> [SyncScenario.Step] {
        func children(of parent: Table) -> [Table] {
            model.tables.filter { $0.id != parent.id && $0.foreignKeys.contains { $0.parent == parent.id } }
        }
        let parents = model.tables.filter { !$0.columns(.assignedKey).isEmpty && !children(of: $0).isEmpty }
        guard let parent = pickIfAny(parents) else { return [] }
        let (family, replicas) = ([parent] + children(of: parent), 0..<scenario.replicaCount)
        var steps = replicas.map { SyncScenario.Step.migrate(replica: $0, version: scenario.migrations.count) }
        if chance(70) { steps.append(.sync) }
        let unshared = model.names.plain[pick([parent] + family).id] ?? ""
        let start = number(below: 3)
        // Choices are made among six replicas, so that they stay the same when shrinking removes the third one.
        for index in 0..<(5 + number(below: 6)) {
            let replica = number(below: 6) % replicas.count
            if index == start { steps.append(.unshare(replica: replica, table: unshared)) }
            switch number(below: 10) {
            case 0...4:
                let insertions = kept(family.map { insertion(into: $0) })
                steps.append(.write(replica: replica, SyncScenario.Transaction(statements: insertions)))
            case 5: steps.append(.write(replica: replica, transaction()))
            case _: steps.append(.send(from: replica, to: (replica + 1) % replicas.count, faultSeed: nil))
            }
        }
        return steps
    }
}
