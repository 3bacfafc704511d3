extension Raft.Node {
    /// The random part of an election timeout, extended to let higher-priority voters go first.
    func randomJitter() -> Interval {
        let spread = settings.electionTimeoutMax - settings.electionTimeoutMin
        let bits = random.bits(.raftElectionTimeout, id.rawValue, term.rawValue, timeoutCount)
        let extra = Random.interval(.zero, spread, from: bits)
        return extra + Interval(nanoseconds: spread.nanoseconds * yieldedSpreads)
    }

    /// Sets the election timer to a full randomized timeout.
    mutating func setElectionTimer(_ outbox: inout Effects) {
        timeoutCount += 1
        hasHeardLeader = false
        outbox.setTimer(.election, at: now + (settings.electionTimeoutMin + randomJitter()) * backoffFactor)
    }

    /// Handles the election timeout, which expires in two phases.
    ///
    /// The leader counts as alive for the minimum timeout; the random remainder follows. No timestamps are compared, so
    /// clock jumps are harmless.
    mutating func handleElectionTimer(_ outbox: inout Effects) {
        guard role != .leader else { return }
        if isQuiescent { return wakeWithLeader(&outbox) }
        if hasHeardLeader {
            hasHeardLeader = false
            timeoutCount += 1
            outbox.setTimer(.election, at: now + randomJitter() * backoffFactor)
            return
        }
        startElection(&outbox)
    }

    mutating func handleCampaign(_ outbox: inout Effects) {
        guard role != .leader, mayCampaign else { return ignore(.cannotCampaign, &outbox) }
        guard !isBoundByLease else { return ignore(.leaderAlive, &outbox) }
        startElection(&outbox)
    }

    private mutating func startElection(_ outbox: inout Effects) {
        guard mayCampaign, term < .limit else {
            clearLeader(&outbox)
            requestRepair(&outbox)
            wakeVoters(&outbox)
            return setElectionTimer(&outbox)
        }
        if settings.preVote { becomePreCandidate(&outbox) } else { becomeCandidate(&outbox) }
    }

    /// Whether a leader has been heard within the minimum election timeout; always true at the leader itself.
    private var isLeaderAlive: Bool {
        role == .leader || (leader != nil && hasHeardLeader) || isBoundByLease
    }

    /// Whether this node rejects votes and pre-votes because its leader is alive (thesis, section 4.2.3).
    ///
    /// The same condition applies to both. Without check-quorum, a leader that reaches too few members stays leader, so
    /// nodes that still hear from it must help the others elect a new one.
    private var isStickingToLeader: Bool { settings.checkQuorum && isLeaderAlive }

    /// Whether the lease of a leader, of any term, may depend on this node not voting.
    private var isBoundByLease: Bool { hasHeardLeader && settings.usesLease }

    /// Whether the candidate's log is at least as up to date as this one: the later last term wins, then the longer log
    /// (paper, section 5.4.1).
    private func isUpToDate(_ request: Raft.VoteRequest) -> Bool {
        #if MUTANTS
        if Mutant.logCheckSkipped.isEnabled { return true }
        if Mutant.upToDateByLength.isEnabled { return request.lastIndex >= log.lastIndex }
        #endif
        if request.lastTerm != log.lastTerm { return request.lastTerm > log.lastTerm }
        return request.lastIndex >= log.lastIndex
    }

    /// Answers a pre-vote without changing any state, not even a timer (thesis, section 9.6; ra #608).
    mutating func handlePreVote(_ request: Raft.VoteRequest, from: NodeID, _ outbox: inout Effects) {
        #if MUTANTS
        if Mutant.lowTermPreVoteIgnored.isEnabled && request.term <= term { return }
        let isStickingToLeader = isStickingToLeader || (Mutant.preVoteRefusedForLeader.isEnabled && isLeaderAlive)
        #endif
        let isPossible = request.term > term || (request.term == term && canVote(for: from))
        let isGranted = isPossible && mayVote && !isStickingToLeader && isUpToDate(request)
        // A rejection carries our term, even to a node with a lower one. Otherwise a node with a long log and a low
        // term and one with a short log and a high term would reject each other forever (etcd #9586).
        let reply = Raft.VoteReply(
            term: isGranted ? request.term : term, isGranted: isGranted, campaign: request.campaign)
        outbox.send(.preVoteReply(reply), to: from)
    }

    /// Whether this node may vote, which requires that it has not lost the record of its votes.
    private var mayVote: Bool {
        #if MUTANTS
        if Mutant.amnesiacVotes.isEnabled { return true }
        #endif
        return !isAmnesiac
    }

    private func canVote(for node: NodeID) -> Bool {
        #if MUTANTS
        if Mutant.votesTwice.isEnabled { return true }
        #endif
        return votedFor == node || (votedFor == nil && leader == nil)
    }

    /// Votes at most once in a term, and only for an up-to-date log (paper, figure 2, RequestVote).
    mutating func handleVote(_ request: Raft.VoteRequest, from: NodeID, _ outbox: inout Effects) {
        if request.term > term {
            // Thesis, section 4.2.3: a node that hears a leader neither votes nor adopts the term, unless that leader
            // asked for the election (section 3.10).
            if isStickingToLeader && !request.isTransfer { return ignore(.leaderAlive, &outbox) }
            let isGranted = mayVote && isUpToDate(request)
            becomeFollower(term: request.term, votedFor: isGranted ? from : nil, leader: nil, &outbox)
            sendReply(request, from: from, isGranted: isGranted, &outbox)
        } else if request.term == term {
            if isBoundByLease && leader == nil && !request.isTransfer { return ignore(.leaderAlive, &outbox) }
            let isGranted = mayVote && canVote(for: from) && isUpToDate(request)
            #if MUTANTS
            if Mutant.votesTwice.isEnabled && isGranted && role != .leader {
                becomeFollower(term: term, votedFor: from, leader: nil, &outbox)
                return sendReply(request, from: from, isGranted: true, &outbox)
            }
            #endif
            if isGranted && votedFor == nil { becomeFollower(term: term, votedFor: from, leader: nil, &outbox) }
            sendReply(request, from: from, isGranted: isGranted, &outbox)
        } else {
            sendReply(request, from: from, isGranted: false, &outbox)
        }
    }

    private mutating func sendReply(
        _ request: Raft.VoteRequest, from: NodeID, isGranted: Bool, _ outbox: inout Effects
    ) {
        if isGranted && leader == nil { setElectionTimer(&outbox) }
        let reply = Raft.VoteReply(term: term, isGranted: isGranted, campaign: request.campaign)
        outbox.send(.voteReply(reply), to: from)
    }

    mutating func handlePreVoteReply(_ reply: Raft.VoteReply, from: NodeID, _ outbox: inout Effects) {
        guard position(of: from) != nil else { return ignore(.unknownPeer, &outbox) }
        if !reply.isGranted && reply.term > term {
            becomeFollower(term: reply.term, votedFor: nil, leader: nil, &outbox)
            return
        }
        #if MUTANTS
        if Mutant.preVoteCountedAsVote.isEnabled && role == .candidate { return count(reply, from: from, &outbox) }
        #endif
        guard role == .preCandidate, reply.campaign == campaign else { return }
        guard !reply.isGranted || reply.term == term.next else { return ignore(.staleTerm, &outbox) }
        count(reply, from: from, &outbox)
    }

    /// Counts a vote only if it was given in this term (akka-raft #46).
    mutating func handleVoteReply(_ reply: Raft.VoteReply, from: NodeID, _ outbox: inout Effects) {
        #if MUTANTS
        if Mutant.staleVoteCounted.isEnabled && role == .candidate { return count(reply, from: from, &outbox) }
        #endif
        guard position(of: from) != nil else { return ignore(.unknownPeer, &outbox) }
        guard observeTerm(with: reply.term, &outbox) else { return ignore(.staleTerm, &outbox) }
        guard role == .candidate, reply.campaign == campaign else { return }
        count(reply, from: from, &outbox)
    }

    /// Counts each voter once.
    private mutating func count(_ reply: Raft.VoteReply, from: NodeID, _ outbox: inout Effects) {
        guard let position = position(of: from) else { return ignore(.unknownPeer, &outbox) }
        #if MUTANTS
        if Mutant.duplicateVoteCounted.isEnabled, reply.isGranted, peers[position].vote == .granted,
            let other = peers.firstIndex(where: { $0.vote == .missing })
        {
            peers[other].vote = .granted
        }
        #endif
        peers[position].vote = reply.isGranted ? .granted : .refused
        tally(&outbox)
    }

    /// Counts the node's own vote: immediately in a pre-vote, in an election when it is durable.
    mutating func countOwnVote(_ outbox: inout Effects) {
        guard let ownPosition else { return }
        peers[ownPosition].vote = .granted
        tally(&outbox)
    }

    private mutating func tally(_ outbox: inout Effects) {
        switch (voteResult, role) {
        case (.won, .preCandidate): becomeCandidate(&outbox)
        case (.won, .candidate): becomeLeader(&outbox)
        case (.lost, .preCandidate), (.lost, .candidate):
            becomeFollower(term: term, votedFor: votedFor, leader: nil, &outbox)
        case (.pending, _), (_, .follower), (_, .leader): break
        }
    }

    mutating func beginCampaign() {
        campaign += 1
        for position in peers.indices { peers[position].vote = .missing }
    }

    /// Sends a request to every other voter, in both sets of a joint configuration.
    func sendToVoters(_ message: Raft.Message, _ outbox: inout Effects) {
        for member in configuration.members
        where member.id != id && !member.duties.isDisjoint(with: [.voter, .outgoing]) {
            outbox.send(message, to: member.id)
        }
    }

    func voteRequest(in term: Raft.Term) -> Raft.VoteRequest {
        Raft.VoteRequest(term: term, lastIndex: log.lastIndex, lastTerm: log.lastTerm, campaign: campaign)
    }
}
