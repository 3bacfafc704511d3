import MeshCore
import Scenarios
import Simulator

extension WorkerPool {
    /// A run that Ctrl-C interrupted.
    struct Stopped: Sendable {
        var position: RunPosition
        /// The expectations that were broken by then.
        var broken: [Scenario.Claim]
    }

    private enum Result: Sendable {
        case finished(Report)
        case stopped(Stopped)
    }

    /// Runs a scenario for each seed, and delivers the reports in seed order.
    ///
    /// - Returns: The runs that Ctrl-C interrupted; later seeds may not have started at all.
    @discardableResult
    static func run(
        _ scenario: Scenario, _ seeds: Scenario.Seeds, _ options: ReplaySubcommand.Options, label: String,
        _ body: (Report) -> Void
    ) throws -> [Stopped] {
        let progress = Progress(label: label, total: seeds.count)
        var stopped: [Stopped] = []
        try run(jobs: options.jobs) {
            options.stop.isRaised
        } while: { index in
            index < seeds.count && !options.stop.isRaised
        } work: { index in
            run(scenario, seed: seeds[index], options, progress)
        } take: { _, result in
            switch result {
            case .stopped(let run): stopped.append(run)
            case .finished(let report):
                if options.isJSON || options.isVerbose { progress.clear() }
                body(report)
            }
        }
        progress.clear()
        return stopped
    }

    private static func run(
        _ scenario: Scenario, seed: UInt64, _ options: ReplaySubcommand.Options, _ progress: Progress
    ) -> Result {
        let name = ReproCommand("mesh replay \(progress.label) --seed \(seed)")
        var run = name.during { scenario.run(seed: seed, until: options.until, countsBytes: options.isJSON) }
        let eventsPerSlice = scenario.policy.cost.eventsPerUpdate
        while !name.during({ run.advance(events: eventsPerSlice) { options.stop.isRaised } }) {
            guard !options.stop.isRaised else {
                // The pool waits a quarter of a second for a stopped run.
                let deadline = ContinuousClock.now + .milliseconds(100)
                run.cutShort(because: "the run was interrupted") { .now > deadline }
                let broken = run.report.outcomes.filter { if case .broken = $0.result { true } else { false } }
                return .stopped(Stopped(position: RunPosition(run), broken: broken.map(\.expectation.claim)))
            }
            progress.update(RunPosition(run))
        }
        progress.finishOne()
        ExternalCallLog.check(options.stop)
        FailureExplanation.keep(run)
        return .finished(run.report)
    }
}
