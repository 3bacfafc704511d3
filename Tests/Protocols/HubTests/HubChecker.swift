import MeshCore
import MeshHub
import Scenarios
import Simulator

/// Checks that hubs keep networks apart, and that they connect each network once faults have ended.
///
/// It assumes that all hubs are running at the end. How many peers a client is introduced to is not checked.
struct HubChecker: StepChecker {
    typealias Machine = SimulatedHubNode

    static let isolation = Property(
        "hub-isolation", "introductions and signals stay in their network, under true names")
    static let connected = Property("hub-connected", "mutual introductions connect the running clients of a network")
    static let directory = Property("hub-directory", "hubs and clients know of no client that is not running")
    static let delivery = Property("hub-delivery", "every client's signals reach every other of its network")

    static var properties: [Property] { [isolation] }
    static var eventualProperties: [Property] { [connected, directory, delivery] }
    /// A stalled socket is noticed within 35 s, the back-off adds 16 s, and a round of signals takes 18 s.
    static var settlingTime: Interval { .seconds(75) }

    private(set) var violations: [Violation] = []
    private var lastSignal: [[NodeID]: Instant] = [:]

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        var outputs: [Machine.Output] = []
        effects.forEach { if case .output(let output) = $0 { outputs.append(output) } }
        for output in outputs {
            let isAllowed: Bool
            switch output {
            case .introduced(let peer): isAllowed = simulation[node].partners.contains(peer)
            case .signal(let peer, let sender, let target):
                lastSignal[[peer, node]] = simulation.now
                isAllowed =
                    simulation[node].partners.contains(peer) && sender == peer.rawValue && target == node.rawValue
            }
            guard !isAllowed, violations.isEmpty else { continue }
            let evidence = simulation.eventContext(at: node).evidence(output.description)
            violations.append(Violation(Self.isolation, "\(node) got \(output)", evidence: [evidence]))
        }
    }

    func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        var running: [NodeID: Machine] = [:]
        for node in simulation.nodes where simulation.status(of: node) == .running { running[node] = simulation[node] }
        let now = simulation.now
        let problems = running.sorted { $0.key < $1.key }.compactMap { problem(property, at: $0.value, running, now) }
        return problems.first.map { Violation(property, $0, evidence: []) }
    }

    private func problem(_ property: Property, at machine: Machine, _ running: [NodeID: Machine], _ now: Instant)
        -> String?
    {
        let node = machine.plan.id
        if let hub = machine.hub {
            let count = running.values.count { $0.hub == nil }
            let isWrong = property == Self.directory && hub.members.count != count
            return isWrong ? "\(node) lists \(hub.members.count) clients instead of \(count)" : nil
        }
        let partners = machine.partners.filter { running[$0] != nil }
        if property == Self.directory {
            return machine.known.first { running[$0] == nil }.map { "\(node) was not told that \($0) has departed" }
        }
        if property == Self.delivery {
            return partners.first { now - (lastSignal[[$0, node]] ?? .zero) > .seconds(20) }
                .map { "\(node) has had no signal from \($0) for 20 s" }
        }
        var (reached, frontier) = (Set([node]), [node])
        while let next = frontier.popLast() {
            for peer in running[next]?.known ?? [] where running[peer]?.known.contains(next) == true {
                if reached.insert(peer).inserted { frontier.append(peer) }
            }
        }
        return partners.first { !reached.contains($0) }.map { "no introductions lead from \(node) to \($0)" }
    }

    func untestedReason(for property: Property) -> UntestedReason? {
        guard property == Self.isolation, lastSignal.isEmpty else { return nil }
        return UntestedReason(reason: "no signal arrived", advice: "add clients")
    }
}
