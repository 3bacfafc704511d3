import Foundation
import MeshCore
import Scenarios

/// The options of `mesh bench convergence`.
struct ConvergenceOptions: Sendable {
    /// The settings to measure, in table order.
    private(set) var cells: [(subject: ConvergenceProtocol, setting: Convergence.Experiment)] = []
    let seeds: Scenario.Seeds
    let jobs: Int
    /// Whether neither `--nodes` nor `--quick` was given.
    let hasDefaultSizes: Bool

    init(_ arguments: Arguments) throws {
        let isQuick = arguments.has("--quick")
        seeds =
            try arguments.value("--seeds").map { try OptionValueParser.seeds($0) }
            ?? Scenario.Seeds([.init(1, isQuick ? 2 : 3)])
        jobs = try arguments.jobs()
        let subjects =
            try arguments.value("--protocol").map { text in
                try Self.named(text, "--protocol", ConvergenceProtocol.all) { $0.name }
            } ?? ConvergenceProtocol.defaults
        let nodes = try arguments.value("--nodes").map {
            try Self.numbers($0, "--nodes", 2...Self.nodeLimit, "10,100,1000")
        }
        hasDefaultSizes = nodes == nil && !isQuick
        let losses = try arguments.value("--loss").map { try Self.losses($0) }
        let fanouts = try arguments.value("--fanout").map { try Self.numbers($0, "--fanout", 1...64, "1,3,5") }
        let topologies =
            try arguments.value("--topology").map { text in
                try Self.named(text, "--topology", Convergence.Topology.allCases) { $0.name }
            } ?? [.full]
        let defaultLosses: [Ratio] = isQuick ? [.zero, .percent(5)] : [.zero, .percent(5), .percent(20)]
        for subject in subjects {
            let family = subject.family
            for topology in topologies where subject.topologies.contains(topology) {
                for fanout in Self.fanouts(of: subject, fanouts) {
                    for loss in losses ?? defaultLosses {
                        for count in nodes ?? Self.defaultNodeCounts(family, isQuick: isQuick) {
                            try Self.check(count, subject)
                            // Under heavy loss a large SWIM group never converges on its membership, and takes minutes
                            // to measure.
                            let neverConverges = family == .swim && count >= 1_000 && loss > .percent(5)
                            if neverConverges && (losses == nil || nodes == nil) { continue }
                            let setting = Convergence.Experiment(
                                family, nodes: count, loss: loss, fanout: fanout ?? 0, topology: topology,
                                trials: Self.trialCount(family, nodes: count, isQuick: isQuick))
                            cells.append((subject, setting))
                        }
                    }
                }
            }
        }
        guard cells.isEmpty else { return }
        let known = subjects.map { subject in
            "\(subject.name): \(subject.topologies.map { $0.name }.joined(separator: ", "))"
        }
        throw UsageError("none of these protocols supports this topology", hint: known.joined(separator: "; "))
    }

    private static func check(_ count: Int, _ subject: ConvergenceProtocol) throws {
        guard count <= machineLimit || subject.family.isModel else {
            throw UsageError(
                "\(subject.name) simulates full nodes and supports at most \(machineLimit), not \(count)",
                hint: "use a model, which supports up to \(nodeLimit): --protocol push,push-pull")
        }
    }

    /// The default cluster sizes of a protocol family.
    private static func defaultNodeCounts(_ family: Convergence.Family, isQuick: Bool) -> [Int] {
        if isQuick { return [10, 100] }
        // Each node of these protocols keeps a list of all others.
        return family == .swim || family == .journal ? [10, 100, 1_000] : [10, 100, 1_000, 10_000]
    }

    /// The number of trials per seed: many for small clusters, where they are cheap, and few for large ones.
    static func trialCount(_ family: Convergence.Family, nodes: Int, isQuick: Bool) -> Int {
        let budget = (isQuick ? 2_000 : 30_000) / nodes
        switch family {
        case .push, .pushPull: return min(max(budget, 5), 200)
        case .keyValue, .keyValueRounds, .broadcast, .plumtree: return min(max(budget, 5), 100)
        case .antiEntropy: return min(max(budget / 4, 3), 50)
        case .journal: return min(max(budget / 3, 5), 100)
        // The time to first suspicion is exponential: the median of n crashes is off by about 1 / sqrt(n) periods.
        case .swim: return isQuick ? 20 : 200
        }
    }

    /// The approximate CPU time of one seed of a setting, in microseconds, for the progress bar.
    static func cost(_ setting: Convergence.Experiment) -> UInt64 {
        let nodes = UInt64(setting.nodes)
        let deliveries = nodes * UInt64(setting.trials)
        let cost =
            switch setting.family {
            case .push, .pushPull: deliveries / 10
            case .keyValue, .keyValueRounds, .antiEntropy: deliveries * 50
            case .broadcast: deliveries * 15
            case .journal: deliveries * (100 + nodes / 10)
            // Building the overlay costs more than broadcasting over it.
            case .plumtree: nodes * 800
            case .swim: deliveries * (setting.loss == .zero ? 80 : 130)
            }
        return max(cost, 1)
    }

    private static func fanouts(of subject: ConvergenceProtocol, _ requested: [Int]?) -> [Int?] {
        guard let defaultFanout = subject.fanout else { return [nil] }
        return requested ?? [defaultFanout]
    }
}

// MARK: - Parsing lists

extension ConvergenceOptions {
    private static func parts(_ text: String) -> [String] {
        text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    }

    private static func named<Value>(
        _ text: String, _ option: String, _ known: [Value], _ name: (Value) -> String
    ) throws -> [Value] {
        try parts(text).map { part in
            guard let value = known.first(where: { name($0) == part }) else {
                let names = known.map(name)
                throw UsageError(
                    "\(option): unknown value \"\(part)\"",
                    hint: Suggestion.text(for: part, among: names)
                        ?? "choose from \(names.joined(separator: ", ")), separated by commas")
            }
            return value
        }
    }

    private static func numbers(
        _ text: String, _ option: String, _ range: ClosedRange<Int>, _ example: String
    ) throws -> [Int] {
        try parts(text).map { part in
            guard let count = Int(part), range.contains(count) else {
                throw UsageError(
                    "\(option) takes numbers from \(range.lowerBound) to \(range.upperBound), not \"\(part)\"",
                    hint: "write \(option) \(example)")
            }
            return count
        }
    }

    /// The maximum number of nodes in a model; that many full state machines would not fit in memory.
    static let nodeLimit = 10_000_000
    /// The maximum number of nodes in a simulation of full state machines.
    static let machineLimit = 10_000

    /// Parses message loss rates, such as `0%,0.5%`.
    static func losses(_ text: String) throws -> [Ratio] {
        try parts(text).map { part in
            let number = part.hasSuffix("%") ? Double(part.dropLast()) : nil
            guard let number, number >= 0, number <= 90 else {
                throw UsageError("--loss takes rates from 0% to 90%, not \"\(part)\"", hint: "write --loss 0%,5%,20%")
            }
            return Ratio(millionths: Int64((number * 10_000).rounded()))
        }
    }
}
