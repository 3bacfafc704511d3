import MeshHarness

/// Makes the protocol available to scenarios as `run leased-lock`.
extension LeasedLock: Subject {
    static var name: StaticString { "leased-lock" }

    struct Settings: CustomSettings {
        /// Whether the store rejects writes with an outdated fencing token.
        var isFenced = true
        var lease = Interval.milliseconds(100)

        mutating func list(into list: inout SettingList) {
            list.add("fencing", &isFenced)
            list.add("lease", &lease)
        }
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> LeasedLock { LeasedLock(plan.id, plan.settings) }

    static func facts(of machine: borrowing LeasedLock) -> [Fact] { [Fact("token", machine.lastToken)] }

    struct PropertyChecker: OutputChecker {
        typealias Machine = LeasedLock

        static let fencing = Property("leases-in-order", "the store accepts writes in the order of their leases")
        static var properties: [Property] { [fencing] }

        private(set) var violations: [Violation] = []
        private var newest: (token: UInt64, evidence: Evidence)?

        mutating func didOutput(_ token: UInt64, _ context: EventContext) {
            let evidence = context.evidence("the store accepts a write under lease \(token)")
            if let newest, token < newest.token {
                let text = "the store accepted a write under lease \(token) after one under lease \(newest.token)"
                violations.append(Violation(Self.fencing, text, evidence: [newest.evidence, evidence]))
            }
            newest = (token, evidence)
        }
    }
}
