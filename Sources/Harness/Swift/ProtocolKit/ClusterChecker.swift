import MeshCodable
public import MeshCore
public import Scenarios
public import Simulator

/// The checker that evaluates the closures of a ``PropertySubject``.
public struct ClusterChecker<Tested: ClusterPropertySource>: StepChecker, HostChecker, StorageChecker {
    public typealias Machine = Tested.Machine

    /// The first violation of each safety property.
    public private(set) var violations: [Violation] = []
    private var hasChecked = false
    /// Why the run says nothing about honest nodes: there is none.
    public private(set) var excessFaultsReason: UntestedReason?

    public init() {}

    public static var isGeneric: Bool { true }
    public static var properties: [Property] { Tested.properties.filter { !$0.isEventual }.map { $0.property } }
    public static var eventualProperties: [Property] { Tested.properties.filter { $0.isEventual }.map { $0.property } }

    public mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) { check(after: "a step", of: node, simulation) }

    public mutating func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>) {
        check(after: "a write", of: node, simulation)
    }

    public mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        // A node that starts is checked after its first step.
        if simulation.status(of: node) == .crashed { check(after: "a crash", of: node, simulation) }
    }

    /// Evaluates a liveness property on the running nodes.
    public func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        let state = ClusterState(simulation, includingPaused: false)
        // Several conditions may share a name.
        let broken = Tested.properties.first { $0.isEventual && $0.property == property && !$0.condition(state) }
        return broken.map { Self.violation(of: $0, "at the end", state, simulation) }
    }

    /// Reports a safety property whose condition was never evaluated.
    public func untestedReason(for property: Property) -> UntestedReason? {
        guard !hasChecked, Self.properties.contains(property) else { return nil }
        return UntestedReason(reason: "nothing happened after the nodes had started", advice: "add a workload")
    }

    private mutating func check(after event: String, of node: NodeID, _ simulation: borrowing Simulation<Machine>) {
        // The nodes start one after another, and a condition should not see only the first of them.
        if !hasChecked, simulation.now == .zero {
            for other in simulation.nodes where simulation.status(of: other) == .absent { return }
        }
        hasChecked = true
        if simulation.everByzantineNodes.count == simulation.nodeCount {
            excessFaultsReason = UntestedReason(
                reason: "all nodes were Byzantine at some time", advice: "leave a node honest")
        }
        let state = ClusterState(simulation, includingPaused: true)
        for declared in Tested.properties where !declared.isEventual {
            guard !violations.contains(where: { $0.property == declared.property }), !declared.condition(state)
            else { continue }
            violations.append(Self.violation(of: declared, "after \(event) of \(node)", state, simulation))
        }
    }

    /// Creates a violation whose evidence is the state of the first nodes: their facts, or else their fields.
    private static func violation(
        of declared: ClusterProperty<Machine>, _ occasion: String, _ state: ClusterState<Machine>,
        _ simulation: borrowing Simulation<Machine>
    ) -> Violation {
        var evidence: [Evidence] = []
        for (node, machine) in zip(state.ids, state).prefix(16) {
            let facts = Tested.facts(of: machine).map { fact in
                switch fact.value {
                case .number(let number): "\(fact.name) \(number)"
                case .word(let word): "\(fact.name) \(word)"
                }
            }
            let text =
                facts.isEmpty ? ReflectedText.description(of: machine, limit: 600) : facts.joined(separator: ", ")
            evidence.append(simulation.eventContext(at: node).evidence(text))
        }
        let text = "\(declared.property) is false \(occasion)"
        return Violation(declared.property, text, evidence: evidence, file: declared.file, line: declared.line)
    }
}
