import MeshCore

/// Keeps Raft from combining two logs with different histories, which it cannot tell apart by itself.
///
/// Peers compare a ``LogSummary`` before each other's messages. A node drops the Raft messages of a peer with another
/// history, and leaves Raft permanently if that peer leads its cluster. It deletes nothing, because both logs may hold
/// acknowledged writes.
struct DivergenceGuard: Sendable {
    /// The id of every cluster whose first leader chose none; it is fixed, so that two leaders cannot disagree.
    private static let defaultClusterID: UInt64 = 1

    /// The random id of the cluster, should this node be its first leader.
    var foundingID: UInt64 = 0
    /// The peers whose logs have another history.
    private(set) var foreign: SortedSet<NodeID> = []
    /// The peers that the operator is warned about.
    private var reported: SortedSet<NodeID> = []
    /// The untrusted node that the operator is warned about, and the end of that warning.
    private var stranger: (peer: LogExchange.RefusedPeer, deadline: Instant)?
    /// Whether the node has led a group of which it is the only voter, so that no other node can lead or campaign.
    private var isAlone: Bool = false
    /// Whether a peer's log is known to continue this one, so that the group has grown since this log was copied.
    private var isContinued: Bool = false
    /// A peer whose message as a leader or candidate was dropped; a candidate has the term 0.
    private var rival: (id: NodeID, term: Raft.Term)?
    /// Whether the log began empty, and the node may yet be the first leader.
    private var mayFound: Bool = false
    /// Whether the summary has changed in a way that peers must learn at once.
    private var hasChanged: Bool = false

    /// Whether ``advance(_:_:comparing:_:)`` is due.
    var hasNews: Bool { rival != nil || mayFound || hasChanged }

    /// The linked peers whose logs certainly descend from the same founding as this node's.
    func relatives(in exchange: LogExchange) -> [NodeID] {
        let own: UInt64 = exchange.history.clusterID
        guard own > Self.defaultClusterID else { return [] }
        return exchange.peers.compactMap { id, peer in
            guard peer.isOpen, let summary = peer.summary else { return nil }
            return summary.clusterID == own && !summary.isDiverged && !foreign.contains(id) ? id : nil
        }
    }

    /// The linked peers whose logs are empty, and so could become part of any cluster.
    func emptyPeers(in exchange: LogExchange) -> [NodeID] {
        exchange.peers.compactMap { id, peer in peer.currentReport?.end == LogEnd() ? id : nil }
    }

    mutating func begin(_ status: Raft.Status, _ exchange: inout LogExchange) {
        guard status.lastIndex == .zero else { return }
        // An empty log has no history, even if the file beside it has survived.
        exchange.history.clusterID = 0
        (exchange.history.divergedFrom, exchange.history.committed) = (nil, LogEnd())
        mayFound = true
    }

    /// Returns whether the node may process a peer's message.
    mutating func admits(_ message: Raft.Message, from peer: NodeID, _ exchange: inout LogExchange) -> Bool {
        guard exchange.history.divergedFrom == nil else { return false }
        if isAlone || foreign.contains(peer) {
            switch message {
            case .append(let append): rival = (peer, append.term)
            case .snapshot(let snapshot): rival = (peer, snapshot.term)
            case .preVote, .vote: rival = rival ?? (peer, .zero)
            case _ where foreign.contains(peer): return false
            case _:
                // The group has gained a member, which may soon campaign.
                if case .appendReply = message { isAlone = false }
                return true
            }
            exchange.peers[peer]?.hasRaftMessage = true
            return false
        }
        guard exchange.history.clusterID == 0 else { return true }
        switch message {
        case .append, .snapshot: adopt(exchange.peers[peer]?.summary?.clusterID, &exchange)
        case _: break
        }
        return true
    }

