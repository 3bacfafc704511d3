import MeshCore

/// Reporting the edits that a change of roles has withdrawn, and bringing them back when their author may write again.
extension DurableChannel {
    /// Which edits the files show as withdrawn, and what to do about it; `nil` if there are none.
    var withdrawalWarning: String? {
        guard let closed, isLoaded, !isRemoved else { return nil }
        // A removed node keeps its copy as it was, and does not learn what the others keep.
        if isRemovedWithUnsealedEdits {
            return "this node was removed from the \(closed) before it saw the creator confirm its latest edits, so "
                + "they may be withdrawn; they return if the creator makes it a writer again, and "
                + "\"mesh channel delete\" discards them"
        }
        let authors = storage.withdrawn.authors
        guard !authors.isEmpty else { return nil }
        let names = authors.map { $0 == machine.id ? "this node" : $0.description }.joined(separator: ", ")
        let outlook =
            if authors.contains(machine.id), storage.withdrawn.kept.isEmpty {
                "this node has lost the only copy of its own"
            } else if authors == [machine.id], machine.role == .writer {
                "they cannot return, because a checkpoint has replaced what they build on"
            } else {
                "they cannot return unless their author still has them, and the creator makes it a writer again "
                    + "before a checkpoint replaces what they build on"
            }
        return "a change of roles has withdrawn edits of \(names) from the \(closed); \(outlook); "
            + "\"mesh channel accept-loss\" continues without them"
    }

    /// Whether this node has edits of its own that a change of roles has withdrawn from the others, or may have.
    package var hasOnlyCopyOfWithdrawnEdits: Bool { !storage.withdrawn.kept.isEmpty || isRemovedWithUnsealedEdits }

    /// Whether this node was removed, and has an edit that no batch of the creator depends on.
    private var isRemovedWithUnsealedEdits: Bool {
        guard isLoaded, machine.hasRemoved(machine.id), !storage.isSealed else { return false }
        if let known = unsealedEdits, known.stateHash == machine.stateHash { return known.exist }
        return WithdrawnEdits.hasUnsealedEdits(in: machine, stored: storage.batches)
    }

    /// Offers the machine this node's withdrawn batches if it is a writer, before an edit can reuse their numbers.
    ///
    /// - Returns: Whether it did, after which there are records to commit.
    mutating func restoreWithdrawnEdits(at now: ClockReading) -> Bool {
        let (withdrawn, roster) = (storage.withdrawn, entry.rosterHash)
        guard !withdrawn.kept.isEmpty, machine.role == .writer,
            exchange(&restorationRoster, with: roster) != roster || phase == .recovering,
            !withdrawn.latest.allSatisfy({ $0.author != machine.id || machine.contains(reference: $0) }),
            withdrawn.canReturn(to: machine)
        else { return false }
        take(.receive(machine.enclosed(.push(withdrawn.kept)), from: machine.id), at: now)
        return true
    }

    /// Notes the withdrawn batches that this node has once recorded as kept, if it no longer has them.
    mutating func checkWithdrawn(_ recorded: [Channel.BatchReference]) throws(FileFailure) {
        let missing = recorded.filter { !machine.contains(reference: $0) }
        try storage.updateWithdrawn { for batch in missing { $0.addLost(batch) } }
    }

    /// Whether the replica may show a withdrawal that is over, or lack the batches that keep edits from one.
    ///
    /// A change of roles travels ahead of the batches, so a node that is behind drops edits which return with those.
    var isBehind: Bool {
        let table = memberships
        return isRefetching || table.hasDoubts(about: name)
            || peers.linked.contains { table.record(of: name, by: $0)?.progress.isReached(by: machine) == false }
    }

    /// Forgets the withdrawn edits that have returned, and reports the others once the node knows its state.
    mutating func reviewWithdrawals(at now: Instant) throws(FileFailure) {
        guard closed != nil else { return }
        if !storage.withdrawn.isEmpty { try storage.updateWithdrawn { [machine] in $0.remove(presentIn: machine) } }
        let isRemoved = machine.hasRemoved(machine.id)
        if isRemoved { unsealedEdits = (machine.stateHash, isRemovedWithUnsealedEdits) }
        try storage.save(isSealed: isRemoved && storage.hasRecords && !isRemovedWithUnsealedEdits)
        let warning = withdrawalWarning
        guard warning != nil, raised[.editsWithdrawn] == nil else {
            withdrawalTime = nil
            return warn(.editsWithdrawn, warning)
        }
        // The peers need time to return this node's records after a start, and to publish their marks after a change.
        withdrawalTime = isBehind ? nil : withdrawalTime ?? now
        if let since = withdrawalTime, now - since >= ChannelPeers.gracePeriod { warn(.editsWithdrawn, warning) }
    }
}
