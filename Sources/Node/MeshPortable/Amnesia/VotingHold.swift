import MeshCore

/// Keeps a node out of Raft until its peers have had the chance to reveal that it has lost data.
///
/// It only drops messages and delays the election timer, as a slow network could, so it cannot make Raft unsafe.
struct VotingHold: Sendable {
    /// The peers that the node has not heard from since its start, and the time until which it waits for them.
    var awaited: SortedSet<NodeID> = []
    var deadline: Instant = .zero
    /// Whether the log is empty, and nothing has shown yet whether it was ever used; this wait has no deadline.
    var isUnproven: Bool = false
    /// Whether the node is the only voter of a folder that may be outdated, and waits for later members to connect.
    var awaitsMembers: Bool = false
    /// The voters whose logs are ahead of this node's, each with the time until which that counts.
    ///
    /// A peer that crashes loses the marks of its last second, but not the entries. A node that is behind therefore
    /// helps no candidate that lacks the entries of a reachable voter.
    var ahead: SortedMap<NodeID, (end: LogEnd, deadline: Instant)> = SortedMap()

    /// The nodes that may know a later state of a folder that is a copy; empty for any other folder.
    ///
    /// Time removes none. Each must answer and have no later log, be revoked, or be excused by the operator.
    var required: [NodeID] = []
    var answers: RollCall = RollCall()

    /// The required nodes that keep the node from voting freely.
    var openPeers: [NodeID] { answers.silent(among: required) + required.filter { ahead[$0] != nil } }

    /// Whether the node ignores all Raft messages.
    var isWaiting: Bool {
        isUnproven || awaitsMembers || !awaited.isEmpty || !required.isEmpty && answers.verdict(of: required) != .yes
    }

    /// Whether the node must not campaign.
    var isActive: Bool { isWaiting || !ahead.isEmpty }

    /// Whether the node may process a message.
    func admits(_ message: Raft.Message) -> Bool {
        guard !isWaiting else { return false }
        switch message {
        case .preVote(let request), .vote(let request):
            let end = LogEnd(request.lastTerm, request.lastIndex)
            return request.isTransfer || ahead.values.allSatisfy { $0.end <= end }
        case _: return true
        }
    }

    /// Ends the waits that are over.
    mutating func expire(at now: Instant, ownEnd: LogEnd, _ exchange: LogExchange) {
        if now >= deadline { awaited = [] }
        for (id, peer) in ahead {
            let isReachable = exchange.peers[id]?.currentReport?.isAmnesiac == false
            let counts = ownEnd < peer.end && (peer.deadline == .distantFuture || (isReachable && now < peer.deadline))
            let isRequired: Bool = required.contains(id) && exchange.peers[id]?.report?.isAmnesiac != true
            if !counts, !isRequired || ownEnd >= peer.end { ahead[id] = nil }
        }
    }
}
