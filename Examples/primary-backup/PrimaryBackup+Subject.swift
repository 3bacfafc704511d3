import MeshHarness

/// Makes the protocol available to scenarios as `run primary-backup`.
extension PrimaryBackup: Subject {
    static var name: StaticString { "primary-backup" }

    struct Settings: CustomSettings {
        /// Whether a primary needs the agreement of a majority, rather than acting alone.
        var requiresMajority = true
        /// How long n1 waits to hear from the primary before taking over; n2 waits twice as long, and so on.
        var takeoverTimeout = Interval.milliseconds(100)

        mutating func list(into list: inout SettingList) {
            list.add("majority", &requiresMajority)
            list.add("patience", &takeoverTimeout)
        }
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> PrimaryBackup {
        PrimaryBackup(plan.id, of: plan.nodes, plan.settings)
    }

    static func answer(in output: Output) -> KeyValueStore.Reply? { output.reply }

    static func leads(_ machine: borrowing PrimaryBackup) -> UInt64? {
        machine.role == .primary ? machine.state.epoch : nil
    }

    static func facts(of machine: borrowing PrimaryBackup) -> [Fact] {
        [Fact("role", machine.role), Fact("epoch", machine.state.epoch), Fact("requests", machine.state.count)]
    }

    /// Checks that no two replies have the same request number, which would mean that one of two histories is lost.
    struct PropertyChecker: OutputChecker {
        typealias Machine = PrimaryBackup

        static let durability = Property("no-lost-write", "an acknowledged request stays in the store")
        static var properties: [Property] { [durability] }

        private(set) var violations: [Violation] = []
        private var replies = SortedMap<UInt64, Evidence>()

        mutating func didOutput(_ output: Output, _ context: EventContext) {
            guard output.reply.result != nil else { return }
            let evidence = context.evidence("\(output)")
            if let other = replies[output.number] {
                let text = "\(other.node) and \(context.node) both answered request \(output.number): one is lost"
                violations.append(Violation(Self.durability, text, evidence: [other, evidence]))
            }
            replies[output.number] = evidence
        }
    }
}
