import MeshCore

/// Generates a ``SyncScenario`` from a seed.
///
/// Every table, column, clause, statement, migration and step is a numbered *part*. Omitting parts changes no random
/// choice, so the rest of the scenario stays the same; this is how ``SyncShrinker`` shrinks SQL without parsing it.
final class SyncGenerator {
    /// Each scenario uses a random subset of the features, as in swarm testing (Groce et al., ISSTA 2012).
    enum Feature: String, CaseIterable {
        case oddNames, collations, constraints, conflictClauses, generatedColumns, foreignKeys, indexes, mergeRules
        case triggers, raisingTriggers, keyUpdates, integerKeys, libraryWrites, initialRows, independentRows
        case migrations, renames, rebuilds, typeChanges, nonAtomicMigrations, unsharing
        case restores, crashes, compaction, networkFaults, handovers, bypasses, deferredBookkeeping
    }

    /// The kinds of parts, in the order in which shrinking tries them.
    enum PartKind: CaseIterable { case step, definition, statement, column, clause }

    /// Whether the schema may have what several writers refuse; such a scenario is only good for its schema.
    let isUnsafe: Bool
    private let random: Random
    private var choiceCount: UInt64 = 0
    private let omitted: Set<Int>
    private var uniqueValueCount: Int64 = 0
    private(set) var parts: [PartKind] = []
    private(set) var features: Set<Feature> = []
    var scenario: SyncScenario = SyncScenario()
    /// The version of the schema for which statements are being generated.
    var model: SchemaModel = SchemaModel()
    var tallyCount: Int = 0
    /// The foreign keys that only the last migration declares, as the ids of their clauses and tables.
    var undeclared: [(clause: Int, table: Int)] = []

    init(seed: UInt64, omitting omitted: Set<Int> = [], isUnsafe: Bool = false) {
        self.isUnsafe = isUnsafe
        self.random = Random(seed: seed)
        self.omitted = omitted
        let rare: [Feature] = [.bypasses, .typeChanges, .crashes, .unsharing, .raisingTriggers, .handovers]
        features = Set(Feature.allCases.filter { chance(rare.contains($0) ? 25 : 65) })
        scenario.hasSingleWriter = chance(40)
        if scenario.hasSingleWriter, chance(15) {
            scenario.comparesTriggerCounts = true
            features.insert(.triggers)
            features.subtract([.conflictClauses, .raisingTriggers, .keyUpdates, .migrations])
            features.subtract([.restores, .handovers, .bypasses])
        }
        let hasThirdReplica = chance(40)
        scenario.replicaCount = keeps(part(.definition)) && hasThirdReplica ? 3 : 2
        let start = pick(SyncScenario.Start.allCases)
        scenario.start = keeps(part(.definition)) ? start : .empty
        scenario.enforcesForeignKeys = has(.foreignKeys) && chance(70)
        // The library's connection does not enforce foreign keys.
        if scenario.enforcesForeignKeys { features.remove(.libraryWrites) }
        let defersBookkeeping = has(.deferredBookkeeping)
        scenario.defersBookkeeping = keeps(part(.definition)) && defersBookkeeping
        generateSchema()
        var versions = [model]
        for _ in 0..<(has(.migrations) ? 1 + number(below: 4) : 0) {
            scenario.migrations.append(migration())
            versions.append(model)
        }
        if let table = undeclared.first?.table {
            scenario.migrations.append(declareForeignKeys(of: table))
            versions.append(model)
        }
        generateSteps(versions)
    }

    // MARK: - Choices

    func number(below bound: Int) -> Int {
        choiceCount += 1
        return Int(random.bits(1, choiceCount) % UInt64(bound))
    }

    func chance(_ percent: Int) -> Bool { number(below: 100) < percent }

    /// Makes a choice that leaves all others as they are, so that most seeds keep their scenario when one is added.
    func extraChance(_ percent: Int) -> Bool { random.bits(2, choiceCount) % 100 < percent }

    func pick<Element>(_ elements: [Element]) -> Element { elements[number(below: elements.count)] }

    func pickIfAny<Element>(_ elements: [Element]) -> Element? { elements.isEmpty ? nil : pick(elements) }

