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
    /// A voter does not vote, because its folder is a copy and other voters have not answered.
    static let awaitingVoters: Self = Self("awaiting-voters")
    /// A member was recovered and continues as another cluster, so this node accepts no writes.
    package static let memberRecovered: Self = Self("member-recovered")
    /// The node's log has another history than the cluster's, and the node has left Raft until an operator intervenes.
    public static let logDiverged: Self = Self("log-diverged")
    /// A member's log has another history than this node's.
    package static let peerLogDiverged: Self = Self("peer-log-diverged")
    /// A node that is not trusted remembers this one with a log that is lost.
    static let formerPeerRefused: Self = Self("former-peer-refused")
}

// What the guard tells the operator.
extension AmnesiaHost {
    func publish(_ notice: AmnesiaGuard.Notice) {
        let text = text(of: notice)
        switch notice {
        case .logLost:
            problems.raise(.logLost, text)
            // A disk that fails here fails the log's next write too, and the next start notices the loss again.
            try? RefillMarker(in: folder).create()
        case .unrepairable:
            if problems.current.contains(where: { $0.kind == .logLost }) { problems.raise(.logLost, text) }
        case .repaired: problems.clear(.logLost)
        case .peerLogLost(let peer): problems.report(.peerLogLost, subject: "\(peer)", text)
        case .awaitsLeader, .refusesSecondFounding, .awaitsConfirmation: problems.raise(.firstStartUnconfirmed, text)
        case .firstStartSettled: problems.clear(.firstStartUnconfirmed)
        case .awaitsMembers: problems.report(.awaitingMembers, text)
        case .forgottenPeer, .unmetPeers: problems.raise(.awaitingMembers, text)
        case .awaitsVoters: problems.raise(.awaitingVoters, text)
        case .votersSettled: problems.clear(.awaitingVoters)
        case .membersSettled: problems.clear(.awaitingMembers)
        case .newCluster, .lateDetection, .majorityRolledBack: problems.raiseUntilAcknowledged(.writesMayBeLost, text)
        case .memberRecovered(nil): problems.clear(.memberRecovered)
        case .memberRecovered: problems.raise(.memberRecovered, text)
        case .diverged: problems.raise(.logDiverged, text)
        case .peerDiverged(let peer): problems.raise(.peerLogDiverged, subject: "\(peer)", severity: .warning, text)
        case .peerConverged(let peer): problems.clear(.peerLogDiverged, subject: "\(peer)")
        case .stranger(_, let isGrave): problems.raise(.formerPeerRefused, severity: isGrave ? .error : .warning, text)
        case .strangerGone: problems.clear(.formerPeerRefused)
        }
    }

    private func text(of notice: AmnesiaGuard.Notice) -> String {
        func list(_ peers: [NodeID]) -> String { peers.map(\.description).joined(separator: ", ") }
        return switch notice {
        case .repaired, .firstStartSettled, .membersSettled, .votersSettled, .peerConverged, .strangerGone: ""
        case .logLost(let evidence, let impasse): Self.text(of: evidence, impasse)
        case .unrepairable: "this node's log was emptied or rolled back, and no leader can repair it"
        case .peerLogLost(let peer):
            "the log of \(peer) was emptied or rolled back; it does not vote until a leader has repaired it"
        case .awaitsLeader:
            "this node's log is empty and not marked as new, so it waits for a leader to repair it; start the other "
                + "nodes, and if it refuses them, trust one with \"mesh keys --trust\". If this node was the only "
                + "voter, put its log back, or use \"mesh restore\""
        case .refusesSecondFounding:
            "this node's log is empty and not marked as new, so it waits for a leader instead of founding its cluster "
                + "again; start the other nodes, and if it refuses them, trust one with \"mesh keys --trust\". If "
                + "there are none, use \"mesh restore\", or continue without data: \"mesh recover --accept-loss\""
        case .awaitsConfirmation(let peers):
            "this node's log is empty and not marked as new, so it does not vote until a leader has repaired it or "
                + "\(list(peers)) confirmed that the cluster is new; start the other nodes, or see "
                + "\"mesh recover --help\". If they were replaced, trust a current member with \"mesh keys --trust\""
        case .newCluster:
            "this node's log is empty, and no other node has one; a new, empty cluster begins. If the cluster has "
                + "run before, its data is lost; see \"mesh restore\""
        case .awaitsMembers:
            "this node is the only voter, and its folder was copied or has not been used for a while; it waits a few "
                + "seconds for nodes that may have joined since"
        case .forgottenPeer(let key):
            "\(key.id) remembers this node but is not trusted, so this folder may be from before it joined, and the "
                + "node does not serve the store. If it is a member, run \"mesh keys FOLDER --trust \(key)\"; "
                + "otherwise use --revoke"
        case .unmetPeers(let peers):
            "this node's log is a copy that has never met \(list(peers)), so it "
                + "may be from before they joined, and the node does not serve the store. Start them, or if they are "
                + "gone for good, run \"mesh keys FOLDER --revoke KEY\" with each key in the file \"trusted\""
        case .awaitsVoters(let peers):
            "this node's log is a copy and may lack acknowledged writes, so it waits for \(list(peers)) before it "
                + "votes. Start them; if they are gone for good, or the copy is the latest, run \"mesh sync FOLDER "
                + "--without NODE\" for each"
        case .lateDetection:
            "this node took part in the cluster before a peer revealed that its log had lost data; "
                + "if it helped to elect a leader, acknowledged writes may be lost"
        case .majorityRolledBack:
            "a majority of the voters was rolled back, and the cluster continues from the most up-to-date log; "
                + "writes that only the lost data contained are gone"
        case .memberRecovered(let member): member.map { Self.refusal(afterRecoveryOf: $0) } ?? ""
        case .diverged(let peer):
            "this node's log has another history than that of \(peer), after a second founding or a rollback, so "
                + "the node has stopped serving the store. Acknowledged writes that the cluster lacks may be only in "
                + "\(folder), which is kept. Stop the node, and run \"mesh restore FOLDER NEW\" for a separate cluster "
                + "from which to read them; then move \(folder) away, and start the node again"
        case .peerDiverged(let peer):
            "the log of \(peer) has another history than this node's, so the two do not replicate the store, and "
                + "each may have acknowledged writes that the other lacks; copy the folders of the side that is "
                + "to be given up, and start its nodes again without their logs"
        case .stranger(let key, _):
            "\(key.id) is not trusted, but remembers this node with a log that is lost. If it is a member, this "
                + "node has founded a second cluster, whose writes are only in \(folder); to confirm that, "
                + "compare the key with \"mesh keys\" on that node, and run \"mesh keys FOLDER --trust \(key)\""
        }
    }

