/// The follower's side of replication.
extension Raft.Node {
    /// Handles entries from the leader (paper, figure 2, AppendEntries).
    mutating func handleAppend(_ message: Raft.Append, from: NodeID, _ outbox: inout Effects) {
        guard observeTerm(with: message.term, leader: from, &outbox) else {
            // The reply tells a leader of an earlier term that it is deposed; without it, a node with a higher term
            // could never rejoin.
            let reply = Raft.AppendReply(term: term, round: message.round, result: .stale)
            return sendReply(reply, to: from, &outbox)
        }
        guard role != .leader else { return ignore(.secondLeader, &outbox) }
        guard message.isWellFormed else { return ignore(.malformed, &outbox) }
        if !isQuiescent || leader != from || !canQuiesce(on: message) { follow(from, round: message.round, &outbox) }
        if message.isAnnouncement { return handleAnnouncement(timeouts: message.read, &outbox) }
        #if MUTANTS
        if Mutant.compactedTakenForConflict.isEnabled && message.prevIndex < log.baseIndex {
            invalidateWrites(after: log.snapshotIndex)
            log.replaceSuffix(from: log.snapshotIndex.next, with: [])
            return persist(.append(from: log.snapshotIndex.next, entries: []), &outbox)
        }
        #endif
        if message.prevIndex >= log.baseIndex, !matchesPreviousEntry(message) {
            return rejectAppend(message, from: from, &outbox)
        }
        #if MUTANTS
        if Mutant.acksBeforeDurable.isEnabled && message.wantsReply {
            let match = message.prevIndex.advanced(by: message.entries.count)
            let reply = Raft.AppendReply(term: term, round: message.round, result: .accepted(match: match))
            outbox.send(.appendReply(reply), to: from)
        }
        #endif
        guard appendMissing(message, &outbox) else { return ignore(.conflictsWithCommitted, &outbox) }
        // However long our log is, only the entries up to the end of this message and the committed ones are known to
        // match.
        let lastMatched = message.prevIndex.advanced(by: message.entries.count)
        if message.wantsReply {
            let match = lastMatched > commitIndex ? lastMatched : commitIndex
            let reply = Raft.AppendReply(
                term: term, round: message.round, read: message.read, result: .accepted(match: match))
            sendReply(reply, to: from, &outbox)
        }
        #if MUTANTS
        if let newCommit = mutatedCommitIndex(by: message) {
            if Mutant.commitAssigned.isEnabled && newCommit < commitIndex { commitIndex = newCommit }
            if newCommit > commitIndex { commit(upTo: newCommit, &outbox) }
            return
        }
        #endif
        let newCommit = message.commit < lastMatched ? message.commit : lastMatched
        if newCommit > commitIndex { commit(upTo: newCommit, &outbox) }
        if canQuiesce(on: message) { quiesceAsFollower(&outbox) }
    }

    /// Whether the log contains the message's previous entry (the consistency check).
    private func matchesPreviousEntry(_ message: Raft.Append) -> Bool {
        #if MUTANTS
        if Mutant.prevTermNotChecked.isEnabled { return message.prevIndex <= log.lastIndex }
        #endif
        return log.term(at: message.prevIndex) == message.prevTerm
    }

    #if MUTANTS
    /// The incorrect commit index that a mutant adopts.
    private func mutatedCommitIndex(by message: Raft.Append) -> Raft.LogIndex? {
        guard Mutant.commitNotCapped.isEnabled || Mutant.commitAssigned.isEnabled else { return nil }
        return message.commit < log.lastIndex ? message.commit : log.lastIndex
    }
    #endif

    /// Rejects an append with etcd's hint: the last index whose term is not above the leader's previous term.
    private mutating func rejectAppend(_ message: Raft.Append, from: NodeID, _ outbox: inout Effects) {
        guard message.prevIndex > commitIndex else { return ignore(.conflictsWithCommitted, &outbox) }
        let end = message.prevIndex < log.lastIndex ? message.prevIndex : log.lastIndex
        let hint = log.lastIndex(upTo: end, termAtMost: message.prevTerm)
        let result = Raft.AppendResult.rejected(
            prevIndex: message.prevIndex, hintIndex: hint, hintTerm: log.term(at: hint) ?? .zero)
        let reply = Raft.AppendReply(term: term, round: message.round, read: message.read, result: result)
        sendReply(reply, to: from, &outbox)
    }

    /// Appends the missing entries, truncating the log only from the first conflict.
    ///
    /// A delayed message must not remove the entries of a later one (paper, section 5.3).
    ///
    /// - Returns: `false` if the message contradicts what is committed.
    /// - Complexity: O(entries in the message and entries removed).
    private mutating func appendMissing(_ message: Raft.Append, _ outbox: inout Effects) -> Bool {
        var known = 0
        #if MUTANTS
        if Mutant.staleAppendTruncates.isEnabled, let first = message.entries.first, first.index > commitIndex {
            invalidateWrites(after: message.prevIndex)
            log.replaceSuffix(from: first.index, with: message.entries)
            adoptConfigurations(from: first.index, message.entries, &outbox)
            persist(.append(from: first.index, entries: message.entries), &outbox)
            return true
        }
        #endif
        while known < message.entries.count {
            let index = message.entries.index(at: known)
            if index > log.baseIndex, log.term(at: index) != message.entries.term(at: known) { break }
            known += 1
        }
        guard known < message.entries.count else { return true }
        let from = message.entries.index(at: known)
        guard from > commitIndex else { return false }
        let missing = known == 0 ? message.entries : Raft.Entries(message.entries[known...])
        #if MUTANTS
        if Mutant.suffixNotTruncated.isEnabled && missing[missing.count - 1].index < log.lastIndex {
            let kept = log.entries(
                from: missing[missing.count - 1].index.next, upTo: log.lastIndex, countLimit: Int.max,
                byteLimit: Int.max)
            invalidateWrites(after: from.previous)
            log.replaceSuffix(from: from, with: Raft.Entries(Array(missing) + Array(kept)))
            persist(.append(from: from, entries: Raft.Entries(Array(missing) + Array(kept))), &outbox)
            return true
        }
        #endif
        if from <= log.lastIndex { invalidateWrites(after: from.previous) }
        log.replaceSuffix(from: from, with: missing)
        adoptConfigurations(from: from, missing, &outbox)
        persist(.append(from: from, entries: missing), &outbox)
        return true
    }
}

extension Raft.Append {
    /// Whether the entries are consecutive, with non-decreasing terms that do not exceed the leader's.
    ///
    /// - Complexity: O(number of entries).
    var isWellFormed: Bool {
        guard prevIndex <= .limit, prevTerm <= term, commit <= .limit else { return false }
        return entries.follow(prevIndex, prevTerm, upTo: term)
    }
}
