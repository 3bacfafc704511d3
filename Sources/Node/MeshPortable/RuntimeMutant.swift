#if MUTANTS
/// A deliberate bug in a node's links, files or care of its data, for mutation testing.
///
/// Mutants exist only under the package trait `Mutants`, where `MESH_BUG` enables one.
/// `scripts/campaigns/node-mutants` checks that the campaign of real nodes detects each.
package enum RuntimeMutant: String, CaseIterable, Sendable {
    // Links.

    /// A node lets data expire by its own clock, however far that is from the others.
    case ownClockDecides
    /// A frame that spans several buffers loses the parts between the first and the last.
    case framePartForgotten
    /// After a partial write to a socket, the remaining bytes are dropped.
    case shortSendForgotten
    /// A failed connection attempt counts as in progress forever.
    case failedDialKept

    // Files.

    /// Records count as durable once they are written, so that responses are sent before the sync.
    case answersBeforeSync
    /// A new segment's content is synced but its folder is not, so that a power failure loses the file.
    case namesNotSynced
    /// A short write to a file counts as complete.
    case shortWriteForgotten
    /// A node whose log was emptied or rolled back votes as if it were intact.
    case lostLogTrusted

    // The faults of commit 544575bd.

    /// Readiness and the count of copies omit the vault.
    case vaultCopiesUncounted
    /// Readiness and the count of copies omit the DHT.
    case dhtCopiesUncounted
    /// Readiness and the count of copies omit the channels.
    case channelCopiesUncounted
    /// A backup omits the DHT and the vault.
    case servicesNotBackedUp
    /// All former members together have the quota of one writer in the DHT.
    case formerWritersShareQuota
    /// A write to the DHT that has missed a version because of a lost disk takes a lower sequence number than that.
    case lostVersionWins
    /// A node leaves before it has learned from its peers what it owns.
    case departureBeforeRefill
    /// A voter of Byzantine consensus is removed without a check of what only it holds.
    case voterRemovalUnchecked
    /// A removed voter of Byzantine consensus goes on acknowledging writes.
    case removedVoterAcknowledges
    /// No learner replaces a voter that is gone, and no node says so.
    case votersNotRestored
    /// A node makes a checkpoint before it knows whether its disk was rolled back.
    case checkpointBeforeComparison
    /// A rollback after an earlier repair counts as noticed too late.
    case repairedLossRecalled
    /// A node ignores the addresses that other members know, so two moved nodes never link.
    case addressHintsIgnored
    /// A node that trusts a key again after a restart forgets its address.
    case addressForgotten
    /// A node whose departure a crash has cut off stays outside its group.
    case outsiderNotReadmitted
    /// The deletion of a shared document has no effect.
    case documentNotDeleted
    /// Arguments that are not UTF-8 are altered.
    case argumentsAltered
    /// A closed channel gains no member once its creator is gone.
    case creatorKeyRefused
    /// Three silent members block a listing of the vault, however large the cluster is.
    case vaultListingBlocked
    /// A snapshot takes one step for each commit, so that large writes outrun it.
    case snapshotFallsBehind
    /// A response does not forbid caching.
    case responsesCacheable
    /// A page of an allowed origin cannot read the headers of Mesh.
    case headersNotExposed
    /// A backup that no majority confirms has only the entries that the node has applied since its start.
    case unconfirmedBackupOmitsLog
    /// A restored channel that was deleted counts as lost once the disk is replaced.
    case deletedChannelStaysListed
    /// A sync on the creator of a closed channel does not seal the members' edits.
    case syncDoesNotSeal

    // Faults of later builds.

    /// A rolled-back author makes a checkpoint without the nodes whose joining it has forgotten.
    case checkpointWithoutNewMembers
    /// A member waits forever for a checkpoint that its author announced and then lost.
    case lostCheckpointAwaited
    /// A removed member whose copy is damaged waits for edits that no member will send it.
    case removedMemberWaits
    /// A removed member whose log has lost the creator's seal warns that its edits may be withdrawn.
    case sealForgotten
    /// A node tells its peers of a first edit that it could not store, and waits for that edit after a restart.
    case failedWriteDeclared
    /// A new node takes it for an empty offer if a peer does not know it yet, and is ready too early.
    case refusalCountsAsOffer
    /// A refill also looks up each value of the DHT, which floods a slow link.
    case dhtRefillPulls
    /// No leader is elected if the last one had begun to demote a voter whose log was lost.
    case demotionBlocksElection
    /// A sync succeeds while some data has no known copy.
    case syncIgnoresDoubt
    /// A node whose departure was cut off stays outside its group if its disk is then emptied.
    case emptiedOutsiderNotReadmitted
    /// Only a leader stores how many voters the group has had, so a power failure after a departure erases that.
    case onlyLeaderStoresVoterCount

    // The faults of commit cc8c436f.

    /// A peer that does not answer counts as having nothing for a node with a new disk.
    case silenceCountsAsOffer
    /// A sync relies on what the peers offered at the node's start.
    case syncUsesOldRefill
    /// A node is ready before it has applied the log of its group.
    case readyBeforeLog
    /// A node with a new disk is ready before it is a voter again, so that the next new disk leaves no majority.
    case readyBeforePromotion
    /// A node is ready, or has synced, before it has fetched a channel that it joins by itself.
    case readyBeforeFirstCopy
    /// The disk of a Byzantine voter counts as replaceable, although the voter cannot start without it.
    case neededDiskApproved
    /// A channel that only one node has opened gets no other copy.
    case channelKeepsOneCopy
    /// A channel that can get no second copy is reported only at the next routine count.
    case singleCopyReportedLate
    /// A restore forgets how many copies a channel had.
    case restoreForgetsCopies
    /// A backup calls itself complete without the closed channels of other nodes.
    case backupOmitsSilently
    /// A node accepts new data until its disk is full.
    case fullDiskAcceptsData
    /// A member whose peers were all replaced acknowledges writes, and reports nothing.
    case strandedMemberSilent
    /// A voter that may have been rolled back votes once its peers have been silent for a while.
    case silenceEndsVotingHold
    /// A node that returns after deletions were forgotten brings the deleted keys back.
    case forgottenDeletionsReturn
    /// A leader that has yet to commit an entry of its term counts its copies, and finds none to miss.
    case newLeaderCountsNothing
    /// A node that is not ready does not name the silent members that it waits for.
    case awaitedMemberUnnamed
    /// A channel that no node has reads as an empty one.
    case unknownChannelReadsEmpty
    /// A node that starts after its peers is ready before they have copied what only it holds.
    case readyWithSoleCopy
    /// A node that has been frozen is ready at once, with the leader and the log of the time before.
    case readyAfterStall
    /// A node that was paused or cut off is ready before its peers have copied what it wrote meanwhile.
    case readyAfterAbsence
    /// A sync that fails does not say that the node has stopped waiting for the members in `--without`.
    case excuseUnannounced

    // Broadcasts.

    /// A reader's buffer holds less than a repair brings, and drops the rest without a word.
    case readerOverflowsSilently

    /// The mutant that is enabled for the whole process.
    package nonisolated(unsafe) static var enabled: RuntimeMutant?

    package var isEnabled: Bool { unsafe RuntimeMutant.enabled == self }
}
#endif
