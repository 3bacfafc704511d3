import MeshCore
import MeshCryptography

extension BFT {
    /// What a node knows about one view.
    struct Round: Sendable {
        /// The statements that the node has written to disk in order to sign them.
        var ownVotes: [Statement] = []
        /// The verified votes, at most one of each kind from each voter.
        var votes: [Vote] = []
        /// The `finalize` votes for which only their links vouch, at most one from each voter.
        var uncheckedVotes: [Vote] = []
        /// The first valid proposal.
        var proposal: Block?
        var notarization: Certificate?
        var nullification: Certificate?

        mutating func add(_ certificate: Certificate) {
            if certificate.statement.kind == .notarize {
                notarization = certificate
            } else {
                nullification = certificate
            }
        }

        func vote(_ kind: Statement.Kind, of voter: Int) -> Vote? {
            votes.first { $0.voter == voter && $0.statement.kind == kind }
        }

        func vote(conflictingWith vote: Vote) -> Vote? {
            votes.first { $0.voter == vote.voter && $0.statement.conflicts(with: vote.statement) }
        }
    }
}

/// Casts and counts votes, and follows certificates.
extension BFT.Node {
    // MARK: - The node's own votes

    /// Signs a statement unless it conflicts with an earlier one; every vote is made here.
    ///
    /// The driver holds back what follows the record, so the vote is durable before it leaves the node.
    mutating func cast(_ statement: BFT.Statement, _ outbox: inout Effects) {
        guard let ownIndex, statement.view > finalized.view else { return }
        let earlier = rounds[statement.view]?.ownVotes ?? []
        guard !earlier.contains(where: { $0.conflicts(with: statement) }) else { return }
        if !earlier.contains(statement) {
            rounds[statement.view, default: BFT.Round()].ownVotes.append(statement)
            if isFinalizationUnwritten, let finalization { outbox.persist(.certificate(finalization)) }
            isFinalizationUnwritten = false
            outbox.persist(.vote(statement))
        }
        if let signed = rounds[statement.view]?.vote(statement.kind, of: ownIndex), signed.statement == statement {
            return sendVote(statement, signed.signature, &outbox)
        }
        requestSignature(of: .vote(statement), &outbox)
    }

    mutating func sendVote(_ statement: BFT.Statement, _ signature: Bytes, _ outbox: inout Effects) {
        guard let ownIndex, statement.epoch == epoch, statement.view > finalized.view else { return }
        let vote = BFT.Vote(statement, voter: ownIndex, signature: signature)
        if statement.kind == .notarize, configuration.leader(of: statement.view) == ownIndex,
            let block = blocks[statement.block]?.block
        {
            broadcast(.proposal(block, signature: signature, justification(of: block.header)), &outbox)
        } else {
            broadcast(.vote(vote), &outbox)
        }
        handleVote(vote, &outbox)
    }

    // MARK: - The votes of others

    /// Returns whether a vote is in the window of views and comes from its voter.
    func isAdmissible(_ vote: BFT.Vote, from peer: NodeID) -> Bool {
        let statement = vote.statement
        guard statement.epoch == epoch, statement.isWellFormed, statement.view > finalized.view,
            configuration.hasVoter(vote.voter), configuration.voters[vote.voter].node == peer
        else { return false }
        #if MUTANTS
        if Mutant.bftFutureVotesKept.isEnabled { return true }
        #endif
        return statement.view <= view + BFT.viewWindow && statement.view + BFT.viewWindow >= view
    }

    /// Returns whether a vote could complete a certificate or a proof of equivocation.
    func isRelevant(_ vote: BFT.Vote, from peer: NodeID) -> Bool {
        guard isAdmissible(vote, from: peer) else { return false }
        guard let round = rounds[vote.statement.view] else { return true }
        if round.vote(conflictingWith: vote) != nil { return !accused.contains(vote.voter) }
        #if MUTANTS
        if Mutant.bftDuplicateVoteStalls.isEnabled { return isNew(vote.statement) }
        #endif
        return round.vote(vote.statement.kind, of: vote.voter) == nil && isNew(vote.statement)
    }

