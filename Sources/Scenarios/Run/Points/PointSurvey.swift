package import MeshCore
package import ScenarioLanguage

/// The points that a run has reached, grouped by their patterns.
package struct PointSurvey: Sendable {
    package struct Entry: Sendable {
        package let point: Scenario.Point
        package var count: Int = 0
        /// The first occurrence, and its node.
        package let first: Instant
        package let node: NodeID
        /// The last occurrence at a node that had never crashed.
        package var lastWithoutRestart: Instant?
        package var followsRestart: Bool = false
    }

    /// In the order of their first occurrence.
    package private(set) var entries: [Entry] = []
    /// The longest time for which each kind of timer was set.
    package private(set) var timerLengths: SortedMap<Bytes, Interval> = SortedMap()
    private var indices: [SortedMap<Bytes, Int>] = Scenario.Point.Kind.allCases.map { _ in SortedMap() }
    var crashedNodes: [NodeID] = []

    /// The most patterns of one kind; more come only from random names, which no other run repeats.
    private static var patternLimit: Int { 400 }

    package init() {}

    package func contains(_ point: Scenario.Point) -> Bool { indices[Int(point.kind.rawValue)][point.pattern] != nil }

    mutating func add(_ kind: Scenario.Point.Kind, _ name: Bytes, at node: NodeID, _ time: Instant) {
        guard let pattern = kind == .print ? name.lineTemplate : kind.isDiskCall ? name.pathPattern : name else {
            return
        }
        let index: Int = indices[Int(kind.rawValue)][pattern] ?? entries.count
        if index == entries.count {
            guard indices[Int(kind.rawValue)].count < Self.patternLimit else { return }
            indices[Int(kind.rawValue)][pattern] = index
            entries.append(Entry(point: Scenario.Point(kind, pattern), first: time, node: node))
        }
        entries[index].count += 1
        if crashedNodes.contains(node) {
            entries[index].followsRestart = true
        } else {
            entries[index].lastWithoutRestart = time
        }
    }

    mutating func add(timer name: Bytes, length: Interval) {
        timerLengths[name] = max(timerLengths[name] ?? .zero, length)
    }
}