    func has(_ feature: Feature, _ percent: Int = 100) -> Bool { features.contains(feature) && chance(percent) }

    /// Like ``has(_:_:)``, for what several writers refuse.
    func hasUnsafe(_ feature: Feature, _ percent: Int = 100) -> Bool { has(feature, percent) && isUnsafe }

    func uniqueValue() -> Int64 {
        uniqueValueCount += 1
        return SyncScenario.uniqueValues.lowerBound + uniqueValueCount
    }

    // MARK: - Parts

    func part(_ kind: PartKind) -> Int {
        parts.append(kind)
        return parts.count - 1
    }

    func keeps(_ part: Int) -> Bool { !omitted.contains(part) }

    func keeps(_ clause: SchemaModel.Clause) -> Bool {
        keeps(clause.id) && clause.uses.allSatisfy(keeps) && !undeclared.contains { $0.clause == clause.id }
    }

    /// Makes a part of each statement, and returns those that are kept.
    func kept(_ statements: [String]) -> [String] { statements.filter { _ in keeps(part(.statement)) } }

    // MARK: - Steps

    private func generateSchema() {
        if chance(5) { scenario.schema += kept(["PRAGMA encoding = 'UTF-16le'"]) }
        for _ in 0..<pick([1, 1, 2, 2, 3]) { model.tables.append(table()) }
        if has(.mergeRules, 40) { model.tables.append(tallyTable()) }
        for table in model.tables where !table.isTally {
            for _ in 0..<2 where has(.indexes, 50) { model.objects += index(on: table) }
            for _ in 0..<2 where has(.triggers, 50) { model.objects += trigger(on: table) }
            if scenario.comparesTriggerCounts { model.objects += Self.operations.map { auditTrigger(table, $0) } }
        }
        if has(.triggers), keeps(part(.definition)) || scenario.comparesTriggerCounts {
            scenario.schema.append("CREATE TABLE local_audit (source, operation)")
        }
        scenario.schema += model.tables.filter { keeps($0.id) }.map { definition(of: $0) }
        scenario.schema += create(model.objects)
        for table in model.tables {
            if table.isTally {
                if keeps(table.id) {
                    scenario.initialRows.append("INSERT INTO \(model.names[table.id]) VALUES ('total', 1)")
                }
            } else if has(.initialRows) {
                scenario.initialRows += kept((0...(1 + number(below: 4))).map { _ in insertion(into: table) })
            }
            for index in 0..<2 where !table.isTally && !scenario.hasSingleWriter && has(.independentRows, 70) {
                scenario.otherInitialRows[index] += kept((0...number(below: 3)).map { _ in insertion(into: table) })
            }
        }
    }

    private func generateSteps(_ versions: [SchemaModel]) {
        let replicas = Array(0..<scenario.replicaCount)
        // Choices are made among six replicas, so that they stay the same when shrinking removes the third one.
        func anyReplica() -> Int { number(below: 6) % replicas.count }
        func other(than replica: Int) -> Int {
            (replica + 1 + number(below: 2) % (replicas.count - 1)) % replicas.count
        }
        var writer = 0
        var version = 0
        // Writes can only conflict if the replicas have common rows.
        if chance(70), keeps(part(.step)) { scenario.steps.append(.sync) }
        for _ in 0..<(12 + number(below: 28)) {
            if !scenario.hasSingleWriter || has(.handovers, 10) { writer = anyReplica() }
            let replica = anyReplica()
            var steps: [SyncScenario.Step] = []
            // Replicas migrate at different times: some ahead of the latest write, some long after it.
            if version + 1 < versions.count, chance(18) { version += 1 }
            model = versions[version]
            switch number(below: 20) {
            case 0...8:
                let isBehind = version > 0 && chance(25)
                model = versions[isBehind ? version - 1 : version]
                if version > 0 { steps.append(.migrate(replica: writer, version: isBehind ? version - 1 : version)) }
                steps.append(.write(replica: writer, transaction()))
            case 9...12:
                let faultSeed = has(.networkFaults, 50) ? UInt64(number(below: 1 << 30)) : nil
                let isFaulty = keeps(part(.clause))
                let source = chance(50) ? writer : replica
                steps = [.send(from: source, to: other(than: source), faultSeed: isFaulty ? faultSeed : nil)]
            case 13: steps = chance(50) ? [.sync] : [.send(from: replica, to: other(than: replica), faultSeed: nil)]
            case 14: steps = [.detach(replica: replica)]
            case 15: steps = [.migrate(replica: replica, version: min(version + number(below: 2), versions.count - 1))]
            case _: steps = operatorSteps(replica: replica, writer: writer, other: other(than: replica))
            }
            scenario.steps += steps.filter { _ in keeps(part(.step)) }
        }
        if features.contains(.restores), !scenario.hasSingleWriter, chance(50) {
            scenario.steps += unsentBackupSteps(versions, replica: anyReplica()).filter { _ in keeps(part(.step)) }
        }
        model = versions[versions.count - 1]
        if features.contains(.rebuilds), !scenario.comparesTriggerCounts, chance(30) {
            scenario.steps += lastRebuildSteps().filter { _ in keeps(part(.step)) }
        }
    }

