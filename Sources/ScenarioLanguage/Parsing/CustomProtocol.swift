public import MeshCore

extension Scenario {
    /// A protocol defined by the application, with the words that its scenarios may use.
    public struct CustomProtocol: Sendable {
        /// The name used after `run`, and as the prefix of the protocol's settings and message kinds.
        public let name: Bytes

        /// The per-node values that conditions and metrics may refer to.
        public var facts: [Bytes] = []

        /// The operations of `workload own`.
        public var operations: [Bytes] = []

        /// The names of the fault injection points in the protocol's code.
        public var faults: [Bytes] = []

        /// Whether clients can use it as a key-value store: `workload kv`.
        public var isStore = false

        /// A description of the quoted operand after `run NAME`, or `nil` if the protocol takes none.
        public var operand: StaticString?

        /// Whether a file may name any message kind, any operation, and any value as `state.NAME`.
        package var hasOpenVocabulary = false

        /// Whether the nodes are hosts that run unmodified programs.
        package var runsProcesses: Bool = false

        /// Validates the `model` and the `consistency` of a workload; `nil` if the protocol has no use for them.
        package var modelError: (@Sendable (Workload) -> String?)?

        /// Validates changed settings against the number of nodes.
        package var clusterError: (@Sendable ([NamedSetting.Change], _ nodeCount: Int) -> String?)?

        /// The prefix of such value names.
        package static var factPrefix: Bytes { "state." }

        /// The protocol's settings, indexed from ``SettingDescriptor/firstCustomIndex``.
        package let settings: [SettingDescriptor]

        /// Validates changed settings and returns the errors.
        package let validationErrors: @Sendable ([NamedSetting.Change]) -> [String]

        /// - Parameter settings: The defaults.
        public init<Settings: FieldCodable>(_ name: Bytes, settings: Settings) {
            self.name = name
            self.settings = settings.namedSettings.map { SettingDescriptor($0, of: name) }
            self.validationErrors = { changes in
                var changed = settings
                return changed.change(changes).map { $0.text }
            }
        }
    }

    /// The custom protocol that a cluster runs.
    public struct CustomPart: Equatable, Sendable {
        public let name: Bytes
        /// The quoted operand after the name; empty if there is none.
        public var operand = Bytes()
        package let settings: [SettingDescriptor]
        package var processes: Processes?

        package init(_ custom: CustomProtocol) {
            self.name = custom.name
            self.settings = custom.settings
        }
    }

    /// A value exposed by a node of a custom protocol.
    public enum FactValue: Equatable, Sendable {
        /// A count, a term or an index.
        case number(Int64)
        /// Anything else, such as a role.
        case word(Bytes)
    }

    /// The fraction of a workload taken by one operation of a custom protocol.
    public struct CustomShare: Equatable, Sendable {
        /// The name of the operation.
        public var operation: Bytes
        public var share: Ratio

        public init(_ operation: Bytes, _ share: Ratio) {
            self.operation = operation
            self.share = share
        }
    }
}

extension Scenario.CustomProtocol {
    /// The error message for a kind of workload that the protocol does not support, or `nil` if it does.
    fileprivate func validationError(to kind: Scenario.WorkloadKind) -> String? {
        switch kind {
        case .kv where !isStore:
            operations.isEmpty
                ? "\(name) accepts no client requests: its Subject has no command(for:)"
                : "\(name) is not a key-value store: write \"workload own\""
        case .own where operations.isEmpty:
            "\(name) has no operations: " + (isStore ? "write \"workload kv\"" : "name them in Subject.operations")
        case .kv, .own, .propose, .gossip, .broadcast: nil
        }
    }

    /// The syntactic forms of the protocol's settings.
    var forms: [Form<Void>] {
        settings.enumerated().map { index, setting in
            Form(word: setting.word) { (parser: inout Parser) throws(Scenario.ParseError) in
                let token = parser.current
                let settingIndex = SettingDescriptor.firstCustomIndex + index
                let value = try parser.setting(in: setting.unit)
                parser.scenario.cluster.settings.setCustom(setting, at: settingIndex, value)
                if let token { parser.recordReference(.setting(settingIndex), at: token) }
            }
        }
    }
}

extension Scenario.Vocabulary {
    /// Returns the vocabulary extended with the message kinds and values that the source uses, for a protocol that does
    /// not declare them.
    func extended(from source: [UInt8]) -> Scenario.Vocabulary {
        guard let custom, custom.hasOpenVocabulary else { return self }
        let (kindPrefix, factPrefix) = (Bytes("\(custom.name)."), Scenario.CustomProtocol.factPrefix)
        let signs = Bytes(stringLiteral: "=!<>,:#\"").storage
        var words: [Bytes] = []
        for word in source.split(whereSeparator: { $0 <= 0x20 || $0 >= 0x80 || signs.contains($0) }) {
            words.insertInOrder(Bytes(Array(word)))
        }
        let facts = words.filter { $0.hasPrefix(factPrefix) }
        var vocabulary = self
        vocabulary.kinds += words.filter { $0.hasPrefix(kindPrefix) }
        vocabulary.custom?.facts += facts
        vocabulary.metrics += facts.map { .init($0, .count, isSampled: true) }
        return vocabulary
    }
}

