import MeshCore

extension Mesh.Problem.Kind {
    /// The node's log was emptied or rolled back, and the node does not vote until a leader has repaired it.
    public static let logLost: Self = Self("log-lost")
    /// The node's log is empty, and the node waits for the other initial voters to confirm that the cluster is new.
    public static let firstStartUnconfirmed: Self = Self("first-start-unconfirmed")
    /// A rollback was detected too late or affected a majority, so acknowledged writes may be missing.
    ///
    /// The warning lasts until ``ProblemRegistry/acknowledge(_:)`` is called.
    public static let writesMayBeLost: Self = Self("writes-may-be-lost")
    /// Another voter has lost data.
    static let peerLogLost: Self = Self("peer-log-lost")
    /// The only voter does not lead, because its folder may be from before other nodes joined.
    static let awaitingMembers: Self = Self("awaiting-members")
    /// A member was recovered and continues as another cluster, so this node accepts no writes.
    static let memberRecovered: Self = Self("member-recovered")
}

// What the guard tells the operator.
extension AmnesiaGuard {
    /// A sign that the node has lost data.
    enum Evidence: CustomStringConvertible {
        case ownHistory
        case missingStart(NodeID)
        case missingProgress(NodeID, LogMark)
        case runningGroup(leader: NodeID)

        var description: String {
            switch self {
            case .ownHistory: "it is behind the state recorded in the file \"node\" beside it"
            case .missingStart(let peer): "\(peer) has seen a start of this node that its folder does not list"
            case .missingProgress(let peer, let mark):
                "\(peer) has seen this node in term \(mark.term)" + (mark.index > 0 ? " with entry \(mark.index)" : "")
            case .runningGroup(let leader): "it is empty and not marked as new, but \(leader) already leads the cluster"
            }
        }
    }

    /// - Parameter isStuck: Whether the node has waited in vain for a leader.
    func raiseAmnesia(_ evidence: Evidence?, isStuck: Bool) {
        let cause = "this node's log was emptied or rolled back" + (evidence.map { " (\($0))" } ?? "")
        let advice =
            isStuck
            ? ", and there is no leader to repair it; start the other voters. If a majority has permanently lost its "
                + "logs, run \"mesh recover\" on the most up-to-date node, or \"mesh restore\" on a backup"
            : "; it does not vote until a leader has repaired it"
        problems.raise(.logLost, cause + advice)
    }

    /// Tells the operator that waiting is of no use, because all voters are present and a majority has lost data.
    func raiseLostMajority() {
        problems.raise(
            .logLost,
            "this node's log was emptied or rolled back, as are those of a majority, and one is empty, so there is no "
                + "leader to repair it. If a volume is merely missing, put it back; otherwise stop all nodes and run "
                + "\"mesh recover\" on their folders, or \"mesh restore\" on a backup")
    }

    func raiseNoIntactVoter(_ evidence: Evidence?) {
        problems.raise(
            .logLost,
            "this node's log was emptied or rolled back" + (evidence.map { " (\($0))" } ?? "")
                + ", as are those of all voters that it lists, so there is no leader to repair it. Start the nodes "
                + "that have joined since; if that does not help, stop all nodes and run \"mesh recover\" on their "
                + "folders")
    }

    func raiseDifferentVoters() {
        problems.raise(
            .logLost,
            "this node's log was emptied or rolled back, and there is no leader to repair it; all voters that it lists "
                + "are running, but too few are intact, and their logs list different voters. Start the nodes that "
                + "have joined since; if that does not help, stop all nodes and run \"mesh recover\" on their folders")
    }

    func raiseWaitForLeader() {
        problems.raise(
            .firstStartUnconfirmed,
            "this node's log is empty and not marked as new, so it waits for a leader to repair it; start the other "
                + "nodes, and if it refuses them, trust one with \"mesh keys --trust\". If this node was the only "
                + "voter, put its log back, or use \"mesh restore\"")
    }

