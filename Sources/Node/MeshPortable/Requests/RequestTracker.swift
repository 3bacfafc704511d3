package import MeshCore

/// Translates the application's requests into commands for a `MeshNode`, and the node's outputs into their results.
///
/// Every request completes exactly once. In each iteration, the driver passes in what has arrived, calls
/// ``advance(_:_:at:)``, steps the node with the commands, passes in its outputs and calls ``complete(_:at:)``.
package struct RequestTracker: Sendable {
    /// A request that has a result.
    package enum Operation: Sendable {
        case propose(KeyValueStore.Operation)
        case proposeCommand(Bytes)
        case read(Bytes)
        case set(Bytes, Bytes?, timeToLive: Interval?)
        case get(Bytes)
        case send(Bytes, to: NodeID?, awaitsReceipt: Bool)
        /// Reconciles with one of the given peers, or with all.
        case syncGossip(NodeID?, among: [NodeID])
        case pause
        case remove(NodeID)
        /// Removes a member and revokes its key; if `isForced`, even if the group still needs its vote.
        case revoke(PublicKey, isForced: Bool)
        case promote(NodeID)
        case chooseVoterCount(Int)
        case leave
    }

    /// How long a new link reconciles before it leaves the rest to anti-entropy, which has had several rounds by then.
    private static var catchUpTime: Interval { .seconds(5) }

    package var effects: RequestEffects = RequestEffects()
    /// Why the node accepts no writes; `nil` if it does.
    package var writeRefusal: String?
    /// Why the node accepts no write that its clock would date.
    package var datedWriteRefusal: String?
    package var members: MembershipChanges
    private let configuration: MeshNode.Configuration
    private let timeout: Interval
    private var log: LogRequestTracker
    private var gossip: GossipRequestTracker
    private var syncs: GossipSyncTracker = GossipSyncTracker()
    private var messages: MessageTracker = MessageTracker()
    private var pause: PauseTracker = PauseTracker()
    private var region: RegionTracker = RegionTracker()
    private var stalledValues: StalledValueMonitor = StalledValueMonitor()
    /// The node's current metadata, which it loses in a restart.
    private var metadata: Swim.Metadata?

    /// - Parameter random: Must differ between nodes, and between the processes of one node.
    package init(_ configuration: MeshNode.Configuration, timeout: Interval, random: Random) {
        (self.configuration, self.timeout) = (configuration, timeout)
        log = LogRequestTracker(random: random)
        gossip = GossipRequestTracker(seed: random.bits(.chunkNumber))
        members = MembershipChanges(initialVoterCount: configuration.voters.count, timeout: timeout, random: random)
    }

    /// The time at which the next iteration is due, even without an event.
    package var nextDeadline: Instant? {
        [log.nextDeadline, gossip.nextDeadline, members.nextDeadline, pause.nextDeadline, syncs.nextDeadline]
            .lazy.compactMap { $0 }.min()
    }

    /// The time at which the node was paused, which is where its timers stand; `nil` if it is not paused.
    package var pausedAt: Instant? { pause.pausedAt }
    /// The number of writes that were resent.
    package var retryCount: UInt64 { log.retryCount }
    /// The wall-clock time at which each peer was last seen to have the same gossip state.
    package var lastSyncs: SortedMap<NodeID, Instant> { syncs.lastSyncs }

    private var hasRaft: Bool { configuration.raft != nil }
    private var hasGossip: Bool { configuration.gossip != nil }

    // MARK: Requests

    /// Why the node cannot perform an operation at present, whichever protocol would serve it.
    package func refusal(of operation: Operation) -> RequestFailure? {
        switch operation {
        case .propose, .proposeCommand, .chooseVoterCount:
            pausedAt != nil ? .paused : writeRefusal.map { .refused($0) }
        case .read, .send, .syncGossip, .remove, .promote, .leave: pausedAt != nil ? .paused : nil
        case .set: (writeRefusal ?? datedWriteRefusal).map { .refused($0) }
        case .get, .pause, .revoke: nil
        }
    }

    /// Begins an operation, whose report has this token.
    package mutating func take(
        _ operation: Operation, for token: RequestToken, _ node: borrowing MeshNode, at now: Instant
    ) {
        do throws(RequestFailure) {
            if let refusal = refusal(of: operation) { throw refusal }
            try begin(operation, token, node, now)
        } catch {
            effects.complete(token, .failure(error))
        }
    }

    private mutating func begin(
        _ operation: Operation, _ token: RequestToken, _ node: borrowing MeshNode, _ now: Instant
    ) throws(RequestFailure) {
        let deadline = now + timeout
        switch operation {
        case .propose(let operation):
            guard hasRaft, configuration.keepsStore else { throw .switchedOff("the replicated store") }
            log.add(.write(operation), for: token, at: now, until: deadline, &effects)
        case .proposeCommand(let command):
            guard hasRaft else { throw .switchedOff("the replicated log") }
            log.add(.command(command), for: token, at: now, until: deadline, &effects)
        case .read(let key):
            guard hasRaft else { throw .switchedOff("the replicated log") }
            // Without a store, a read of the empty key is still a barrier for the log.
            guard configuration.keepsStore || key.isEmpty else { throw .switchedOff("the replicated store") }
            log.add(.read(configuration.keepsStore ? key : nil), for: token, at: now, until: deadline, &effects)
        case .set(let key, let value, let timeToLive):
            guard let state = node.gossip else { throw .switchedOff("the gossip state") }
            let command = try gossip.command(setting: key, to: value, for: timeToLive, state)
            gossip.write(command, for: token, &effects)
        case .get(let key):
            guard let state = node.gossip else { throw .switchedOff("the gossip state") }
            gossip.read(key, for: token, state, at: now, until: deadline, &effects)
        case .send(let payload, let receiver, let awaitsReceipt):
            guard configuration.broadcast != nil else { throw .switchedOff("sending messages") }
            effects.commands.append(messages.add(payload, to: receiver, awaitsReceipt: awaitsReceipt, for: token))
        case .syncGossip(let peer, among: let linked):
            if let peer, !linked.contains(peer) { throw .refused("this node is not connected to \(peer)") }
            syncs.add(hasGossip ? peer.map { [$0] } ?? linked : [], for: token, at: now, until: deadline, &effects)
        case .pause: pause.pause(for: token, isLeader: node.raft?.leader == node.id, at: now, &effects)
        case .remove(let member):
            guard hasRaft else { throw .switchedOff("the replicated log") }
            members.remove(member, for: token, at: now, until: deadline)
        case .revoke(let key, let isForced):
            members.remove(key.id, revoking: key, isForced: isForced, for: token, at: now, until: deadline)
        case .promote(let member):
            guard hasRaft else { throw .switchedOff("the replicated log") }
            members.promote(member, for: token, at: now, until: deadline)
        case .chooseVoterCount(let count):
            guard hasRaft, hasGossip else { throw .switchedOff("the replicated log or the gossip state") }
            // A node learns the id of its cluster from the leader.
            guard node.raft?.leader != nil else { throw .rejected(.noLeader) }
            gossip.write(members.write(choosing: count), for: token, &effects)
        case .leave where hasRaft: members.remove(node.id, for: token, at: now, until: deadline)
        case .leave:
            effects.reports.append(.stop(hasLeftGroup: false))
            effects.complete(token, .success(.flag(false)))
        }
    }

    /// Stops the node, and with `leavesGroup` first leaves the Raft group if the quorum allows.
    package mutating func stop(leavesGroup: Bool, at now: Instant) {
        guard leavesGroup, hasRaft else { return effects.reports.append(.stop(hasLeftGroup: false)) }
        members.tryToLeave(configuration.id, at: now)
    }

    /// Passes on a command whose result is an event.
    package mutating func perform(_ command: MeshNode.Command) {
        if case .swim(.describe(let metadata)) = command {
            self.metadata = metadata
            effects.commands += region.setOwnRegion(metadata.region)
        }
        effects.commands.append(command)
    }

    /// Makes a write to the gossip state for which nobody waits.
    package mutating func write(_ command: Gossip.Command) { gossip.write(command, for: 0, &effects) }

    /// Reports the changes of a key, or of all keys with a prefix if the pattern ends in `*`.
    package mutating func subscribe(_ pattern: Bytes, for token: RequestToken) {
        gossip.subscribe(pattern, for: token, &effects)
    }

    package mutating func unsubscribe(_ token: RequestToken) { gossip.unsubscribe(token, &effects) }

    /// Begins a requested pause if it is due, and returns whether it did.
    package mutating func beginPauseIfDue(at now: Instant) -> Bool {
        guard pause.beginIfDue(at: now, &effects) else { return false }
        messages.abandonReceipts(&effects)
        return true
    }

    /// Ends the pause or withdraws the request for it, and returns whether the node was paused.
    package mutating func resume() -> Bool { pause.resume(&effects) }

    // MARK: Iterations

    /// Sends new requests, and retries or fails those that are due.
    package mutating func advance(_ node: borrowing MeshNode, _ running: RunningNodes, at now: Instant) {
        if let command = members.advance(node, running, at: now, &effects) { write(command) }
        stalledValues.advance(node, at: now, &effects)
        log.advance(at: now, &effects)
        syncs.advance(node, at: now, &effects)
    }

    /// Completes the requests whose results are in the node's state, once all of that is durable.
    package mutating func complete(_ node: borrowing MeshNode, at now: Instant) {
        log.completeCommands(node, &effects)
        gossip.complete(node, at: now, &effects)
    }

    /// Restores what the node has lost in a restart within the process, and resends the requests in flight.
    package mutating func noteRestart(at now: Instant) {
        messages.abandonReceipts(&effects)
        if let metadata { effects.commands.append(.swim(.describe(metadata))) }
        gossip.resubscribe(&effects)
        log.retry(at: now, mayBeLost: true, &effects)
    }

    /// Fails every request because the node is stopping.
    package mutating func failAll() {
        log.failAll(&effects)
        gossip.failAll(&effects)
        syncs.failAll(&effects)
        messages.failAll(&effects)
        pause.answer(.failure(.stopped), &effects)
        members.failAll(&effects)
    }

    // MARK: Events

    /// Greets a peer that has a new link.
    ///
    /// - Parameter catchesUp: Whether to reconcile the gossip state without waiting for anti-entropy.
    package mutating func noteLink(with peer: NodeID, catchesUp: Bool, _ node: borrowing MeshNode, at now: Instant) {
        // Two meshes merge when their nodes trust each other, and a member that was given up returns.
        if let swim = node.swim, !swim.hasLeft, swim.status(of: peer) ?? .dead == .dead {
            effects.commands.append(.swim(.join([peer])))
        }
        if hasGossip, catchesUp { syncs.begin(with: peer, at: now, until: now + Self.catchUpTime) }
    }

    package mutating func noteLostLink(with peer: NodeID) { syncs.abandon(peer, &effects) }

    /// Notes a message that the node is about to process.
    package mutating func note(
        _ message: Gossip.Message, from peer: NodeID, _ node: borrowing MeshNode, at now: ClockReading
    ) {
        stalledValues.note(message, at: now.elapsed)
        syncs.note(message, from: peer, node, atWallTime: now.wall, &effects)
    }

    /// Handles an output of the node.
    package mutating func handle(_ output: MeshNode.Output, at now: Instant) {
        switch output {
        case .applied(_, let request, let result, _): log.handleApplied(request, result, &effects)
        case .read(let id, _, let value, _): log.finish(id, .success(.value(value)), &effects)
        case .readRefused(let id, let reason): log.handleRejected(id, reason, &effects)
        case .raft(let output): handle(output, at: now)
        case .gossip(let output): gossip.handle(output, &effects)
        case .swim(let output):
            members.handle(output, at: now)
            effects.commands += region.handle(output)
        case .broadcast(let output): messages.handle(output, &effects)
        case .heartbeat, .hyparview, .plumtree: break
        }
    }

    private mutating func handle(_ output: Raft.Output, at now: Instant) {
        members.handle(output, at: now)
        switch output {
        case .rejected(let id, let reason), .readRefused(let id, let reason): log.handleRejected(id, reason, &effects)
        case .proposed(let id, let index, let term): log.handleProposed(id, index, term)
        case .readReady(let id, _): log.finish(id, .success(.value(nil)), &effects)
        // The previous leader may have lost the requests.
        case .leaderChanged(.some, _): log.retry(at: now, mayBeLost: true, &effects)
        case .transferred, .transferAbandoned: pause.noteTransferEnded()
        case _: break
        }
    }
}

extension Random.Purpose {
    fileprivate static var chunkNumber: Random.Purpose { Random.Purpose(0x07a1) }
}
