package import MeshCore
package import Scenarios

/// How the runs of one seed are aimed at points.
package enum AimedSearch: Sendable {
    /// A file whose faults came from this generator; a run that reaches a new point is varied there.
    ///
    /// The last branch is `lastBranch`, by which a campaign reports a failure of its calm run.
    case file(FaultGenerator, lastBranch: Scenario?)
    /// A generated scenario of a custom protocol; after it and a calm run, each branch has faults of its own.
    ///
    /// Together they take about `effort` times as many events as the scenario.
    case replacingFaults(omitted: [FaultKind], effort: UInt64)
    /// A generated scenario whose expectations rest on its faults; each branch has one more, at a rare point.
    case addingFaults(omitted: [FaultKind])

    /// Returns the search for a generated scenario; `nil` if its seed is left to the other kinds of exploration.
    ///
    /// By default, aimed runs take about three quarters of the time for Swift protocols, a third for programs, whose
    /// restarts are slow, and a twentieth for the built-in protocols, whose generators know them already.
    package init?(generated scenario: Scenario, seed: UInt64, isCustom: Bool, omitted: [FaultKind], isForced: Bool) {
        let isProgram: Bool = scenario.cluster.custom?.operand.isEmpty == false
        // Three nodes show most bugs several times sooner than five, and the rare clusters of four split evenly.
        let nodeCount: Int = scenario.nodes(of: nil).count
        let oneIn: UInt64 = !isCustom ? 256 : isProgram ? 16 : nodeCount > 4 ? 8 : nodeCount == 4 ? 2 : 4
        guard isForced || SeededChooser(seed: seed).number(below: oneIn, "is aimed") == 0 else { return nil }
        let isByzantine: Bool = scenario.timeline.contains {
            if case .event(let event) = $0, case .lie = event.action { true } else { false }
        }
        if isCustom, !isByzantine {
            self = .replacingFaults(omitted: omitted, effort: isProgram ? 8 : 16)
        } else {
            guard scenario.healingTime != nil else { return nil }
            self = .addingFaults(omitted: omitted)
        }
    }
}

/// The points that runs have reached, in scenario syntax, and whether a fault has hit each.
package struct PointCoverage: Sendable {
    package private(set) var isHit: SortedMap<Bytes, Bool> = SortedMap()

    package init() {}

    package mutating func add(_ point: Bytes, isHit: Bool) { self.isHit[point] = isHit || self.isHit[point] == true }

    package mutating func merge(_ other: PointCoverage) {
        for (point, isHit) in zip(other.isHit.keys, other.isHit.values) { add(point, isHit: isHit) }
    }

    package func points(hit: Bool) -> [String] {
        isHit.keys.filter { isHit[$0] == hit }.map { String(decoding: $0.slice, as: UTF8.self) }
    }
}
