import CommandArguments
import CommandSupport
import Foundation
import MeshCore
import Scenarios
import Simulator

/// A search with any kind of subject, from replaying the regression corpus to shrinking the failures.
package struct Campaign {
    /// The progress and results of one phase: the regression corpus or the campaign proper.
    private struct Phase {
        var plan: CampaignPlan
        var isRegression: Bool
        var tally = FuzzTally()
        /// The indices of the finished runs.
        var indices = RunIndexSet()
        /// Whether the plan finished its runs or reached its time limit.
        var hasEnded = false
        var bundles: [FailureBundle] = []
        /// The bundles that an earlier process finished, keyed by signature name.
        var earlier: [String: TallyRecord.BundleRecord] = [:]
        var caveats: RunCaveats = RunCaveats()
        /// The files of the mutated scenarios that were the first with their failure, keyed by run index.
        var reproducers: [UInt64: String] = [:]

        init(_ plan: CampaignPlan, isRegression: Bool) {
            self.plan = plan
            self.isRegression = isRegression
        }

        var record: TallyRecord {
            var record = TallyRecord(tally) {
                reproducers[$0] ?? plan.file(atCampaignIndex: $0)
            } bundle: { signature in
                bundles.first { $0.failure.signature == signature }?.record ?? earlier[signature.name]
            }
            record.caveats = caveats
            return record
        }
    }

    package let settings: CampaignSettings
    private let folder: CampaignFolder?
    private let plan: CampaignRecord.Plan
    private let stop = StopFlag()
    private let watchdog: RunWatchdog
    private let start = ContinuousClock.now
    /// The wall time of earlier processes of a resumed campaign.
    private var earlierTime = Duration.zero
    private var regressions: Phase
    private var main: Phase
    private var guide: CorpusGuide?
    /// Tracks the state classes seen so far and the rate of new ones.
    private var stability = StabilityDetector()
    private var nondeterministicRuns: [CampaignRecord.NondeterministicRun] = []
    private var problems: [String] = []
    /// The results per scenario file in order of first run, and the untested lines that earlier processes recorded.
    private var sweeps: [FileRuns] = []
    private var earlierUntested: [UntestedFile] = []
    /// The files, or the profile, of which no run has held or broken yet.
    private var neverDecided: [String]
    private var properties: [PropertyTests] = []
    /// Descriptions of the work that the time limit ended.
    private var unfinished: [String] = []
    /// Whether a write to the folder failed, after which nothing more is written.
    private var hasWriteFailed = false
    private var saved = ContinuousClock.now
    /// The minimum time between two saves of the record, which grows with the duration of a save.
    private var saveInterval = Duration.seconds(2)
    /// The deadline for all shrinking.
    private var shrinkDeadline = ContinuousClock.now

    /// The maximum number of failures that get a bundle.
    static var bundleLimit: Int { 50 }

    package init(_ settings: CampaignSettings) throws {
        self.settings = settings
        watchdog = RunWatchdog(settings)
        let corpus = RegressionCorpus()
        problems = corpus.problems
        guide = try settings.makeGuide()
        let known = corpus.files(for: settings.profile) + (guide?.files ?? [])
        regressions = Phase(CampaignPlan(regressions: known), isRegression: true)
        main = Phase(CampaignPlan(settings), isRegression: false)
        regressions.plan.known = settings.known
        main.plan.known = settings.known
        plan = CampaignRecord.Plan(settings, base: known)
        neverDecided = plan.sources
        folder = try settings.out.map { try CampaignFolder(locking: $0) }
        guard let out = settings.out, let path = settings.out.map({ "\($0)/\(CampaignRecord.fileName)" }),
            FileManager.default.fileExists(atPath: path)
        else { return }
        guard settings.resumes else { throw Self.folderInUseError(out, path) }
        let record = try CampaignFolder.read(path)
        try record.checkResumed(by: plan, shard: settings.shard.index + 1, path: path)
        try resume(with: record)
        // The record covers the scenarios and this executable, but not the programs that the scenarios start.
        Terminal.error("mesh: the runs in \(out) count as they were; after a change to your program, use a new --out")
    }

    /// The error for a folder that already has a record, which must not be overwritten or mixed with another campaign.
    private static func folderInUseError(_ folder: String, _ path: String) -> UsageError {
        let known = try? CampaignFolder.read(path)
        let what =
            known.map { "\($0.campaign.runs) runs, \($0.campaign.failures.count) distinct failures" }
            ?? "unreadable"
        return UsageError(
            "\(folder): this folder already contains the record of a campaign (\(what))",
            hint: "continue it with --resume, choose another folder, such as --out \(folder)-2, or remove this one")
    }

    /// - Parameter report: Receives each distinct failure when it has been shrunk.
    package mutating func run(report: (FailureBundle) -> Void) throws -> CampaignOutcome {
        stop.raiseOnSignals()
        for problem in problems { Terminal.error("mesh: \(problem)") }
        save()
        if !regressions.hasEnded { try runPhase(\.regressions) }
        if regressions.hasEnded, !main.hasEnded { try runPhase(\.main) }
        let wall = ContinuousClock.now - start
        shrinkDeadline = ContinuousClock.now + settings.shrinkTime
        finish(\.regressions, report)
        finish(\.main, report)
        save()
        let record = record
        let reports = Dictionary(
            (regressions.bundles + main.bundles).compactMap { bundle in bundle.text.map { (bundle.key, $0) } },
            uniquingKeysWith: { first, _ in first })
        var outcome = CampaignOutcome(
            record: record, folders: settings.out, wall: wall, reports: reports, wasStopped: stop.isRaised)
        outcome.maxUnknown = settings.maxUnknown
        outcome.isStable = stability.isReached
        outcome.shrinkTimeouts = (regressions.bundles + main.bundles).count { $0.isOutOfTime }
        outcome.shrinkTime = settings.shrinkTime
        return outcome
    }

    /// The lines that describe the coverage at the end of a guided campaign.
    package func coverageSummary() throws -> [String] { try guide?.summary() ?? [] }

    /// The record so far.
    private var record: CampaignRecord {
        let part = CampaignRecord.Part(
            shard: settings.shard.index + 1, indices: main.indices, isComplete: regressions.hasEnded && main.hasEnded)
        return CampaignRecord(
            build: Build.fingerprint, plan: plan, parts: [part],
            milliseconds: UInt64((earlierTime + (ContinuousClock.now - start)) / .milliseconds(1)),
            campaign: main.record, regressions: regressions.record, states: CampaignRecord.States(stability.states),
            stability: CampaignRecord.StabilityState(stability.checkpoint), nondeterministicRuns: nondeterministicRuns,
            problems: problems,
            untested: UntestedFile.merged(earlierUntested, sweeps.map { UntestedFile($0) }),
            neverDecided: neverDecided, properties: properties, unfinished: unfinished)
    }

    /// Resumes from the record of an earlier process, and reruns the failures whose bundles it did not finish.
    private mutating func resume(with record: CampaignRecord) throws {
        guard let part = record.parts.first, let tally = record.campaign.tally else { return }
        guard let states = record.states.set, let saved = record.stability,
            let stability = StabilityDetector(saved.memory, states: states)
        else { throw UsageError("the record lacks the data to resume exploration", hint: "omit --resume to restart") }
        self.stability = stability
        earlierTime = .milliseconds(Int64(record.milliseconds))
        nondeterministicRuns = record.nondeterministicRuns
        earlierUntested = record.untested ?? []
        neverDecided = record.neverDecided
        properties = record.properties
        main.tally = tally
        main.caveats = record.campaign.caveats
        if part.isComplete { unfinished = record.unfinished }
        main.indices = part.indices
        main.hasEnded = part.isComplete
        try restoreBundles(record.campaign, \.main)
        guard record.regressions.runs == regressions.plan.count, let known = record.regressions.tally else { return }
        regressions.tally = known
        regressions.caveats = record.regressions.caveats
        regressions.indices = RunIndexSet(below: known.runs)
        regressions.hasEnded = true
        try restoreBundles(record.regressions, \.regressions)
    }

    private mutating func restoreBundles(_ record: TallyRecord, _ phase: WritableKeyPath<Campaign, Phase>) throws {
        for known in record.failures {
            guard let bundle = known.bundle else { continue }
            guard !bundle.isFinished else {
                self[keyPath: phase].earlier[known.signature] = bundle
                continue
            }
            let plan = self[keyPath: phase].plan
            let runIndex = (known.index - plan.shard.index) / plan.shard.of
            guard let result = try CampaignRunner.rerun(runIndex, of: plan, watchdog: watchdog, stop: stop) else {
                continue
            }
            let branches = result.allBranches
            guard let failure = self[keyPath: phase].tally.failures.first(where: { $0.signature == known.id }),
                let index = branches.indices.first(where: {
                    result.known[$0] == nil && FailureSignature(branches[$0].report) == known.id
                })
            else { continue }
            var again = result.job
            again.scenario = branches[index].scenario
            self[keyPath: phase].bundles.append(
                FailureBundle(
                    failure, again, branches[index].report, settings, isRegression: self[keyPath: phase].isRegression))
        }
    }

    private mutating func runPhase(_ phase: WritableKeyPath<Campaign, Phase>) throws {
        let plan = self[keyPath: phase].plan
        let isRegression = self[keyPath: phase].isRegression
        let deadline = settings.time.map { start + $0 - earlierTime }
        let time = isRegression ? nil : deadline.map { max($0 - .now, .zero) }
        var line = StatusLine()
        var state = self
        let enough = StopFlag()
        let untilStable = settings.untilStable && !isRegression
        let untilFailure = settings.untilFailure && !isRegression
        // A campaign that was interrupted right after it became stable needs no further run.
        if untilStable && stability.isReached {
            self[keyPath: phase].hasEnded = true
            return
        }
        func take(_ runIndex: UInt64, _ result: CampaignRunner.Result) {
            // Runs that finish after the stop condition are ignored, so that the result is independent of `--jobs`.
            guard !enough.isRaised else { return }
            if !isRegression {
                state.stability.add(result.report)
                for branch in result.branches { state.stability.add(branch.report) }
                if untilStable && state.stability.isReached { enough.raise() }
            }
            if state.add(result, at: runIndex, phase) { line.clear() }
            if untilFailure && !state[keyPath: phase].tally.failures.isEmpty { enough.raise() }
            line.show { elapsed in
                let tally = state[keyPath: phase].tally
                let limit = time.map { " (\(Units.wall(elapsed)) of \(Units.wall($0)))" } ?? ""
                return
                    "\(isRegression ? "corpus" : "fuzz"): \(tally.runs)"
                    + "\(plan.count.map { " of \($0)" } ?? limit) runs, "
                    + Self.progress(tally, states: state.stability.states.count, after: elapsed)
            }
        }
        var generation = plan
        var ended: [(job: CampaignPlan.Job, isStuck: Bool)] = []
        repeat {
            generation.guide = state.guide
            if let size = state.guide?.generationSize {
                generation.count = min(state[keyPath: phase].tally.runs + size, plan.count ?? .max)
            }
            ended = try CampaignRunner.run(
                generation, without: state[keyPath: phase].indices, jobs: settings.jobs, deadline: deadline,
                watchdog: watchdog, stop: stop, enough: enough, keepsGaps: !untilStable && !untilFailure, take)
            do { try state.guide?.endGeneration() } catch { state.abandonFolder(error) }
        } while generation.count != plan.count && !stop.isRaised && !enough.isRaised && ended.isEmpty
            && deadline.map { ContinuousClock.now < $0 } ?? true
        line.clear()
        self = state
        self[keyPath: phase].hasEnded = noteUnfinished(ended, of: self[keyPath: phase]) && !stop.isRaised
    }

    /// Describes the runs that a phase has left in progress, and returns whether it is complete without them.
    private mutating func noteUnfinished(_ ended: [(job: CampaignPlan.Job, isStuck: Bool)], of phase: Phase) -> Bool {
        func name(_ job: CampaignPlan.Job) -> String { "\(job.path.map { "\($0), " } ?? "")seed \(job.seed)" }
        let stuck = ended.filter { $0.isStuck }
        guard stuck.isEmpty else {
            unfinished += stuck.map { "\(name($0.job)): one step does not end: look for a loop, or raise --run-time" }
            return false
        }
        let runs = phase.tally.runs
        if phase.isRegression, let count = phase.plan.count, runs < count, !stop.isRaised {
            unfinished.append("--time ended after \(runs) of the \(count) runs of the regression corpus: raise it")
            return false
        }
        unfinished += ended.map { "\(name($0.job)): the run had not ended at the time limit" }
        return true
    }

    /// The progress line of a campaign.
    private static func progress(_ tally: FuzzTally, states: Int, after elapsed: Duration) -> String {
        "\(Units.perSecond(tally.runs, elapsed)) runs/s, \(Units.ratio(tally.simulated, elapsed)) real time, "
            + "\(tally.reachedMarks) of \(tally.marks.count) marks, \(states) states, \(tally.failures.count) failures"
    }

    /// Records the result of a run.
    ///
    /// - Returns: Whether an error was printed.
    private mutating func add(
        _ result: CampaignRunner.Result, at runIndex: UInt64, _ phase: WritableKeyPath<Campaign, Phase>
    ) -> Bool {
        let inCampaign = self[keyPath: phase].plan.campaignIndex(runIndex)
        self[keyPath: phase].indices.insert(runIndex)
        if result.known[0] == nil { noteTestedLines(of: result, isRegression: self[keyPath: phase].isRegression) }
        noteVerdicts(of: result, at: inCampaign, phase)
        if let text = result.difference {
            nondeterministicRuns.append(
                CampaignRecord.NondeterministicRun(seed: result.job.seed, file: result.job.path, text: text))
        }
        let hadWriteFailed = hasWriteFailed
        for (number, branch) in result.allBranches.enumerated() {
            let isVerified: Bool = number == 0 && result.isVerified
            guard result.known[number] == nil else {
                self[keyPath: phase].tally.addWithoutVerdict(
                    branch.report, runIndex: inCampaign, branch: UInt64(number), isVerified: isVerified)
                continue
            }
            self[keyPath: phase].tally.add(
                branch.report, runIndex: inCampaign, branch: UInt64(number), isVerified: isVerified)
        }
        // A new bundle saves the record, which must have all branches by then.
        for (number, branch) in result.allBranches.enumerated() where result.known[number] == nil {
            var job = result.job
            job.scenario = branch.scenario
            if branch.report.verdict == .broken { startBundle(branch.report, job, inCampaign, phase) }
        }
        let isListed = self[keyPath: phase].tally.failures.contains { $0.runIndex == inCampaign }
        if isListed { self[keyPath: phase].reproducers[inCampaign] = result.job.reproducer }
        if !hasWriteFailed {
            do { try guide?.add(result, keepsReproducer: isListed) } catch { abandonFolder(error) }
        }
        if ContinuousClock.now - saved > saveInterval { save() }
        return hasWriteFailed != hadWriteFailed
    }

    /// Records whether a run was decided, and why it or its branches were not.
    private mutating func noteVerdicts(
        of result: CampaignRunner.Result, at index: UInt64, _ phase: WritableKeyPath<Campaign, Phase>
    ) {
        if !self[keyPath: phase].isRegression, result.report.checkedVerdict != .unknown, result.known[0] == nil {
            neverDecided.removeAll { result.job.path == nil || result.job.path == $0 }
        }
        // A guide keeps a scenario for what it reaches, whether or not it is decided.
        let isOfGuide = guide?.files.contains { $0.path == result.job.path } ?? false
        let source = isOfGuide ? nil : result.job.path ?? plan.sources.first
        self[keyPath: phase].caveats.add(RunCaveats(result, index: index, source: source))
    }

    private mutating func noteTestedLines(of result: CampaignRunner.Result, isRegression: Bool) {
        guard let file = result.job.path else {
            properties = PropertyTests.merged(properties, PropertyTests.all(in: result.report))
            return
        }
        guard guide?.files.contains(where: { $0.path == file }) != true else { return }
        let index = sweeps.firstIndex { $0.file == file } ?? sweeps.count
        if index == sweeps.count {
            let whole = settings.boundaries == nil ? settings.files.first { $0.path == file }?.scenario : nil
            sweeps.append(FileRuns(file, result.job.scenario, cellsOf: whole))
        }
        sweeps[index].add(result, isRegression: isRegression)
    }

    /// Starts a failure bundle if this is the run with the lowest index that has this failure signature.
    private mutating func startBundle(
        _ report: Report, _ job: CampaignPlan.Job, _ runIndex: UInt64, _ phase: WritableKeyPath<Campaign, Phase>
    ) {
        let failures = self[keyPath: phase].tally.failures
        guard let signature = FailureSignature(report) else { return }
        let known = self[keyPath: phase].bundles.firstIndex { $0.failure.signature == signature }
        guard let failure = failures.first(where: { $0.runIndex == runIndex && $0.signature == signature }) else {
            // The runs of a file differ in no setting, and in their kinds of fault only if those are generated.
            if let known, job.path == nil || job.faultCommand != nil,
                self[keyPath: phase].bundles[known].laterRuns.count < OtherCauses.runLimit
            {
                self[keyPath: phase].bundles[known].laterRuns.append(job)
            }
            return
        }
        if let known {
            guard self[keyPath: phase].bundles[known].failure.runIndex != runIndex else { return }
        } else {
            let count = regressions.bundles.count + regressions.earlier.count + main.bundles.count + main.earlier.count
            guard count < Self.bundleLimit else { return }
        }
        var bundle = FailureBundle(failure, job, report, settings, isRegression: self[keyPath: phase].isRegression)
        if hasWriteFailed {
            bundle.abandonFolder()
        } else {
            do { try bundle.begin() } catch { abandonFolder(error) }
        }
        if let known {
            self[keyPath: phase].bundles[known] = bundle
        } else {
            self[keyPath: phase].bundles.append(bundle)
        }
        save()
    }

    /// Shrinks every failure, writes its files and prints it.
    private mutating func finish(_ phase: WritableKeyPath<Campaign, Phase>, _ report: (FailureBundle) -> Void) {
        let failures = self[keyPath: phase].tally.failures
        for index in self[keyPath: phase].bundles.indices {
            var bundle = self[keyPath: phase].bundles[index]
            if let failure = failures.first(where: { $0.signature == bundle.failure.signature }) {
                bundle.failure.count = failure.count
            }
            if hasWriteFailed { bundle.abandonFolder() }
            // The remaining time is split equally among the bundles that are still to be shrunk.
            let waiting = (regressions.bundles + main.bundles).count { !$0.wasShrinkAttempted }
            let time = max((shrinkDeadline - ContinuousClock.now) / max(waiting, 1), .zero)
            let finished = Interruption.unlessOverdue { [bundle, settings, stop] () -> (FailureBundle, (any Error)?) in
                var bundle = bundle
                do {
                    try bundle.finish(
                        budget: settings.shrinkBudget, time: time, stop: stop, needsReport: settings.needsReports)
                } catch {
                    bundle.abandonFolder()
                    return (bundle, error)
                }
                return (bundle, nil)
            }
            bundle = finished?.0 ?? bundle
            if let error = finished?.1 { abandonFolder(error) }
            self[keyPath: phase].bundles[index] = bundle
            report(bundle)
            if finished != nil { save() }
        }
    }

    private mutating func save() {
        guard let folder, !hasWriteFailed else { return }
        let begin = ContinuousClock.now
        do { try folder.save(record) } catch { abandonFolder(error) }
        saved = .now
        // Spend at most a twentieth of the time on saving the record.
        saveInterval = max(.seconds(2), (saved - begin) * 20)
    }

    /// Stops the campaign because a file cannot be written; the results are still printed.
    private mutating func abandonFolder(_ error: any Error) {
        let text = (error as? UsageError)?.message ?? "\(error)"
        Terminal.error("mesh: \(text)")
        let advice = guide == nil ? "continue with --resume" : "run it again"
        Terminal.error("the campaign stops here; its findings follow. Free some space, then \(advice).")
        problems.append(text)
        hasWriteFailed = true
        stop.raise()
    }
}
