import FaultSearch
import Scenarios
import Synchronization

/// The calm run of a file, which the first job that needs it makes for all others.
final class CalmRunCache: Sendable {
    private let run: Mutex<CalmRun?> = Mutex(nil)

    /// Its seed is fixed, so that a seed has the same faults in every campaign.
    func run(of scenario: Scenario, shouldStop: () -> Bool) -> CalmRun {
        func survey<Tested: Subject>(_ subject: Tested.Type) -> CalmRun {
            CalmRun(of: subject, scenario, seed: 0, shouldStop: shouldStop)
        }
        return run.withLock { run in
            let known: CalmRun = run ?? survey(scenario.kind.subject)
            run = known
            return known
        }
    }
}
