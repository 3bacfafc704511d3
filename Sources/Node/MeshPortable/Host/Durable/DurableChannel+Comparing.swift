import MeshCore

/// Comparing the replica with those of peers.
extension DurableChannel {
    /// Who waits for the end of a comparison.
    enum Waiter: Sendable {
        /// The caller of an action that only waits.
        case action(Platform.Caller, wasMember: Bool)
        case sync(Platform.Caller)
        case syncOfAll(survey: UInt64, wasPaused: Bool)
        /// `nil` if the node follows its own record of an earlier leave.
        case leave(Platform.Caller?)
        case departure(survey: UInt64)
    }

    /// A ``ChannelComparison`` in progress.
    struct Comparison: Sendable {
        fileprivate let number: UInt64
        var state: ChannelComparison
        var waiters: [Waiter]

        var goal: ChannelComparison.Goal { state.goal }
    }

    /// How long a reconciliation must have been quiet before another one is requested.
    private static var transferTimeout: Interval { .milliseconds(250) }

    /// Starts a comparison, which is then the last of the ``comparisons``.
    mutating func compare(
        _ goal: ChannelComparison.Goal, within timeout: Interval, for waiters: [Waiter] = [], at now: ClockReading
    ) {
        let (number, ticket) = (context.nextNumber(), context.randomBits())
        let state = ChannelComparison(goal, of: machine, ticket: ticket, at: now.elapsed, timeout: timeout)
        comparisons.append(Comparison(number: number, state: state, waiters: waiters))
    }

    /// Collects the ``observations``, unless that is in progress.
    mutating func observe(at now: ClockReading) {
        if !comparisons.contains(where: { $0.goal == .observe }) {
            compare(.observe, within: Self.checkInterval, at: now)
        }
    }

    /// The answers of the linked peers, which a recovery or a clearance collects.
    var observations: ChannelComparison.Answers {
        comparisons.first { $0.goal == .observe }?.state.progress ?? ChannelComparison.Answers()
    }

    /// Discards all answers after a change of roles, which may have withdrawn the batches that they name.
    mutating func restartComparisons() {
        for index in comparisons.indices {
            let (heads, ticket) = (machine.heads, context.randomBits())
            comparisons[index].state.restart(heads: heads, ticket: ticket)
        }
    }

    /// Whether any node is known to be a member, which reading a name does not make one.
    package var exists: Bool {
        hasFiles || closed != nil || syncProblem != nil
            || memberships.records.all(of: name).contains { $0.value.state != .left }
    }

    /// Why a read may lack edits that other nodes are known to have, and what to do about it.
    ///
    /// The edits of a linked node are on their way, unless a first attempt to fetch them has failed.
    package var readWarning: String? {
        if let syncProblem { return syncProblem }
        guard isSyncing, isLoaded else { return nil }
        let hasFailedToCatchUp = hasTriedToCatchUp && !hasCaughtUp
        let holders: [NodeID] = memberships.records.all(of: name).compactMap { node, record in
            guard record.state == .stored, node != machine.id, !peers.revoked.contains(node) else { return nil }
            return record.progress.remainder(in: machine).heads.isEmpty ? nil : node
        }
        guard !holders.isEmpty, hasFailedToCatchUp || !holders.contains(where: { peers.linked.contains($0) }) else {
            return nil
        }
        let names = Self.list(holders.prefix(5)) + (holders.count > 5 ? ", ..." : "")
        let subject: String = holders.count == 1 ? "that node" : "one of those"
        let remedy: String =
            holders.contains { peers.linked.contains($0) }
            ? "\(subject) is connected, so see \"mesh channel status\" there"
            : "check that \(subject) is running, connected and not paused"
        return "channel \(name) has edits on \(names) that have not reached this node; " + remedy
    }

    static func list(_ nodes: some Sequence<NodeID>) -> String { nodes.map { $0.description }.joined(separator: ", ") }

    mutating func receive(_ probe: ChannelProbe, from peer: NodeID, at now: ClockReading) {
        if isSyncing, probe.roster != nil { run(at: now) { $0.compareRoster(of: probe, from: peer, at: now) } }
        guard probe.kind != .conflict else { return noteRejection(by: peer, at: now) }
        guard probe.kind != .question else { return questions.append((probe, peer)) }
        guard let index = comparisons.firstIndex(where: { $0.state.ticket == probe.ticket }) else { return }
        comparisons[index].state.take(probe, from: peer, under: entry.rosterHash, at: now.elapsed)
    }

