import MeshCore

/// Removing deleted data from the files, and reporting what prevents that.
extension DurableChannel {
    struct ErasureState: Sendable {
        /// The earliest time at which the log is rewritten again.
        var rewriteTime: Instant = .zero
        /// The time of the next look at the damaged copies and the checkpoints.
        var reviewTime: Instant = .zero
        /// Why the last attempt to rewrite the log has failed.
        var logFailure: String?
        /// The checkpoint after which changes have been waiting for the next, and when they were first seen.
        var waiting: (checkpoint: UInt64, since: Instant)?
        /// The checkpoint of this node at the last review, if a newer one excluded it then.
        var excludedAt: UInt64?
        /// The latest checkpoint that a peer has offered and whose author the settings do not name.
        var untrusted: (header: Channel.CheckpointHeader, peer: NodeID, time: Instant)?
    }

    /// The minimum time between two rewrites, because a busy channel makes a checkpoint in every round.
    private var erasureInterval: Interval { min(Self.checkInterval, context.plan.compactionDelay) }

    private var hasStaleData: Bool { storage.files?.hasStaleData == true }

    /// Rewrites the log if a compaction has discarded data, and periodically updates the problems.
    mutating func advanceErasure(at now: ClockReading) {
        guard failure == nil else { return }
        if hasStaleData, erasure.rewriteTime <= now.elapsed { try? eraseLog(at: now) }
        guard failure == nil, erasure.reviewTime <= now.elapsed else { return }
        erasure.reviewTime = now.elapsed + erasureInterval
        let limit = now.wall - context.plan.compactionDelay
        var copyFailure: String?
        do throws(FileFailure) {
            if phase == .stored { try storage.files?.eraseDamagedCopies(olderThan: limit) }
        } catch {
            copyFailure = "a damaged copy of channel \(name) may hold deleted data; remove it: \(error)"
        }
        if !hasStaleData { erasure.logFailure = nil }
        let (overdue, rejection) = reviewCheckpoints(at: now)
        warn(.notErased, erasure.logFailure ?? copyFailure ?? overdue)
        report(rejection: rejection)
    }

    /// Raises or clears the problem of a channel that does not sync.
    ///
    /// It makes a node unready if the loss is likely to be there. The other side keeps serving its clients.
    mutating func report(rejection: String?) {
        let isSplitByThisNode = !conflicts.isEmpty && machine.settings.checkpointAuthor == machine.id
        warn(.checkpointRejected, rejection, isError: isSplitByThisNode || hasAcceptedLoss)
    }

    /// Rewrites the log now.
    ///
    /// A failure does not stop the channel: there may be room for edits, but not for a copy.
    mutating func eraseLog(at now: ClockReading) throws(Failure) {
        if let failure { throw .storage(failure.error) }
        let (start, delay) = (context.platform.now.elapsed, context.plan.compactionDelay)
        do throws(FileFailure) {
            try storage.files?.erase()
            // A large channel that compacts earlier than the others is rewritten at about 1 MB per second at most.
            let megabytes = machine.settings.compactionDelay < delay ? machine.snapshotBytes >> 20 : 0
            let pause = max(erasureInterval, min(.seconds(Int64(megabytes)), delay))
            erasure.rewriteTime = context.platform.now.elapsed + pause
        } catch {
            retry(at: now)
            let end = context.platform.now.elapsed
            erasure.rewriteTime = end + max(erasureInterval, (end - start) * 9)
            let text =
                "the files of channel \(name) still hold deleted data, and their replacement is retried "
                + "automatically: \(storage.files?.naming(folderIn: error) ?? error)"
            erasure.logFailure = text
            warn(.notErased, text)
            throw .storage(.explained(text))
        }
    }
}