    /// Returns whether a leader's message would replace entries that may be acknowledged, and then diverges.
    ///
    /// Only a leader that was elected with a forgotten vote or entry lacks one that is committed.
    mutating func isOverwritten(
        _ log: Raft.Log, by message: Raft.Message, from peer: NodeID, _ exchange: inout LogExchange
    ) -> Bool {
        let committed: LogEnd = exchange.history.committed
        guard committed.index > 0, log.term(at: Raft.LogIndex(committed.index))?.rawValue == committed.term else {
            return false
        }
        switch message {
        case .append(let append) where log.term(at: append.prevIndex) == append.prevTerm:
            let conflict: Raft.Entry? = append.entries.first { log.term(at: $0.index) ?? $0.term != $0.term }
            guard let conflict, conflict.index.rawValue <= committed.index || exchange.hasWitnessedLoss else {
                return false
            }
        // A snapshot does not show which entries it covers.
        case .snapshot where exchange.hasWitnessedLoss: break
        case _: return false
        }
        (exchange.history.divergedFrom, hasChanged) = (peer, true)
        return true
    }

    /// Acts on what the peers have sent.
    ///
    /// - Parameter comparing: Whether to renew the node's summary, and to compare those of the peers.
    /// - Returns: Whether to save the history and send a report to all peers.
    mutating func advance(
        _ status: Raft.Status, _ log: Raft.Log, comparing: Bool, _ exchange: inout LogExchange
    ) -> Bool {
        if comparing { compare(status, log, &exchange) }
        noteCommitted(status, log, &exchange)
        if exchange.history.clusterID == 0, exchange.history.divergedFrom == nil {
            adopt(proposedClusterID(status, log, exchange), &exchange)
        }
        if status.commitIndex > .zero { mayFound = false }
        isAlone =
            status.configuration.voters == [status.id] && !status.configuration.isJoint
            && status.votedFor == status.id && status.lastIndex > .zero && !isContinued
            // A member that was removed may not know it yet.
            && (status.configurationIndex == .zero || status.isAmnesiac)
        if let rival = rival.take(), isAlone || isLeader(rival.id, in: rival.term, of: status, exchange) {
            exchange.history.divergedFrom = rival.id
            hasChanged = true
        }
        // The other side has the majority, although it may have no leader.
        let others: [NodeID] = status.configuration.voters.filter { foreign.contains($0) }
        if exchange.hasWitnessedLoss, exchange.history.divergedFrom == nil,
            others.count * 2 > status.configuration.voters.count
        {
            (exchange.history.divergedFrom, hasChanged) = (others[0], true)
        }
        if comparing || hasChanged {
            var summary = LogSummary(log, commitIndex: status.commitIndex)
            summary.clusterID = exchange.history.clusterID
            summary.isDiverged = exchange.history.divergedFrom != nil
            exchange.summary = summary
        }
        defer { hasChanged = false }
        return hasChanged
    }

    mutating func noteCommitted(_ status: Raft.Status, _ log: Raft.Log, _ exchange: inout LogExchange) {
        let known: LogEnd = exchange.history.committed
        // After a restart, the commit index begins again at the snapshot.
        let isKept: Bool = log.term(at: Raft.LogIndex(known.index))?.rawValue == known.term
        guard status.commitIndex.rawValue > known.index || !isKept, let term = log.term(at: status.commitIndex) else {
            return
        }
        exchange.history.committed = LogEnd(term, status.commitIndex)
        // An entry of the current leader follows all that the node had.
        if term == status.term, status.leader != nil { exchange.hasWitnessedLoss = false }
    }

    /// Whether a peer with another history leads the node's own group, and is not merely a deposed leader.
    private func isLeader(_ peer: NodeID, in term: Raft.Term, of status: Raft.Status, _ exchange: LogExchange) -> Bool {
        guard foreign.contains(peer), term > .zero, status.leader ?? peer == peer else { return false }
        return !status.configuration.duties(of: peer).isEmpty && (term >= status.term || hasOtherID(peer, exchange))
    }

    private func hasOtherID(_ peer: NodeID, _ exchange: LogExchange) -> Bool {
        let other = exchange.peers[peer]?.summary?.clusterID ?? 0
        return other != 0 && exchange.history.clusterID != 0 && other != exchange.history.clusterID
    }