    /// Restores a backup with unsent changes, mostly of a rebuilt table, after the original and a peer have gone on.
    private func unsentBackupSteps(_ versions: [SchemaModel], replica: Int) -> [SyncScenario.Step] {
        model = versions[versions.count - 1]
        func write(_ replica: Int, _ percent: Int) -> [SyncScenario.Step] {
            let step = SyncScenario.Step.write(replica: replica, transaction())
            return chance(percent) ? [step] : []
        }
        let peer = (replica + 1) % scenario.replicaCount
        var steps = [replica, peer].map { SyncScenario.Step.migrate(replica: $0, version: scenario.migrations.count) }
        steps += [.sync, .detach(replica: replica)]
        if chance(75) {
            let table = pick(model.tables)
            let statements = rebuild(table)
            scenario.migrations.append(Migration(statements: keeps(table.id) ? statements : []))
            steps.append(.migrate(replica: replica, version: scenario.migrations.count))
        }
        steps += write(replica, 100) + write(replica, 50)
        steps.append(.backUp(replica: replica, pick(SyncScenario.BackupMethod.allCases), isCollected: false))
        steps += write(replica, 40) + [.sync] + write(peer, 60) + [.sync]
        if has(.compaction, 50) { steps.append(.compact(replica: peer, ignoring: nil)) }
        steps.append(.restore(replica: replica, pick([.copy, .move, .backupAPI])))
        // The restored file may also be attached for a while before it hears what its original has sent.
        let isAttachedFirst = extraChance(40)
        let last = write(replica, 50)
        return steps + (isAttachedFirst && !last.isEmpty ? [.attach(replica: replica)] : []) + last
    }

    private func operatorSteps(replica: Int, writer: Int, other: Int) -> [SyncScenario.Step] {
        let table = pick(model.tables)
        let name = model.names.plain[table.id] ?? ""
        var choices: [[SyncScenario.Step]] = [[.send(from: replica, to: other, faultSeed: nil)]]
        if has(.restores) {
            let isCollected = chance(65)
            choices.append([
                .backUp(replica: replica, pick(SyncScenario.BackupMethod.allCases), isCollected: isCollected)
            ])
            choices.append([.restore(replica: replica, pick(SyncScenario.RestoreMethod.allCases))])
            if chance(25) { choices.append([.moveFile(replica: replica)]) }
        }
        if has(.unsharing) {
            let unshare = SyncScenario.Step.unshare(replica: replica, table: name)
            choices += [[unshare], [.shareAgain(replica: replica)], [unshare, .shareAgain(replica: replica)]]
        }
        if has(.compaction) { choices.append([.compact(replica: replica, ignoring: chance(50) ? other : nil)]) }
        if has(.rebuilds, 30) { choices.append([.vacuum(replica: replica)]) }
        if has(.crashes) { choices.append([.crash(replica: writer, transaction())]) }
        if has(.bypasses), let column = pickIfAny(table.columns(.small)) {
            choices.append([.writeBlob(replica: writer, table: name, column: model.names.plain[column.id] ?? "")])
        }
        return pick(choices)
    }
}
