#if MUTANTS
/// A known bug that can be planted, to show that a checker catches it.
///
/// This exists only under the package trait `Mutants`; release builds contain none of it. Most of the bugs occurred in
/// the named projects.
public enum Mutant: UInt8, CaseIterable, Sendable {
    // Elections.

    /// A vote is given before it is durable (nebula #3415, robustmq #2039, akka-raft #56).
    case voteNotPersisted
    /// A term is not written without a vote (robustmq #2039, IoTDB #1125).
    case termNotPersisted
    /// A node that steps down within a term forgets its vote (zeebe #5356, hazelcast #16643, CCF #8094).
    case voteForgotten
    /// A node votes for every candidate of a term.
    case votesTwice
    /// An answer to a campaign of an earlier term is counted (akka-raft #46, #47).
    case staleVoteCounted
    /// A second answer of the same voter is counted as another vote (akka-raft #45, xraft #27).
    case duplicateVoteCounted
    /// A late answer to a pre-vote is counted as a vote (guarded by etcd's stepCandidate).
    case preVoteCountedAsVote
    /// A vote is given to a candidate whose log is behind.
    case logCheckSkipped
    /// The longer log wins, whatever its last term (openraft a48a3282, hydro #3082).
    case upToDateByLength
    /// Half of the voters count as a majority (octo-im #43).
    case quorumOffByOne
    /// A pre-vote of an earlier term is not answered (etcd #9586, openraft #1796).
    case lowTermPreVoteIgnored
    /// A pre-vote is refused for a live leader although check-quorum is off.
    case preVoteRefusedForLeader
    /// Failed elections are repeated at the same pace (rethinkdb #6038).
    case patienceNeverGrows
    /// Voters wait for a preferred one although it lost the last elections.
    case losersPreferred

    // Replication and commit.

    /// Entries of earlier terms are committed by counting copies (LogCabin #44, figure 8 of the paper).
    case oldTermCommittedByCounting
    /// A follower adopts the leader's commit index, also for entries that the leader has not compared (copycat #265,
    /// scylla #9965).
    case commitNotCapped
    /// Conflicting entries are overwritten, but those behind them stay (mofa #1151).
    case suffixNotTruncated
    /// A late append removes the entries of a later one (openraft 9540c904, CCF #5991).
    case staleAppendTruncates
    /// The term before the entries is not compared.
    case prevTermNotChecked
    /// An append from before the snapshot counts as a conflict, and the log is deleted (openraft #511).
    case compactedTakenForConflict
    /// A refusal's hint counts as an acknowledgement (CCF #5325).
    case hintStoredAsMatch
    /// An acknowledgement of an earlier term is counted (openraft cecb5de8, fbbf37b1).
    case staleAckCounted
    /// An acknowledgement counts for everything the leader holds when it arrives (PySyncObj #166, raftos #25).
    case matchFromLastIndex
    /// A follower adopts the leader's commit index, also a lower one (PySyncObj #166).
    case commitAssigned
    /// The acknowledged positions are not sorted before the middle one is taken (openraft #1802).
    case quorumNotSorted
    /// A deposed leader continues to send, in the new term (hashicorp #695, zeebe #5360).
    case deposedLeaderSends
    /// A follower acknowledges before its log is durable (openraft ee460f37, d-engine #446, yugabyte #32875).
    case acksBeforeDurable
    /// A refused append is repeated unchanged, at once and for ever (raft-rs #557, etcd-io/raft #149).
    case probeNeverStepsBack
    /// A leader counts its own entries before they are durable (openraft a9f696a9, d-engine #329).
    case leaderCountsUnsynced
    /// Every heartbeat repeats all entries to a probed follower.
    case probeRepeatsEntries

    // Snapshots and compaction.

    /// A snapshot older than the applied state is installed (openraft #543, zeebe #6092).
    case oldSnapshotInstalled
    /// A snapshot removes the entries behind it although the log agrees with it (etcd #1763, zeebe #6092).
    case snapshotDropsSuffix
    /// A snapshot keeps the entries behind it although the log disagrees with it (hashicorp #697).
    case conflictKeptBySnapshot
    /// The log is compacted beyond the applied entries.
    case compactsBeyondApplied
    /// A leader whose log is compacted away waits for entries instead of sending the snapshot (openraft #1828,
    /// etcd-io/raft #149, raft-rs #557).
    case snapshotNeverSent
    /// A lost snapshot is sent again after an election timeout, and each time after twice as long.
    case lostSnapshotWaitsLonger
    /// The entries behind a snapshot go before it has arrived, so that the peer needs the next one as well.
    case snapshotsChased

