public import MeshCore
public import Simulator

extension MeshCheckers {
    public mutating func willStep(_ input: Input<MeshNode>, at node: NodeID, _ simulation: borrowing View) {
        if etcdTrace != nil { willStepRaft(input, at: node, simulation) }
        isStarting = false
        switch input {
        case .receive(.raft(.appendReply), from: let peer), .receive(.raft(.snapshotReply), from: let peer):
            acknowledgingPeer = peer
        case .restarted: isStarting = true
        case .receive(.broadcast(let message), from: _): broadcast.arrives(message, at: simulation.now)
        case .receive(.plumtree(.payload(let id, _, _, _)), from: _): broadcast.countCopy(id, at: simulation.now)
        case .receive(.heartbeat, from: let peer): revivals.receivesHeartbeat(node, from: peer, at: simulation.now)
        case .receive, .timer, .command, .persisted: break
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
        if let node = simulation[context.node].raft?.checkerView {
            observe(node, effects, context, index, simulation, &recorder)
        }
        if let hash = simulation[context.node].gossip?.stateHash, hash != views[index].gossipHash {
            stateHashes.remove(views[index].gossipHash)
            stateHashes.add(hash)
            views[index].gossipHash = hash
            recorder.isDirty = true
        }
        effects.forEach { effect in
            switch effect {
            case .persist(.gossip(let record), _): gossip.wrote(record, context)
            case .output(.swim(let output)): handle(output, context, simulation, &recorder)
            case .output(.heartbeat(let output)):
                // With both detectors, SWIM's view is the node's, as on a real node.
                if !runsSwim { recordBelief(output.beliefChange, context, simulation, &recorder) }
            case .output(.broadcast(let output)): broadcast.emitted(output, context)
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
    }

    /// Checks an effect that leaves a node.
    public mutating func willRelease(
        _ effect: Effect<MeshNode>, _ context: EventContext, _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        switch effect {
        case .send(.raft(let message), to: let peer):
            raft.released(
                message, to: peer, RaftChecker.DiskView(simulation.stable(of: context.node).raft), context)
            etcdTrace?.willRelease(message, from: context.node, to: peer, at: context.time)
        case .output(.applied(let index, let request, let result, let isRepeat)):
            raft.clientAcknowledged(index)
            exactlyOnce?.applied(request, at: index, result, isRepeat: isRepeat, context)
        case .output(.gossip(.stored(let key, let version))):
            recorder.metrics.writes += 1
            gossip.reported(key, version, simulation.stable(of: context.node).gossip, context)
        case .send, .output, .setTimer, .cancelTimer, .persist: break
        }
    }
}
