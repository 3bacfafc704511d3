/// Applies the replicated log to the store.
extension MeshNode {
    /// Applies committed entries, supplies and installs snapshots, and passes every output on.
    mutating func handle(
        _ output: Raft.Output, _ now: Instant, _ outbox: inout Outbox<Effect<MeshNode>>
    ) {
        if case .readReady(let number, let index) = output { return answerRead(number, index, &outbox) }
        if case .readRefused(let number, let reason) = output { return rejectRead(number, reason, &outbox) }
        outbox.output(.raft(output))
        guard keepsStore else { return }
        switch output {
        case .apply(let entries):
            for entry in entries { apply(entry, &outbox) }
            guard raft?.settings.maxUnappliedBytes ?? 0 > 0, let last = entries.last else { return }
            step(Raft.Node.self, .command(.applied(upTo: last.index)), now, &outbox)
        case .snapshotWanted(upTo: let index):
            guard let state = store?.snapshot else { return }
            step(Raft.Node.self, .command(.compact(upTo: index, state: state)), now, &outbox)
        case .installed(index: _, term: _, state: let state):
            // A snapshot in another format comes from a cluster with another application: keep the current store.
            guard let installed = try? KeyValueStore(snapshot: state) else { return }
            store = installed
        case .becameFollower, .becamePreCandidate, .becameCandidate, .becameLeader, .leaderChanged, .proposed,
            .rejected, .committed, .ignored, .transferStarted, .transferred, .transferAbandoned, .quiescent, .readReady,
            .readRefused, .configurationChanged, .leftGroup, .repair:
            break
        }
    }

    private mutating func apply(_ entry: Raft.Entry, _ outbox: inout Outbox<Effect<MeshNode>>) {
        guard case .command(let command) = entry.payload, let answer = store?.apply(command) else { return }
        outbox.output(
            .applied(
                index: entry.index, request: answer.request, result: answer.result, isRepeat: answer.isRepeat))
    }
}
