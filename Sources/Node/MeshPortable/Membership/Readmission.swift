package import MeshCore

/// Takes back a node that has the cluster's log and is still trusted, but is no member of its group.
///
/// A departure removes the node and then revokes its key. A crash between the two would leave a node to which no leader
/// speaks, so that it could neither serve nor leave. It returns as a learner instead, which loses none of its writes.
package struct Readmission: Sendable {
    private let delay: Interval
    /// Since when each such node has been seen.
    private var outsiders: SortedMap<NodeID, Instant> = SortedMap()
    private var requests: GroupChange.Requests

    /// - Parameter timeout: That of a removal, which a leaving node may wait out; 2 s more let it stop.
    package init(timeout: Interval, seed: UInt64) {
        delay = timeout + .seconds(2)
        requests = GroupChange.Requests(seed: seed)
    }

    /// Returns the change to request, given the linked peers that have this cluster's log and are not revoked.
    package mutating func advance(_ status: Raft.Status, peers: [NodeID], at now: Instant) -> [Raft.Command] {
        let earlier: SortedMap<NodeID, Instant> = exchange(&outsiders, with: SortedMap())
        #if MUTANTS
        if RuntimeMutant.outsiderNotReadmitted.isEnabled { return [] }
        #endif
        guard status.role == .leader else { return [] }
        var changes: [Raft.Change] = []
        for peer in peers where status.configuration.duties(of: peer).isEmpty {
            let since: Instant = earlier[peer] ?? now
            outsiders[peer] = since
            if now - since >= delay { changes.append(.addLearner(peer)) }
        }
        var commands: [Raft.Command] = []
        if !changes.isEmpty { requests.request(changes, &commands) }
        return commands
    }
}