extension Scenario.ExplicitSettings {
    /// The settings of the custom protocol, for `FieldCodable.change(_:)`.
    ///
    /// - Parameter isHigh: Whether a range that has not been sampled yet contributes its upper bound.
    package func customChanges(isHigh: Bool = false) -> [NamedSetting.Change] {
        entries.compactMap { entry in
            guard let custom = entry.custom else { return nil }
            let value =
                custom.unit == .times
                ? NamedSetting.Value(entry.value.value, to: entry.value.highest)
                : NamedSetting.Value(isHigh ? entry.value.highest : entry.value.value)
            return NamedSetting.Change(entry.settingIndex - SettingDescriptor.firstCustomIndex, to: value)
        }
    }
}

extension Parser {
    /// Parses a condition on a value of these nodes, such as `epoch == 3`, if one comes next.
    mutating func acceptFact(of subject: Scenario.Target) throws(Scenario.ParseError) -> Scenario.Condition? {
        guard let custom = vocabulary.custom else { return nil }
        if !custom.facts.isEmpty || custom.hasOpenVocabulary, !custom.facts.contains("same"), accept("same") {
            require(.own, for: tokens[position - 1])
            let facts = custom.facts.map { (word: $0, value: $0) }
            let example = custom.hasOpenVocabulary ? "state.text" : custom.facts[0]
            return .same(subject, try choose(facts, "a value of the nodes, such as \(example)"))
        }
        for fact in custom.facts where accept(fact) {
            require(.own, for: tokens[position - 1])
            let relation = try choose(Keywords.relations, "a comparison such as ==")
            if relation == .equal, isAhead(fact, by: 1) {
                let other = try target(.event)
                try expect(fact)
                return .same(.list([subject, other]), fact)
            }
            if let token = current, token.kind == .number {
                return .fact(subject, fact, relation, .number(try quantity(.number)))
            }
            return .fact(subject, fact, relation, .word(try name("a number or a word")))
        }
        return nil
    }

    /// Reports Byzantine faults that neither the simulator nor the protocol implements.
    private mutating func checkByzantineFaults() {
        let custom = scenario.cluster.custom == nil ? nil : vocabulary.custom
        for case .event(let event) in scenario.timeline {
            guard case .lie(let fault, _) = event.action, !Scenario.ByzantineFault.forEveryProtocol.contains(fault),
                custom?.faults.contains(fault.fault) != true
            else { continue }
            let subject = custom.map { "the code of \($0.name) has" } ?? "these protocols have"
            report(
                at: event.location,
                "\(subject) no fault \"\(fault.fault)\": every protocol has twins, withholds, replays and mutates")
        }
    }

    /// Reports workloads, faults and settings that the custom protocol does not support.
    mutating func checkCustomProtocol() {
        for workload in scenario.workloads where workload.model != nil || workload.consistency != nil {
            var text: String? = "only \"workload program\" has a \"model\" and a \"consistency\""
            if workload.kind == .own, let modelError = vocabulary.custom?.modelError {
                text = modelError(workload.withDefaultModel)
            }
            if let text { report(at: workload.location, length: 8, text) }
        }
        checkByzantineFaults()
        checkProcesses()
        guard let custom = vocabulary.custom, scenario.cluster.custom != nil else { return }
        for workload in scenario.workloads where !knowsProcesses {
            guard let text = custom.validationError(to: workload.kind) else { continue }
            report(at: workload.location, length: 8, text)
        }
        for case .event(let event) in scenario.timeline {
            guard case .trip(let name, _) = event.action, !custom.faults.contains(name) else { continue }
            report(
                at: event.location, "the code of \(custom.name) has no fault \"\(name)\"",
                suggestion: nearest(to: name.storage, among: custom.faults))
        }
        for cell in scenario.cells {
            for isHigh in [false, true] {
                let changes = cell.scenario.cluster.settings.customChanges(isHigh: isHigh)
                let counts = cell.scenario.cluster.groups.map { isHigh ? $0.count.highest : $0.count.value }
                let nodeCount = Int(clamping: counts.reduce(0, +))
                guard let text = custom.validationErrors(changes).first ?? custom.clusterError?(changes, nodeCount)
                else { continue }
                let culprit = references.first { reference in
                    if case .setting(let settingIndex) = reference.kind {
                        settingIndex >= SettingDescriptor.firstCustomIndex
                    } else {
                        false
                    }
                }
                return report(
                    at: culprit?.location ?? scenario.cluster.location, length: culprit?.length ?? 7, text)
            }
        }
    }
}
