import AsyncSimulation
import MeshHarness

/// Checks the properties of the runtime that surrounds the protocols.
///
/// It does not check the protocols' own safety; scenarios cover that with `linearizable`.
struct RealNodeChecker: Checker {
    typealias Machine = ProgramMachine<RealNode>

    static let safety = Property(
        "runtime-sound", "a node opens its folder, receives no malformed frame, and closes each descriptor once")
    static let recovery = Property(
        "runtime-recovers", "after faults stop, every node is linked, votes and accepts writes")

    static var properties: [Property] { [safety] }
    static var alwaysCheckedProperties: [Property] { properties }
    static var eventualProperties: [Property] { [recovery] }

    /// The time to recover: a link to a peer that lost power times out after 15 s, and reconnecting may take 5 s more.
    static var settlingTime: Interval { .seconds(30) }

    private(set) var violations: [Violation] = []

    mutating func didOutput(_ output: RealNode.Output, _ context: EventContext) {
        guard case .violation(let text) = output else { return }
        violations.append(Violation(Self.safety, "\(context.node) \(text)", evidence: [context.evidence("\(text)")]))
    }

    func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        var running: [NodeID] = []
        for node in simulation.nodes where simulation.status(of: node) == .running { running.append(node) }
        var facts: [[Int]] = []
        for node in running {
            facts.append(
                simulation[node].facts.map { if case .number(let number) = $0.value { Int(number) } else { 0 } })
        }
        // A node that has lost data waits for all of its peers.
        let isComplete = running.count == simulation.nodeCount
        let hasMajority = 2 * facts.count { isComplete || $0[2] == 0 } > simulation.nodeCount
        for (node, facts) in zip(running, facts) {
            let (links, idle, mayWait, votes) = (facts[0], facts[1], facts[2] > 0 && !isComplete, facts[3] == 1)
            guard links < running.count - 1 || (hasMajority && !mayWait && (idle > 10 || !votes)) else { continue }
            let text =
                "has \(links) of \(running.count - 1) links, \(votes ? "votes" : "does not vote"), "
                + "and took its last write \(idle) s ago"
            let context = EventContext(event: simulation.eventCount, time: simulation.now, node: node)
            return Violation(property, "\(node) \(text)", evidence: [context.evidence(text)])
        }
        return nil
    }
}
