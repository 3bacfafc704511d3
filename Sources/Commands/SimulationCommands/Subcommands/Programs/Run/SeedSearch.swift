import Foundation
import MeshCore
import Synchronization
import VirtualHosts

/// Runs the seeds of a range, each on another machine and with other preemptions, until one fails.
struct SeedSearch {
    private struct Trial: Sendable {
        let variation: Variation
        var result: RunResult
        var difference: String?

        var passes: Bool { result.status == 0 && difference == nil && result.doubt == nil }
    }

    /// What the parallel runs learn from each other.
    private final class Knowledge: Sendable {
        let planner: Mutex<VariationPlanner>
        /// The first position in the range that is known to end it.
        let end: Mutex<UInt64> = Mutex(.max)

        init(_ planner: VariationPlanner) { self.planner = Mutex(planner) }
    }

    /// The time between two lines of progress in a log.
    private static let logInterval: Duration = .seconds(30)
    /// If none of this many breakpoints was hit, they do not work; usually about half are.
    private static let breakpointEvidence: Int = 100

    private var command: SimulatedCommand
    private let stop: StopFlag = StopFlag()
    private var report: RunReport = RunReport()
    private var files: CollectedFiles = CollectedFiles()
    private var marks: [String: Bool] = [:]
    private var breakpoints: (set: Int, hit: Int) = (0, 0)

    init(_ command: SimulatedCommand) { self.command = command }

    private var isIsolated: Bool { !command.privateFolders.isEmpty }

    /// Returns the exit status.
    mutating func run() throws -> Int32 {
        stop.raiseOnSignals()
        let last: (seed: UInt64, trial: Trial)? = try search()
        if breakpoints.set >= Self.breakpointEvidence, breakpoints.hit == 0 {
            Terminal.error("warning: no breakpoint was hit, so threads were preempted only at their system calls")
        }
        guard let (seed, trial) = last else { return try finish() }
        if trial.result.hasNotStarted {
            trial.result.printOutput()
            _ = try report.end(.unknown, "the command cannot be started", command.options)
            return trial.result.status
        }
        if trial.result.status != 0, trial.difference == nil {
            return try fail(FailingSeed(seed: seed, trial.variation, trial.result))
        }
        try files.apply(for: &command, savesOriginals: false)
        let text: String = trial.difference ?? "unknown: \(trial.result.doubt ?? "")"
        return try report.end(trial.difference == nil ? .unknown : .notDeterministic, text, command.options)
    }

    /// Returns the first seed that does not pass.
    private mutating func search() throws -> (seed: UInt64, trial: Trial)? {
        let (command, stop, seeds) = (command, stop, command.options.seeds)
        let knowledge: Knowledge = Knowledge(command.options.planner)
        var (line, nextLog) = (StatusLine(), Self.logInterval)
        var last: (seed: UInt64, trial: Trial)?
        func showProgress() {
            let text: String = "\(Units.grouped(report.passedCount)) of \(Units.grouped(seeds.count)) seeds have passed"
            line.show { "\(text), in \(Units.wall($0))" }
            guard !Terminal.showsProgress, line.elapsed >= nextLog else { return }
            nextLog += Self.logInterval
            Terminal.error("mesh: \(text)")
        }
        try WorkerPool.run(
            jobs: isIsolated ? command.options.jobs : 1, keepsGaps: false,
            shouldStop: {
                showProgress()
                return stop.isRaised
            },
            while: { $0 < min(seeds.count, knowledge.end.withLock { $0 }) && !stop.isRaised },
            work: { Self.trial(at: $0, of: command, knowledge, stop) },
            take: { index, trial in
                guard last == nil else { return }
                if trial.passes { take(trial) } else { last = (seeds[index], trial) }
            })
        line.clear()
        return last
    }

    private static func trial(at index: UInt64, of command: SimulatedCommand, _ knowledge: Knowledge, _ stop: StopFlag)
        -> Trial?
    {
        let (seed, isIsolated) = (command.options.seeds[index], !command.privateFolders.isEmpty)
        func isWanted() -> Bool { !stop.isRaised && index <= knowledge.end.withLock { $0 } }
        var (variation, takesSamples) = knowledge.planner.withLock { $0.plan(seed: seed, index: index) }
        var pauses: [Preemption] = []
        while true {
            let mayPause: Bool =
                pauses.count < VariationPlanner.pauseLimit && knowledge.planner.withLock { $0.pausesComputations }
            let duties: SimulatedCommand.Duties = SimulatedCommand.Duties(
                takesSamples: takesSamples, collectsFiles: true, endsAtLoop: isIsolated,
                endsAtComputation: isIsolated && mayPause, explainsDeadlock: !isIsolated)
            var trial: Trial = Trial(
                variation: variation, result: command.run(seed: seed, variation, duties) { _ in isWanted() })
            guard isWanted() else { return nil }
            if let loop = trial.result.loop, !variation.preemptions.contains(loop),
                knowledge.planner.withLock({ $0.add(loop: loop) })
            {
                (variation, takesSamples) = knowledge.planner.withLock { $0.plan(seed: seed, index: index) }
                pauses = []
                continue
            }
            if duties.endsAtComputation, let pause = trial.result.missingPauses.first {
                pauses.append(pause)
                variation.preemptions.insert(pause, at: 0)
                continue
            }
            let areEnough: Bool = trial.result.missingPauses.isEmpty
            if isIsolated, trial.result.status != 0, knowledge.planner.withLock({ $0.mayPreempt }) {
                var check: StarvationCheck = StarvationCheck(command, seed: seed, variation, trial.result)
                check.run(while: isWanted)
                guard isWanted() else { return nil }
                (variation, pauses) = (check.variation, pauses + check.pauses)
                trial = Trial(variation: variation, result: check.result)
            }
            knowledge.planner.withLock { [pauses] in $0.add(pauses: pauses, areEnough: areEnough) }
            if takesSamples { knowledge.planner.withLock { [profile = trial.result.profile] in $0.add(profile) } }
            if command.options.verifies {
                trial.difference = command.difference(from: trial.result, seed: seed, variation)
            }
            if !trial.passes { knowledge.end.withLock { $0 = min($0, index) } }
            return trial
        }
    }

    private mutating func take(_ trial: Trial) {
        report.passedCount += 1
        files.add(trial.result.changes, of: command)
        marks.merge(trial.result.marks) { $0 || $1 }
        breakpoints.set += trial.variation.preemptions.count { $0.address != nil && $0.delay != nil }
        breakpoints.hit += trial.result.preemptions.count { $0.preemption.address != nil }
    }

    private mutating func finish() throws -> Int32 {
        try files.apply(for: &command, savesOriginals: false)
        guard report.passedCount == command.options.seeds.count else {
            return try report.end(.interrupted, "interrupted after \(report.passedCount) seeds", command.options)
        }
        let missed: [String] = marks.filter { !$0.value }.keys.sorted().map {
            "no seed satisfies the assertion \"\($0)\""
        }
        guard missed.isEmpty else { return try report.end(.failure, missed.joined(separator: "\n"), command.options) }
        return try report.pass(command.options)
    }

    private mutating func fail(_ found: FailingSeed) throws -> Int32 {
        var failure: FailingSeed = found
        if isIsolated { failure.shrink(command, stop: stop) }
        failure.result.printOutput()
        let lines: [String] = failure.explain(command, mayRun: isIsolated && !stop.isRaised)
        files.add(failure.result.changes, of: command)
        try files.apply(for: &command, savesOriginals: true)
        return try report.fail(failure, lines, command)
    }
}
