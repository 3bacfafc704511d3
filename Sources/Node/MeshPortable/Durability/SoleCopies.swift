import MeshCore

/// Decides when the peers have copied what only this node had at its start, or when it returned to its cluster.
///
/// Their own readiness does not cover that, unless they have started later.
struct SoleCopies: Sendable {
    /// How long the wait must last to be a problem; a peer joins a channel after ``ChannelPeers/gracePeriod``.
    private static var gracePeriod: Interval { ChannelPeers.gracePeriod + .seconds(3) }

    private(set) var areShared: Bool = false
    /// The peers for which the node has waited for long.
    private(set) var awaited: [NodeID] = []
    private var excused: SortedSet<NodeID> = SortedSet()
    private var waitingSince: Instant?
    /// Only an audit that begins at this time or later counts.
    private(set) var lastAbsence: Instant = .zero

    /// Notes that the node may have taken writes alone until now.
    mutating func noteAbsence(until now: Instant) {
        #if MUTANTS
        if RuntimeMutant.readyAfterAbsence.isEnabled { return }
        #endif
        if areShared { excused = SortedSet() }
        (areShared, awaited, waitingSince, lastAbsence) = (false, [], nil, now)
    }

    mutating func excuse(_ peers: [NodeID]) { for peer in peers { excused.insert(peer) } }

    /// Takes an audit that has ended after the refill.
    mutating func review(_ audit: Audit.Result) {
        guard !areShared, audit.startTime >= lastAbsence else { return }
        let since: Instant = waitingSince ?? audit.startTime
        var peers: [NodeID] = audit.recipients.filter { !excused.contains($0) }
        // By then the peers that answer without a copy are reported, and may never take one, as beyond a quota.
        if audit.startTime - since >= Refill.stallTimeout {
            peers = peers.filter { peer in audit.counts.contains { $0.silent.contains(peer) } }
        }
        #if MUTANTS
        if RuntimeMutant.readyWithSoleCopy.isEnabled { peers = [] }
        #endif
        (waitingSince, areShared) = (since, peers.isEmpty)
        awaited = audit.endTime - since >= Self.gracePeriod ? peers : []
    }
}
