/// Making checkpoints, on the one member that the settings name.
extension Channel.Node {
    var isCheckpointAuthor: Bool { settings.checkpointAuthor == id && members.position(of: id).isPresent }

    /// Whether a responsive member runs the released protocol, and could therefore not sync after a checkpoint.
    private func hasReleasedMember(at now: Instant) -> Bool {
        responsiveMembers(at: now).contains { acknowledgementTracker.members[$0]?.purpose == .released }
    }

    /// Whether a newer checkpoint is about to be installed.
    var isCheckpointInProgress: Bool { checkpoints.next.map { $0.stage != .conflicting } ?? false }

    /// Returns the time for a local batch, which tells a checkpoint whether the previous one is from before a restart.
    @inline(__always)
    func batchTime(at now: Instant) -> Channel.Stamp {
        let stamp = Channel.Stamp(wall: now)
        guard settings.checkpointAuthor != nil, let previous = replica.graph.latest(of: id) else { return stamp }
        #if MUTANTS
        if Mutant.restartNotMarked.isEnabled { return stamp }
        #endif
        return replica.graph.vertices[previous].hash == checkpoints.lastOwnBatch ? stamp : stamp.next
    }

    /// Whether a new batch must refer to conflicting operations by tags, which the released protocol cannot decode.
    func tagsReferences(at now: Instant) -> Bool {
        #if MUTANTS
        if Mutant.forksAlwaysRanked.isEnabled { return false }
        #endif
        return settings.checkpointAuthor != nil && replica.graph.hasForks && !hasReleasedMember(at: now)
    }

    mutating func handleCheckpointRequest(id requestID: UInt64, at now: Instant, into outbox: inout Effects) {
        guard isCheckpointAuthor else { return outbox.output(.refused(id: requestID, .notCheckpointAuthor)) }
        guard !hasReleasedMember(at: now) else { return outbox.output(.refused(id: requestID, .olderMember)) }
        guard checkpoints.requests.count < settings.maxWaiting else {
            return outbox.output(.refused(id: requestID, .crowded))
        }
        checkpoints.requests.append(requestID)
        if !isCheckpointInProgress { makeCheckpoint(at: now, into: &outbox) }
    }

    /// Makes a checkpoint if one was requested, or if the history has become larger than the last one or too old.
    mutating func makeCheckpointIfDue(at now: Instant, into outbox: inout Effects) {
        guard isCheckpointAuthor, !isCheckpointInProgress, !isRecovering else { return }
        guard checkpoints.requests.isEmpty else { return makeCheckpoint(at: now, into: &outbox) }
        if batchCount > checkpoints.baseCount || canForgetMore(at: now) {
            checkpoints.age = checkpoints.age + settings.interval
        }
        let history = compaction.uncompactedBytes + compaction.snapshot.byteCount
        let isLarge = history > max(settings.compactionThreshold, checkpoints.installed?.byteCount ?? 0)
        let isDue =
            checkpoints.age >= settings.compactionDelay || isLarge && batchCount > checkpoints.baseCount
            || checkpoints.installed.map { $0.header.author != id } ?? false
        // An author without a checkpoint may have lost its disk, and must first learn whether the others have one.
        guard isDue, settings.compactionThreshold > 0, checkpoints.installed != nil || checkpoints.hasMetPeer,
            !hasReleasedMember(at: now)
        else { return }
        makeCheckpoint(at: now, into: &outbox)
    }

    /// The batches that the responsive members have stored, so that their later batches do not depend on earlier ones.
    private func checkpointFloor(at now: Instant) -> Channel.BranchVersionVector {
        acknowledgementTracker.frontier(heldBy: responsiveMembers(at: now).filter { $0 != id }, replica.graph)
    }

    /// Whether the checkpoint kept many batches for members that have since stored them or timed out.
    private func canForgetMore(at now: Instant) -> Bool {
        let graph = replica.graph
        let recent = graph.branches.reduce(0) { count, branch in
            count + branch.vertices.count
                - branch.vertices.lowerBound { graph.forgotten.floor.contains(graph.vertices[Int($0)]) }
        }
        return recent >= Self.longGap
            && checkpointFloor(at: now).covers(Channel.BranchVersionVector(everythingIn: graph))
    }

    private mutating func makeCheckpoint(at now: Instant, into outbox: inout Effects) {
        checkpoints.servedCount = checkpoints.requests.count
        sign(replica, floor: checkpointFloor(at: now), into: &outbox)
    }

    /// Requests the signature for a checkpoint of a replica; this node then installs it like any other member.
    mutating func sign(_ state: Channel.Replica, floor: Channel.BranchVersionVector, into outbox: inout Effects) {
        let number = max(checkpoints.installed?.header.number ?? 0, checkpoints.next?.checkpoint.header.number ?? 0)
        let checkpoint = Channel.Checkpoint(
            of: state, floor: floor, author: id, number: number + 1, partSize: settings.bodyLimit - 64)
        checkpoints.next = (checkpoint, .signing)
        outbox.output(.sign(checkpoint.header.hash))
    }

    /// Fetches the batches of a member that cannot install the current checkpoint without losing them.
    mutating func handleExcluded(
        from hash: Channel.BatchHash, by peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard let header = checkpoints.installed?.header, isCheckpointAuthor, admits(peer) else { return }
        guard hash == header.hash else { return outbox.send(.checkpoint(header), to: peer) }
        guard reconciler.round >= checkpoints.nextInclusionRound else { return }
        checkpoints.excluded.insertInOrder(peer)
        requestSnapshot(.none, from: peer, at: now, into: &outbox)
    }

    /// Makes a checkpoint that also contains the batches of a verified snapshot.
    ///
    /// - Returns: Whether the snapshot was valid.
    mutating func include(_ snapshot: Channel.UnverifiedSnapshot, into outbox: inout Effects) -> Bool {
        // The member asks again.
        guard !isCheckpointInProgress else { return true }
        var state = replica
        let history = endorsed(among: snapshot.batches)
        let added = state.attach(history)
        guard !added.isEmpty else { return true }
        if state.exposesElidedValue(of: added) {
            // An equivocating author may have replaced the value, in a batch with the number and time of a forgotten
            // one. That batch only serves as proof: if it was forgotten after all, it must not take effect twice.
            var proof = replica
            _ = proof.attach(history, includingDependents: true)
            guard !proof.exposesElidedValue(of: added) else { return false }
            state.removeElidedValues(of: added)
        }
        checkpoints.nextInclusionRound = reconciler.round + 2
        // Nothing more is forgotten, so that the batches which the member writes meanwhile can be applied.
        sign(state, floor: Channel.BranchVersionVector(), into: &outbox)
        return true
    }
}
