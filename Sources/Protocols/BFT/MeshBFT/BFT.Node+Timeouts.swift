import MeshCore
import MeshCryptography

extension BFT {
    /// The bytes that the slowest supported link carries in one view timeout: 1 KiB/s with the default.
    static var slowestLinkBytes: Int { 512 }

    /// The state of the timers that end views.
    struct Pacemaker: Sendable {
        /// The view for which the timers were set; `nil` while the node is idle.
        var timedView: UInt64?
        /// Whether that view has timed out, so that the timer must be set again.
        var hasExpired: Bool = false
        var hasProposalTimer: Bool = false
        var isProposalDue: Bool = false
        /// The leaders that have sent nothing since their last view timed out.
        var silent: [NodeID] = []
        /// Whether ``Timer/proof`` runs.
        var defersProof: Bool = false

        func isProposalDue(in view: UInt64) -> Bool { isProposalDue && timedView == view }
    }
}

/// Times views out while there is something to decide.
extension BFT.Node {
    /// Whether a command or a change of voters waits for a finalized block.
    package var hasWork: Bool {
        #if MUTANTS
        if Mutant.bftTimerRunsWhileIdle.isEnabled { return ownIndex != nil }
        #endif
        guard ownIndex != nil else { return false }
        return !pool.isEmpty || !queue.undecided.isEmpty || (ledger.isFrozen && ledger.epoch == epoch)
            || (!pacemaker.defersProof && unprovedNotarization != nil)
    }

    /// The last notarization of a block that may have commands and lacks a finalization; a peer may have executed it.
    private var unprovedNotarization: BFT.Certificate? {
        rounds.values.last { round in
            round.notarization.map { notarizedBlock(in: $0.statement.view)?.submissions.isEmpty != true } ?? false
        }?.notarization
    }

    /// The length of the current view in view timeouts, which doubles with each view since the last finalized one.
    ///
    /// Beyond 32 it grows only as far as the waiting submissions may need on a slow link. It then doubles once in
    /// f + 1 views, so that faulty leaders alone cannot lengthen it.
    private var timeoutFactor: Int64 {
        let failed = max(view - max(finalized.view, executedView), 1) - 1
        guard failed > 5 else { return 1 << Int64(failed) }
        let doublings = 5 + (failed - 5) / UInt64(configuration.voters.count - configuration.quorum + 1)
        let needed = pool.reduce(0) { $0 + $1.byteCount } / BFT.slowestLinkBytes
        return Int64(max(min(1 << Int(min(doublings, 20)), needed), 32))
    }

    mutating func updateTimers(at now: Instant, _ outbox: inout Effects) {
        let wanted = hasWork ? view : nil
        guard wanted != pacemaker.timedView || pacemaker.hasExpired else { return }
        #if MUTANTS
        if Mutant.bftStaleTimeoutNullifies.isEnabled, wanted != nil, let timed = pacemaker.timedView, timed < view,
            let round = rounds[timed], round.notarization != nil,
            round.votes.contains(where: { $0.statement.kind == .nullify })
        {
            outbox.persist(.vote(BFT.Statement(nullifying: timed, epoch: epoch)))
            requestSignature(of: .vote(BFT.Statement(nullifying: timed, epoch: epoch)), &outbox)
        }
        #endif
        if pacemaker.hasProposalTimer { outbox.cancelTimer(.proposal) }
        let isRepeat = wanted == pacemaker.timedView
        pacemaker = BFT.Pacemaker(timedView: wanted, silent: pacemaker.silent, defersProof: pacemaker.defersProof)
        guard wanted != nil else { return outbox.cancelTimer(.view) }
        let leader = configuration.voters[configuration.leader(of: view)].node
        var timeout = settings.viewTimeout * timeoutFactor
        // Deviation: a leader that seems to be down gets less time, or it would cost a whole timeout in each turn.
        if !isRepeat, pacemaker.silent.contains(leader) { timeout = timeout / 16 }
        outbox.setTimer(.view, at: now + timeout)
        guard leader == own.node, !isRepeat else { return }
        pacemaker.hasProposalTimer = true
        outbox.setTimer(.proposal, at: now + settings.viewTimeout / 4)
    }

    /// Nullifies the view, and repeats whatever the peers need in order to do the same.
    mutating func handleViewTimeout(_ outbox: inout Effects) {
        pacemaker.hasExpired = true
        let leader = configuration.voters[configuration.leader(of: view)].node
        if leader != own.node, rounds[view]?.proposal == nil, !pacemaker.silent.contains(leader) {
            pacemaker.silent.append(leader)
        }
        catchUp.reportedGap = gap
        broadcast(.status(status), &outbox)
        if let unprovedNotarization { broadcast(.certificate(unprovedNotarization), &outbox) }
        repeatSubmissions(afterTimeouts: Int(timeoutFactor), &outbox)
        #if MUTANTS
        if Mutant.bftFinalizesAfterNullify.isEnabled, let block = rounds[view - 1]?.notarization?.statement.block {
            outbox.persist(.vote(BFT.Statement(.finalize, epoch: epoch, block)))
            requestSignature(of: .vote(BFT.Statement(.finalize, epoch: epoch, block)), &outbox)
        }
        #endif
        cast(BFT.Statement(nullifying: view, epoch: epoch), &outbox)
    }
}