    mutating func noteEqualDigest(of peer: NodeID, at now: ClockReading) {
        lastSyncTimes[peer] = now.wall
        forgetRejectedData(of: peer)
        let isEmpty = machine.batchCount == 0
        hasCaughtUp = hasCaughtUp || !isEmpty
        // A digest does not tell whether the peer is leaving, so only peers that ignore probes are compared by it.
        guard peers.links.answersProbes[peer] != true else { return }
        // A peer that keeps records answers probes however slow it is, and only then records what it has taken over.
        let ignoresProbes = peers.links.answersProbes[peer] == false && memberships.record(of: name, by: peer) == nil
        for index in comparisons.indices where comparisons[index].goal != .handOver || ignoresProbes {
            comparisons[index].state.noteEqualDigest(of: peer, isEmpty: isEmpty)
        }
    }

    mutating func answerQuestions() {
        for (question, peer) in exchange(&questions, with: []) {
            // A node that cannot read its roster must not deny the channel to a member.
            let answer = isLoaded ? conditions.answer(question, of: peer, from: machine) : question.answer(.unavailable)
            peers.send(answer, for: question, to: peer)
        }
    }

    mutating func advanceComparisons(at now: ClockReading) {
        guard failure == nil else { return }
        advanceRecovery(at: now)
        advanceClearance(at: now)
        guard !comparisons.isEmpty else { return }
        noteCurrentReleases()
        let audience = closed == nil ? nil : situation.probedPeers
        for index in comparisons.indices {
            var state = comparisons[index].state
            state.audience = audience
            if case .sync = state.goal { state.holders = situation.replicas.filter { $0 != machine.id } }
            if isSyncing { advance(&state, at: now) }
            comparisons[index].state = state
        }
        advanceRecovery(at: now)
        advanceClearance(at: now)
        // The end of one comparison may end the others.
        for number in comparisons.map({ $0.number }) {
            guard let index = comparisons.firstIndex(where: { $0.number == number }) else { continue }
            if comparisons[index].goal == .handOver {
                let (situation, answers) = (situation, comparisons[index].state.progress)
                comparisons[index].state.successors = situation.successors(given: answers)
                comparisons[index].state.holders = situation.replicas.filter { $0 != situation.machine.id }
            }
            guard let isReached = comparisons[index].state.outcome(machine, peers.links, at: now.elapsed) else {
                continue
            }
            if isReached, extendBySeal(index, at: now) { continue }
            finish(comparisons.remove(at: index), .success(isReached))
        }
    }

    /// Keeps a slow peer from passing for a release without probes, which has neither records nor counts of copies.
    private mutating func noteCurrentReleases() {
        for peer in peers.linked where peers.links.answersProbes[peer] != true {
            guard memberships.records.latest.contains(peer) || peers.links.contacted.contains(peer) else { continue }
            peers.links.answersProbes[peer] = true
        }
    }

    /// On the creator, has a sync seal the edits that it has fetched, and wait until the members have that seal too.
    ///
    /// A member that is removed afterwards thus knows that its edits are kept, even if it is offline by then.
    private mutating func extendBySeal(_ index: Int, at now: ClockReading) -> Bool {
        #if MUTANTS
        if RuntimeMutant.syncDoesNotSeal.isEnabled { return false }
        #endif
        let state: ChannelComparison = comparisons[index].state
        guard isCreator, case .sync = state.goal, !state.isExtended, !state.matchedPeers.isEmpty else { return false }
        // A round begins with a seal.
        if machine.heads.contains(where: { $0.author != machine.id }) { take(.timer(.round), maySeal: true, at: now) }
        let (heads, ticket) = (machine.heads, context.randomBits())
        return comparisons[index].state.extend(to: heads, ticket: ticket)
    }

    private mutating func advance(_ comparison: inout ChannelComparison, at now: ClockReading) {
        let before = comparison.matchedPeers
        let questions = comparison.advance(entry.name, entry.machine, &lent[0].peers.links, at: now.elapsed)
        peers.outgoing += questions
        hasCaughtUp = hasCaughtUp || comparison.hasCaughtUp
        for peer in comparison.matchedPeers where !before.contains(peer) {
            lastSyncTimes[peer] = now.wall
            transferTime = nil
        }
        if comparison.isUrgent || comparison.awaitsCheckpoint {
            requestReconciliation(for: comparison, at: now.elapsed)
        }
    }

