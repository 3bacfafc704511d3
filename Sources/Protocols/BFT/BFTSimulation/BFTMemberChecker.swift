package import MeshCore
package import Scenarios
package import Simulator

/// Checks what honest nodes believe about honest ones, whatever the others tell them.
package struct BFTMemberChecker: StepChecker, InputChecker {
    package typealias Machine = SimulatedBFTMember

    static var state: Property {
        Property("bft-member-state", "an entry of the gossip state that names an honest writer is that node's write")
    }

    static var messages: Property {
        Property("bft-member-messages", "a message or receipt that names an honest sender comes from that node")
    }

    static var accusations: Property {
        Property("bft-member-accusations", "no message of one member changes a node's belief about another")
    }

    static var convergence: Property {
        Property("bft-member-convergence", "honest nodes end with the same gossip state, and know which of them run")
    }

    package private(set) var violations: [Violation] = []
    /// The writes of each version; an expired value counts as the write that it was.
    private var writes: SortedMap<Gossip.Version, [Gossip.Entry]> = SortedMap()
    private var sent: SortedMap<Broadcast.MessageID, Bytes> = SortedMap()
    private var received: SortedSet<Broadcast.MessageID> = SortedSet()
    private var faulty: SortedSet<NodeID> = SortedSet()
    /// The sender of the message that the current step handles.
    private var sender: NodeID?
    /// The nodes at which each property was put to the test.
    private var tested: [(property: Property, node: NodeID)] = []

    package init() {}

    package static var exemptsByzantineNodes: Bool { true }
    package static var properties: [Property] { [state, messages, accusations] }
    package static var conditionalProperties: [Property] { [accusations] }
    package static var eventualProperties: [Property] { [convergence] }
    /// A node that holds another for dead tries it again every 30 s, and their states are then compared.
    package static var settlingTime: Interval { .seconds(60) }

    package func untestedReason(for property: Property) -> UntestedReason? {
        let needed: Property = property == Self.convergence ? Self.state : property
        guard !tested.contains(where: { $0.property == needed && !faulty.contains($0.node) }) else { return nil }
        let (subject, advice): (String, String) =
            switch needed {
            case Self.state: ("an honest node's write", "add a workload with set")
            case Self.messages: ("an honest node's message", "add a workload with broadcast or send")
            case _: ("an accusation of a third member", "add \"byzantine n4 accuses\"")
            }
        return UntestedReason(reason: "no honest node has received \(subject)", advice: advice)
    }

    package mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        sender = nil
        guard case .receive(let message, let peer) = copy input else { return }
        sender = peer
        guard case .swim(let probe) = message else { return }
        if probe.updates.contains(where: { $0.node != node && $0.node != peer && $0.status != .alive }) {
            noteTested(Self.accusations, at: node)
        }
    }

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        if simulation[node].lieCount > 0 { faulty.insert(node) }
        for other in simulation.nodes where simulation.wasEverByzantine(other) { faulty.insert(other) }
        guard !faulty.contains(node) else { return }
        let context: EventContext = simulation.eventContext(at: node)
        effects.forEach { effect in
            switch effect {
            case .persist(.gossip(.put(let entry)), _): check(entry, context)
            case .output(.broadcast(let output)): check(output, context)
            case .output(.swim(.alive(let member))), .output(.swim(.suspect(let member))),
                .output(.swim(.dead(let member))), .output(.swim(.left(let member))):
                guard let sender else { return }
                require(sender == member, Self.accusations, "believes \(sender) about \(member)", context)
            case _: break
            }
        }
    }

    private mutating func noteTested(_ property: Property, at node: NodeID) {
        if !tested.contains(where: { $0.property == property && $0.node == node }) { tested.append((property, node)) }
    }

    private mutating func require(
        _ holds: Bool, _ property: Property, _ text: @autoclosure () -> String, _ context: EventContext
    ) {
        if property != Self.accusations { noteTested(property, at: context.node) }
        guard !holds else { return }
        violations.append(Violation(property, "\(context.node) \(text())", evidence: [context.evidence(text())]))
    }

    private mutating func check(_ entry: Gossip.Entry, _ context: EventContext) {
        let origin: NodeID = entry.version.origin
        guard !faulty.contains(origin) else { return }
        // A node also stores its own entries again, as from a peer after it has lost them.
        guard origin != context.node || sender != nil else { return writes[entry.version, default: []].append(entry) }
        let isWritten: Bool = (writes[entry.version] ?? []).contains {
            $0.key == entry.key && $0.expires == entry.expires
                && ($0.value == entry.value || $0.isExpiring && entry.isTombstone)
        }
        require(isWritten, Self.state, "stores \(entry), which \(origin) has not written", context)
    }

    private mutating func check(_ output: Broadcast.Output, _ context: EventContext) {
        switch output {
        case .sent(let id, let payload), .sentDirect(let id, _, let payload): sent[id] = payload
        case .delivered(let envelope), .received(let envelope):
            received.insert(envelope.id)
            guard !faulty.contains(envelope.id.origin) else { return }
            require(sent[envelope.id] == envelope.payload, Self.messages, "delivers a forged \(envelope.id)", context)
        case .confirmed(let id, let receiver):
            guard !faulty.contains(receiver) else { return }
            require(received.contains(id), Self.messages, "takes \(id) for received by \(receiver)", context)
        case _: break
        }
    }

    package func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        let honest: [NodeID] = simulation.nodes.filter { !faulty.contains($0) }
        let running: [NodeID] = honest.filter { simulation.status(of: $0) == .running }
        for node in running where property == Self.convergence {
            if simulation[node].node.gossip?.stateHash != simulation[running[0]].node.gossip?.stateHash {
                return Violation(property, "\(running[0]) and \(node) hold different states", evidence: [])
            }
            for other in honest
            where (simulation[node].node.swim?.status(of: other)?.isLive == true) != running.contains(other) {
                return Violation(property, "\(node) is wrong about whether \(other) runs", evidence: [])
            }
        }
        return nil
    }
}
