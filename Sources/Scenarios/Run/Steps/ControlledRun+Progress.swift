import MeshCore
package import ScenarioLanguage
import Simulator

/// Evaluates `sometimes`, `at end` and liveness properties in a single state.
extension ControlledRun {
    /// The coverage marks that the steps have evaluated.
    package var marks: [CodeMark] { run.recorder.assertions.marks.filter { !$0.isFault } }

    /// Whether a client waits for a response and would repeat its request.
    package var awaitsRetry: Bool {
        (0..<run.clients.count).contains { run.clients.operation(of: $0)?.retries == true }
    }

    /// Whether the nodes and the checker of a custom protocol decide a claim, without the past of the run.
    package static func isDecidedByState(_ claim: Scenario.Claim) -> Bool {
        switch claim {
        case .always: true
        case .atEnd(let condition), .sometimes(.becameTrue(let condition)):
            switch condition {
            case .oneLeader, .noLeader, .converged: true
            case .fact(let target, _, _, _), .same(let target, _): isFixed(target)
            case _: false
            }
        case _: false
        }
    }

    private static func isFixed(_ target: Scenario.Target) -> Bool {
        switch target {
        case .node, .nodes, .group, .region, .all, .any: true
        case .random(_, of: let inner), .allBut(let inner): isFixed(inner)
        case .list(let parts): parts.allSatisfy { isFixed($0) }
        case _: false
        }
    }

    /// Whether the state satisfies a claim that it decides; of an `always` line, only the liveness properties count.
    ///
    /// - Returns: `nil` if the code under test traps.
    package func satisfies(_ claim: Scenario.Claim) -> Bool? { run.unlessTrapping { evaluate(claim) } }

    private func evaluate(_ claim: Scenario.Claim) -> Bool {
        switch claim {
        case .always(let name):
            Tested.Dialect.promises(named: name).filter { Tested.Dialect.needsQuiet($0) }
                .allSatisfy { run.observers.propertyChecker.violation(of: $0, atEndOf: run.simulation) == nil }
        case .atEnd(let condition): run.isTrue(condition)
        case .sometimes(.becameTrue(let condition)): run.isTrue(condition.asEvent)
        case _: false
        }
    }
}