    /// Reconciles with one peer at a time, because each would send the same missing batches.
    private mutating func requestReconciliation(for comparison: ChannelComparison, at now: Instant) {
        guard transferTime.map({ now - $0 >= Self.transferTimeout }) ?? true else { return }
        // A peer that ignores probes confirms a match by its next digest, which requests would keep postponing.
        let differing = comparison.unmatchedPeers(machine, peers.links, at: now).filter {
            comparison.progress[$0]?.heads != nil
        }
        guard !differing.isEmpty else { return }
        let peer = differing[Random.index(in: differing.count, from: context.randomBits())]
        transferTime = now
        // Only nodes with the same checkpoint can compare their items.
        let isComparable = comparison.progress[peer]?.checkpoint == machine.checkpointNumber
        let request = isComparable ? machine.reconciliationRequest : machine.checkpointOffer
        let envelope = ChannelEnvelope(machine.enclosed(request), of: name, to: peer)
        peers.outgoing.append(envelope)
    }

    /// Answers those who wait for a comparison that is no longer among the ``comparisons``.
    ///
    /// - Parameter result: Whether its goal was reached.
    mutating func finish(_ comparison: Comparison, _ result: Result<Bool, Failure>) {
        let (state, isReached) = (comparison.state, (try? result.get()) == true)
        var error: Failure?
        if case .failure(let cause) = result { error = cause }
        if case .catchUp = state.goal, error == nil { hasTriedToCatchUp = true }
        for waiter in comparison.waiters {
            switch waiter {
            case .action(let caller, let wasMember):
                if case .catchUp = state.goal, let error {
                    context.fail(caller, error)
                } else {
                    context.answer(caller, .flags([wasMember]))
                }
            case .sync, .syncOfAll: finishSync(state, for: waiter, error: self.error ?? error)
            case .leave(let caller): finishLeaving(after: state, result, for: caller)
            case .departure(let survey): report(to: survey, isConfirmed: isReached, given: state.progress)
            }
        }
    }

    // MARK: - Polling and syncing

    /// Updates what this node knows about the progress of the online members, and returns whether that takes time.
    ///
    /// A peer answers a probe after the earlier messages, so the probes tell when the answers to the poll have arrived.
    mutating func poll(for waiter: Waiter, at now: ClockReading) -> Bool {
        guard isSyncing, isLoaded else { return false }
        let current = machine.syncStateInput(of: nil).state.members.filter { $0.pendingCount == 0 }.map { $0.node }
        let asked = machine.onlineMembers.map { $0.node }.filter { peers.linked.contains($0) && !current.contains($0) }
        guard !asked.isEmpty else { return false }
        take(.command(.poll), at: now)
        compare(.answers(asked), within: ChannelPeers.gracePeriod / 2, for: [waiter], at: now)
        return true
    }

    /// Syncs with one peer or with all.
    mutating func sync(with peer: NodeID?, for waiter: Waiter, at now: ClockReading) {
        checkFiles(at: now)
        guard isSyncing else {
            return finishSync(nil, for: waiter, error: error ?? Failure.configuration("channel \(name) is paused"))
        }
        compare(.sync(peer), within: context.plan.operationTimeout, for: [waiter], at: now)
    }

    private mutating func finishSync(_ comparison: ChannelComparison?, for waiter: Waiter, error: Failure?) {
        var (matched, unmatched) = ([NodeID](), [NodeID]())
        if let comparison, error == nil {
            peers.needsProgressPublished = true
            for (peer, known) in comparison.progress {
                if known.answer == .absent { forgetRejectedData(of: peer) }
                if known.isMatched { running.rejectedSnapshots[peer] = nil }
            }
            matched = comparison.matchedPeers
            unmatched = comparison.unmatchedPeers(machine, peers.links, at: context.platform.now.elapsed)
        }
        let rejection = error == nil ? syncProblem : nil
        if case .sync(let caller) = waiter {
            if let error { return context.fail(caller, error) }
            if let rejection { return context.fail(caller, .configuration(rejection)) }
            return unmatched.isEmpty ? context.answer(caller, .peers(matched)) : context.fail(caller, .outcomeUnknown)
        }
        guard case .syncOfAll(let survey, let wasPaused) = waiter else { return }
        let damage = unreportedDamage.take()
        var problems: [String?] = [problem ?? damage, rejection]
        if problem == nil, !wasPaused, !isRemoved { problems.append(error?.description) }
        if !unmatched.isEmpty {
            problems.append(
                "channel \(name) has not matched \(Self.list(unmatched)) in time; a member that has paused the "
                    + "channel or cannot read it never matches, so see \"mesh channel status\" there")
        }
        context.contribute(to: survey) { survey in
            survey.summary?.problems += problems.compactMap { $0 }
            survey.summary?.matchedCount += matched.isEmpty ? 0 : 1
            for peer in matched { survey.summary?.peers.insert(peer) }
        }
    }
}
