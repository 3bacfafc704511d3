public import MeshCore
public import ScenarioLanguage
import Simulator

extension Subject {
    /// The words that scenarios of this subject may use.
    ///
    /// - Complexity: That of making one machine.
    public static var vocabulary: Scenario.Vocabulary { Dialect.vocabulary }

    /// A machine of the smallest cluster that the default settings allow, and its facts; `nil` if there is none.
    static var sample: (machine: Machine, facts: [Fact])? {
        let settings = Settings.blank
        let trapGuard = openKinds == nil ? TrapGuard.of(Self.self) : nil
        for count in 1...UInt64(256) where validationError(of: settings, nodeCount: Int(count)) == nil {
            let nodes = (1...count).map { NodeID($0) }
            var sample: (machine: Machine, facts: [Fact])?
            func make() {
                let plan = NodePlan(id: nodes[0], nodes: nodes, settings: settings, random: Random(seed: 1))
                let machine = makeMachine(plan)
                sample = (machine, facts(of: machine))
            }
            // No scenario has asked for this size, so a trap is no failure.
            if let trapGuard { _ = trapGuard.call(make) } else { make() }
            if let sample { return sample }
        }
        return nil
    }

    /// Whether clients may request an operation; also `true` if asking traps, which their run then reports.
    static func accepts(_ operation: KeyValueStore.Operation) -> Bool {
        var isAccepted: Bool = true
        func ask() { isAccepted = command(for: KeyValueStore.Request(id: 0, operation)) != nil }
        if let trapGuard = TrapGuard.of(Self.self) { _ = trapGuard.call(ask) } else { ask() }
        return isAccepted
    }
}

extension SubjectDialect {
    /// The standard words and those of the subject.
    public static var vocabulary: Scenario.Vocabulary {
        let name = Bytes(stringLiteral: Tested.name)
        var custom = Scenario.CustomProtocol(name, settings: Tested.Settings.blank)
        let facts = Tested.sample?.facts ?? []
        custom.facts = facts.map { $0.name }
        custom.operations = Tested.operations.map { Bytes(stringLiteral: $0) }
        custom.faults = Tested.faults.map { Bytes(stringLiteral: $0) }
        custom.operand = Tested.operand
        custom.hasOpenVocabulary = Tested.openKinds != nil
        custom.modelError = Tested.openKinds?.modelError
        custom.clusterError = { changes, nodeCount in
            var changed = Tested.Settings.blank
            changed.change(changes)
            return Tested.validationError(of: changed, nodeCount: nodeCount)
        }
        let probes: [KeyValueStore.Operation] = [.get(key: Bytes()), .put(key: "k", value: "v")]
        custom.isStore = probes.contains { Tested.accepts($0) }
        var vocabulary = Scenario.Vocabulary.standard
        vocabulary.custom = custom
        vocabulary.kinds += Tested.Machine.Message.kinds.map { Bytes("\(name).\($0)") }
        for fact in facts {
            // A fact shadows a metric of the same name.
            vocabulary.metrics.removeAll { $0.name == fact.name }
            if case .number = fact.value { vocabulary.metrics.append(.init(fact.name, .count, isSampled: true)) }
        }
        // A scenario may name an unattached property, so that its run can explain the mistake.
        let checked =
            Tested.PropertyChecker.properties + Tested.PropertyChecker.eventualProperties + Tested.unattachedProperties
        let properties = checked.map { $0.key } + [CodeProperties.assertions.key, Bytes("\(name)-safety")]
        vocabulary.checkers += properties.map { .init($0, needs: [.own]) }
        return vocabulary
    }

    /// Returns the message kinds that match a filter, which starts with the subject's name.
    public static func kinds(of filter: Bytes) -> MessageKinds {
        guard filter != Bytes(stringLiteral: Tested.name) else { return .every }
        if let open = Tested.openKinds {
            return MessageKinds([open.kind(Bytes(Array(filter.slice.dropFirst(Tested.name.utf8CodeUnitCount + 1))))])
        }
        var kinds = MessageKinds()
        for index in Tested.Machine.Message.kinds.indices {
            let kind = MessageKind(UInt8(index))
            if self.filter(of: kind) == filter { kinds.insert(kind) }
        }
        return kinds
    }

    public static func filter(of kind: MessageKind) -> Bytes {
        let names: [Bytes] = kindNames
        guard Int(kind.rawValue) < names.count else { return Bytes(stringLiteral: Tested.name) }
        return Bytes("\(Tested.name).\(names[Int(kind.rawValue)])")
    }

    /// The names of the message kinds, by number.
    static var kindNames: [Bytes] {
        Tested.openKinds?.names() ?? Tested.Machine.Message.kinds.map { Bytes(stringLiteral: $0) }
    }
}
