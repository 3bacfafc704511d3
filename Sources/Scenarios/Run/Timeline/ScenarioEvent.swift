import MeshCore

/// An event in a run that the scenario's reactions and expectations can refer to.
@usableFromInline
struct ScenarioEvent: Sendable {
    var time: Instant
    var node: NodeID
    var kind: Kind

    enum Kind: Equatable, Sendable {
        case elected(isChange: Bool)
        case leaderLost
        /// A leader steps down that already has a successor; expectations count it as lost, but reactions do not.
        case leaderDeposed
        case snapshotTaken
        case snapshotInstalled
        /// An event about a node: either the reporting node itself, or a node about which it has changed its belief.
        case node(NodeID, Scenario.NodeEvent)
        /// A timeline line ran.
        case ran(Scenario.Verb, key: Bytes?)
        case allClear
        /// The node is at a point that a line waits for; the pattern is the whole path, line or name.
        case point(Scenario.Point, isBefore: Bool)

        /// Whether the event makes a node unavailable.
        var isNodeLoss: Bool {
            guard case .node(_, let event) = self else { return false }
            return event == .crashed || event == .paused || event == .stopped || event == .refused
        }
    }

    /// Whether a node becomes unavailable, or returns.
    var beginsOrEndsFault: Bool {
        guard case .node(_, let event) = kind else { return false }
        return kind.isNodeLoss || event == .restarted || event == .resumed
    }

    /// Whether a node starts or stops running, other than at the start of the run.
    var changesRunningNodes: Bool {
        if case .node(_, .started) = kind { time > .zero } else { beginsOrEndsFault }
    }

    /// What the event's node does, as evidence that follows its name.
    var evidenceText: String {
        switch kind {
        case .elected: "becomes leader"
        case .leaderLost, .leaderDeposed: "stops leading"
        case .snapshotTaken: "takes a snapshot"
        case .snapshotInstalled: "installs a snapshot"
        case .node(let member, .suspected): "suspects \(member)"
        case .node(let member, .dead): "considers \(member) dead"
        case .node(let member, .refuted): "considers \(member) alive again"
        case .node(let member, .left): "knows that \(member) has left"
        case .node(_, .crashed): "is down"
        case .node(_, .paused): "is paused"
        case .node(_, .restarted): "restarts"
        case .node(_, .started): "starts"
        case .node(_, .resumed): "resumes"
        case .node(_, .elected): "becomes leader"
        case .node(_, .stopped): "stops because of its disk"
        case .node(_, .refused): "cannot start from its disk"
        case .ran, .allClear, .point: "it happens here"
        }
    }
}

/// The leader and the paused nodes just before an event, so that a crashed leader still matches `leader`.
struct RolesBeforeEvent: Sendable {
    var leader: NodeID?
    var previousLeader: NodeID?
    private var paused: [NodeID] = []
    /// Whether each node that is down or paused was the leader until then.
    var ledUntilLost: SortedMap<NodeID, Bool> = SortedMap()
    private var everPaused: [NodeID] = []
    private var everDown: [NodeID] = []

    /// Whether any node was ever paused.
    var hasPaused: Bool { !everPaused.isEmpty }

    func isPaused(_ node: NodeID) -> Bool { paused.contains(node) }

    /// Returns whether a node was ever paused, or ever went down.
    func hasLost(_ node: NodeID, byPause: Bool) -> Bool { (byPause ? everPaused : everDown).contains(node) }

    mutating func note(_ scenarioEvent: ScenarioEvent) {
        switch scenarioEvent.kind {
        case .elected:
            if let leader, leader != scenarioEvent.node { previousLeader = leader }
            leader = scenarioEvent.node
        case .leaderLost:
            previousLeader = scenarioEvent.node
            leader = nil
        case .node(let node, .paused):
            paused.append(node)
            if !everPaused.contains(node) { everPaused.append(node) }
        case .node(let node, .crashed), .node(let node, .stopped):
            paused.removeAll { $0 == node }
            if !everDown.contains(node) { everDown.append(node) }
        case .node(let node, .resumed), .node(let node, .restarted):
            paused.removeAll { $0 == node }
            _ = ledUntilLost.removeValue(forKey: node)
        case .leaderDeposed, .snapshotTaken, .snapshotInstalled, .node, .ran, .allClear, .point: break
        }
    }
}
