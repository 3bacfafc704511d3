import MeshHarness

/// Makes the protocol available to scenarios as `run two-phase-commit`.
extension TwoPhaseCommit: Subject {
    static var name: StaticString { "two-phase-commit" }

    struct Settings: CustomSettings {
        /// Whether an in-doubt participant waits for the coordinator instead of aborting unilaterally.
        var isBlocking = true
        var timeout = Interval.milliseconds(100)

        mutating func list(into list: inout SettingList) {
            list.add("blocking", &isBlocking)
            list.add("patience", &timeout)
        }
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> TwoPhaseCommit {
        TwoPhaseCommit(plan.id, of: plan.nodes, plan.settings)
    }

    /// The decoder reads names of at most 100 bytes.
    static var clientContract: ClientContract { ClientContract(longestValue: 100) }
    static var operations: [StaticString] { ["begin"] }
    static func command(for operation: CustomOperation) -> Bytes? { operation.value }

    /// Treats the coordinator as the leader, so that `crash leader` targets it.
    static func leads(_ machine: borrowing TwoPhaseCommit) -> UInt64? { machine.id == coordinator ? 1 : nil }

    static var faults: [StaticString] { ["the locks are taken"] }

    static func facts(of machine: borrowing TwoPhaseCommit) -> [Fact] {
        [Fact("decisions", machine.log.records.count), Fact("doubt", machine.inDoubt == nil ? 0 : 1)]
    }

    /// Checks that every decision matches the first decision on the same transaction.
    struct PropertyChecker: OutputChecker {
        typealias Machine = TwoPhaseCommit

        static let atomicity = Property("atomic-commit", "all nodes reach the same decision on a transaction")
        static var properties: [Property] { [atomicity] }

        private(set) var violations: [Violation] = []
        private var firstDecisions = SortedMap<Bytes, (entry: Entry, evidence: Evidence)>()

        mutating func didOutput(_ entry: Entry, _ context: EventContext) {
            let evidence = context.evidence("\(entry)")
            guard let first = firstDecisions[entry.transaction] else {
                return self.firstDecisions[entry.transaction] = (entry, evidence)
            }
            guard first.entry.state != entry.state else { return }
            let text = "\(first.evidence.node) has \(first.entry), and \(context.node) has \(entry)"
            violations.append(Violation(Self.atomicity, text, evidence: [first.evidence, evidence]))
        }
    }
}
