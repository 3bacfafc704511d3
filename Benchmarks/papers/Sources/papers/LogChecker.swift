import MeshHarness

/// The safety properties of a replicated log.
struct LogChecker<Machine: LogMachine>: OutputChecker {
    static var agreement: Property { Property("agreement", "all nodes apply the same entry at each index") }
    static var oneLeader: Property { Property("unique-leader", "each term has at most one leader") }
    static var properties: [Property] { [agreement, oneLeader] }

    private(set) var violations: [Violation] = []
    private var applied: [(entry: Log.Entry, evidence: Evidence)] = []
    private var leaders = SortedMap<Int, Evidence>()

    mutating func didOutput(_ output: LogOutput, _ context: EventContext) {
        switch output {
        case .applies(let index, let entry) where index >= applied.count:
            applied.append((entry, context.evidence("applies an entry of term \(entry.term) at \(index)")))
        case .applies(let index, let entry) where entry != applied[index].entry:
            let evidence = [applied[index].evidence, context.evidence("applies one of term \(entry.term)")]
            violations.append(Violation(Self.agreement, "two entries are applied at \(index)", evidence: evidence))
        case .leads(let term):
            let evidence = context.evidence("leads term \(term)")
            if let first = leaders[term], first.node != context.node {
                violations.append(
                    Violation(Self.oneLeader, "term \(term) has two leaders", evidence: [first, evidence]))
            }
            leaders[term] = evidence
        case .applies, .reply: break
        }
    }
}
