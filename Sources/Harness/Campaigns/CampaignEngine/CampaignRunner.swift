import CPresentRun
package import CommandSupport
import Foundation
import GuidedFuzzing
import MeshCore
package import Scenarios
import Simulator

/// Runs a campaign's plan in parallel and delivers the reports in plan order.
package enum CampaignRunner {
    package struct Result: Sendable {
        package var job: CampaignPlan.Job
        package var report: Report
        /// The other branches of the run.
        package var branches: [ExploredBranch]
        var isVerified: Bool
        /// The first difference from a second run of the same seed; `nil` if there is none.
        package var difference: String?
        /// The edges and states that a guided run reached.
        var features: [UInt64] = []
    }

    /// How long the runs in progress at the time limit may continue.
    private static let overtime: Duration = .milliseconds(500)

    /// The number of events per call of a run, which also checks the stop conditions in between.
    private static let eventsPerSlice: UInt64 = 5_000

    /// - Parameters:
    ///   - done: The indices to skip because they have already run.
    ///   - enough: Ends the plan early without marking it incomplete.
    ///   - keepsGaps: Whether results that follow an interrupted run count.
    /// - Returns: The runs that the time limit ended.
    package static func run(
        _ plan: CampaignPlan, without done: RunIndexSet, jobs: Int, deadline: ContinuousClock.Instant?, stop: StopFlag,
        enough: StopFlag, keepsGaps: Bool, _ body: (UInt64, Result) -> Void
    ) throws -> [CampaignPlan.Job] {
        let first = done.firstMissing(from: 0)
        // Reading the clock is left to the pool's thread, so that runs only check flags.
        let timeout = StopFlag()
        let shouldStop: @Sendable () -> Bool = { stop.isRaised || enough.isRaised || timeout.isRaised }
        let unfinished = try WorkerPool.run(
            jobs: jobs, from: first, next: { done.firstMissing(from: $0 + 1) }, keepsGaps: keepsGaps || !stop.isRaised
        ) {
            if let deadline, .now > deadline + overtime { timeout.raise() }
            return shouldStop()
        } while: { runIndex in
            // Start at least one run, however short the time limit is.
            let isInTime = runIndex == first || deadline.map { ContinuousClock.now < $0 } ?? true
            return runIndex < plan.count ?? .max && isInTime && !shouldStop()
        } work: { runIndex in
            try runJob(plan, runIndex, stop, shouldStop)
        } take: { runIndex, result in
            body(runIndex, result)
        }
        return stop.isRaised || enough.isRaised ? [] : try unfinished.map(plan.job)
    }

    /// Runs a plan on this thread, for runs that need the terminal or a folder to themselves.
    ///
    /// - Parameters:
    ///   - command: Returns the command that repeats a job.
    ///   - body: Gets each job with a function that runs it to its end, and returns whether the plan continues.
    package static func runInTurn(
        _ plan: CampaignPlan, command: (CampaignPlan.Job) -> String,
        _ body: (CampaignPlan.Job, _ run: () -> Void) throws -> Bool
    ) throws {
        for runIndex in 0..<(plan.count ?? .max) {
            let job = try plan.job(runIndex)
            let name = ReproCommand(command(job))
            guard try body(job, { _ = finish(job, name) { false } }) else { return }
        }
    }

    private static func runJob(
        _ plan: CampaignPlan, _ runIndex: UInt64, _ stop: StopFlag, _ shouldStop: () -> Bool
    ) throws -> Result? {
        // What a thread has cached depends on its earlier runs, and must not change the edges that this one counts.
        set_coding_cached(plan.guide == nil || EdgeCoverage.count == 0)
        defer { set_coding_cached(false) }
        let job = try plan.mutation(runIndex, shouldStop: shouldStop) ?? plan.job(runIndex)
        let name = ReproCommand(plan.command(of: job))
        guard var result = explore(job, name, plan.guide, shouldStop) else { return nil }
        ExternalCallLog.check(stop)
        guard plan.isVerified(runIndex) else { return result }
        // A repetition encodes and decodes every value anew, as a replay does.
        set_coding_cached(false)
        let branches: [(scenario: Scenario, report: Report)] =
            [(job.scenario, result.report)] + result.branches.map { ($0.scenario, $0.report) }
        // A branch is compared with a run of its own scenario.
        for branch in branches {
            var again = job
            again.scenario = branch.scenario
            // A failure must not be lost because its repetition was stopped.
            guard let report = finish(again, name, shouldStop) else {
                return branches.contains { $0.report.verdict == .broken } ? result : nil
            }
            guard report.digest != branch.report.digest || report.verdict != branch.report.verdict else { continue }
            result.difference = name.during { difference(again) }
        }
        result.isVerified = true
        return result
    }

    /// Runs a job with its branches, or once under a guide; `nil` if it was stopped.
    private static func explore(
        _ job: CampaignPlan.Job, _ name: ReproCommand, _ guide: CorpusGuide?, _ shouldStop: () -> Bool
    ) -> Result? {
        func branches() -> [ExploredBranch]? {
            var exploration = name.during { job.scenario.exploration(seed: job.seed, kind: job.kind) }
            while !name.during({ exploration.advance(events: eventsPerSlice, shouldStop: shouldStop) }) {
                if shouldStop() { return nil }
            }
            return exploration.branches
        }
        if let guide {
            return guide.measure { branches()?[0].report }.map { report, features in
                Result(job: job, report: report, branches: [], isVerified: false, features: features)
            }
        }
        return branches().map { all in
            Result(job: job, report: all[0].report, branches: Array(all.dropFirst()), isVerified: false)
        }
    }

    private static func finish(_ job: CampaignPlan.Job, _ name: ReproCommand, _ shouldStop: () -> Bool) -> Report? {
        var run = name.during { job.scenario.run(seed: job.seed) }
        return name.during { run.advance(events: .max, shouldStop: shouldStop) } ? run.report : nil
    }

    /// Runs a seed twice with tracing and compares the traces line by line.
    private static func difference(_ job: CampaignPlan.Job) -> String {
        var traces: [[UInt8]] = []
        for _ in 0..<2 {
            var run = job.scenario.run(seed: job.seed, trace: .jsonLines)
            _ = run.advance()
            traces.append(run.takeTrace())
        }
        guard let found = TraceDifference.first(traces[0], traces[1]) else {
            let hint = job.scenario.kind.nondeterminismHint.map { "; \($0)" } ?? ""
            return "two further runs are equal: the difference is intermittent" + hint
        }
        return "the first different event is line \(found.line) of the trace:\n  \(found.left)\n  \(found.right)"
    }
}
