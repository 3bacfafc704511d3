public import MeshCore
public import Simulator

/// Owns the checkers of the built-in protocols and feeds them the events of a run.
///
/// It checks nothing itself. The run checks the linearizability of client operations separately.
public struct MeshCheckers: Sendable {
    public typealias Tested = MeshSubject
    public typealias View = Simulation<MeshNode>.View

    var raft: RaftChecker
    var gossip: GossipChecker
    var membership: MembershipChecker
    var revivals: RevivalChecker
    /// Present only if the scenario requires the stability of failure detection.
    var detectorActivity: DetectorActivity?
    /// Whether the timeline has set a node's clock.
    var hasClockJumped: Bool = false
    var runsSwim: Bool = false
    /// Whether the nodes run Raft, and any protocol besides; the checkers of absent protocols skip every step.
    var runsRaft: Bool = true
    var runsOtherProtocols: Bool = true
    /// Checks broadcasts and direct messages.
    var broadcast: BroadcastChecker
    /// Present only if the scenario requires exactly-once execution.
    var exactlyOnce: ExactlyOnceChecker?
    /// Present only if the scenario requires a property of SWIM's rumors.
    var rumors: RumorChecker?
    var etcdTrace: EtcdRaftTrace?
    /// The node state last shown in the diagram; `nil` if the run records none.
    var facts: MeshDiagramFacts?

    /// The peer whose Raft acknowledgement the current step processes.
    var acknowledgingPeer: NodeID?
    /// Whether the current step is the node's first since it started.
    var isStarting = false
    /// Whether the current step performs a command of the gossip store.
    var isWriting: Bool = false

    var views: [NodeView]
    var stateHashes = StateHashCounts()
    var spreadingWrites: SpreadingWrites = SpreadingWrites()
    /// The latest term with a commit.
    var committedTerm = Raft.Term.zero
    /// The Raft configuration that a leader appended last, or the initial one.
    var group = Raft.Configuration()

    struct NodeView: Sendable {
        var commit = Raft.LogIndex.zero
        var applied = Raft.LogIndex.zero
        var gossipHash: UInt64 = 0
        var isUp = false
        var isLeader: Bool = false
        /// The numbers of other nodes that this node considers suspect and dead.
        var suspects = 0
        var dead = 0
    }

    init(nodeCount: Int, retention: Interval) {
        self.raft = RaftChecker(nodeCount: nodeCount)
        self.gossip = GossipChecker(nodeCount: nodeCount, retention: retention)
        self.membership = MembershipChecker(nodeCount: nodeCount)
        self.revivals = RevivalChecker(nodeCount: nodeCount)
        self.broadcast = BroadcastChecker(nodeCount: nodeCount)
        self.views = [NodeView](repeating: NodeView(), count: nodeCount)
    }

    /// Gives every checker the mapping between node ids and indices.
    mutating func distribute(_ roll: NodeTable) {
        // Recorded nodes bring their own configurations.
        (runsRaft, runsOtherProtocols) = (true, true)
        raft.nodeTable = roll
        gossip.nodeTable = roll
        membership.nodeTable = roll
        revivals.nodeTable = roll
        broadcast.nodeTable = roll
        etcdTrace?.nodeTable = roll
    }

    public var violations: [Violation] {
        raft.violations + gossip.violations + membership.violations + (exactlyOnce?.violations ?? [])
            + broadcast.violations + revivals.violations
            + (rumors?.violations ?? [])
    }

    /// The number of violations, inlined because a call would copy all checkers (about a kilobyte).
    @inline(__always) public var violationCount: Int {
        raft.violations.count + gossip.violations.count + membership.violations.count + revivals.violations.count
            + (exactlyOnce?.violations.count ?? 0) + broadcast.violations.count + (rumors?.violations.count ?? 0)
    }

    public mutating func judgeEnd(_ simulation: borrowing View) {
        guard raft.acknowledgedIndex > .zero else { return }
        var inForce: [(index: Raft.LogIndex, configuration: Raft.Configuration)] = []
        for id in simulation.nodes {
            // A node without a recording is a placeholder.
            guard simulation[id].raft?.id == id, let node = simulation[id].raft?.checkerView else { continue }
            inForce.append((node.configurationIndex, node.configuration))
        }
        // A node that has not been added yet knows no voters.
        inForce.removeAll { $0.configuration.voters.isEmpty }
        // Without a change, all have the initial configuration, although a snapshot gives it another index.
        if let first = inForce.first { inForce.append((.zero, first.configuration)) }
        if let configuration = raft.committedConfiguration(inForce) {
            raft.checkDisks(configuration) { Self.isDurable($0, $1, $2, simulation) }
        }
    }
}

// MARK: - Starts and crashes

extension MeshCheckers {
    public mutating func didChange(
        _ change: HostChange, at node: NodeID, _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        trackAbsence(change, at: node, simulation)
        switch change {
        case .started: started(node, simulation)
        case .crashed(let mode): crashed(node, isWiped: mode == .wiped, simulation)
        case .resumed:
            guard let node = simulation[node].raft?.checkerView, node.role == .leader else { return }
            recorder.regainLeader(node.id, node.term, simulation.now)
        case .refused: raft.refused(node)
        case .salvaged: raft.salvaged(node, simulation.stable(of: node).raft)
        case .paused, .storageFailed: break
        }
    }

    private mutating func started(_ node: NodeID, _ simulation: borrowing View) {
        raft.started(node, simulation.stable(of: node).raft)
        membership.restarted(node)
        broadcast.started(node, at: simulation.now)
        rumors?.restarted(node)
        gossip.restarted(node, simulation.stable(of: node).gossip)
        let hash = simulation[node].gossip?.stateHash ?? 0
        views[simulation.nodeTable.index(of: node)] = NodeView(gossipHash: hash, isUp: true)
        stateHashes.add(hash)
        resumeWrites(at: simulation.now)
        if let node = simulation[node].raft { etcdTrace?.started(node, at: simulation.now) }
    }

    private mutating func crashed(_ node: NodeID, isWiped: Bool, _ simulation: borrowing View) {
        let index = simulation.nodeTable.index(of: node)
        views[index].isUp = false
        stateHashes.remove(views[index].gossipHash)
        spreadingWrites.hasLostNode = true
        broadcast.crashed(node, at: simulation.now)
        exactlyOnce?.crashed(at: simulation.now)
        raft.crashed(node, wiped: isWiped, simulation.stable(of: node).raft)
        guard isWiped else { return }
        let nodes = simulation.nodes
        gossip.wiped(node) { key, version in
            for other in nodes where other != node {
                let held = simulation.stable(of: other).gossip.entry(key)?.version
                if let held, !(held < version) { return true }
            }
            return false
        }
    }
}