    private static func text(of evidence: AmnesiaGuard.Evidence?, _ impasse: AmnesiaGuard.Impasse?) -> String {
        let loss = "this node's log was emptied or rolled back"
        let cause = loss + (evidence.map { " (\(text(of: $0)))" } ?? "")
        return switch impasse {
        case nil: "\(cause); it does not vote until a leader has repaired it"
        case .noLeader:
            "\(cause), and there is no leader to repair it; start the other voters. If they have a leader and this "
                + "node's departure was cut off, wait until that takes it back. If a majority has permanently lost "
                + "its logs, run \"mesh recover\" on the most up-to-date node, or \"mesh restore\" on a backup"
        case .lostMajority:
            "\(loss), as are those of a majority, and one is empty, so there is no "
                + "leader to repair it. If a volume is merely missing, put it back; otherwise stop all nodes and run "
                + "\"mesh recover\" on their folders, or \"mesh restore\" on a backup"
        case .noIntactVoter:
            "\(cause), as are those of all voters that it lists, so there is no leader to repair it. Start the nodes "
                + "that have joined since; if that does not help, stop all nodes and run \"mesh recover\" on their "
                + "folders"
        case .differentVoters:
            "\(loss), and there is no leader to repair it; all voters that it lists "
                + "are running, but too few are intact, and their logs list different voters. Start any other "
                + "member that is down; if there is none, stop all nodes and run \"mesh recover\" on their folders"
        case .otherHistory(let peer):
            "\(loss), and has another history than that of \(peer). If that is a "
                + "member, this copy is from before a recovery: stop the node, move its folder \"log\" away, and "
                + "start it again. Otherwise start the other voters, or see \"mesh recover --help\""
        }
    }

    private static func text(of evidence: AmnesiaGuard.Evidence) -> String {
        switch evidence {
        case .ownHistory: "it is behind the state recorded in the file \"node\" beside it"
        case .missingStart(let peer): "\(peer) has seen a start of this node that its folder does not list"
        case .missingProgress(let peer, let term, let index):
            "\(peer) has seen this node in term \(term)" + (index > 0 ? " with entry \(index)" : "")
        case .runningGroup(let leader): "it is empty and not marked as new, but \(leader) already leads the cluster"
        }
    }

    static let copyRefusal: String =
        "this node's folder is a copy, and the original may be running, so it accepts no write until it has reached a "
        + "member; if those are gone for good, run \"mesh sync FOLDER --without NODE\" for each"

    static func refusal(afterRecoveryOf member: NodeID) -> String {
        "\(member) was recovered with \"mesh recover\" and continues as another cluster, so this node accepts no "
            + "writes; stop it, and keep its folder. To continue with this cluster instead, stop \(member) and run "
            + "\"mesh remove\" for it on an admin"
    }
}