    // Changes of the group.

    /// A change is accepted before the leader has committed an entry of its own term (Ongaro on raft-dev 2015, copycat
    /// #23).
    case changeBeforeOwnTerm
    /// A change is accepted while another is pending (guarded in etcd by pendingConfIndex).
    case changeWhilePending
    /// In a joint phase one of the two majorities is enough (async-raft 6c0ccaf3).
    case jointByOneMajority
    /// A configuration stays in force although its entry was truncated (rafter #34, canonical/raft #250, ra #609).
    case configurationNotRolledBack
    /// A snapshot's configuration is not restored (openraft 01e813a5, dba24036).
    case configurationNotRestored
    /// Learners count like voters (octo-im #43).
    case learnersCounted
    /// New nodes vote before they have caught up, or even started.
    case newVotersNotAwaited
    /// A leader that offered sleep falls asleep although a proposal has woken the followers (cockroach #9372).
    case sleepOfferKept
    /// A voter whose answers take longer than two heartbeats never counts as ready to lead.
    case farVoterNeverReady

    // Reads.

    /// A read is answered before the leader has committed in its term (etcd #7331, redisraft #22).
    case readBeforeFirstCommit
    /// Any answer confirms the round of reads under way (etcd #20418).
    case readAckOfAnyRound
    /// A leader answers reads without confirming its leadership.
    case readNotConfirmed
    /// A lease is as long as the shortest election timeout, whatever the drift of clocks (tikv #964).
    case leaseWithoutDriftBound
    /// A lease begins with the arrival of the answer (openraft #1747, jraft #34).
    case leaseFromArrival
    /// A leader keeps its lease during a transfer (tikv #1593).
    case leaseKeptInTransfer
    /// The first heartbeat after a sleep never lapses, and so keeps a lease that is over.
    case wakingBeatNotMeasured

    /// A snapshot is written without the sessions (atomix #417, #466).
    case sessionsNotInSnapshot

    // Members and gossip.

    /// An accused member does not refute.
    case noRefutation
    /// Concurrent writes with one stamp are not ordered by their origin.
    case noTieBreak
    /// A write is reported as stored before it is durable.
    case storedBeforeDurable
    /// The log ignores the failure of a write.
    case fullDiskIgnored
    /// A batch is reported as durable without a sync.
    case syncLeftOut
    /// A new segment's name is not made durable.
    case directorySyncLeftOut
    /// An image gets its name before it is durable.
    case imageNamedBeforeSync
    /// A segment is deleted although the image lacks its last record.
    case segmentDroppedEarly
    /// The oldest image is read instead of the newest.
    case staleImagePreferred
    /// The log is truncated at the first broken frame, even in front of valid ones.
    case tailCutAtRot
    /// A batch is reported as durable after its write and before its sync.
    case answerBeforeSync
    /// The length of a frame is used before the checksum of its header is verified.
    case lengthTrusted
    /// A node that may have forgotten its votes votes.
    case amnesiacVotes
    /// A leader counts the answers of a node with possible losses like those of any voter.
    case amnesiacCounted
    /// A leader counts acknowledgements from before a node's latest loss for its present life.
    case amnesiacStaleAckCounted

    // Membership at scale.

    /// A suspicion never expires.
    case suspicionNeverExpires
    /// A restarted member ignores accusations of its earlier lives.
    case incarnationReused
    /// A differing view is not sent to the node that asks for it.
    case viewNeverShown
    /// An accused member is not informed before the others.
    case buddyLeftOut
    /// A dead member is reported as dead at every tick (edge-mesh).
    case deathToldAgain
    /// Dead members are forgotten at once, so that an old message revives them.
    case tombstoneForgotten
    /// The limit of repetitions is ignored.
    case rumoursNeverEnd
    /// A helper answers in place of the target that it should ping.
    case helperAnswersItself
    /// A rumour is sent once more than the limit allows.
    case retransmitOffByOne
    /// A node that was cut off accuses others with the suspicions of that time (consul #5928).
    case accusesAfterTimeAlone
    /// A late heartbeat of a forgotten life is taken for a restart, and the present life for the earlier one.
    case presentLifeRefused
    /// Repeated accusations of one accuser count as several accusers.
    case sameAccuserCounted
    /// A restarted member does not refute the metadata of its earlier life.
    case oldMetadataKept

