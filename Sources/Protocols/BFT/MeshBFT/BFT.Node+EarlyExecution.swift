import MeshCore
import MeshCryptography

/// Executes a block before the signatures of its `finalize` votes are verified.
///
/// Deviation: a link proves who has voted, so a quorum of such votes decides the block. Only other nodes and the disk
/// need the signatures, and one finalization proves all earlier blocks. The node therefore verifies only the last of a
/// run of blocks. If too few of those signatures are valid, it has work until a later block is finalized.
extension BFT.Node {
    /// How long the signatures may wait: half as long as a leader waits before it proposes an empty block.
    private var proofDelay: Interval { settings.viewTimeout / 8 }

    /// The view of the last block that the node has executed in this epoch.
    var executedView: UInt64 { ledger.epoch == epoch ? ledger.tip.view : 0 }

    /// Keeps a `finalize` vote unverified, unless it may prove an equivocation; any other vote is verified.
    mutating func receive(_ vote: BFT.Vote, from peer: NodeID, _ outbox: inout Effects) {
        let statement = vote.statement
        if let notarization = rounds[statement.view]?.notarization, notarization.statement.block != statement.block,
            isAdmissible(vote, from: peer)
        {
            // The voter has timed out, or has another block of the leader, against whom the notarization may be proof.
            outbox.send(.certificate(notarization), to: peer)
        }
        guard isRelevant(vote, from: peer) else { return }
        if let earlier = rounds[statement.view]?.uncheckedVotes.first(where: { $0.voter == vote.voter }) {
            if earlier.statement.conflicts(with: statement) { admit(.vote(earlier), from: peer, &outbox) }
        } else if statement.kind == .finalize, rounds[statement.view]?.vote(conflictingWith: vote) == nil {
            return rounds[statement.view, default: BFT.Round()].uncheckedVotes.append(vote)
        }
        admit(.vote(vote), from: peer, &outbox)
    }

    /// Executes the blocks that unverified votes decide, or has the votes verified if that is impossible or due.
    mutating func countUncheckedVotes(at now: Instant, _ outbox: inout Effects) {
        let lowest = max(executedView, view - min(view, BFT.viewWindow))
        for number in Array(rounds.keys[rounds.position(of: lowest).index...]) {
            guard number > executedView || !pacemaker.defersProof,
                let statement = rounds[number]?.uncheckedStatement(of: configuration.quorum)
            else { continue }
            if let block = blockToExecuteEarly(statement.block), hold(block) {
                executeChain(to: block.id, &outbox)
                if !pacemaker.defersProof { outbox.setTimer(.proof, at: now + proofDelay) }
                pacemaker.defersProof = true
            } else if requests.unverified.isEmpty {
                // Otherwise the provider may be at work on the proposal or its notarization.
                let votes = rounds[number]?.uncheckedVotes ?? []
                rounds[number]?.uncheckedVotes = []
                for vote in votes { admit(.vote(vote), from: configuration.voters[vote.voter].node, &outbox) }
            }
        }
        guard pacemaker.defersProof, executedView <= finalized.view else { return }
        pacemaker.defersProof = false
        outbox.cancelTimer(.proof)
    }

    /// Returns a block if it is the next one, and no snapshot or seal waits for its finalization.
    private func blockToExecuteEarly(_ id: BFT.BlockID) -> BFT.Block? {
        guard ledger.epoch == epoch, !ledger.isFrozen, checkpoints.unproved.isEmpty, catchUp.target == nil,
            id.view < min(view, finalized.view + BFT.viewWindow), let block = notarizedBlock(in: id.view),
            block.id == id,
            block.header.parent == ledger.tip, !block.submissions.isEmpty
        else { return nil }
        return block
    }
}

extension BFT.Round {
    /// Returns the statement for which the unverified votes complete a quorum.
    fileprivate func uncheckedStatement(of quorum: Int) -> BFT.Statement? {
        func voters(of statement: BFT.Statement, in votes: [BFT.Vote]) -> UInt64 {
            votes.reduce(0) { $1.statement == statement ? $0 | 1 &<< UInt64($1.voter) : $0 }
        }
        return uncheckedVotes.first { vote in
            (voters(of: vote.statement, in: uncheckedVotes) | voters(of: vote.statement, in: votes)).nonzeroBitCount
                >= quorum
        }?.statement
    }
}
