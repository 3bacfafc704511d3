import MeshCore

/// `raft election-timeout 150ms..300ms  heartbeat 50ms`, `gossip fanout 3`: a protocol's settings, as declared in
/// `MeshCore`.
enum SettingStatement {
    /// The settings of each protocol, indexed by the protocol's raw value.
    static let forms: [[Form<Void>]] = Scenario.ProtocolName.allCases.map { owner in
        var forms: [Form<Void>] = []
        for settingIndex in SettingDescriptor.inOrder where SettingDescriptor.all[settingIndex].owner == owner {
            forms.append(
                Form(word: SettingDescriptor.all[settingIndex].word) {
                    (parser: inout Parser) throws(Scenario.ParseError) in
                    try parser.parseSetting(settingIndex)
                })
        }
        return owner == .raft ? forms + initialMemberForms : forms
    }

    /// `voters n1..n3  witness n3  learner n5  priority n1 10`.
    private static let initialMemberForms: [Form<Void>] = [
        Form(word: "voters") { (parser: inout Parser) throws(Scenario.ParseError) in
            if parser.isAhead("none") || parser.isAhead("0") {
                throw parser.error("Raft without voters can never elect a leader")
            }
            parser.scenario.cluster.initialMembers.voters = try parser.target(.setup)
        },
        Form(word: "witness") { (parser: inout Parser) throws(Scenario.ParseError) in
            parser.scenario.cluster.initialMembers.witnesses = try parser.target(.setup)
        },
        Form(word: "learner") { (parser: inout Parser) throws(Scenario.ParseError) in
            parser.scenario.cluster.initialMembers.learners = try parser.target(.setup)
        },
        Form(word: "priority", mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
            let target = try parser.target(.setup)
            parser.scenario.cluster.initialMembers.priorities.append(
                Scenario.PrioritySetting(target, try parser.setting(.priority)))
        },
    ]

    static func read(_ owner: Scenario.ProtocolName, _ parser: inout Parser) throws(Scenario.ParseError) {
        parser.recordReference(
            .needs(owner.enablingProtocols, what: "this setting"), at: parser.tokens[parser.position - 1])
        try parser.settings(forms[Int(owner.rawValue)], of: Keywords.word(owner, in: Keywords.protocols))
    }

    static func read(_ custom: Scenario.CustomProtocol, _ parser: inout Parser) throws(Scenario.ParseError) {
        parser.require(.own, for: parser.tokens[parser.position - 1])
        try parser.settings(custom.forms, of: custom.name)
    }

    static func write(_ cluster: Scenario.Cluster, to printer: inout ScenarioPrinter) {
        printer.beginSettings(after: cluster.custom?.name)
        for entry in cluster.settings.entries where entry.custom != nil {
            printer.beginSetting(entry.descriptor.word)
            printer.setting(entry.value, in: entry.descriptor.unit)
        }
        for owner in Keywords.protocols {
            printer.beginSettings(after: owner.word)
            for settingIndex in SettingDescriptor.inOrder where SettingDescriptor.all[settingIndex].owner == owner.value
            {
                guard let value = cluster.settings[settingIndex] else { continue }
                printer.beginSetting(SettingDescriptor.all[settingIndex].word)
                printer.setting(value, in: SettingDescriptor.all[settingIndex].unit)
            }
            if owner.value == .raft { write(cluster.initialMembers, to: &printer) }
        }
    }

    /// Prints the defaults of all omitted settings as comments, six per line.
    static func writeDefaults(_ cluster: Scenario.Cluster, to printer: inout ScenarioPrinter) {
        printer.beginSettings(after: cluster.custom.map { Bytes("# \($0.name)") })
        for (index, descriptor) in (cluster.custom?.settings ?? []).enumerated()
        where cluster.settings[SettingDescriptor.firstCustomIndex + index] == nil {
            printer.beginSetting(descriptor.word)
            printer.text(descriptor.defaultText)
        }
        let settings = cluster.configuration.namedSettings
        for owner in Keywords.protocols where owner.value.enablingProtocols.contains(where: { cluster.protocols[$0] }) {
            let settingIndices = SettingDescriptor.inOrder.filter { settingIndex in
                SettingDescriptor.all[settingIndex].owner == owner.value && cluster.settings[settingIndex] == nil
            }
            for (count, settingIndex) in settingIndices.enumerated() {
                if count % 6 == 0 { printer.beginSettings(after: Bytes("# \(owner.word)")) }
                printer.beginSetting(SettingDescriptor.all[settingIndex].word)
                printer.text(SettingDescriptor.all[settingIndex].text(of: settings[settingIndex].value))
            }
        }
    }

    private static func write(_ initialMembers: Scenario.InitialMembers, to printer: inout ScenarioPrinter) {
        let roles: [(word: Bytes, target: Scenario.Target?)] = [
            ("voters", initialMembers.voters), ("witness", initialMembers.witnesses),
            ("learner", initialMembers.learners),
        ]
        for role in roles {
            guard let target = role.target else { continue }
            printer.beginSetting(role.word)
            printer.target(target)
        }
        for priority in initialMembers.priorities {
            printer.beginSetting("priority")
            printer.target(priority.target)
            printer.setting(priority.value)
        }
    }
}

extension Scenario.ProtocolName {
    /// The protocols of which at least one must be running for this protocol's settings to take effect.
    package var enablingProtocols: [Scenario.ProtocolName] { self == .hyparview ? [.hyparview, .plumtree] : [self] }
}

extension Parser {
    /// Parses the value of the setting at this index of ``SettingDescriptor/all``.
    fileprivate mutating func parseSetting(_ settingIndex: Int) throws(Scenario.ParseError) {
        let token = current
        scenario.cluster.settings[settingIndex] = try setting(in: SettingDescriptor.all[settingIndex].unit)
        if let token { recordReference(.setting(settingIndex), at: token) }
    }

    /// Parses a value or a range, leaving the bounds check to the setting's protocol.
    mutating func setting(in unit: NamedSetting.Unit) throws(Scenario.ParseError) -> Scenario.Setting<Int64> {
        switch unit {
        case .flag: return .fixed(try flag() ? 1 : 0)
        case .count: return try setting(.number)
        case .size: return try setting(.amount)
        case .share: return try setting(.share)
        case .time: return try setting(.time)
        case .times: return try intervalRange(.duration).units
        }
    }
}

extension ScenarioPrinter {
    mutating func setting(_ value: Scenario.Setting<Int64>, in unit: NamedSetting.Unit) {
        switch unit {
        case .flag: word(value.value == 0 ? "off" : "on")
        case .count: setting(value)
        case .size: setting(value.converted() as Scenario.Setting<Scenario.Size>)
        case .share: setting(value.converted() as Scenario.Setting<Ratio>)
        case .time, .times: setting(value.converted() as Scenario.Setting<Interval>)
        }
    }
}

extension Scenario.IntervalRange {
    static var zero: Scenario.IntervalRange { Scenario.IntervalRange(.zero, .zero) }

    /// The range in nanoseconds, or a fixed value if its bounds are equal.
    var units: Scenario.Setting<Int64> {
        low == high ? .fixed(low.nanoseconds) : .drawn(from: low.nanoseconds, to: high.nanoseconds)
    }
}
