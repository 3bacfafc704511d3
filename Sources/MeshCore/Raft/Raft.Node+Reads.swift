/// Linearizable reads at the leader without writing to the log (ReadIndex; thesis, section 6.4).
///
/// A read may be served from any state that has applied the log up to the commit index at the read's arrival. The
/// leader knows that index once it has committed an entry of its own term (etcd #7331). After the read arrives, it must
/// also confirm that no later leader has committed more, by getting replies from a majority in its term. All pending
/// reads share that confirmation. One round is in progress at a time; later reads wait for the next.
///
/// Each round has a number, which every append carries and every reply echoes. The numbers increase from the node's
/// start and are never reused, so a reply confirms a round only if its append was sent after the round began (etcd
/// #20418).
extension Raft.Node {
    /// Queues a read, forwards it to the leader, or rejects it.
    mutating func handleRead(id read: UInt64, _ outbox: inout Effects) {
        // A witness has no state to read.
        if lacksState { return outbox.output(.readRefused(id: read, reason: .fixedDuty(id))) }
        switch role {
        case .leader: admit(Raft.PendingRead(origin: nil, number: read), &outbox)
        case .follower: forwardRead(about: read, &outbox)
        case .preCandidate, .candidate: outbox.output(.readRefused(id: read, reason: .noLeader))
        }
    }

    /// Queues a read at the leader.
    ///
    /// - Complexity: O(1), amortised, beyond the round it may start.
    mutating func admit(_ read: Raft.PendingRead, _ outbox: inout Effects) {
        invariant(role == .leader, "only a leader knows what is committed")
        if settings.usesLease, hasCommittedInTerm, hasValidLease() {
            return sendReply(read, with: .ready(index: commitIndex), &outbox)
        }
        guard reads.count < settings.maxReads else { return sendReply(read, with: .refused(.busy), &outbox) }
        reads.add(read)
        // Without a no-op at its start, a leader that is only read from would never learn the commit index.
        if log.lastTerm < term {
            append(Raft.Entries(Raft.Entry(term: term, index: log.lastIndex.next, payload: .noOp)), &outbox)
        }
        beginReadRound(&outbox)
    }

    /// Whether an entry of the leader's own term is committed; until then the leader does not know the commit index.
    var hasCommittedInTerm: Bool {
        #if MUTANTS
        if Mutant.readBeforeFirstCommit.isEnabled { return true }
        #endif
        return log.term(at: commitIndex) == term
    }

    /// Starts a round for all waiting reads, unless one is in progress or the leader does not know the commit index
    /// yet.
    ///
    /// - Complexity: O(peers).
    mutating func beginReadRound(_ outbox: inout Effects) {
        guard reads.wantsRound, role == .leader, hasCommittedInTerm else { return }
        readRound += 1
        reads.beginRound(at: commitIndex)
        #if MUTANTS
        if Mutant.readNotConfirmed.isEnabled { return finishReadRound(&outbox) }
        #endif
        if quorumRead() >= readRound { return finishReadRound(&outbox) }
        for position in peers.indices where position != ownPosition {
            sendHeartbeat(to: position, after: peers[position].match, &outbox)
        }
    }

    /// Records the round that a peer has answered.
    ///
    /// The reply must show that the peer follows this leader in this term.
    mutating func noteRead(_ answered: UInt64, of position: Int, _ outbox: inout Effects) {
        #if MUTANTS
        let answered = Mutant.readAckOfAnyRound.isEnabled ? readRound : answered
        #endif
        guard answered > peers[position].ackedRead, answered <= readRound else { return }
        peers[position].ackedRead = answered
        finishReadRoundIfConfirmed(&outbox)
    }

    /// A change of the voters can complete a quorum without a new reply, so each heartbeat checks that too.
    mutating func finishReadRoundIfConfirmed(_ outbox: inout Effects) {
        if reads.inRound > 0 && quorumRead() >= readRound { finishReadRound(&outbox) }
    }

    /// Answers the reads of the current round and starts the next.
    ///
    /// - Complexity: O(reads in the round).
    private mutating func finishReadRound(_ outbox: inout Effects) {
        let index = reads.index
        while let read = reads.popConfirmed() { sendReply(read, with: .ready(index: index), &outbox) }
        beginReadRound(&outbox)
    }

