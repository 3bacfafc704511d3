extension Raft.Node {
    /// Advances the commit index, which never decreases, and emits the entries that can be applied.
    ///
    /// - Complexity: O(entries newly committed).
    mutating func commit(upTo index: Raft.LogIndex, _ outbox: inout Effects) {
        invariant(index > commitIndex && index <= log.lastIndex, "the commit index grows within the log")
        let before = commitIndex
        commitIndex = index
        outbox.output(.committed(upTo: index))
        if slowTerms > 0 { noteCommit(of: index) }
        if role == .leader { releaseUncommittedBytes(after: before) }
        if receiver?.isCovered(by: index) ?? false { receiver = nil }
        if lacksState { skipCommitted(&outbox) } else { emitCommitted(&outbox) }
        answerAppliedReads(&outbox)
        beginReadRound(&outbox)
        if configurationIndex > before { noteConfigurationCommit(after: before, &outbox) }
        requestSnapshotIfDue(&outbox)
    }

    /// Subtracts committed entries from the leader's uncommitted bytes; entries of earlier terms were never counted.
    private mutating func releaseUncommittedBytes(after before: Raft.LogIndex) {
        let first = before.next > termStartIndex ? before.next : termStartIndex
        uncommittedBytes -= log.byteCount(from: first, upTo: commitIndex)
    }

    /// Emits committed entries until the application's backlog reaches its limit.
    private mutating func emitCommitted(_ outbox: inout Effects) {
        while appliedIndex < commitIndex, applyQueue.hasRoom(settings.maxUnappliedBytes) { emitNextBatch(&outbox) }
    }

    /// Emits the next committed entries, as many as one output may carry.
    private mutating func emitNextBatch(_ outbox: inout Effects) {
        let batch = log.entries(
            from: appliedIndex.next, upTo: commitIndex, countLimit: settings.maxEntriesPerApply,
            byteLimit: settings.maxBytesPerApply)
        invariant(!batch.isEmpty, "what is committed and not applied is in the log")
        appliedIndex = batch.index(at: batch.count - 1)
        applyQueue.add(batch, isConfirmed: settings.maxUnappliedBytes == 0)
        outbox.output(.apply(batch))
    }

    /// The last index that the application is known to have applied.
    var confirmedIndex: Raft.LogIndex { settings.maxUnappliedBytes == 0 ? appliedIndex : applyQueue.confirmed }

    mutating func handleApplied(upTo index: Raft.LogIndex, _ outbox: inout Effects) {
        guard settings.maxUnappliedBytes > 0, index > applyQueue.confirmed, index <= appliedIndex else {
            return ignore(.badConfirmation, &outbox)
        }
        applyQueue.confirm(upTo: index)
        emitCommitted(&outbox)
        answerAppliedReads(&outbox)
        requestSnapshotIfDue(&outbox)
    }

    /// Continues after a snapshot, which replaces all entries up to `index`.
    mutating func noteInstalled(_ index: Raft.LogIndex) {
        appliedIndex = index
        applyQueue = Raft.ApplyQueue(confirmed: index)
    }

    /// The distance between a real node's snapshots, above which one costs more to write than the log before it.
    private static var largeSnapshotBytes: Int { 64 << 20 }

    /// Requests a snapshot when enough has been emitted since the last request, whether or not that one was answered.
    private mutating func requestSnapshotIfDue(_ outbox: inout Effects) {
        guard settings.snapshotAfter > 0 || settings.snapshotAfterBytes > 0, appliedIndex > snapshotRequestIndex else {
            return
        }
        let distance = appliedIndex.distance(from: snapshotRequestIndex)
        let isLong = settings.snapshotAfter > 0 && distance >= settings.snapshotAfter
        // At fixed distances, the cost of snapshots for each write would grow with the state.
        let leastBytes: Int = snapshotState.count > Self.largeSnapshotBytes ? snapshotState.count : 0
        let isLarge =
            settings.snapshotAfterBytes > 0 && applyQueue.byteCount >= max(settings.snapshotAfterBytes, leastBytes)
        guard isLong || isLarge else { return }
        snapshotRequestIndex = appliedIndex
        applyQueue.byteCount = 0
        outbox.output(.snapshotWanted(upTo: appliedIndex))
    }
}
