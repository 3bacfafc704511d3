#if MUTANTS
package import MeshCore

/// The mutants of Byzantine consensus.
extension Mutant {
    package static var bftMutants: [Mutant] {
        [
            .bftFinalizesAfterNullify, .bftOldEpochRestored, .bftFutureCertificateUnchecked, .bftResumesBehindLedger,
            .bftProposesAgainAfterRestart, .bftSignerCountedTwice, .bftFutureVotesKept, .bftDuplicateVoteStalls,
            .bftStaleTimeoutNullifies, .bftViewsReplayedOneByOne, .bftQuorumTooSmall, .bftSkipsUnnullifiedViews,
            .bftSubmissionReplayed, .bftSnapshotUnchecked, .bftAccusationUnchecked, .bftTimerRunsWhileIdle,
        ]
    }

    /// The code that repeats votes signs `finalize` for a view that the node has nullified (ava-labs/Simplex #280).
    package static var bftFinalizesAfterNullify: Mutant { Mutant(230) }
    /// A record of the old epoch takes a restarted node back there (ava-labs/Simplex #551).
    package static var bftOldEpochRestored: Mutant { Mutant(231) }
    /// A certificate of a later view is kept without verification (ava-labs/Simplex #544).
    package static var bftFutureCertificateUnchecked: Mutant { Mutant(232) }
    /// After a restart, consensus resumes in the view whose block the ledger has already (commonware #3727).
    package static var bftResumesBehindLedger: Mutant { Mutant(233) }
    /// A node that restarts within a view proposes or votes for a second block (Malachite #864).
    package static var bftProposesAgainAfterRestart: Mutant { Mutant(234) }
    /// A voter may appear several times in a certificate (monad-bft #1323).
    package static var bftSignerCountedTwice: Mutant { Mutant(235) }
    /// Votes for any number of future views are kept (monad-bft #1969).
    package static var bftFutureVotesKept: Mutant { Mutant(236) }
    /// A vote that arrives twice makes the assembly of its certificate fail (relab/hotstuff #244).
    package static var bftDuplicateVoteStalls: Mutant { Mutant(237) }
    /// A timeout that is queued behind the votes that decide its view still takes effect (Besu #1734).
    package static var bftStaleTimeoutNullifies: Mutant { Mutant(238) }
    /// A restarted node goes through the views since the last finalized one again (Tendermint #8679).
    package static var bftViewsReplayedOneByOne: Mutant { Mutant(239) }
    /// A quorum is one voter too small.
    package static var bftQuorumTooSmall: Mutant { Mutant(240) }
    /// A proposal may skip views that were not nullified.
    package static var bftSkipsUnnullifiedViews: Mutant { Mutant(241) }
    /// A submission takes effect each time that it is in a block.
    package static var bftSubmissionReplayed: Mutant { Mutant(242) }
    /// A snapshot is installed without comparing its hash.
    package static var bftSnapshotUnchecked: Mutant { Mutant(243) }
    /// A peer's proof of equivocation is believed without verification.
    package static var bftAccusationUnchecked: Mutant { Mutant(244) }
    /// Views time out although nothing waits for a decision.
    package static var bftTimerRunsWhileIdle: Mutant { Mutant(245) }
}
#endif
