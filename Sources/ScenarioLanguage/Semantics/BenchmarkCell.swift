package import MeshCore

/// One cell of a benchmark table: the scenario with one value for each varied parameter.
public struct BenchmarkCell: Sendable {
    /// The values, in the order of the `vary` lines.
    public var values: [Scenario.Quantity]
    public var scenario: Scenario
}

extension Scenario {
    /// The cells of the benchmark table, with the last parameter varying fastest.
    ///
    /// A scenario without variations has one cell: the scenario itself.
    ///
    /// - Complexity: O(product of the numbers of values).
    public var cells: [BenchmarkCell] {
        var cells = [BenchmarkCell(values: [], scenario: self)]
        for variation in variations {
            var expanded: [BenchmarkCell] = []
            for cell in cells {
                for value in variation.values {
                    var next = cell
                    next.values.append(value)
                    next.scenario.set(variation, to: value)
                    expanded.append(next)
                }
            }
            cells = expanded
        }
        return cells
    }

    /// Sets a varied parameter, ignoring a value of the wrong unit (which the parser rejects).
    package mutating func set(_ variation: Variation, to value: Quantity) {
        if let settingIndex = variation.settingIndex, let descriptor = variation.descriptor {
            guard descriptor.owner == .own else { return cluster.settings[settingIndex] = value.units }
            return cluster.settings.setCustom(descriptor, at: settingIndex, value.units)
        }
        switch variation.parameter {
        case .nodes: if let count = value.count, !cluster.groups.isEmpty { cluster.groups[0].count = .fixed(count) }
        case .loss: if let share = value.share { network.conditions.loss = .fixed(share) }
        case .duplicate: if let share = value.share { network.conditions.duplicate = .fixed(share) }
        case .reorder: if let share = value.share { network.conditions.reorder = Reorder(share: .fixed(share)) }
        case .corrupt: if let share = value.share { network.conditions.corrupt = .fixed(share) }
        case .latency: if let time = value.range?.low { network.conditions.latency = .constant(.fixed(time)) }
        case .bandwidth: if case .size(let size) = value { network.conditions.bandwidth = .fixed(size) }
        case .fsync: if let range = value.range { disk.fsync = range }
        case .rate, .clients, .keys: setWorkloads(variation.parameter, to: value)
        case _: break
        }
    }

    private mutating func setWorkloads(_ parameter: Parameter, to value: Quantity) {
        for index in 0..<workloads.count {
            if parameter == .rate, case .rate(let rate) = value { workloads[index].rate = .fixed(rate) }
            guard let count = value.count else { continue }
            if parameter == .clients { workloads[index].clients = .fixed(count) }
            if parameter == .keys {
                let choice = workloads[index].keys?.choice ?? .uniform
                workloads[index].keys = Keys(count: .fixed(count), choice: choice)
            }
        }
    }
}

extension Scenario.Quantity {
    /// Converts a setting's value, given in its smallest unit.
    package init(_ value: Scenario.Setting<Int64>, in unit: NamedSetting.Unit) {
        switch unit {
        case .flag: self = .flag(value.value != 0)
        case .count: self = .count(value.value)
        case .size: self = .size(Scenario.Size(bytes: value.value))
        case .share: self = .share(Ratio(millionths: value.value))
        case .time: self = .time(Interval(nanoseconds: value.value))
        case .times:
            let high = Interval(nanoseconds: value.highest)
            self = .times(Scenario.IntervalRange(Interval(nanoseconds: value.value), high))
        }
    }

    /// The quantity in its smallest unit.
    package var units: Scenario.Setting<Int64> {
        switch self {
        case .count(let count): .fixed(count)
        case .time(let time): .fixed(time.nanoseconds)
        case .share(let share): .fixed(share.millionths)
        case .size(let size): .fixed(size.bytes)
        case .rate(let rate): .fixed(rate.millihertz)
        case .times(let range): range.units
        case .flag(let isOn): .fixed(isOn ? 1 : 0)
        }
    }

    fileprivate var count: Int64? {
        if case .count(let count) = self { count } else { nil }
    }

    fileprivate var share: Ratio? {
        if case .share(let share) = self { share } else { nil }
    }

    /// The quantity as a range of durations, whose bounds are equal for a single duration.
    fileprivate var range: Scenario.IntervalRange? {
        switch self {
        case .time(let time): Scenario.IntervalRange(time, time)
        case .times(let range): range
        case .count, .share, .size, .rate, .flag: nil
        }
    }
}
