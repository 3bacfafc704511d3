import MeshCore

/// Making sure that no edit is lost when the node leaves the channel or its cluster.
extension DurableChannel {
    package var hasEditsToHandOver: Bool {
        condition != .healthy || !heldRequests.isEmpty || hasOnlyCopyOfWithdrawnEdits || situation.hasDataToHandOver
    }

    private func obstacle(given answers: ChannelComparison.Answers) -> ChannelDepartureObstacle {
        hasOnlyCopyOfWithdrawnEdits ? .withdrawnEdits : situation.obstacle(given: answers)
    }

    /// Hands the channel over, and reports to the survey of a departure whether that has succeeded.
    mutating func depart(keepers: SortedSet<NodeID>?, survey: UInt64, at now: ClockReading) {
        guard isSyncing, condition == .healthy, heldRequests.isEmpty, !hasOnlyCopyOfWithdrawnEdits else {
            return report(to: survey, isConfirmed: false, given: SortedMap())
        }
        compare(.handOver, within: context.plan.operationTimeout, for: [.departure(survey: survey)], at: now)
        comparisons[comparisons.count - 1].state.keepers = keepers
    }

    mutating func report(to survey: UInt64, isConfirmed: Bool, given answers: ChannelComparison.Answers) {
        let unconfirmed = isConfirmed ? [] : [UnconfirmedChannel(name: name, obstacle: obstacle(given: answers))]
        context.contribute(to: survey) { $0.unconfirmed += unconfirmed }
    }

    /// Removes the replica once another member has it, and returns whether that takes time.
    mutating func leave(for caller: Platform.Caller?, at now: ClockReading) throws(Failure) -> Bool {
        let needsHandOver = machine.batchCount > 0 || condition != .healthy || !heldRequests.isEmpty
        if standing != .removed, let error { throw error }
        if standing == .removed || needsHandOver, hasOnlyCopyOfWithdrawnEdits, let withdrawalWarning {
            throw .configuration("nothing was removed, because \(withdrawalWarning)")
        }
        guard standing != .removed, needsHandOver else {
            try remove()
            return false
        }
        guard isSyncing else { throw .configuration("channel \(name) is paused; resume it first") }
        guard heldRequests.isEmpty else { throw .configuration("edits of channel \(name) are in progress; try again") }
        isLeaving = true
        compare(.handOver, within: context.plan.operationTimeout, for: [.leave(caller)], at: now)
        return true
    }

    mutating func finishLeaving(
        after handOver: ChannelComparison, _ result: Result<Bool, Failure>, for caller: Platform.Caller?
    ) {
        isLeaving = comparisons.contains { $0.goal == .handOver }
        do throws(Failure) {
            guard try result.get() else { throw Failure.configuration(refusal(after: handOver)) }
            try remove()
            if let caller { context.answer(caller, .flags([true])) }
        } catch {
            if let caller { context.fail(caller, error) }
        }
    }

    private func refusal(after handOver: ChannelComparison) -> String {
        let missing = handOver.successors.filter { handOver.progress[$0]?.answer != .hasBatches }
        if obstacle(given: handOver.progress) == .noMemberLeft {
            return "no other member is left to take channel \(name), so nothing was removed; "
                + "add one with \"mesh channel add --key\", or copy its contents to a new channel and discard it with "
                + "\"mesh channel delete\""
        }
        guard let closed, !missing.isEmpty else {
            return "no other member has confirmed that it has all of channel \(name), so nothing was removed; "
                + "join it on another node first, or discard it with \"mesh channel delete\""
        }
        let reason =
            missing == [closed.creator.id]
            ? "the creator has not confirmed that it has all of the \(closed), and any other member may be removed"
            : "the creator of the \(closed) has left, and not every other member has confirmed that it has all of it"
        return "\(reason), so nothing was removed; connect this node to "
            + "\(Self.list(missing)) and resume the channel there if it is paused, "
            + "run \"mesh remove\" for a node that is gone for good, or discard this copy with \"mesh channel delete\""
    }

    /// Removes the replica, after which the host drops this value.
    mutating func remove() throws(Failure) {
        if hasFiles {
            let left = (storage.membership ?? ChannelMembership(phase: .left, latestOwn: nil)).leaving(
                machine, suspects: condition == .healthy ? [] : peers.linked,
                hasUnsharedSeal: running.unsharedSeal != nil)
            do throws(FileFailure) { try storage.remove(recording: left) } catch { throw .storage(error) }
        }
        (failure, damagedFiles, isRemoved) = (nil, nil, true)
        publishCondition()
        endWarnings()
        failRequests(.left(channel: name))
        emit(.left(name))
    }
}
