import MeshCore

/// `vary nodes 3, 5, 7`, `vary gossip fanout 1, 3, 5`.
enum VarySection {
    /// The parameters that are not protocol settings.
    private static let environmentParameters: [(word: Bytes, value: Scenario.Parameter)] = [
        ("nodes", .nodes), ("loss", .loss), ("duplicate", .duplicate), ("reorder", .reorder), ("corrupt", .corrupt),
        ("latency", .latency), ("bandwidth", .bandwidth), ("fsync", .fsync), ("rate", .rate), ("clients", .clients),
        ("keys", .keys),
    ]

    /// The maximum number of values of one parameter.
    private static var valueLimit: Int { 100 }

    /// The maximum number of cells in a benchmark table.
    private static var cellLimit: Int { 10_000 }

    static func read(_ parser: inout Parser) throws(Scenario.ParseError) {
        let first = parser.tokens[0]
        let token = parser.current
        var variation = try parameter(&parser)
        variation.location = parser.location(of: first)
        for earlier in parser.scenario.variations
        where earlier.parameter == variation.parameter && earlier.settingIndex == variation.settingIndex {
            throw parser.error("this is already varied on line \(earlier.location.line)", at: token)
        }
        repeat {
            let token = parser.current
            let value = try value(&parser, of: variation)
            guard !variation.values.contains(value) else { throw parser.error("this value is given twice", at: token) }
            guard variation.values.count < valueLimit else {
                throw parser.error("a parameter has at most \(valueLimit) values", at: token)
            }
            variation.values.append(value)
        } while parser.accept(",")
        guard parser.current == nil else { throw parser.expected("a comma and the next value") }
        var cells = variation.values.count
        for earlier in parser.scenario.variations { cells *= earlier.values.count }
        guard cells <= cellLimit else {
            throw parser.error("a table has at most \(cellLimit) cells; the lines up to here make \(cells)", at: first)
        }
        parser.scenario.variations.append(variation)
    }

    /// Parses the name of a parameter without its values.
    private static func parameter(_ parser: inout Parser) throws(Scenario.ParseError) -> Scenario.Variation {
        if let parameter = parser.accept(environmentParameters) { return Scenario.Variation(parameter, []) }
        let token = parser.current
        if let custom = parser.vocabulary.custom, parser.accept(custom.name) {
            if let token { parser.require(.own, for: token) }
            for (index, setting) in custom.settings.enumerated() where parser.accept(setting.word) {
                return Scenario.Variation(setting, at: SettingDescriptor.firstCustomIndex + index)
            }
            throw parser.expected("a setting of \"\(custom.name.description)\"")
        }
        if let owner = parser.accept(Keywords.protocols) {
            if let token { parser.require(oneOf: owner.enablingProtocols, for: token) }
            let settings = SettingDescriptor.inOrder.filter { SettingDescriptor.all[$0].owner == owner }
            if let settingIndex = parser.accept(settings.map { (word: SettingDescriptor.all[$0].word, value: $0) }) {
                return Scenario.Variation(setting: settingIndex, [])
            }
            throw parser.expected("a setting of \"\(Keywords.word(owner, in: Keywords.protocols).description)\"")
        }
        // A bare "fanout" is ambiguous: several protocols have one.
        var settings = ""
        for setting in SettingDescriptor.all where parser.isAhead(setting.word) {
            settings += (settings.isEmpty ? "" : " or ") + setting.name.description
        }
        guard settings.isEmpty else { throw parser.error("name the protocol too: \(settings)") }
        throw parser.expected("a parameter such as nodes or loss")
    }

    private static func value(
        _ parser: inout Parser, of variation: Scenario.Variation
    ) throws(Scenario.ParseError) -> Scenario.Quantity {
        if let unit = variation.descriptor?.unit {
            let token = parser.current
            let value = try parser.setting(in: unit)
            if case .drawn = value, unit != .times { throw parser.error("a table varies single values", at: token) }
            return Scenario.Quantity(value, in: unit)
        }
        switch variation.parameter {
        case .nodes: return .count(try parser.quantity(.nodes))
        case .clients: return .count(try parser.quantity(.clients))
        case .keys: return .count(try parser.quantity(.count))
        case .bandwidth: return .size(Scenario.Size(bytes: try parser.quantity(.bandwidth)))
        case .rate: return .rate(Scenario.Rate(millihertz: try parser.quantity(.rate)))
        case .fsync: return .times(try parser.intervalRange(.time))
        case .latency: return .time(Interval(nanoseconds: try parser.quantity(.time)))
        case _: return .share(Ratio(millionths: try parser.quantity(.share)))
        }
    }

    /// The name of a parameter in a file.
    static func name(of variation: Scenario.Variation) -> Bytes {
        variation.descriptor?.name ?? Keywords.word(variation.parameter, in: environmentParameters)
    }

    static func write(_ variations: [Scenario.Variation], to printer: inout ScenarioPrinter) {
        for index in 0..<variations.count {
            if index == 0 { printer.beginSection("vary") } else { printer.begin("vary") }
            printer.word(name(of: variations[index]))
            for position in 0..<variations[index].values.count {
                if position > 0 { printer.attach(",") }
                printer.text(variations[index].text(of: variations[index].values[position]))
            }
        }
    }
}
