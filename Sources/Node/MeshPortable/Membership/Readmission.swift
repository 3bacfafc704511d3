package import MeshCore

/// Takes back a node that has the cluster's log and is still trusted, but is no member of its group.
///
/// A departure removes the node and then revokes its key. A crash between the two would leave a node to which no leader
/// speaks, so that it could neither serve nor leave. It returns as a learner instead, which loses none of its writes.
///
/// If its disk is emptied meanwhile, its log no longer shows where it belongs. The voters therefore note in the gossip
/// state each former member that stays trusted.
package struct Readmission: Sendable {
    private let delay: Interval
    /// Since when each such node has been seen.
    private var outsiders: SortedMap<NodeID, Instant> = SortedMap()
    private var requests: GroupChange.Requests
    /// The members at the last check, and when each of the others was first missed.
    private var members: SortedSet<NodeID> = []
    private var removalTimes: SortedMap<NodeID, Instant> = SortedMap()

    /// How long a revocation takes at most to follow a removal, unless it was cut off; a few hops.
    private static var revocationTime: Interval { .milliseconds(500) }

    /// - Parameter timeout: That of a removal, which a leaving node may wait out; 2 s more let it stop.
    package init(timeout: Interval, seed: UInt64) {
        delay = timeout + .seconds(2)
        requests = GroupChange.Requests(seed: seed)
    }

    /// Returns a node that has recently left the group and is still trusted; each is returned once.
    package mutating func nextFormerMember(_ status: Raft.Status, revoked: SortedSet<NodeID>, at now: Instant)
        -> NodeID?
    {
        let current: SortedSet<NodeID> = SortedSet(status.configuration.members.map { $0.id })
        for member in exchange(&members, with: current) where !current.contains(member) { removalTimes[member] = now }
        for (node, time) in removalTimes where now - time >= Self.revocationTime {
            removalTimes[node] = nil
            if status.configuration.isVoter(status.id), !current.contains(node), !revoked.contains(node) { return node }
        }
        return nil
    }

    /// Returns the change to request, given the linked peers that belong to this cluster and are not revoked.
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
