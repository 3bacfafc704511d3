#if MUTANTS
import MeshCore
import Scenarios
import Simulator

extension MutantResult {
    /// Shrinks a scenario that caught the mutant, within a time limit, and replays the result with the mutant still
    /// enabled.
    mutating func shrink(_ scenario: Scenario, seed: UInt64, limit: Duration, shows: Bool) {
        let clock = ContinuousClock()
        let start = clock.now
        var deadline = ShrinkDeadline(end: start + limit)
        guard let shrunk = scenario.shrunk(seed: seed, budget: 5_000, observing: &deadline) else {
            unexpected.append("seed \(seed) does not fail when it is shrunk")
            return
        }
        lines.append(shrunk.scenario.timeline.count)
        shrinkTimes.append(clock.now - start)
        var run = Run(shrunk.scenario, seed: shrunk.scenario.seeds[0])
        _ = run.advance()
        if FailureSignature(run.report) != shrunk.signature || run.report.digest != shrunk.report.digest {
            unexpected.append("the shrunk scenario of seed \(seed) does not replay")
        }
        if shows { printLine(shrunk.scenario.description) }
    }
}

/// Stops shrinking at a deadline.
private struct ShrinkDeadline: ShrinkObserver {
    var end: ContinuousClock.Instant
    var wantsStop: Bool { ContinuousClock().now > end }
    mutating func didTry(_ progress: ShrinkProgress) {}
}
#endif
