import MeshCore
import Scenarios
import Simulator

/// With a line `leader`, processes have the leaders of any other subject.
extension ProcessDialect {
    static func hasLeaders(_ scenario: Scenario) -> Bool {
        scenario.cluster.custom?.processes?.leaderProbes.isEmpty == false
    }

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<ProcessNode>>, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder
    ) { base.didStep(effects, context, simulation, &recorder) }

    static func isTrue(_ condition: Scenario.Condition, since: Instant, in run: BasicRun<ProcessSubject>) -> Bool {
        condition.concernsLeader && Base.isTrue(condition, since: since, in: run)
    }

    static func circumstances(against condition: Scenario.Condition, in run: BasicRun<ProcessSubject>)
        -> [FailureContext]
    { condition.concernsLeader ? Base.circumstances(against: condition, in: run) : [] }

    mutating func beginFacts(nodeCount: Int) { base.beginFacts(nodeCount: nodeCount) }

    /// Returns a change of leadership, with the role by which a diagram colours the node.
    mutating func leadershipFacts(
        _ effects: borrowing Outbox<Effect<ProcessNode>>, of node: NodeID, _ simulation: borrowing View
    ) -> [Diagram.Fact] {
        let facts = base.changedFacts(effects, of: node, simulation)
        guard !facts.isEmpty else { return [] }
        guard let term = simulation[node].term else { return facts + [.init(name: "role", value: .text("follower"))] }
        return facts + [.init(name: "role", value: .text("leader")), .init(name: "term", value: .number(term))]
    }
}

extension Scenario.Condition {
    var concernsLeader: Bool {
        if case .leader = self { true } else { self == .oneLeader || self == .noLeader }
    }
}
