package import MeshCore

/// Drives the values that decide about the members of the Raft group, and completes the requests that wait for them.
package struct MembershipChanges: Sendable {
    /// How long a forced revocation and a stopping node try to remove a voter: enough for an election and a commit.
    private static var timeouts: (forced: Interval, stopping: Interval) { (.seconds(3), .seconds(5)) }

    private var admission: VoterAdmission
    private var removals: RemovalTracker
    private var promotions: PromotionTracker
    private var count: VoterCount
    private var readmission: Readmission
    private var callers: [RequestToken] = []
    /// Whether the node stops even if the group needs it.
    private var stopsAnyway: Bool = false
    /// Scopes the keys in the gossip state, which a restored, a recovered or a neighbouring cluster shares.
    package var clusterID: UInt64 = 0
    /// The linked peers whose logs descend from this cluster's, which the driver updates when ``isCheckDue(at:)``.
    package var peersWithSameLog: [NodeID] = []
    package var peersWithEmptyLog: [NodeID] = []
    /// Those among the peers with an empty log that were members of this group.
    package private(set) var emptiedFormerMembers: [NodeID] = []

    init(initialVoterCount: Int, timeout: Interval, random: Random) {
        readmission = Readmission(timeout: timeout, seed: random.bits(.groupChange, 4))
        admission = VoterAdmission(seed: random.bits(.groupChange, 0))
        removals = RemovalTracker(seed: random.bits(.groupChange, 1))
        promotions = PromotionTracker(seed: random.bits(.groupChange, 2))
        count = VoterCount(initialCount: initialVoterCount, seed: random.bits(.groupChange, 3))
    }

    var nextDeadline: Instant? {
        [admission.nextDeadline, removals.nextDeadline, promotions.nextDeadline, count.nextDeadline]
            .lazy.compactMap { $0 }.min()
    }

    package func isCheckDue(at now: Instant) -> Bool { count.nextCheck <= now }

    // MARK: Requests

    /// Starts to remove a node, and to revoke its key; if `isForced`, even if the node cannot be removed yet.
    mutating func remove(
        _ node: NodeID, revoking key: PublicKey? = nil, isForced: Bool = false, for token: RequestToken,
        at now: Instant, until deadline: Instant
    ) {
        callers.append(token)
        let deadline = isForced ? now + Self.timeouts.forced : deadline
        removals.add(node, id: token, revoking: key, isForced: isForced, at: now, until: deadline)
    }

    /// Starts to remove this node, which stops whether or not that succeeds.
    mutating func tryToLeave(_ ownID: NodeID, at now: Instant) {
        stopsAnyway = true
        remove(ownID, for: 0, at: now, until: now + Self.timeouts.stopping)
    }

    mutating func promote(_ node: NodeID, for token: RequestToken, at now: Instant, until deadline: Instant) {
        callers.append(token)
        promotions.add(node, id: token, at: now, until: deadline)
    }

    /// The write that stores the operator's choice of the number of voters.
    func write(choosing count: Int) -> Gossip.Command { .set(key: key("chosen"), value: Bytes("\(count)")) }

    /// Fails all requests because the node is stopping.
    mutating func failAll(_ effects: inout RequestEffects) {
        for token in exchange(&callers, with: []) { effects.complete(token, .failure(.outcomeUnknown)) }
    }

    // MARK: Events

    /// Records nodes whose keys are revoked, so that they are removed from the group.
    package mutating func note(revoked nodes: [NodeID], at now: Instant) { removals.note(revoked: nodes, at: now) }

    /// Records that a peer is running, if a removal may depend on it.
    package mutating func noteMessage(from peer: NodeID, at now: Instant) {
        if removals.nextDeadline != nil { removals.voterProbe.noteMessage(from: peer, at: now) }
    }

    /// Removes and returns the next probe to send to a voter.
    package mutating func nextProbe() -> (message: MeshNode.Message, to: NodeID)? {
        removals.voterProbe.outgoing.popLast()
    }

    mutating func handle(_ output: Swim.Output, at now: Instant) { admission.handle(output, at: now) }

    mutating func handle(_ output: Raft.Output, at now: Instant) {
        switch output {
        case .rejected(let request, let reason):
            removals.handleRejected(request, reason)
            promotions.handleRejected(request, reason)
        case .configurationChanged:
            removals.noteConfiguration(at: now)
            count.checkSoon()
        case .leaderChanged: count.checkSoon()
        case _: break
        }
    }

    // MARK: Advancing

    /// Requests the changes that are due; it reads the Raft state, which copies it, only then.
    ///
    /// - Returns: The write that stores a new highest number of voters, or notes a former member.
    mutating func advance(
        _ node: borrowing MeshNode, _ running: RunningNodes, at now: Instant, _ effects: inout RequestEffects
    ) -> Gossip.Command? {
        var commands: [Raft.Command] = []
        defer { for command in commands { effects.commands.append(.raft(command)) } }
        let revoked = removals.revoked
        if let due = admission.nextDeadline, due <= now {
            // The members of another cluster that this one trusts must not be added to this group.
            let separate = node.raft?.leader == node.id ? node.separateLogMembers : []
            commands += admission.advance(node.raft?.status, at: now) { revoked.contains($0) || separate.contains($0) }
        }
        if let due = removals.nextDeadline, due <= now {
            commands += removals.advance(node, running, at: now)
            for outcome in exchange(&removals.outcomes, with: []) { finish(outcome, &effects) }
        }
        if let due = promotions.nextDeadline, due <= now, let status = node.raft?.status {
            commands += promotions.advance(status, at: now) { revoked.contains($0) }
            for (token, result) in exchange(&promotions.outcomes, with: []) { answer(token, result, &effects) }
        }
        guard count.nextCheck <= now, let status = node.raft?.status else { return nil }
        let node = copy node
        let record = VoterCount.Record(highest: stored("highest", node), chosen: stored("chosen", node))
        let (promotion, highest) = count.advance(
            status, record, at: now, isRevoked: { revoked.contains($0) },
            isRunning: { running.contains($0, asSeenBy: node) })
        commands += promotion
        emptiedFormerMembers = peersWithEmptyLog.filter { stored("former \($0)", node) != nil }
        #if MUTANTS
        if RuntimeMutant.emptiedOutsiderNotReadmitted.isEnabled { emptiedFormerMembers = [] }
        #endif
        let relatives: [NodeID] = (peersWithSameLog + emptiedFormerMembers).filter { !revoked.contains($0) }
        commands += readmission.advance(status, peers: Array(SortedSet(relatives)), at: now)
        effects.reports.append(.voters(count.shortage))
        guard node.gossip != nil else { return nil }
        if let highest { return .set(key: key("highest"), value: Bytes("\(highest)")) }
        let former: NodeID? = readmission.nextFormerMember(status, revoked: revoked, at: now)
        return former.map { .set(key: key("former \($0)"), value: "1") }
    }

    private func key(_ name: String) -> Bytes { ChunkedGossipValue.key(ofNote: "voters \(clusterID) \(name)") }

    private func stored(_ name: String, _ node: borrowing MeshNode) -> Int? {
        node.gossip?.value(of: key(name)).flatMap { UInt64(digits: $0.slice) }.flatMap { Int(exactly: $0) }
    }

    private mutating func finish(_ outcome: RemovalTracker.Outcome, _ effects: inout RequestEffects) {
        switch (outcome.consequence, outcome.result) {
        case (.nothing, _): break
        case (.revoke(let key), _): effects.reports.append(.revoke(key))
        case (.shutOut(let node), _): effects.reports.append(.shutOut(node))
        case (.ownDeparture, .success): effects.reports.append(.stop(hasLeftGroup: true))
        case (.ownDeparture, .failure): if stopsAnyway { effects.reports.append(.stop(hasLeftGroup: false)) }
        }
        answer(outcome.id, outcome.result, &effects)
    }

    private mutating func answer(
        _ token: RequestToken, _ result: Result<Bool, RequestFailure>, _ effects: inout RequestEffects
    ) {
        callers.removeAll { $0 == token }
        effects.complete(token, result.map { .flag($0) })
    }
}

extension Random.Purpose {
    fileprivate static var groupChange: Random.Purpose { Random.Purpose(0x07a2) }
}
