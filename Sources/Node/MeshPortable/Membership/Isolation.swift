package import MeshCore

/// Notices members that are cut off: this node if it has no link, and those that do not trust its key.
package struct Isolation: Sendable {
    /// How long that must last, 20 s: four of the longest pauses between two attempts to dial.
    private static var gracePeriod: Interval { .seconds(20) }

    private var since: SortedMap<NodeID, Instant> = SortedMap()
    package private(set) var nextCheck: Instant = .zero
    /// The nodes to report.
    package private(set) var stranded: [NodeID] = []

    package init() {}

    /// - Parameter members: The other members; none while the operator has taken this node offline.
    package mutating func check(_ id: NodeID, members: [NodeID], linked: [NodeID], refusing: [NodeID], at now: Instant)
    {
        nextCheck = now + .seconds(1)
        #if MUTANTS
        if RuntimeMutant.strandedMemberSilent.isEnabled { return }
        #endif
        let isAlone: Bool = !members.isEmpty && !linked.contains { members.contains($0) }
        let earlier: SortedMap<NodeID, Instant> = exchange(&since, with: SortedMap())
        for node in refusing.filter({ members.contains($0) }) + (isAlone ? [id] : []) {
            since[node] = earlier[node] ?? now
        }
        stranded = since.keys.filter { now - (since[$0] ?? now) >= Self.gracePeriod }
    }
}