    mutating func handleVote(_ vote: BFT.Vote, _ outbox: inout Effects) {
        let statement = vote.statement
        #if MUTANTS
        if Mutant.bftDuplicateVoteStalls.isEnabled, rounds[statement.view]?.votes.count(where: { $0 == vote }) == 1 {
            rounds[statement.view]?.votes.append(vote)
        }
        #endif
        record(vote, &outbox)
        guard isNew(statement), let votes = rounds[statement.view]?.votes,
            votes.count(where: { $0.statement == statement }) >= configuration.quorum
        else { return }
        var signatures: [BFT.Certificate.Signature] = []
        for voter in configuration.voters.indices {
            for vote in votes where vote.voter == voter && vote.statement == statement {
                signatures.append(.init(voter: voter, vote.signature))
            }
        }
        #if MUTANTS
        if signatures.indices.dropFirst().contains(where: { signatures[$0 - 1] == signatures[$0] }) { return }
        #endif
        // Deviation: without dissent, the peers have the same votes. A timeout sends the notarization after all.
        let isKnown =
            statement.kind == .notarize
            && votes.allSatisfy { $0.statement.kind != .nullify && $0.statement.block == statement.block }
        let certificate = BFT.Certificate(statement, signatures: Array(signatures.prefix(configuration.quorum)))
        handleCertificate(certificate, isKnownToPeers: isKnown, &outbox)
    }

    private mutating func record(_ vote: BFT.Vote, _ outbox: inout Effects) {
        let view = vote.statement.view
        if let other = rounds[view]?.vote(conflictingWith: vote) { accuse(BFT.Equivocation(other, vote), &outbox) }
        guard rounds[view]?.vote(vote.statement.kind, of: vote.voter) == nil else { return }
        rounds[view, default: BFT.Round()].votes.append(vote)
    }

    mutating func accuse(_ equivocation: BFT.Equivocation, _ outbox: inout Effects) {
        guard !accused.contains(equivocation.first.voter) else { return }
        accused.append(equivocation.first.voter)
        outbox.output(.equivocated(configuration.voters[equivocation.first.voter].node, equivocation))
        broadcast(.equivocation(equivocation), &outbox)
    }

    // MARK: - Certificates

    /// Returns whether the node lacks a certificate of the statement's kind for a view that is not yet final.
    func isNew(_ statement: BFT.Statement) -> Bool {
        guard statement.epoch == epoch, statement.view > finalized.view else { return false }
        return switch statement.kind {
        case .notarize: rounds[statement.view]?.notarization == nil
        case .nullify: rounds[statement.view]?.nullification == nil
        case .finalize: true
        }
    }

    /// Returns the notarized block of a view that is not final, if the node has it.
    func notarizedBlock(in view: UInt64) -> BFT.Block? {
        guard let id = rounds[view]?.notarization?.statement.block else { return nil }
        return blocks[id]?.block ?? rounds[view]?.proposal.flatMap { $0.id == id ? $0 : nil }
    }

    /// Stores and passes on a certificate that is valid and new, and leaves its view.
    mutating func handleCertificate(
        _ certificate: BFT.Certificate, isKnownToPeers: Bool = false, _ outbox: inout Effects
    ) {
        let statement = certificate.statement
        for vote in certificate.votes { record(vote, &outbox) }
        if !isKnownToPeers { broadcast(.certificate(certificate), &outbox) }
        let wasReached = statement.view < view
        view = max(view, statement.view + 1)
        if statement.kind == .finalize {
            let hasVoted = rounds[statement.view]?.ownVotes.contains(statement) == true
            finalize(certificate)
            // The votes of a quorum are durable, so replies need not wait for this node's record of them.
            execute(&outbox)
            // A voter has the notarization on disk, from which it can resume, and so saves a sync.
            isFinalizationUnwritten = hasVoted && statement.epoch == epoch
            if isFinalizationUnwritten { return }
        } else {
            rounds[statement.view, default: BFT.Round()].add(certificate)
        }
        outbox.persist(.certificate(certificate))
        if statement.kind == .notarize, !wasReached {
            cast(BFT.Statement(.finalize, epoch: epoch, statement.block), &outbox)
        }
    }

    /// Discards the rounds up to a finalized view, except for the blocks that may be its ancestors.
    private mutating func finalize(_ certificate: BFT.Certificate) {
        finalization = certificate
        while let first = rounds.keys.first, first <= finalized.view {
            guard let round = rounds.removeValue(forKey: first), let block = round.proposal,
                block.id == finalized || block.id == round.notarization?.statement.block
            else { continue }
            hold(block)
        }
    }
}