    func reportWaitForMembers() {
        problems.report(
            .awaitingMembers,
            "this node is the only voter, and its folder was copied or has not been used for a while; it waits a few "
                + "seconds for nodes that may have joined since")
    }

    func raiseForgottenPeer(_ key: PublicKey) {
        problems.raise(
            .awaitingMembers,
            "\(key.id) remembers this node but is not trusted, so this folder may be from before it joined, and the "
                + "node does not serve the store. If it is a member, run \"mesh keys FOLDER --trust \(key)\"; "
                + "otherwise use --revoke")
    }

    func raiseUnmetPeers(_ peers: [NodeID]) {
        problems.raise(
            .awaitingMembers,
            "this node's log is a copy that has never met \(peers.map(\.description).joined(separator: ", ")), so it "
                + "may be from before they joined, and the node does not serve the store. Start them, or if they are "
                + "gone for good, run \"mesh keys FOLDER --revoke KEY\" with each key in the file \"trusted\"")
    }

    static func refusal(afterRecoveryOf member: NodeID) -> String {
        "\(member) was recovered with \"mesh recover\" and continues as another cluster, so this node accepts no "
            + "writes; stop it, and keep its folder. To continue with this cluster instead, stop \(member) and run "
            + "\"mesh remove\" for it on an admin"
    }

    /// Tells the operator that a leader may exist, but cannot repair this log.
    func raiseAmnesia(besideOtherHistoryOf peer: NodeID) {
        problems.raise(
            .logLost,
            "this node's log was emptied or rolled back, and has another history than that of \(peer). If that is a "
                + "member, this copy is from before a recovery: stop the node, move its folder \"log\" away, and "
                + "start it again. Otherwise start the other voters, or see \"mesh recover --help\"")
    }

    /// Withdraws the prospect of a repair from a node whose log has turned out to have diverged.
    func raiseUnrepairable() {
        guard problems.current.contains(where: { $0.kind == .logLost }) else { return }
        problems.raise(.logLost, "this node's log was emptied or rolled back, and no leader can repair it")
    }

    func raiseSecondFounding() {
        problems.raise(
            .firstStartUnconfirmed,
            "this node's log is empty and not marked as new, so it waits for a leader instead of founding its cluster "
                + "again; start the other nodes, and if it refuses them, trust one with \"mesh keys --trust\". If "
                + "there are none, use \"mesh restore\", or continue without data: \"mesh recover --accept-loss\"")
    }

    func raiseUnconfirmedStart(waitingFor peers: [NodeID]) {
        let names = peers.map(\.description).joined(separator: ", ")
        problems.raise(
            .firstStartUnconfirmed,
            "this node's log is empty and not marked as new, so it does not vote until a leader has repaired it or "
                + "\(names) confirmed that the cluster is new; start the other nodes, or see \"mesh recover --help\". "
                + "If they were replaced, trust a current member with \"mesh keys --trust\"")
    }

    /// - Parameter isSuspicious: Whether a new node would have been marked as one.
    func reportNewCluster(isSuspicious: Bool) {
        let text = "this node's log is empty, and no other node has one; a new, empty cluster begins"
        guard isSuspicious else { return problems.report(.firstStartUnconfirmed, text) }
        problems.raiseUntilAcknowledged(
            .writesMayBeLost, "\(text). If the cluster has run before, its data is lost; see \"mesh restore\"")
    }

    func raiseMajorityRollback() {
        problems.raiseUntilAcknowledged(
            .writesMayBeLost,
            "a majority of the voters was rolled back, and the cluster continues from the most up-to-date log; "
                + "writes that only the lost data contained are gone")
    }

    func raiseLateDetection() {
        problems.raiseUntilAcknowledged(
            .writesMayBeLost,
            "this node took part in the cluster before a peer revealed that its log had lost data; "
                + "if it helped to elect a leader, acknowledged writes may be lost")
    }

    func reportAmnesia(of peer: NodeID) {
        problems.report(
            .peerLogLost, subject: "\(peer)",
            "the log of \(peer) was emptied or rolled back; it does not vote until a leader has repaired it")
    }
}
