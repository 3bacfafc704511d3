import MeshCore
public import ScenarioLanguage
public import Simulator

/// Selects the failure context for conditions and properties of the built-in protocols.
extension MeshCheckers {
    public static func circumstances(against property: Property, in run: Run) -> [FailureContext] {
        if property == RaftProperties.settles {
            return circumstances(against: .oneLeader, in: run) + circumstances(against: .caughtUp, in: run)
        }
        return property == GossipProperties.convergence ? circumstances(against: .converged, in: run) : []
    }

    /// Returns the facts that explain why a condition is false.
    public static func circumstances(against condition: Scenario.Condition, in run: Run) -> [FailureContext] {
        guard case .among(let inner, let target) = condition else {
            return circumstances(against: condition, among: run.upNodes, in: run)
        }
        let observers = run.runningNodes(of: target)
        return circumstances(against: inner, among: observers, in: run).filter { fact in
            fact.nodes.isEmpty || fact.nodes.contains { observers.contains($0) }
        }
    }

    private static func circumstances(
        against condition: Scenario.Condition, among observers: [NodeID], in run: Run
    ) -> [FailureContext] {
        switch condition {
        case .oneLeader: return run.quorumContext + run.leaderContext
        case .noLeader, .leader(_, isNegated: true):
            return run.currentLeader().map { [FailureContext(.leader, [$0], "\($0) leads")] } ?? []
        case .leader(_, isNegated: false):
            guard let leader = run.currentLeader() else { return circumstances(against: .oneLeader, in: run) }
            return [FailureContext(.leader, [leader], "\(leader) leads")]
        case .progress: return circumstances(against: .oneLeader, in: run) + run.progressContext
        case .caughtUp: return run.missingEntries
        case .converged:
            return run.convergingProtocols.filter { !run.hasConverged($0, among: observers) }.flatMap {
                circumstances(against: .protocolConverged($0), among: observers, in: run)
            }
        case .protocolConverged(.gossip): return run.missingWrites
        case .protocolConverged(.raft):
            return (run.hasOneLeader ? [] : circumstances(against: .oneLeader, in: run)) + run.missingEntries
        case .protocolConverged(.swim), .protocolConverged(.heartbeat): return run.wrongViewContext(among: observers)
        case .protocolConverged(.broadcast), .protocolConverged(.plumtree):
            return run.missedBroadcast(among: observers).map { [FailureContext(.lag, $0.text)] } ?? []
        case .protocolConverged: return [FailureContext(.lag, "the overlay is not connected")]
        case .knows(let target, let key, let value): return run.missingValues(to: key, value, among: target)
        case .nobodyKnows(let key):
            let nodes = observers.filter { run.simulation[$0].gossip?.value(of: key) != nil }
            return nodes.isEmpty
                ? [] : [FailureContext(.lag, nodes, Phrase.sentence(nodes, "holds", "hold") + " \(key)")]
        case .membership(let target, let membership, let extent):
            return run.beliefContext(on: target, membership, extent, among: observers)
        case .nobodySuspects(let target):
            return run.beliefContext(on: target, .suspected, .nowhere, among: observers)
                + run.beliefContext(on: target, .dead, .nowhere, among: observers)
        case .voters: return run.configurationContext
        case .compares(let comparison):
            guard let value = run.value(of: comparison.metric) else { return [] }
            return [FailureContext(.lag, "\(comparison.metric): \(Amount.text(value, of: comparison.metric))")]
        case .asleep:
            let awake = run.upNodes.filter { run.simulation[$0].raft?.isQuiescent == false }
            return awake.isEmpty ? [] : [FailureContext(.lag, awake, Phrase.sentence(awake, "is awake", "are awake"))]
        case .fact, .among, .answered, .same: return []
        }
    }
}
