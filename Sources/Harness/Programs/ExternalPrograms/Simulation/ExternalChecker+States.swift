import MeshCore
import Scenarios
import Simulator

/// What the checker knows about the states that the nodes of a program with declared properties publish.
struct PublishedStates: Sendable {
    var declaration: ExternalDeclaration
    /// An extra process of the program, which answers the `check` inputs so that they cannot affect a node.
    let checkingProcess: ExternalIncarnation
    /// The latest state of each node that is not down.
    var latest: SortedMap<NodeID, ExternalState> = SortedMap()
    /// For each honest node that has published a state, the names in its states that must converge.
    private var namesByNode = SortedMap<NodeID, [Bytes]>()
    /// The honest nodes on which a value that must converge has changed, each with the nodes whose values differed.
    private var changes = SortedMap<NodeID, [NodeID]>()

    var hasCheckedInvariants: Bool { !namesByNode.isEmpty }
    var hasChanged: Bool { changes.values.contains { !$0.isEmpty } }

    init(declaration: ExternalDeclaration, checkingProcess: ExternalIncarnation) {
        (self.declaration, self.checkingProcess) = (declaration, checkingProcess)
    }

    func hasPublished(_ name: Bytes) -> Bool { namesByNode.values.contains { $0.contains(name) } }

    /// Forgets everything that a node has published, because it is Byzantine.
    mutating func forget(_ node: NodeID) {
        (latest[node], namesByNode[node], changes[node]) = (nil, nil, nil)
        for other in changes.keys { changes[other]?.removeAll { $0 == node } }
    }

    /// Returns the values of a state that must converge.
    func convergingValues(of state: ExternalState?) -> [(name: Bytes, value: Bytes)] {
        let wanted = declaration.converging ?? []
        return (state?.values ?? []).filter { wanted.isEmpty || wanted.contains($0.name) }
    }

    mutating func record(_ state: ExternalState, of node: NodeID) {
        defer { latest[node] = state }
        var names = namesByNode[node] ?? []
        guard changes[node]?.contains(node) != true || names.count < declaration.converging?.count ?? 0 else { return }
        let values = convergingValues(of: state)
        for (name, _) in values where !names.contains(name) { names.append(name) }
        namesByNode[node] = names
        // A node that publishes nothing at its start differs from the others when it does.
        for other in latest.contains(node) ? [node] : latest.keys
        where !convergingValues(of: latest[other]).elementsEqual(values, by: ==) {
            changes[node, default: []].insertInOrder(other)
        }
    }

    /// Asks the program whether states have a property.
    func violation(
        of name: Bytes, as property: Property, _ states: [(node: NodeID, state: Bytes)], _ context: EventContext
    ) -> Violation? {
        let line = ExternalInput.check(property: name, states: states).line(now: context.time, random: 0)
        let start = checkingProcess.start()
        let response = start.fault == nil ? checkingProcess.query(line) : start
        if let fault = response.fault { return ExternalChecker.violation(fault, by: "the checking process", context) }
        for case .broken(let text) in response.effects {
            let evidence = states.map { node, state in
                Evidence(event: context.event, time: context.time, node: node, "state \(ExternalMessage(state))")
            }
            return Violation(property, "\(name) does not hold: \(ExternalChecker.quoted(text))", evidence: evidence)
                .labeled(name)
        }
        return nil
    }
}

/// Checks the properties that concern the published states of all nodes.
extension ExternalChecker {
    mutating func declare(
        _ declaration: ExternalDeclaration, _ context: EventContext, _ simulation: borrowing Simulation<ExternalNode>
    ) {
        guard let known = published?.declaration else {
            let process = ExternalIncarnation(simulation[context.node].command, among: simulation.nodes)
            published = PublishedStates(declaration: declaration, checkingProcess: process)
            needsOrderedLinks = declaration.needsOrderedLinks
            return
        }
        guard known != declaration else { return }
        let fault = ExternalDeclaration.error("something other than it or another node did before")
        violations.append(Self.violation(fault, by: "the program of \(context.node)", context))
    }

    mutating func publish(_ state: ExternalState, _ context: EventContext) {
        published?.record(state, of: context.node)
        guard let published, !published.declaration.invariants.isEmpty else { return }
        let states = published.latest.map { (node: $0.key, state: $0.value.text) }
        for name in published.declaration.invariants {
            guard let violation = published.violation(of: name, as: Self.invariants, states, context) else { continue }
            return violations.append(violation)
        }
    }

