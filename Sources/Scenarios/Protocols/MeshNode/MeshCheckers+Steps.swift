public import MeshCore
public import Simulator

extension MeshCheckers {
    /// Always inlined, so that the run loop builds only the part of the view that is read.
    @inline(__always)
    public mutating func willStep(_ input: Input<MeshNode>, at node: NodeID, _ simulation: borrowing View) {
        if etcdTrace != nil { willStepRaft(input, at: node, simulation) }
        (isStarting, isWriting) = (false, false)
        switch input {
        case .receive(let message, from: let peer): willReceive(message, from: peer, at: node, simulation.now)
        case .restarted: isStarting = true
        case .command(.gossip): isWriting = true
        case .timer, .command, .persisted: break
        }
    }

    @inline(never)
    private mutating func willReceive(_ message: MeshNode.Message, from peer: NodeID, at node: NodeID, _ now: Instant) {
        switch message {
        case .raft(.appendReply), .raft(.snapshotReply): acknowledgingPeer = peer
        case .broadcast(let message): broadcast.arrives(message, at: now)
        case .plumtree(.payload(let id, _, _, _)): broadcast.countCopy(id, at: now)
        case .plumtree(.envelope(let envelope, _, _)): broadcast.countCopy(envelope.id, at: now)
        case .heartbeat: revivals.receivesHeartbeat(node, from: peer, at: now)
        case .raft, .plumtree, .swim, .gossip, .hyparview: break
        }
    }

    /// Passes the step of a node to the checkers.
    ///
    /// The machine's parts are read one by one to avoid copying the whole machine.
    public mutating func didStep(
        _ effects: borrowing Outbox<Effect<MeshNode>>, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder
    ) {
        let index = simulation.nodeTable.index(of: context.node)
        if etcdTrace != nil { didStepRaft(effects, at: context.node, simulation) }
        if runsRaft, let node = simulation[context.node].raft?.checkerView {
            observe(node, effects, context, index, simulation, &recorder)
        }
        if runsOtherProtocols { observeOtherProtocols(effects, context, index, simulation, &recorder) }
    }

    private mutating func observeOtherProtocols(
        _ effects: borrowing Outbox<Effect<MeshNode>>, _ context: EventContext, _ index: Int,
        _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        if let hash = simulation[context.node].gossip?.stateHash, hash != views[index].gossipHash {
            stateHashes.remove(views[index].gossipHash)
            stateHashes.add(hash)
            views[index].gossipHash = hash
            recorder.isDirty = true
        }
        effects.forEachInPlace { effect in
            switch effect {
            case .persist(.gossip(let record), _):
                gossip.wrote(record, context)
                guard case .put(let entry) = record else { return }
                follow(entry, storedAt: index, at: context.time)
            case .output(.swim(let output)): handle(output, context, simulation, &recorder)
            case .output(.heartbeat(let output)):
                // With both detectors, SWIM's view is the node's, as on a real node.
                if !runsSwim { recordBelief(output.beliefChange, context, simulation, &recorder) }
            case .output(.broadcast(let output)):
                broadcast.localTime = simulation.localTime(of: context.node)
                broadcast.emitted(output, context)
            case .output(.plumtree(let output)): broadcast.emitted(output, context)
            case .output(.hyparview): broadcast.linksChanged()
            case .send(.swim(let message), to: let peer): sent(message, to: peer, context, simulation)
            case .send(.heartbeat(let message), to: _): sent(message, context, simulation)
            case .send(.gossip(let message), to: _):
                guard gossip.activity != nil else { return }
                let isConverged = stateHashes.isUnanimous
                gossip.activity?.sent(message, isConverged: isConverged, at: context.time)
            case .persist, .output, .send, .setTimer, .cancelTimer: break
            }
        }
        if !spreadingWrites.isEmpty, stateHashes.isUnanimous || spreadingWrites.hasLostNode {
            finishWrites(at: context.time)
        }
    }

    /// Checks an effect that leaves a node.
    public mutating func willRelease(
        _ effect: Effect<MeshNode>, _ context: EventContext, _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        let stable = simulation.stable(of: context.node)
        switch effect {
        case .send(let message, to: let peer): check(message, to: peer, RaftChecker.DiskView(stable.raft), context)
        case .output(let output): check(output, stable.gossip, context, &recorder)
        case .setTimer, .cancelTimer, .persist: break
        }
    }

    @inline(__always)
    public mutating func willSend(
        _ message: MeshNode.Message, to peer: NodeID, _ context: EventContext,
        in simulation: borrowing Simulation<MeshNode>, _ recorder: inout RunRecorder
    ) {
        guard runsRaft else { return }
        check(message, to: peer, RaftChecker.DiskView(simulation.stable(of: context.node).raft), context)
    }

    @inline(__always)
    public mutating func willOutput(
        _ output: MeshNode.Output, _ context: EventContext, in simulation: borrowing Simulation<MeshNode>,
        _ recorder: inout RunRecorder
    ) {
        guard runsOtherProtocols else { return checkStore(output, context) }
        check(output, simulation.stable(of: context.node).gossip, context, &recorder)
    }

    @inline(never)
    private mutating func check(
        _ message: MeshNode.Message, to peer: NodeID, _ disk: RaftChecker.DiskView, _ context: EventContext
    ) {
        switch message {
        case .raft(let message):
            raft.released(message, to: peer, disk, context)
            etcdTrace?.willRelease(message, from: context.node, to: peer, at: context.time)
        case .swim, .heartbeat, .gossip, .broadcast, .hyparview, .plumtree: break
        }
    }

    @inline(never)
    private mutating func check(
        _ output: MeshNode.Output, _ disk: Gossip.Stable, _ context: EventContext, _ recorder: inout RunRecorder
    ) {
        guard case .gossip(.stored(let key, let version)) = output else { return checkStore(output, context) }
        recorder.metrics.writes += 1
        gossip.reported(key, version, disk, context)
    }

    @inline(never)
    private mutating func checkStore(_ output: MeshNode.Output, _ context: EventContext) {
        guard case .applied(let index, let request, let result, let isRepeat) = output else { return }
        raft.clientAcknowledged(index)
        exactlyOnce?.applied(request, at: index, result, isRepeat: isRepeat, context)
    }
}
