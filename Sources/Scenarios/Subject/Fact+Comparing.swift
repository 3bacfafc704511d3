import MeshCore
import Simulator

extension Scenario.FactValue {
    /// The value if it is a number, which a word may spell if it is fractional or exceeds 64 bits.
    var fixedPoint: FixedPoint? {
        switch self {
        case .number(let number): FixedPoint(whole: number)
        case .word(let word): Numeral(word)?.fixedPoint
        }
    }

    /// Returns whether a relation holds; words support only equality.
    func holds(_ relation: Scenario.Relation, _ bound: Scenario.FactValue) -> Bool {
        guard case .number(let number) = bound, let fixedPoint else {
            return relation == .equal ? self == bound : relation == .notEqual && self != bound
        }
        return relation.holds(fixedPoint, FixedPoint(whole: number))
    }

    /// Returns whether the result of a comparison can depend on the value.
    func isComparable(with bound: Scenario.FactValue) -> Bool {
        if case .number = bound { fixedPoint != nil } else { true }
    }
}

extension BasicRun {
    /// Returns a statistic of a numeric fact over the running nodes.
    func statistic(ofFact name: Bytes, _ statistic: Scenario.Statistic?) -> FixedPoint? {
        var values: [FixedPoint] = []
        for node in upNodes {
            for fact in Tested.facts(of: simulation[node]) where fact.isCalled(name) {
                if let value = fact.value.fixedPoint { values.append(value) }
            }
        }
        guard !values.isEmpty else { return nil }
        values.sort()
        let percent: Int
        switch statistic ?? .p50 {
        case .mean: return .mean(of: values)
        case .min: percent = 0
        case .p50: percent = 50
        case .p90: percent = 90
        case .p99: percent = 99
        case .max: percent = 100
        }
        return values[max((values.count * percent + 99) / 100 - 1, 0)]
    }

    /// Groups the running nodes of a target by their value of a fact, which is `nil` for those that lack it.
    func values(of name: Bytes, at target: Scenario.Target) -> [(value: Scenario.FactValue?, nodes: [NodeID])] {
        var groups: [(value: Scenario.FactValue?, nodes: [NodeID])] = []
        for node in runningNodes(of: target) {
            let value = Tested.facts(of: simulation[node]).first { $0.isCalled(name) }?.value
            if let index = groups.firstIndex(where: { $0.value == value }) {
                groups[index].nodes.append(node)
            } else {
                groups.append((value, [node]))
            }
        }
        return groups
    }

    /// Returns whether the running nodes of a target have a fact that can be compared with a bound.
    func hasFact(_ name: Bytes, comparableWith bound: Scenario.FactValue, at target: Scenario.Target) -> Bool {
        holds(forRunning: target) { node in
            // The facts of a protocol in Swift are known when the file is read, and may appear only on an error.
            let fact = Tested.facts(of: simulation[node]).first { $0.isCalled(name) }
            return fact?.value.isComparable(with: bound) ?? (Tested.openKinds == nil)
        }
    }
}
