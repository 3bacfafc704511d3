extension Raft.Node {
    /// Becomes a follower in the current or a later term, with the given vote.
    ///
    /// A vote is never retracted: a node that steps down within a term passes its current vote (zeebe #5356, CCF
    /// #8094).
    mutating func becomeFollower(
        term newTerm: Raft.Term, votedFor vote: NodeID?, leader newLeader: NodeID?, _ outbox: inout Effects
    ) {
        invariant(newTerm >= term, "a term never falls")
        let previous = role
        let isNewTerm = newTerm > term
        wake(sendsHeartbeats: false, &outbox)
        role = .follower
        #if MUTANTS
        let vote = Mutant.voteForgotten.isEnabled && !isNewTerm && vote == votedFor ? nil : vote
        #endif
        setHardState(term: newTerm, votedFor: vote, &outbox)
        if isNewTerm { receiver = nil }
        switch previous {
        case .leader:
            senders.removeAll()
            outbox.cancelTimer(.heartbeat)
            hasHeardLeader = false
            setElectionTimer(&outbox)
            giveUpLease(&outbox)
            rejectReads(&outbox)
            if stagedChange != nil { abandonChange(.deposed, &outbox) }
        case .follower, .preCandidate, .candidate:
            // The running timeout continues: a candidate that cannot win must not delay one that can.
            break
        }
        if isNewTerm || previous != .follower {
            outbox.output(.becameFollower(term: newTerm, leader: newLeader))
        }
        setLeader(newLeader, isNewTerm: isNewTerm, &outbox)
    }

    /// Starts a pre-vote, which changes no state on other nodes (thesis, section 9.6).
    mutating func becomePreCandidate(_ outbox: inout Effects) {
        role = .preCandidate
        setElectionTimer(&outbox)
        outbox.output(.becamePreCandidate(term: term))
        setLeader(nil, isNewTerm: false, &outbox)
        beginCampaign()
        countOwnVote(&outbox)
        guard role == .preCandidate else { return }
        sendToVoters(.preVote(voteRequest(in: term.next)), &outbox)
        scheduleVoteRequests(&outbox)
    }

    /// Increments the term, votes for itself and requests votes.
    ///
    /// - Parameter isTransfer: Whether the leader asked for it, so that voters answer although it is alive.
    mutating func becomeCandidate(isTransfer: Bool = false, _ outbox: inout Effects) {
        role = .candidate
        setHardState(term: term.next, votedFor: id, &outbox)
        receiver = nil
        setElectionTimer(&outbox)
        outbox.output(.becameCandidate(term: term))
        setLeader(nil, isNewTerm: true, &outbox)
        beginCampaign()
        // The node's own vote counts like any other once it is durable, see `handlePersisted`.
        var request = voteRequest(in: term)
        request.isTransfer = isTransfer
        sendToVoters(.vote(request), &outbox)
        scheduleVoteRequests(&outbox)
    }

    mutating func becomeLeader(_ outbox: inout Effects) {
        invariant(votedFor == id, "a leader has voted for itself")
        role = .leader
        lastLedTerm = term
        round = 1
        lease.begin(round: round)
        yieldRound = round + yieldBackoff
        idleHeartbeats = 0
        quiesceRound = 0
        uncommittedBytes = 0
        termStartIndex = log.lastIndex.next
        for position in peers.indices {
            peers[position].reset(next: log.lastIndex.next, round: round, window: settings.maxInflightBytes)
        }
        removedReplayWindows = SortedMap()
        if let ownPosition { peers[ownPosition].match = durableIndex }
        outbox.cancelTimer(.election)
        outbox.setTimer(.heartbeat, at: now + settings.heartbeatInterval)
        outbox.output(.becameLeader(term: term))
        setLeader(id, isNewTerm: true, &outbox)
        // The next commit finishes a change that an earlier leader began, and must not wait for a proposal.
        if settings.appendsNoOp || configuration.isJoint || !isConfigurationCommitted {
            append(Raft.Entries(Raft.Entry(term: term, index: log.lastIndex.next, payload: .noOp)), &outbox)
        } else {
            for position in peers.indices { replicate(position, &outbox) }
        }
    }

    /// Clears an unresponsive leader on a node that cannot campaign, such as a learner or a removed node.
    ///
    /// Its requests are then rejected instead of being sent to a node that does not answer.
    mutating func clearLeader(_ outbox: inout Effects) {
        if leader != nil { setLeader(nil, isNewTerm: false, &outbox) }
    }

    /// Changes the known leader, and reports it.
    private mutating func setLeader(_ newLeader: NodeID?, isNewTerm: Bool, _ outbox: inout Effects) {
        let hasChanged = newLeader != leader || (isNewTerm && newLeader != nil)
        leader = newLeader
        if isNewTerm { lastHeardRound = 0 }
        if hasChanged {
            outbox.output(.leaderChanged(newLeader, term: term))
            rejectFollowerReads(&outbox)
        }
        if let newLeader, !settings.priorities.isEmpty { noteTenure(of: newLeader) }
        if transfer != nil, let newLeader { finishTransfer(newLeader, &outbox) }
    }

    /// Follows the leader of the current term after a message from it.
    mutating func follow(_ node: NodeID, round: UInt64, _ outbox: inout Effects) {
        invariant(role != .leader, "a leader follows nobody in its own term")
        if role != .follower {
            becomeFollower(term: term, votedFor: votedFor, leader: node, &outbox)
        } else if leader != node {
            setLeader(node, isNewTerm: false, &outbox)
        }
        wake(sendsHeartbeats: false, &outbox)
        if round > lastHeardRound { lastHeardRound = round }
        startLeaderTimeout(&outbox)
        retryReadRequestIfOverdue(round, &outbox)
    }

    /// Starts the period during which this node does not help to replace its leader.
    mutating func startLeaderTimeout(_ outbox: inout Effects) {
        hasHeardLeader = true
        awaitsAnnouncedMessage = false
        outbox.setTimer(.election, at: now + settings.electionTimeoutMin * backoffFactor)
    }
}
