package import HistoryCheckers
import MeshCore
package import ScenarioLanguage
import Simulator

/// The rows for the kinds of operation of a custom store.
///
/// A history is linearizable however many operations get no response, so one kind says nothing about the others.
extension EvidenceAccount {
    /// Opens a row for each operation in the `mix` of a custom store, if the scenario checks linearizability.
    package init(mixOf scenario: Scenario) {
        self.init()
        let claim = Scenario.Claim.always(LinearizabilityProperties.linearizable.key)
        guard scenario.cluster.custom != nil, scenario.expectations.contains(where: { $0.claim == claim }) else {
            return
        }
        let mixes = scenario.workloads.filter { $0.kind == .kv && !$0.mix.isEmpty }.flatMap { $0.operations }
        for operation in Scenario.Operation.allCases where mixes.contains(operation) { add(operation, isServed: false) }
    }

    mutating func addOperations(of history: ClientHistory) {
        var states = [Bool?](repeating: nil, count: Scenario.Operation.allCases.count)
        for entry in history.entries {
            let hasReturned = entry.operation.returned != nil
            let (operation, isServed): (Scenario.Operation, Bool) =
                switch entry.operation.action {
                case .read(let value): (.get, value != nil)
                case .unseenRead: (.get, false)
                case .write, .append: (.put, hasReturned)
                case .delete: (.delete, hasReturned)
                case .swap(_, _, let outcome): (.cas, outcome == .succeeded)
                }
            if states[Int(operation.rawValue)] != true { states[Int(operation.rawValue)] = isServed }
        }
        for operation in Scenario.Operation.allCases {
            if let isServed = states[Int(operation.rawValue)] { add(operation, isServed: isServed) }
        }
    }

    private mutating func add(_ operation: Scenario.Operation, isServed: Bool) {
        guard !isServed else { return add(.operation, operation.word, nil) }
        let name = "\"\(operation.word)\""
        let reason = operation == .get ? "no \(name) returned a written value" : "no \(name) succeeded"
        var advice = "run more seeds, and check that the nodes serve it"
        if operation == .cas || operation == .delete {
            advice += "; if they should not, return nil from command(for:) and omit it from any \"mix\""
        }
        add(.operation, operation.word, Gap(reason, advice))
    }
}
