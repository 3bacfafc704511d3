public import MeshCore
public import ScenarioLanguage
public import Simulator

/// Dispatches the scenario language to the built-in protocols, whose extensions of ``Run`` implement it.
extension MeshCheckers: SubjectDialect {
    public init(_ scenario: Scenario, _ simulation: Simulation<MeshNode>) {
        let settings = scenario.cluster.configuration
        let retention = (settings.gossip ?? Gossip.Settings()).tombstoneRetention
        self.init(nodeCount: simulation.nodeCount, retention: retention)
        for id in simulation.nodes where group.isEmpty { group = simulation[id].raft?.configuration ?? group }
        runsRaft = simulation.nodes.contains { simulation[$0].raft != nil }
        runsOtherProtocols = simulation.nodes.contains { simulation[$0].runsProtocolBesidesRaft }
        runsSwim = scenario.cluster.protocols.swim
        broadcast.hopLimit = settings.broadcastTree != nil ? 0 : (settings.broadcast ?? Broadcast.Settings()).timeToLive
    }

    public static var vocabulary: Scenario.Vocabulary { .standard }
    public static func kinds(of filter: Bytes) -> MessageKinds { MeshNode.Message.kinds(of: filter) }
    public static func filter(of kind: MessageKind) -> Bytes { MeshNode.Message.name(of: kind) }

    public static func promises(named name: Bytes) -> [Property] { ScenarioProperties.named(name) }

    public mutating func demand(_ properties: [Property], nodeCount: Int) {
        if properties.contains(where: { MembershipProperties.rumors.contains($0) }), rumors == nil {
            rumors = RumorChecker(nodeCount: nodeCount)
        }
        if properties.contains(ExactlyOnceProperties.exactlyOnce) { exactlyOnce = ExactlyOnceChecker() }
        if properties.contains(StabilityProperties.membership) { detectorActivity = DetectorActivity() }
        if properties.contains(StabilityProperties.gossip) { gossip.activity = GossipActivity() }
    }

    public static func judge(_ property: Property, after faultFreeTime: Interval, in run: Run) -> CheckResult {
        run.checkEventual(property, faultFreeTime)
    }

    public static func perform(_ action: Scenario.Action, statement: Int, in run: inout Run) {
        run.performOnProtocols(action, statement: statement)
    }

    /// Writes to the gossip state, broadcasts a message, or sends one to a random node, which may be down.
    public static func operate(workload: Int, client: Int, at node: NodeID, in run: inout Run) {
        let operation = run.operation(workload)
        let command: MeshNode.Command
        if run.workloads[workload].workload.kind == .gossip {
            let key = run.key(workload)
            command = .gossip(operation == .delete ? .delete(key: key) : .set(key: key, value: run.value(workload)))
        } else if operation == .send {
            let count = UInt64(UInt(run.simulation.nodeCount))
            let other = NodeID(1 + Random.number(below: count, from: run.bits(workload, 5)))
            command = .broadcast(.send(run.value(workload), to: other))
        } else if operation == .broadcast, run.scenario.cluster.protocols.plumtree {
            command = .plumtree(.broadcast(run.value(workload)))
        } else {
            command = .broadcast(.broadcast(run.value(workload)))
        }
        run.simulation.command(command, at: node, observing: &run.observers)
    }

    public static func command(
        for request: KeyValueStore.Request, by path: Scenario.ReadPath
    ) -> MeshNode.Command? { MeshNode.command(for: request, by: path) }

    public static func isTrue(_ condition: Scenario.Condition, since: Instant, in run: Run) -> Bool {
        run.isTrueOfProtocols(condition, since: since)
    }

    public static func value(of metric: Bytes, _ statistic: Scenario.Statistic?, in run: Run) -> Int64? {
        samples(of: metric, in: run).flatMap { run.sampled($0, statistic) } ?? run.broadcastCount(of: metric)
    }

    public static func samples(of metric: Bytes, in run: Run) -> Samples? {
        if metric == "detection time" { return run.undetectedCrashes }
        if metric == "convergence time" { return run.checkers.spreadingWrites.samples(at: run.now) }
        return run.nodeSamples(of: metric) ?? run.broadcastSamples(of: metric)
    }

    public func complete(_ metrics: inout Metrics) {
        metrics.commit = Int64(clamping: raft.committedIndex.rawValue)
    }

    /// A node keeps its random generator across restarts: its timeouts are keyed by term and time, and recorded runs
    /// keep their digests.
    public static var renewsRandom: Bool { false }

    public static func hasLeaders(_ scenario: Scenario) -> Bool { scenario.cluster.protocols.raft }

    public static func obstacle(to condition: Scenario.Condition, in run: Run) -> UntestedReason? {
        run.untestedReasonInProtocols(for: condition)
    }

    public static func obstacle(to property: Property, in run: Run) -> UntestedReason? {
        run.untestedReasonInProtocols(for: property)
    }

    public mutating func asked(_ request: UInt64, _ context: EventContext) { exactlyOnce?.requested(request, context) }

    public mutating func acknowledged(_ request: UInt64, _ result: KeyValueStore.Result, _ context: EventContext) {
        exactlyOnce?.acknowledged(request, result, context)
    }

    public mutating func clockWasSet(of node: NodeID, at time: Instant) {
        hasClockJumped = true
        gossip.activity?.clockWasSet(at: time)
        rumors?.clockWasSet(of: node, at: time)
    }

    public mutating func prepare(_ roll: NodeTable?, writesTrace: Bool) {
        if writesTrace { etcdTrace = EtcdRaftTrace(nodeCount: views.count) }
        if let roll { distribute(roll) }
    }

    public mutating func takeTrace() -> [UInt8]? { etcdTrace?.takeBytes() }
    public static func replay(until end: Instant, in run: inout Run) -> Bool { run.replay(until: end) }
    public static func didChangeVoters(in run: inout Run) { run.updateDiskBudget() }

    public static func members(among nodes: [NodeID], in run: Run) -> [NodeID] {
        guard let group = run.currentLeader().flatMap({ run.simulation[$0].raft?.configuration }) else { return nodes }
        return nodes.filter { group.voters.contains($0) || group.learners.contains($0) }
    }
}

// MARK: - Diagrams

extension MeshCheckers {
    public mutating func beginFacts(nodeCount: Int) { facts = MeshDiagramFacts(nodeCount: nodeCount) }

    public mutating func firstFacts(of node: NodeID, _ simulation: borrowing View) -> [Diagram.Fact] {
        var beliefs: [Diagram.Fact] = []
        for other in simulation.nodes where other != node {
            let belief = membership.belief(of: node, about: other)
            if belief != .alive && belief != .unknown { beliefs.append(Diagram.Fact((belief, other))) }
        }
        return facts?.changes(beliefs, of: node, simulation) ?? []
    }

    public mutating func changedFacts(
        _ effects: borrowing Outbox<Effect<MeshNode>>, of node: NodeID, _ simulation: borrowing View
    ) -> [Diagram.Fact] { facts?.changes(effects, of: node, simulation) ?? [] }
}