    private mutating func compare(_ status: Raft.Status, _ log: Raft.Log, _ exchange: inout LogExchange) {
        // The members are compared again, because this log and its commit index grow.
        for id in status.configuration.members.map({ $0.id }) + Array(exchange.newSummaries) {
            guard let peer = exchange.peers[id], peer.conflict == nil, !hasOtherID(id, exchange),
                let conflict = peer.summary?.conflict(in: log, commitIndex: status.commitIndex)
            else { continue }
            exchange.peers[id]?.conflict = conflict
            hasChanged = true
            // Entries of that leader would soon hide the difference from later comparisons.
            if status.leader == id { rival = (id, status.term) }
        }
        findForeignPeers(exchange)
        for id in exchange.newSummaries where !foreign.contains(id) && status.isAmnesiac {
            guard let summary = exchange.peers[id]?.summary, summary.clusterID == exchange.history.clusterID else {
                continue
            }
            if summary.clusterID != 0, summary.hasLastEntry(of: log) { isContinued = true }
        }
        exchange.newSummaries = []
    }

    private mutating func findForeignPeers(_ exchange: LogExchange) {
        foreign = []
        for (id, peer) in exchange.peers where peer.conflict != nil || hasOtherID(id, exchange) { foreign.insert(id) }
    }

    // MARK: Notices

    /// Returns what the operator must learn about the histories.
    mutating func notices(
        _ status: Raft.Status, _ exchange: inout LogExchange, at now: Instant
    ) -> [AmnesiaGuard.Notice] {
        var notices = strangerNotices(status, &exchange, at: now)
        if let peer = exchange.history.divergedFrom { return notices + [.diverged(from: peer)] }
        var diverged: SortedSet<NodeID> = []
        for (id, peer) in exchange.peers where peer.isOpen && (foreign.contains(id) || peer.summary?.isDiverged == true)
        {
            // Clusters that merely trust each other have different histories too, but exchange no Raft messages.
            if !status.configuration.duties(of: id).isEmpty || peer.hasRaftMessage { diverged.insert(id) }
        }
        for id in reported where !diverged.contains(id) { notices.append(.peerConverged(id)) }
        reported = diverged
        return notices + diverged.map { .peerDiverged($0) }
    }

    /// Reports a sign of a second founding that cannot be verified, because the members' keys were lost as well.
    private mutating func strangerNotices(
        _ status: Raft.Status, _ exchange: inout LogExchange, at now: Instant
    ) -> [AmnesiaGuard.Notice] {
        var notices: [AmnesiaGuard.Notice] = []
        if let old = stranger, now >= old.deadline || exchange.peers.contains(old.peer.key.id) {
            stranger = nil
            notices.append(.strangerGone)
        }
        guard let peer = exchange.refusedPeer.take(), !exchange.peers.contains(peer.key.id), peer.record.mark.term > 0,
            !exchange.history.starts.includes(peer.record), exchange.history.repairIndex == 0, status.lastIndex > .zero,
            !status.isAmnesiac
        else { return notices }
        if let old = stranger?.peer, old.key != peer.key, old.hasToken || !peer.hasToken { return notices }
        stranger = (peer, now + .seconds(30))
        // Anybody can claim to remember this node, so that alone must not make it unhealthy.
        return notices + [.stranger(peer.key, isGrave: peer.hasToken && isAlone)]
    }

    // MARK: The cluster id

    private mutating func adopt(_ id: UInt64?, _ exchange: inout LogExchange) {
        guard let id, id != 0 else { return }
        exchange.history.clusterID = id
        hasChanged = true
        findForeignPeers(exchange)
    }

    /// The id for a node that has none, if it can be sure that no member has another.
    private func proposedClusterID(_ status: Raft.Status, _ log: Raft.Log, _ exchange: LogExchange) -> UInt64? {
        guard let leader = status.leader, !foreign.contains(leader) else { return nil }
        guard leader == status.id else { return exchange.peers[leader]?.summary?.clusterID }
        guard status.commitIndex > .zero else { return nil }
        // Only one leader ever commits the first entry in its own term.
        if log.term(at: Raft.LogIndex(1)) == status.term { return max(foundingID, Self.defaultClusterID + 1) }
        var known: SortedSet<UInt64> = []
        for member in status.configuration.members where member.id != status.id {
            guard let peer = exchange.peers[member.id], peer.currentReport?.isAmnesiac == false, peer.conflict == nil,
                let summary = peer.summary,
                // A stalled first leader may have chosen an id, which it reports before any message of a later term.
                exchange.history.last[member.id]?.mark.term == status.term.rawValue
            else { return nil }
            if summary.clusterID != 0 { known.insert(summary.clusterID) }
        }
        return known.count > 1 ? nil : known.first ?? Self.defaultClusterID
    }
}
