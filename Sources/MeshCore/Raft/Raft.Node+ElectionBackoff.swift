/// Exponential backoff of the election timeout while elections keep failing.
///
/// A vote counts only once it is durable. If persisting it takes longer than an election timeout, every candidate gives
/// up before it can win, and elections never end (rethinkdb #6038). A leader's messages also wait for its writes, so
/// such a group would lose any leader that it elects. From the third consecutive slow term on, all timeouts therefore
/// double, up to eight times the configured values: the follower's, the candidate's and the leader's check-quorum
/// timeout. Every node sees the same terms, so all nodes back off together.
///
/// Deviation: the thesis has one range of timeouts, which the operator fits to the slowest disk.
extension Raft.Node {
    /// The maximum backoff factor, as a power of two.
    private static var maxBackoffExponent: UInt64 { 3 }

    /// Whether timeouts are extended because elections keep failing.
    var isBackingOff: Bool {
        #if MUTANTS
        if Mutant.losersPreferred.isEnabled { return false }
        #endif
        return backoffFactor > 1
    }

    /// The number of heartbeat rounds for which a quorum, or a peer that counts as alive, may be unresponsive.
    var timeoutRounds: UInt64 { quorumRounds * UInt64(bitPattern: backoffFactor) }

    /// Schedules the repetition of a campaign's requests during backoff, when a lost one would cost a long timeout.
    ///
    /// Each granted vote restarts the voter's timer. Without pre-vote, a candidate that receives nothing could
    /// therefore keep the others from campaigning, so it repeats nothing.
    mutating func scheduleVoteRequests(_ outbox: inout Effects) {
        guard backoffFactor > 1, settings.preVote else { return }
        outbox.setTimer(.heartbeat, at: now + settings.electionTimeoutMin)
    }

    /// Repeats the campaign's request to the voters that have not answered it (paper, section 5.1).
    mutating func repeatVoteRequests(_ outbox: inout Effects) {
        guard role == .preCandidate || role == .candidate, backoffFactor > 1 else { return }
        let request: Raft.Message =
            role == .candidate ? .vote(voteRequest(in: term)) : .preVote(voteRequest(in: term.next))
        for position in peers.indices where position != ownPosition && peers[position].vote == .missing {
            guard !configuration.members[position].duties.isDisjoint(with: [.voter, .outgoing]) else { continue }
            outbox.send(request, to: peers[position].id)
        }
        scheduleVoteRequests(&outbox)
    }

    mutating func noteEndOfTerm() {
        #if MUTANTS
        if Mutant.patienceNeverGrows.isEnabled { return }
        #endif
        if slowTerms < Self.maxBackoffExponent + 2 { slowTerms += 1 }
        backoffFactor = slowTerms > 2 ? 1 << Int64(bitPattern: slowTerms - 2) : 1
    }

    /// Resets the backoff when the leader of this term commits an entry promptly.
    ///
    /// That shows that disks and links are fast, and that earlier terms ended for other reasons.
    mutating func noteCommit(of index: Raft.LogIndex) {
        let rounds = role == .leader ? round : lastHeardRound
        guard rounds <= 1 + quorumRounds / 6, log.term(at: index) == term else { return }
        slowTerms = 0
        backoffFactor = 1
    }
}
