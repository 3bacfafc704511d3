import MeshHarness

/// Makes the protocol available to scenarios as `run chain`.
extension ChainReplication: Subject {
    static var name: StaticString { "chain" }

    struct Settings: CustomSettings {
        /// Whether only the tail serves reads.
        var readsAtTail = true
        /// The interval at which a node resends uncommitted writes.
        var resend = Interval.milliseconds(100)

        mutating func list(into list: inout SettingList) {
            list.add("tail-reads", &readsAtTail)
            list.add("resend", &resend)
        }
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> ChainReplication {
        ChainReplication(plan.id, in: plan.nodes, plan.settings)
    }

    /// Treats the head as the leader, so that `crash leader` targets it.
    static func leads(_ machine: borrowing ChainReplication) -> UInt64? { machine.previous == nil ? 1 : nil }

    static func facts(of machine: borrowing ChainReplication) -> [Fact] {
        [Fact("history", machine.history.count), Fact("confirmed", machine.committed)]
    }

    /// Checks after each step that a node's latest write is at the same index in its predecessor's history.
    struct PropertyChecker: StepChecker {
        typealias Machine = ChainReplication

        static let order = Property("chain-order", "a node's history is a prefix of its predecessor's history")
        static var properties: [Property] { [order] }

        private(set) var violations: [Violation] = []

        mutating func didStep(
            _ effects: borrowing Outbox<Effect<ChainReplication>>, at node: NodeID,
            in simulation: borrowing Simulation<ChainReplication>
        ) {
            guard let previous = simulation[node].previous, let last = simulation[node].history.last else { return }
            let index = simulation[node].history.count - 1
            let previousHistory = simulation[previous].history
            if index < previousHistory.count, previousHistory[index] == last { return }
            let evidence = simulation.eventContext(at: node).evidence("it applies the write")
            let text = "\(node) has \"\(last)\" as write \(index), but \(previous) does not"
            violations.append(Violation(Self.order, text, evidence: [evidence]))
        }
    }
}
