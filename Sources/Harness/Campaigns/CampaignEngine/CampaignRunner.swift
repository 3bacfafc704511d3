import CPresentRun
import CommandArguments
import CommandSupport
import FaultSearch
import Foundation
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
        var points: PointCoverage = PointCoverage()
        /// Whether the run or its last branch was ended early, and whether its own time limit did that.
        var isCutShort: Bool = false
        var isTimedOut: Bool = false
        /// Why a fresh process could not repeat the run.
        var repetitionError: String?
        /// The known failures, by their indices in ``allBranches``.
        var known: [Int: Scenario.KnownFailure] = [:]

        /// The run itself, and then its branches.
        var allBranches: [(scenario: Scenario, report: Report)] {
            [(job.scenario, report)] + branches.map { ($0.scenario, $0.report) }
        }

        var isBroken: Bool { allBranches.contains { $0.report.verdict == .broken } }
    }

    /// How long the runs in progress at the time limit may continue.
    private static let overtime: Duration = .milliseconds(500)

    /// The number of events per call of a run, which also checks the stop conditions in between.
    private static let eventsPerSlice: UInt64 = 5_000

    /// - Parameters:
    ///   - done: The indices to skip because they have already run.
    ///   - enough: Ends the plan early without marking it incomplete.
    ///   - keepsGaps: Whether results that follow an interrupted run count.
    /// - Returns: The runs that were in progress when the time limit, or a stuck run, ended the plan.
    static func run(
        _ plan: CampaignPlan, without done: RunIndexSet, jobs: Int, deadline: ContinuousClock.Instant?,
        watchdog: RunWatchdog, stop: StopFlag, enough: StopFlag, keepsGaps: Bool, _ body: (UInt64, Result) -> Void
    ) throws -> [(job: CampaignPlan.Job, isStuck: Bool)] {
        let first = done.firstMissing(from: 0)
        // Reading the clock is left to the pool's thread, so that runs only check flags.
        let timeout = StopFlag()
        let shouldStop: @Sendable () -> Bool = { stop.isRaised || enough.isRaised || timeout.isRaised }
        let unfinished = try WorkerPool.run(
            jobs: jobs, from: first, next: { done.firstMissing(from: $0 + 1) }, keepsGaps: keepsGaps || !stop.isRaised
        ) {
            let isStuck = watchdog.tick()
            let lateness = deadline.map { ContinuousClock.now - $0 } ?? .zero
            if isStuck || lateness > overtime { timeout.raise() }
            return stop.isRaised || enough.isRaised || isStuck || lateness > RunWatchdog.gracePeriod
        } while: { runIndex in
            // Start at least one run, however short the time limit is.
            let isInTime = runIndex == first || deadline.map { ContinuousClock.now < $0 } ?? true
            return runIndex < plan.count ?? .max && isInTime && !shouldStop()
        } work: { runIndex in
            let file = plan.file(atCampaignIndex: plan.campaignIndex(runIndex))
            return try watchdog.watching(runIndex, file: file) { expiry -> Result? in
                let shouldEnd: () -> Bool = { expiry.isRaised || shouldStop() }
                var result = try runJob(plan, runIndex, stop, shouldEnd) { watchdog.restart(runIndex) }
                let isDecided: Bool? = result?.setAside(plan.known, shouldStop: shouldEnd) {
                    watchdog.restart(runIndex)
                }
                guard isDecided == true || expiry.isRaised else { return nil }
                guard result?.isCutShort == true else { return result }
                // The runs of an aimed seed take long together, so those that have ended by the time limit count.
                if result?.job.search != nil, timeout.isRaised, !expiry.isRaised, result?.isBroken == false,
                    result?.branches.popLast() != nil
                {
                    return result
                }
                result?.isTimedOut = expiry.isRaised
                // A run that the end of the campaign has cut short counts only if it has failed by then.
                return expiry.isRaised || result?.isBroken == true ? result : nil
            }
        } take: { runIndex, result in
            body(runIndex, result)
        }
        guard !stop.isRaised, !enough.isRaised else { return [] }
        return try unfinished.map { (try plan.jobWithoutFaults($0), watchdog.hasExpired($0)) }
    }

    /// Runs one index of a plan again; `nil` if it was stopped.
    static func rerun(_ index: UInt64, of plan: CampaignPlan, watchdog: RunWatchdog, stop: StopFlag) throws -> Result? {
        var plan = plan
        plan.count = index + 1
        var result: Result?
        _ = try run(
            plan, without: RunIndexSet(below: index), jobs: 1, deadline: nil, watchdog: watchdog, stop: stop,
            enough: StopFlag(), keepsGaps: true
        ) { result = $1 }
        return result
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

    /// - Parameter didFinish: Called after each run, branch and repetition.
    private static func runJob(
        _ plan: CampaignPlan, _ runIndex: UInt64, _ stop: StopFlag, _ shouldStop: () -> Bool, didFinish: () -> Void
    ) throws -> Result? {
        // What a thread has cached depends on its earlier runs, and must not change the edges that this one counts.
        set_coding_cached(plan.guide == nil || EdgeCoverage.count == 0)
        defer { set_coding_cached(false) }
        let job = try plan.mutation(runIndex, shouldStop: shouldStop) ?? plan.job(runIndex, shouldStop: shouldStop)
        if case .file = job.search { didFinish() }
        let name = ReproCommand(plan.command(of: job))
        guard var result = explore(job, name, plan.guide, shouldStop, didFinish) else { return nil }
        ExternalCallLog.check(stop)
        // A repetition encodes and decodes every value anew, as a replay does.
        set_coding_cached(false)
        if plan.isVerified(runIndex), !result.isCutShort { verify(&result, name, shouldStop, didFinish) }
        if plan.isRepeatedInFreshProcess(job, at: runIndex), !result.isCutShort, result.difference == nil {
            verifyInFreshProcess(&result, name, shouldStop)
        }
        return result
    }

    /// Compares a run and each of its branches with a run of its own scenario.
    private static func verify(
        _ result: inout Result, _ name: ReproCommand, _ shouldStop: () -> Bool, _ didFinish: () -> Void
    ) {
        // An aimed branch is no copy of a run, and so needs no comparison of its own.
        for branch in result.allBranches.prefix(result.job.search == nil ? .max : 1) {
            var again = result.job
            again.scenario = branch.scenario
            guard let report = finish(again, name, shouldStop) else { return result.isCutShort = true }
            didFinish()
            let isSame: Bool = report.verdictOfTestedLines == branch.report.verdictOfTestedLines
            guard report.digest != branch.report.digest || !isSame else { continue }
            let hint = again.scenario.kind.nondeterminismHint.map { "; \($0)" } ?? ""
            let text = name.during { difference(again) } ?? "two further runs are equal: the difference is intermittent"
            result.difference = text + hint
        }
        result.isVerified = true
    }

    private static func verifyInFreshProcess(_ result: inout Result, _ name: ReproCommand, _ shouldStop: () -> Bool) {
        let job = result.job
        do {
            guard let digest = try FreshProcess.digest(of: job, shouldStop: shouldStop),
                digest != result.report.digest.description
            else { return }
            result.difference =
                name.during { difference(job) }
                ?? "the digest is \(result.report.digest), but in a fresh process it is \(digest): look for hashValue, "
                + "addresses and global variables; \"mesh replay --verify\" shows the first different event"
        } catch {
            result.repetitionError = (error as? UsageError)?.message ?? Files.reason(error)
        }
    }

    /// Runs a job with its branches, or once under a guide; if it is stopped, the history so far is still checked.
    private static func explore(
        _ job: CampaignPlan.Job, _ name: ReproCommand, _ guide: CorpusGuide?, _ shouldStop: () -> Bool,
        _ didFinish: () -> Void
    ) -> Result? {
        func run() -> Result {
            var exploration =
                job.search.map { job.scenario.exploration(seed: job.seed, search: $0) }
                ?? job.scenario.exploration(seed: job.seed, kind: job.kind)
            var isOver = false
            repeat {
                let count = exploration.branches.count
                isOver = exploration.advance(events: eventsPerSlice, shouldStop: shouldStop)
                if exploration.branches.count > count { didFinish() }
            } while !isOver && !shouldStop()
            if !isOver {
                let deadline = ContinuousClock.now + RunWatchdog.checkTime
                exploration.cutShort(because: "the run took too long") { .now > deadline }
            }
            let all = exploration.branches
            var result = Result(job: job, report: all[0].report, branches: Array(all.dropFirst()), isVerified: false)
            result.isCutShort = !isOver
            result.points = exploration.coverage
            if let lines = job.generator?.ineffectiveLines(in: result.report) { result.report.ineffectiveLines = lines }
            if !isOver, all.count == 1 { result.job.scenario = all[0].scenario }
            return result
        }
        guard let guide else { return name.during(run) }
        var result: Result?
        let measured = guide.measure {
            result = name.during(run)
            return result?.isCutShort == true ? nil : result?.report
        }
        result?.features = measured?.1 ?? []
        return result
    }

    private static func finish(_ job: CampaignPlan.Job, _ name: ReproCommand, _ shouldStop: () -> Bool) -> Report? {
        var run = name.during { job.scenario.run(seed: job.seed) }
        return name.during { run.advance(events: .max, shouldStop: shouldStop) } ? run.report : nil
    }

    /// Runs a seed twice with tracing and compares the traces line by line; `nil` if they are equal.
    private static func difference(_ job: CampaignPlan.Job) -> String? {
        var traces: [[UInt8]] = []
        for _ in 0..<2 {
            var run = job.scenario.run(seed: job.seed, trace: .jsonLines)
            _ = run.advance()
            traces.append(run.takeTrace())
        }
        guard let found = TraceDifference.first(traces[0], traces[1]) else { return nil }
        return "the first different event is line \(found.line) of the trace:\n  \(found.left)\n  \(found.right)"
    }
}
