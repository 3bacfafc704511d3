import MeshCore

/// Makes and checks the proposals of leaders.
extension BFT.Node {
    /// Proposes a block if the node leads the view and there is something to decide.
    mutating func propose(at now: Instant, _ outbox: inout Effects) {
        guard configuration.leader(of: view) == ownIndex, hasWork, ledger.epoch == epoch, !hasVoted,
            let parent = block(notarizedIn: lastViewToExtend)
        else { return }
        let submissions = ledger.isFrozen ? [] : selectSubmissions(extending: parent)
        guard !check(submissions, &outbox) else { return }
        if !ledger.isFrozen, !pacemaker.isProposalDue(in: view) {
            guard !submissions.isEmpty, !waitsForOrigins(beside: submissions, at: now, &outbox) else { return }
        }
        let header = BFT.Header(epoch: epoch, view: view, parent: parent, checkpoint: checkpoints.latest)
        notarize(BFT.Block(header, submissions: submissions), at: now, &outbox)
    }

    /// Votes for the view's proposal as soon as the node can tell that its parent and its checkpoint are right.
    mutating func voteForProposal(at now: Instant, _ outbox: inout Effects) {
        guard ownIndex != nil, !hasVoted, let block = rounds[view]?.proposal, missingView(for: block.header) == nil,
            checkpoints.vouches(for: block.header.checkpoint)
        else { return }
        notarize(block, at: now, &outbox)
    }

    private var hasVoted: Bool { rounds[view]?.ownVotes.isEmpty == false }

    /// Stores the block before the vote, so that an honest node has every notarized block.
    private mutating func notarize(_ block: BFT.Block, at now: Instant, _ outbox: inout Effects) {
        if load.timedVote == nil { load.timedVote = (block.id.view, now) }
        blocks[block.id] = BFT.HeldBlock(block: block, isDurable: true)
        outbox.persist(.block(block))
        cast(BFT.Statement(.notarize, epoch: epoch, block.id), &outbox)
    }

    func leaderVote(for block: BFT.Block, _ signature: Bytes) -> BFT.Vote {
        let statement = BFT.Statement(.notarize, epoch: block.header.epoch, block.id)
        return BFT.Vote(statement, voter: configuration.leader(of: block.id.view), signature: signature)
    }

    func isRelevant(proposal vote: BFT.Vote, from peer: NodeID) -> Bool {
        isAdmissible(vote, from: peer) && (rounds[vote.statement.view]?.proposal == nil || isRelevant(vote, from: peer))
    }

    mutating func handleProposal(_ block: BFT.Block, _ signature: Bytes, _ outbox: inout Effects) {
        if rounds[block.id.view]?.proposal == nil {
            rounds[block.id.view, default: BFT.Round()].proposal = block
            for submission in block.submissions { addToPool(submission, isChecked: false) }
        }
        handleVote(leaderVote(for: block, signature), &outbox)
    }

    // MARK: - Parents

    private func block(notarizedIn view: UInt64) -> BFT.BlockID? {
        view == finalized.view ? finalized : rounds[view]?.notarization?.statement.block
    }

    /// The highest view before the current one that a proposal cannot or need not skip.
    private var lastViewToExtend: UInt64 {
        var earlier = view - 1
        while let round = rounds[earlier], round.notarization == nil, round.nullification != nil { earlier -= 1 }
        return earlier
    }

    /// Returns the highest view whose certificate a header needs and the node lacks.
    ///
    /// A finalized view is never nullified, so a header that skips one always lacks something.
    private func missingView(for header: BFT.Header) -> UInt64? {
        var skipped = header.view - 1
        while skipped > header.parent.view {
            #if MUTANTS
            if Mutant.bftSkipsUnnullifiedViews.isEnabled { return nil }
            #endif
            guard rounds[skipped]?.nullification != nil else { return skipped }
            skipped -= 1
        }
        return block(notarizedIn: header.parent.view) == header.parent ? nil : header.parent.view
    }

    /// The highest view whose certificate the node needs in order to vote or to propose; 0 if there is none.
    var gap: UInt64 {
        if let header = rounds[view]?.proposal?.header, let missing = missingView(for: header), missing > finalized.view
        {
            return missing
        }
        let last = lastViewToExtend
        return block(notarizedIn: last) == nil ? last : 0
    }

    /// Returns the certificates of a header's parent and of the latest views that it skips.
    func justification(of header: BFT.Header) -> [BFT.Certificate] {
        var certificates: [BFT.Certificate] = []
        let parent = header.parent == finalized ? finalization : rounds[header.parent.view]?.notarization
        if let parent { certificates.append(parent) }
        for skipped in (header.parent.view + 1..<header.view).suffix(BFT.certificateLimit - 1) {
            if let nullification = rounds[skipped]?.nullification { certificates.append(nullification) }
        }
        return certificates
    }

    // MARK: - Batching

    /// Returns the pooled submissions that are not in the parent's chain, as far as the node knows it.
    ///
    /// The leader's own go first, so that no origin can crowd out another.
    private func selectSubmissions(extending parent: BFT.BlockID) -> [BFT.Submission] {
        var included = ledger.sequences
        var ancestor = parent
        while ancestor.view > ledger.tip.view, let block = blocks[ancestor]?.block {
            for submission in block.submissions {
                included[submission.origin] = max(included[submission.origin], submission.sequence)
            }
            ancestor = block.header.parent
        }
        var selected: [BFT.Submission] = []
        var byteCount = 0
        for turn in included.indices {
            let origin = (configuration.leader(of: view) + turn) % included.count
            for submission in pool where submission.origin == origin && submission.sequence > included[origin] {
                let fits = byteCount + submission.byteCount <= settings.batchBytes && selected.count < BFT.listLimit
                guard fits || selected.isEmpty else { break }
                selected.append(submission)
                byteCount += submission.byteCount
            }
        }
        return selected
    }
}