    // Broadcasts.

    /// A message makes one hop too many.
    case timeToLiveOffByOne
    /// The seen-set holds one message.
    case seenForgottenEarly
    /// Messages are forgotten by age alone, so that a machine that slept for longer spreads them again.
    case seenByTimeAlone
    /// No node announces its messages, so that a message that the tree lost stays lost.
    case treeWithoutLazyRepair
    /// A link that delivers duplicates stays eager.
    case duplicatesNotPruned
    /// A missing message is not asked for.
    case graftNotSent
    /// The name of a message is forgotten with its payload.
    case namesForgottenWithPayloads
    /// No passive node replaces a failed neighbour.
    case passiveNeverPromoted
    /// Requests to a silent node use up the window, so that nothing else is requested.
    case silentRequestsAwaited
    /// A restarted node is asked for the messages that it lost before it is asked for those that it has.
    case lostMessagesAskedFor

    // Reconciliation.

    /// Missing entries are requested again before the answer can have arrived, so that copies fill a slow link.
    case payloadsAskedAgain
    /// The limit for keys does not follow that for messages, so that a summary has room for nothing but its rest.
    case limitsApart
    /// States with equally many entries count as equal.
    case sizesCompared
    /// An entry older than the newest of its origin counts as known (dart-gossip: a version vector of maxima).
    case middleTakenForKnown
    /// An expired value is forgotten at once, so that an older one comes back (WebDHT ignores every ttl).
    case expiryForgotten
    /// A value expires at a time of its writer's clock.
    case expiryByDate
    /// After its clock was ahead, a node continues above its stamps although the clock is right again.
    case stampsNeverGoBack
    /// A deletion is forgotten at once (dart-gossip: compacted entries come back).
    case deletionForgotten

    // Channels.

    /// A batch counts as known when a later one of its author is (dart-gossip: a version vector of maxima).
    case laterBatchTakenForAll
    /// A batch is applied without those that its author had seen (heckj/CRDT and akka #22188 join deltas whose interval
    /// does not connect).
    case causesNotAwaited
    /// A batch is forgotten before every member holds it.
    case batchForgottenEarly
    /// A member counts as a holder before it has stated that it is one.
    case sentCountedAsHeld
    /// A batch is taken whatever the verdict about its signature is.
    case verdictIgnored
    /// The second of two batches with one number is dropped, so that each node keeps the one that came first.
    case forkRefused
    /// Of concurrent values of a register, the one that arrives last counts.
    case lastArrivalWins
    /// A removal from a set also takes additions that its author had not seen (heckj/CRDT: the later one counts).
    case unseenAdditionRemoved
    /// A log keeps its latest 100 entries.
    case logTruncated
    /// Of two images the sets are united, so that removed elements come back.
    case statesUnited
    /// Of two images the one that knows more of an author counts, although they have different sides of a fork.
    case largerSumTaken
    /// A member that lacks more batches than may wait gets them by comparisons alone, a few at a time.
    case orderNeverAskedFor
    /// A member is asked for its state only if a second one claims forgotten batches too.
    case lastHolderDistrusted
    /// Members compare with those that have appeared and with nobody else.
    case onlyPresentAsked
    /// A state is taken without a look at its signatures.
    case stateNotJudged
    /// A batch of a state needs no signature if that of another author names it.
    case onlyHeadsJudged
    /// A state is taken although it lacks a value that nothing has replaced.
    case holesBelieved
    /// A value that was written after the count of those that are shown is dropped as replaced.
    case laterValueDropped
    /// Comparisons pause in most rounds while a state is promised, so that liars keep two honest members apart.
    case comparisonsPausedByLiars

    /// The planted bug, for the whole process.
    public nonisolated(unsafe) static var planted: Mutant?

    public var isPlanted: Bool { unsafe Mutant.planted == self }
}
#endif