    /// Checks `program-convergence`, on a branch that continues for as long as the program may need.
    func convergenceViolation(atEndOf simulation: borrowing Simulation<ExternalNode>) -> Violation? {
        guard let declaration = published?.declaration, declaration.hasFinalState else { return nil }
        var branch = copy simulation
        var observer = FinalReadObserver(environment: self)
        let end = simulation.now + declaration.settlingTime - Self.settlingTime
        while var violation = finalStateViolation(in: branch) {
            guard branch.now < end, violation.property != Self.contract else {
                // Reports and diagrams know only the events of the run itself.
                for index in violation.evidence.indices { violation.evidence[index].event = simulation.eventCount }
                return violation
            }
            _ = RealTimeRunner.run(&branch, until: min(branch.now + .seconds(1), end), observing: &observer)
            if let other = observer.environment.violations.dropFirst(violations.count).first { return other }
        }
        return nil
    }

    private func finalStateViolation(in simulation: borrowing Simulation<ExternalNode>) -> Violation? {
        guard let published else { return nil }
        if published.declaration.converging != nil, let violation = divergence(in: simulation) { return violation }
        let states = Self.runningStates(simulation).compactMap { node, state in state.map { (node, $0.text) } }
        guard let first = states.first else { return nil }
        let context = simulation.eventContext(at: first.0)
        return published.declaration.eventualProperties.lazy.compactMap {
            published.violation(of: $0, as: Self.convergence, states, context)
        }.first
    }

    /// Reports a value that must converge and differs between two running nodes.
    func divergence(in simulation: borrowing Simulation<ExternalNode>) -> Violation? {
        let nodes = Self.runningStates(simulation).map { node, state in
            (id: node, values: published?.convergingValues(of: state) ?? state?.values ?? [])
        }
        guard let first = nodes.first else { return nil }
        for other in nodes.dropFirst() {
            for (name, _) in first.values + other.values {
                let values = [first, other].map { $0.values.first { $0.name == name }?.value ?? "nothing" }
                guard values[0] != values[1] else { continue }
                let shown = values.map(Self.quoted)
                let text = "state.\(name) is \(shown[0]) on \(first.id), \(shown[1]) on \(other.id)"
                var evidence: [Evidence] = []
                for (node, value) in zip([first.id, other.id], values) {
                    evidence.append(
                        simulation.eventContext(at: node).evidence(
                            "has state.\(name) \(ContractViolation.short("\(value)"))"))
                }
                return Violation(Self.convergence, text, evidence: evidence).labeled(name)
            }
        }
        return nil
    }

    /// The states of the running nodes that were never Byzantine.
    static func runningStates(_ simulation: borrowing Simulation<ExternalNode>) -> [(NodeID, ExternalState?)] {
        var states: [(NodeID, ExternalState?)] = []
        for node in simulation.nodes where simulation.status(of: node) == .running {
            guard !simulation.wasEverByzantine(node) else { continue }
            states.append((node, simulation[node].state))
        }
        return states
    }

    var untestedInvariantsReason: UntestedReason? {
        guard let published, !published.declaration.invariants.isEmpty else {
            return UntestedReason(reason: "the program declares no invariant", advice: "declare \"invariants\"")
        }
        guard !published.hasCheckedInvariants else { return idleReason }
        let node = byzantineNodes.isEmpty ? "node" : "honest node"
        return UntestedReason(reason: "no \(node) published a state", advice: "write the effect \"state\"")
    }

    var untestedConvergenceReason: UntestedReason? {
        guard let published, published.declaration.hasFinalState else {
            return UntestedReason(
                reason: "the program declares nothing about its final state",
                advice: "declare \"converges\" or \"eventually\"")
        }
        if let name = published.declaration.converging?.first(where: { !published.hasPublished($0) }) {
            return UntestedReason(reason: "no node has state.\(name)", advice: "publish it with the effect \"state\"")
        }
        guard !published.hasChanged else { return nil }
        return UntestedReason(
            reason: "the published state never changed",
            advice: "add a workload, and publish \"state\" after each change")
    }
}
