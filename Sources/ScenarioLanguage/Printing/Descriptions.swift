import MeshCore

private func written<Part>(_ write: (inout ScenarioPrinter) -> Part) -> String {
    var printer = ScenarioPrinter()
    _ = write(&printer)
    return String(decoding: printer.bytes, as: UTF8.self)
}

extension Scenario.Target: CustomStringConvertible {
    /// The target in scenario syntax, such as `{leader, random follower}`.
    public var description: String { written { $0.target(self) } }
}

extension Scenario.Links: CustomStringConvertible {
    /// The links in scenario syntax, such as `n1 -> n2`.
    public var description: String { written { $0.links(self) } }
}

extension Scenario.Event: CustomStringConvertible {
    /// The event in scenario syntax, such as `leader elected`.
    public var description: String { written { $0.event(self) } }
}

extension Scenario.Condition: CustomStringConvertible {
    /// The condition in scenario syntax, such as `n3 dead everywhere`.
    public var description: String { written { $0.condition(self) } }
}

extension Scenario.Metric: CustomStringConvertible {
    /// The metric in scenario syntax, such as `messages per node`.
    public var description: String { written { coded(by: &$0) } }
}

extension Scenario.Comparison: CustomStringConvertible {
    /// The comparison in scenario syntax, such as `elections <= 12`.
    public var description: String { written { $0.comparison(self) } }
}

extension Scenario.Expectation: CustomStringConvertible {
    /// The expectation in scenario syntax, such as `digest 1 6d6573685f763031 version 2`.
    public var description: String { written { ExpectSection.write(self, to: &$0) } }
}

extension Scenario.Claim: CustomStringConvertible {
    /// The claim in scenario syntax, such as `within 2s after heal: one leader`.
    public var description: String { written { coded(by: &$0) } }
}

extension Scenario.Action: CustomStringConvertible {
    /// The action in scenario syntax, such as `crash leader losing unsynced`.
    public var description: String { written { $0.action(self) } }
}

extension Scenario.TimelineStatement: CustomStringConvertible {
    /// The timeline statement in scenario syntax.
    public var description: String { written { TimelineSection.write(self, to: &$0) } }
}

extension Scenario.Latency: CustomStringConvertible {
    /// The distribution in scenario syntax, such as `uniform 1ms..10ms`.
    public var description: String { written { $0.latency(self) } }
}

extension Scenario.Variation {
    /// The parameter in scenario syntax, such as `gossip fanout`.
    public var name: String { VarySection.name(of: self).description }

    /// A value of the parameter in scenario syntax, such as `32KiB`.
    public func text(of value: Scenario.Quantity) -> String {
        value.text(unit: parameter == .bandwidth ? "/s" : "")
    }
}

extension SettingDescriptor {
    /// The default in scenario syntax, or `off`.
    package var defaultText: String { text(of: defaultValue) }

    /// A value in scenario syntax, or `off`.
    func text(of value: NamedSetting.Value?) -> String {
        guard let value else { return "off" }
        let setting: Scenario.Setting<Int64> =
            value.low == value.high ? .fixed(value.low) : .drawn(from: value.low, to: value.high)
        return written { $0.setting(setting, in: unit) }
    }
}