    /// Rejects every read that waits at this node, which has lost leadership.
    mutating func rejectReads(_ outbox: inout Effects) {
        while let read = reads.popAny() { sendReply(read, with: .refused(.deposed), &outbox) }
    }

    private mutating func sendReply(
        _ read: Raft.PendingRead, with result: Raft.ReadResult, _ outbox: inout Effects
    ) {
        if let origin = read.origin {
            let reply = Raft.ReadReply(term: term, sequence: read.number, result: result)
            return outbox.send(.readReply(reply), to: origin)
        }
        switch result {
        case .ready(let index):
            // The read index is ahead of the emitted entries only if the application applies them slowly.
            guard index > appliedIndex else { return outbox.output(.readReady(id: read.number, index: index)) }
            confirmedReads.append(Raft.ReadState(id: read.number, index: index))
        case .refused(let reason): outbox.output(.readRefused(id: read.number, reason: reason))
        }
    }

    /// Answers a follower's request.
    ///
    /// A request of any term is answered, because revealing the commit index does no harm.
    mutating func handleReadRequest(_ message: Raft.ReadRequest, from: NodeID, _ outbox: inout Effects) {
        _ = observeTerm(with: message.term, &outbox)
        let read = Raft.PendingRead(origin: from, number: message.sequence)
        guard role == .leader else { return sendReply(read, with: .refused(.notLeader(leader)), &outbox) }
        admit(read, &outbox)
    }
}

/// Follower reads: the follower asks the leader for a read index and waits until it has applied that index.
///
/// One request is in flight at a time, and covers every read that was pending when it was sent. It is retried if it or
/// its reply appears lost. Reads without an index are rejected whenever the leader or the term changes.
extension Raft.Node {
    private mutating func forwardRead(about read: UInt64, _ outbox: inout Effects) {
        guard leader != nil else { return outbox.output(.readRefused(id: read, reason: .noLeader)) }
        guard followerReads.count < settings.maxReads else {
            return outbox.output(.readRefused(id: read, reason: .busy))
        }
        followerReads.add(read)
        sendReadRequest(&outbox)
    }

    private mutating func sendReadRequest(_ outbox: inout Effects) {
        guard let leader, leader != id, followerReads.wantsRequest else { return }
        outbox.send(.readRequest(Raft.ReadRequest(term: term, sequence: followerReads.beginRequest())), to: leader)
    }

    /// Repeats the request when two heartbeats have passed without a reply.
    mutating func retryReadRequestIfOverdue(_ round: UInt64, _ outbox: inout Effects) {
        guard let leader, followerReads.isOverdue(at: round) else { return }
        outbox.send(.readRequest(Raft.ReadRequest(term: term, sequence: followerReads.beginRequest())), to: leader)
    }

    /// Assigns the read index to the reads that a request covered.
    ///
    /// - Complexity: O(reads that are answered).
    mutating func handleReadReply(_ message: Raft.ReadReply, _ outbox: inout Effects) {
        _ = observeTerm(with: message.term, &outbox)
        guard let count = followerReads.served(by: message.sequence) else { return ignore(.staleRead, &outbox) }
        for _ in 0..<count {
            switch message.result {
            case .ready(let index):
                followerReads.resolveFirst(at: index)
            case .refused(let reason):
                guard let read = followerReads.popUnresolved() else { break }
                outbox.output(.readRefused(id: read, reason: reason))
            }
        }
        answerAppliedReads(&outbox)
        sendReadRequest(&outbox)
    }

    /// Answers the reads whose index has been applied.
    ///
    /// - Complexity: O(reads that are answered).
    mutating func answerAppliedReads(_ outbox: inout Effects) {
        while let read = confirmedReads.first, read.index <= appliedIndex {
            _ = confirmedReads.popFirst()
            outbox.output(.readReady(id: read.id, index: read.index))
        }
        while let read = followerReads.popReady(applied: appliedIndex) {
            outbox.output(.readReady(id: read.id, index: read.index))
        }
    }

    /// Rejects the reads that wait for an index from a leader that has been replaced.
    mutating func rejectFollowerReads(_ outbox: inout Effects) {
        while let read = followerReads.popUnresolved() {
            let reason: Raft.Rejection = leader.map { .notLeader($0) } ?? .noLeader
            outbox.output(.readRefused(id: read, reason: reason))
        }
    }
}
