import MeshCore

extension Mesh.Problem.Kind {
    /// The node's log has another history than the cluster's, and the node has left Raft until an operator intervenes.
    public static let logDiverged: Self = Self("log-diverged")
    /// A member's log has another history than this node's.
    static let peerLogDiverged: Self = Self("peer-log-diverged")
    /// A node that is not trusted remembers this one with a log that is lost.
    static let formerPeerRefused: Self = Self("former-peer-refused")
}

// What the guard tells the operator.
extension DivergenceGuard {
    /// Makes the node's problems reflect what the guard knows.
    mutating func publish(_ status: Raft.Status, to problems: ProblemRegistry, at now: Instant) {
        publishStranger(status, to: problems, at: now)
        if let peer = history.divergedFrom {
            return problems.raise(
                .logDiverged,
                "this node's log has another history than that of \(peer), after a second founding or a rollback, so "
                    + "the node has stopped serving the store. Writes that it acknowledged since then are not in the "
                    + "cluster, but only in \(history.folder). Stop the node and copy its folder, which \"mesh "
                    + "restore\" can read; then remove \(history.folder) and start the node again")
        }
        let members = Set(status.configuration.members.map(\.id))
        // Clusters that merely trust each other have different histories too, but exchange no Raft messages.
        let diverged = exchange.peers.filter { id, peer in
            (foreign.contains(id) || peer.summary?.isDiverged == true) && peer.link?.phase == .open
                && (members.contains(id) || peer.hasRaftMessage)
        }
        for id in reported where diverged[id] == nil { problems.clear(.peerLogDiverged, subject: "\(id)") }
        reported = Set(diverged.keys)
        for id in reported {
            problems.raise(
                .peerLogDiverged, subject: "\(id)", severity: .warning,
                "the log of \(id) has another history than this node's, so the two do not replicate the store, and "
                    + "each may have acknowledged writes that the other lacks; copy the folders of the side that is "
                    + "to be given up, and start its nodes again without their logs")
        }
    }

    /// Reports a sign of a second founding that cannot be verified, because the members' keys were lost as well.
    private mutating func publishStranger(_ status: Raft.Status, to problems: ProblemRegistry, at now: Instant) {
        if let old = stranger, now >= old.deadline || exchange.peers[old.peer.key.id] != nil {
            stranger = nil
            problems.clear(.formerPeerRefused)
        }
        guard let peer = exchange.refusedPeer.take(), exchange.peers[peer.key.id] == nil, peer.record.mark.term > 0,
            !history.starts.includes(peer.record), history.repairIndex == 0, status.lastIndex > .zero,
            !status.isAmnesiac
        else { return }
        if let old = stranger?.peer, old.key != peer.key, old.hasToken || !peer.hasToken { return }
        stranger = (peer, now + .seconds(30))
        // Anybody can claim to remember this node, so that alone must not make it unhealthy.
        problems.raise(
            .formerPeerRefused, severity: peer.hasToken && isAlone ? .error : .warning,
            "\(peer.key.id) is not trusted, but remembers this node with a log that is lost. If it is a member, this "
                + "node has founded a second cluster, whose writes are only in \(history.folder); to confirm that, "
                + "compare the key with \"mesh keys\" on that node, and run \"mesh keys FOLDER --trust \(peer.key)\"")
    }
}
