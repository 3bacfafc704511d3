package import MeshCore

/// The keywords for the syntax tree's enumerations, shared by the parser and the printer.
enum Keywords {
    /// The names of actions, as events refer to them.
    static let verbs: [(word: Bytes, value: Scenario.Verb)] = {
        var verbs: [(word: Bytes, value: Scenario.Verb)] = []
        for row in ActionInfo.all where !verbs.contains(where: { $0.value == row.verb }) {
            verbs.append((row.event, row.verb))
        }
        return verbs
    }()

    static let flags: [(word: Bytes, value: Bool)] = [("on", true), ("off", false)]

    static let chaosKinds: [(word: Bytes, value: Scenario.ChaosKind)] = [
        ("partitions", .partitions), ("crashes", .crashes(.cleanly)), ("pauses", .pauses), ("slowdowns", .slowdowns),
        ("clogs", .clogs), ("cuts", .cuts), ("flaps", .flaps), ("stalls", .stalls), ("disk-faults", .diskFaults),
        ("bit-rot", .bitRot), ("torn-writes", .tornWrites), ("full-disks", .fullDisks),
    ]

    /// The first is the default.
    static let crashModes: [(word: Bytes, value: Scenario.CrashMode)] = [
        ("cleanly", .cleanly), ("wiped", .wiped), ("losing unsynced", .losingUnsynced),
    ]

    static let byzantineFaults: [(word: Bytes, value: Scenario.ByzantineFault)] = Scenario.ByzantineFault.allCases.map {
        ($0.fault, $0)
    }

    static let nodeEvents: [(word: Bytes, value: Scenario.NodeEvent)] = [
        ("crashed", .crashed), ("restarted", .restarted), ("started", .started), ("paused", .paused),
        ("resumed", .resumed), ("elected", .elected), ("suspected", .suspected), ("dead", .dead),
        ("refuted", .refuted), ("left", .left), ("stopped", .stopped), ("refused", .refused),
    ]

    static let faultBudgets: [(word: Bytes, value: Scenario.FaultBudget)] = [
        ("survivable", .survivable), ("unrestricted", .unrestricted),
    ]

    static let memberships: [(word: Bytes, value: Scenario.Membership)] = [
        ("alive", .alive), ("suspected", .suspected), ("dead", .dead), ("left", .left), ("unknown", .unknown),
    ]

    static let memberRoles: [(word: Bytes, value: Scenario.MemberRole)] = [
        ("voter", .voter), ("learner", .learner), ("promotable", .promotable), ("witness", .witness),
    ]

    static let quantifiers: [(word: Bytes, value: Scenario.Quantifier)] = [
        ("everywhere", .everywhere), ("somewhere", .somewhere), ("nowhere", .nowhere),
    ]

    static let relations: [(word: Bytes, value: Scenario.Relation)] = [
        ("<", .less), ("<=", .atMost), ("==", .equal), ("!=", .notEqual), (">=", .atLeast), (">", .greater),
    ]

    static let statistics: [(word: Bytes, value: Scenario.Statistic)] = [
        ("min", .min), ("p50", .p50), ("p90", .p90), ("p99", .p99), ("max", .max), ("mean", .mean),
    ]

    static let divisors: [(word: Bytes, value: Scenario.Divisor)] = [("node", .node), ("second", .second)]

    static let workloads: [(word: Bytes, value: Scenario.WorkloadKind)] = [
        ("kv", .kv), ("propose", .propose), ("gossip", .gossip), ("broadcast", .broadcast),
        ("own", .own),
    ]

    static let operations: [(word: Bytes, value: Scenario.Operation)] = [
        ("put", .put), ("get", .get), ("cas", .cas), ("delete", .delete), ("set", .set), ("broadcast", .broadcast),
        ("send", .send),
    ]

    static let readPaths: [(word: Bytes, value: Scenario.ReadPath)] = [("log", .log), ("index", .index)]

    static let keyChoices: [(word: Bytes, value: Scenario.KeyChoice)] = [("uniform", .uniform), ("zipf", .zipf)]

    /// The protocols, in the same order as in `MeshCore`.
    static let protocols: [(word: Bytes, value: Scenario.ProtocolName)] = zip(
        MeshNode.protocols, Scenario.ProtocolName.allCases.filter { $0 != .own }
    ).map { (word: $0, value: $1) }

    /// The words a target can begin with, apart from the names of nodes and groups.
    static let targets: [Bytes] = Parser.targetForms.map { $0.word } + ["anyone"]

    /// The words that cannot name a group, because they have another meaning in that position.
    static let reserved: [Bytes] =
        targets + Scenario.Condition.forms.map { $0.word } + Parser.eventPhrases.map { $0.first }
        + reservedVerbs
        + protocols.map { $0.word } + statistics.map { $0.word } + connectives
        + ["halves", "ring", "bridge", "disk", "everything", "time", "node", "nodes"]

    /// Released versions allow a group called `audit`, which then hides that event.
    private static let reservedVerbs: [Bytes] = verbs.filter { $0.value != .audit }.map { $0.word }

    /// Connecting words, which are never names.
    static let connectives: [Bytes] = [
        "is", "know", "knows", "of", "on", "for", "from", "until", "after", "but", "before",
    ]

    static func word<Value: Equatable>(_ value: Value, in cases: [(word: Bytes, value: Value)]) -> Bytes {
        for candidate in cases where candidate.value == value { return candidate.word }
        return Bytes()
    }
}

extension Bytes {
    /// The substrings separated by single spaces.
    package var words: [Bytes] {
        var words: [Bytes] = []
        var start = 0
        for index in 0...count where index == count || self[index] == 0x20 {
            words.append(part(start..<index))
            start = index + 1
        }
        return words
    }
}
