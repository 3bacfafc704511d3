extension Raft.Node {
    /// Drops the log up to an index, whose state the application supplies.
    mutating func handleCompact(upTo index: Raft.LogIndex, state: Bytes, _ outbox: inout Effects) {
        #if MUTANTS
        if Mutant.compactsBeyondApplied.isEnabled, let lastTerm = log.term(at: log.lastIndex),
            commitIndex < log.lastIndex
        {
            commitIndex = log.lastIndex
            appliedIndex = log.lastIndex
            return takeSnapshot(log.lastIndex, lastTerm, state: state, &outbox)
        }
        #endif
        guard index > log.snapshotIndex, index <= confirmedIndex, let indexTerm = log.term(at: index) else {
            return ignore(.badCompaction, &outbox)
        }
        // A node that restarted from a snapshot without a configuration would be stranded. A node that was added later
        // does not know the initial configuration until it has the entry that added it.
        guard !history.configuration(at: index).isEmpty else { return ignore(.badCompaction, &outbox) }
        guard state.count <= settings.maxSnapshotBytes else { return ignore(.snapshotTooLarge, &outbox) }
        takeSnapshot(index, indexTerm, state: state, &outbox)
    }

    mutating func takeSnapshot(
        _ index: Raft.LogIndex, _ indexTerm: Raft.Term, state: Bytes, _ outbox: inout Effects
    ) {
        log.cover(upTo: index, term: indexTerm)
        history.compact(upTo: index)
        snapshotState = state
        snapshotChecksum = nil
        if snapshotRequestIndex < index { snapshotRequestIndex = index }
        let configuration = history.configuration(at: index)
        persist(.snapshot(index: index, term: indexTerm, configuration: configuration, state: state), &outbox)
        dropCovered(&outbox)
    }

    /// Drops the entries that the snapshot covers, except ``Raft/Settings/trailingEntries``.
    private mutating func dropCovered(_ outbox: inout Effects) {
        let covered = log.snapshotIndex.distance(from: log.baseIndex)
        guard covered > settings.trailingEntries else { return }
        let end = compactionLimit(upTo: log.baseIndex.advanced(by: covered - settings.trailingEntries))
        guard end > log.baseIndex else { return }
        log.drop(upTo: end)
        persist(.compact(upTo: end), &outbox)
    }

    /// The last entry that no peer needs after the snapshot that it is receiving or has just installed.
    ///
    /// Without the entries after its snapshot, the peer would need the next snapshot, and then another, for as long as
    /// clients keep writing. Entries are not retained if they exceed the in-flight byte limit, or, once the snapshot
    /// has arrived, the size of a new snapshot.
    ///
    /// - Complexity: O(peers that were sent a snapshot × batches of the log).
    private mutating func compactionLimit(upTo last: Raft.LogIndex) -> Raft.LogIndex {
        #if MUTANTS
        if Mutant.snapshotsChased.isEnabled { return last }
        #endif
        var end = last
        for sender in senders where sender.index < end && sender.index >= log.baseIndex {
            guard log.byteCount(from: sender.index.next, upTo: last) <= settings.maxInflightBytes else { continue }
            end = sender.index
        }
        for position in peers.indices where role == .leader && peers[position].isCatchingUp {
            let match = peers[position].match
            if match >= last { peers[position].isCatchingUp = false }
            guard peers[position].state != .snapshot, match < end, match >= log.baseIndex else { continue }
            // Each entry counts as at least a byte, so that empty commands are limited too.
            let limit = min(settings.maxInflightBytes, snapshotState.count) - last.distance(from: match)
            if log.byteCount(from: match.next, upTo: last) <= limit { end = match }
        }
        return end
    }

    /// Handles a snapshot chunk from the leader (paper, section 7).
    mutating func handleSnapshot(_ message: Raft.Snapshot, from: NodeID, _ outbox: inout Effects) {
        guard observeTerm(with: message.term, leader: from, &outbox) else {
            let reply = Raft.SnapshotReply(term: term, round: message.round, match: .zero)
            return sendReply(reply, to: from, &outbox)
        }
        guard role != .leader else { return ignore(.secondLeader, &outbox) }
        guard message.isWellFormed else { return ignore(.malformed, &outbox) }
        follow(from, round: message.round, &outbox)
        #if MUTANTS
        if Mutant.oldSnapshotInstalled.isEnabled && message.index < appliedIndex {
            outbox.output(.installed(index: message.index, term: message.indexTerm, state: message.chunk))
        }
        if Mutant.snapshotDropsSuffix.isEnabled && message.index > commitIndex && message.index <= log.lastIndex {
            invalidateWrites(after: message.index.previous)
            log.replaceSuffix(from: message.index, with: [])
            persist(.append(from: message.index, entries: []), &outbox)
        }
        #endif
        if message.index <= commitIndex {
            ignore(.oldSnapshot, &outbox)
        } else if log.term(at: message.index) == message.indexTerm {
            // The log holds everything that the snapshot covers; entries after it may have been acknowledged and stay.
            commit(upTo: message.index, &outbox)
        } else if receiver?.supersedes(message) ?? false {
            return ignore(.oldSnapshot, &outbox)
        } else if message.size > settings.maxSnapshotBytes {
            return ignore(.snapshotTooLarge, &outbox)
        } else {
            assemble(message, &outbox)
        }
        let reply = Raft.SnapshotReply(
            term: term, round: message.round, match: commitIndex, index: message.index,
            received: receiver?.received ?? 0)
        sendReply(reply, to: from, &outbox)
    }

    /// Adds a chunk, and installs the snapshot when it is complete.
    private mutating func assemble(_ message: Raft.Snapshot, _ outbox: inout Effects) {
        if message.offset == 0 && message.chunk.count == message.size {
            receiver = nil
            guard Checksum.crc32c(message.chunk) == message.checksum else {
                return ignore(.snapshotDamaged, &outbox)
            }
            return install(message, state: message.chunk, &outbox)
        }
        if !(receiver?.belongs(message) ?? false) { receiver = Raft.SnapshotReceiver(message) }
        switch receiver?.add(message) {
        case .none, .partial: break
        case .complete(let state):
            receiver = nil
            install(message, state: state, &outbox)
        case .damaged:
            receiver = nil
            ignore(.snapshotDamaged, &outbox)
        }
    }

    /// Replaces state and log.
    ///
    /// Entries after the snapshot contradict it and are removed (hashicorp #697).
    private mutating func install(_ message: Raft.Snapshot, state: Bytes, _ outbox: inout Effects) {
        invalidateWrites(after: commitIndex)
        history = Raft.ConfigurationHistory(message.configuration, at: message.index)
        takeSnapshot(message.index, message.indexTerm, state: state, &outbox)
        if message.configuration != configuration {
            applyLatestConfiguration(&outbox)
        } else {
            configurationIndex = message.index
        }
        commitIndex = message.index
        noteInstalled(message.index)
        hasElidedEntries = message.configuration.duties(of: id).contains(.witness)
        if !lacksState {
            outbox.output(.installed(index: message.index, term: message.indexTerm, state: state))
        }
        outbox.output(.committed(upTo: message.index))
        answerAppliedReads(&outbox)
    }
}

extension Raft.Snapshot {
    var isWellFormed: Bool {
        guard index > .zero, index <= .limit, indexTerm > .zero, indexTerm <= term else { return false }
        guard size >= 0, offset >= 0, offset <= size, chunk.count <= size - offset else { return false }
        guard size <= Raft.Settings.snapshotSizeLimit, size == 0 || chunk.count > 0 else { return false }
        return !configuration.voters.isEmpty && configuration.members.count <= Raft.Settings.memberLimit
    }
}
