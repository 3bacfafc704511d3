import MeshHarness

/// Makes the protocol available to scenarios as `run token-ring`.
extension TokenRing: Subject {
    static var name: StaticString { "token-ring" }

    struct Settings: CustomSettings {
        /// Whether tokens are numbered, so that a node resends its last token instead of creating a new one.
        var isNumbered = true
        var tokenTimeout = Interval.milliseconds(300)
        var workDuration = Interval.milliseconds(20)

        mutating func list(into list: inout SettingList) {
            list.add("numbered", &isNumbered)
            list.add("patience", &tokenTimeout)
            list.add("work", &workDuration)
        }
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> TokenRing {
        TokenRing(plan.id, in: plan.nodes, plan.settings)
    }

    /// Treats the token holder as the leader, so that `crash leader` targets the node in its critical section.
    static func leads(_ machine: borrowing TokenRing) -> UInt64? { machine.isWorking ? machine.token : nil }

    static func facts(of machine: borrowing TokenRing) -> [Fact] { [Fact("token", machine.token)] }

    struct PropertyChecker: OutputChecker, HostChecker {
        typealias Machine = TokenRing

        static let exclusion = Property("mutual-exclusion", "at most one node is in its critical section")
        static var properties: [Property] { [exclusion] }

        private(set) var violations: [Violation] = []
        private var working: Evidence?

        mutating func didOutput(_ output: TokenRing.Output, _ context: EventContext) {
            let evidence = context.evidence("\(output)")
            switch output {
            case .enters:
                if let working {
                    let text = "\(context.node) enters the critical section while \(working.node) is in it"
                    violations.append(Violation(Self.exclusion, text, evidence: [working, evidence]))
                }
                working = evidence
            case .leaves: working = nil
            }
        }

        mutating func didChange(
            _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<TokenRing>
        ) {
            if case .crashed = change, working?.node == node { working = nil }
        }
    }
}
