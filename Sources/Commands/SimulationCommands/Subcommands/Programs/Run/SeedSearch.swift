import Foundation
import MeshCore
import VirtualHosts

/// Searches a range of seeds for a failure, and tells a flaky test from a broken one.
struct SeedSearch {
    /// If none of this many breakpoints was hit, they do not work; usually about half are.
    private static let breakpointEvidence: Int = 100
    /// How many calm seeds must fail for a command to count as broken.
    private static let calmSeeds: UInt64 = 5
    /// Shrinking a short run takes some tens of trials, and a long one should not take much longer than finding it.
    private static let shrinkTime: Duration = .seconds(60)
    /// For how long the search goes on after a late thread or an unknown run, which say less than other failures.
    private static let furtherSearch: (time: Duration, seeds: UInt64) = (.seconds(30), 1_000)

    private let command: SimulatedCommand
    private let stop: StopFlag = StopFlag()
    private var report: RunReport
    private var files: RunFiles
    private var inputs: InputWatch = InputWatch()
    private var editedFile: String?
    private var marks: [String: Bool] = [:]
    private var breakpoints: (set: Int, hit: Int) = (0, 0)

    init(_ command: SimulatedCommand) {
        (self.command, report, files) = (command, RunReport(command), RunFiles(command.options))
    }

    private var options: RunOptions { command.options }

    /// Returns the exit status.
    mutating func run() throws -> Int32 {
        stop.raiseOnSignals()
        var runs: SeedRuns = SeedRuns(command, stop: stop)
        return options.keepsGoing ? try tally(&runs) : try findFailure(&runs)
    }

    /// Returns `false` if the files have changed, so that the trial does not count.
    private mutating func take(_ trial: SeedRuns.Trial) throws -> Bool {
        editedFile = editedFile ?? inputs.edited(after: trial.result)
        guard editedFile == nil else { return false }
        if trial.passes { report.passedCount += 1 }
        try files.take(trial.result.changes, seed: trial.seed)
        marks.merge(trial.result.marks) { $0 || $1 }
        breakpoints.set += trial.result.variation.preemptions.count { $0.address != nil }
        breakpoints.hit += trial.result.preemptions.count { $0.preemption.address != nil }
        return true
    }

    // MARK: Until a failure

    private mutating func findFailure(_ runs: inout SeedRuns) throws -> Int32 {
        var best: FailingSeed?
        var end: (time: ContinuousClock.Instant, seeds: UInt64)?
        while true {
            var last: SeedRuns.Trial?
            try runs.run { trial in
                guard try take(trial) else { return false }
                // Of the runs that are unknown, one is enough.
                if !trial.passes, best == nil || trial.result.status != 0 && !trial.result.isUnknown { last = trial }
                return last == nil && end.map { .now < $0.time && report.passedCount < $0.seeds } != false
            }
            guard let trial = last else { break }
            if let status = try endWithoutSeed(trial, isCalm: runs.count == 1) { return status }
            var failure: FailingSeed = FailingSeed(seed: trial.seed, trial.result)
            let isUnknown: Bool = trial.result.isUnknown
            if !options.isInPlace, !isUnknown { failure.shrink(command, for: Self.shrinkTime, stop: stop) }
            if failure.repeats != false || best?.lateness == nil { best = failure }
            guard failure.lateness != nil && options.planner.mayPreempt || isUnknown && runs.count > 1,
                !options.isInPlace
            else { break }
            if let lateness = failure.lateness { runs.limitDelays(to: lateness.timeout.length / 2) }
            guard end == nil else { continue }
            end = (.now + Self.furtherSearch.time, report.passedCount + Self.furtherSearch.seeds)
            let verdict: String = isUnknown ? "is unknown" : "fails by a late thread alone"
            Terminal.error(
                "mesh: seed \(failure.seed) \(verdict): \(command.line(seed: failure.seed, failure.variation))")
            Terminal.error("mesh: searching on for another failure")
        }
        guard var failure = best else {
            try files.finish()
            guard let (status, text) = doubt(after: runs.count) else { return try report.pass() }
            return try report.end(status, text)
        }
        if let path = editedFile ?? inputs.edited(among: []) {
            Terminal.error("warning: \(path) was changed after seed \(failure.seed) had failed")
        }
        if failure.result.isUnknown, failure.result.isStuck, !options.isInPlace {
            failure.shrink(command, for: Self.shrinkTime, stop: stop)
        }
        failure.result.printOutput()
        let lines: [String] = failure.explain(command, mayRun: !options.isInPlace && !stop.isRaised)
        try files.finish()
        return try report.fail(failure, lines)
    }

    /// Ends the search if no seed is to blame for a trial that has not passed.
    private func endWithoutSeed(_ trial: SeedRuns.Trial, isCalm: Bool) throws -> Int32? {
        let result: RunResult = trial.result
        if let text = trial.difference ?? (result.status == 0 ? result.doubt.map { "unknown: \($0)" } : nil) {
            try files.finish()
            return try report.end(trial.difference == nil ? .unknown : .notDeterministic, text)
        }
        guard result.hasNotStarted || isCalm && !result.isUnknown && failsInEveryCalmRun(trial) else { return nil }
        result.printOutput()
        var failure: FailingSeed = FailingSeed(seed: trial.seed, result)
        let lines: [String] =
            result.reason == nil ? result.remarks : failure.explain(command, mayRun: !stop.isRaised).dropLast()
        try files.finish()
        for line in lines + [RunFiles.save(result.changes, seed: trial.seed)].compactMap({ $0 }) {
            Terminal.error(line)
        }
        let broken: String =
            "the command is broken, not flaky: it fails in all \(Self.calmSeeds) seeds without any delay, as in "
            + command.line(seed: trial.seed, failure.variation)
        let text: String = result.hasNotStarted ? "the command cannot be started" : broken
        _ = try report.end(result.hasNotStarted ? .unknown : .failure, text, output: result.text)
        return result.status
    }

    private func failsInEveryCalmRun(_ trial: SeedRuns.Trial) -> Bool {
        !options.isInPlace && trial.result.preemptions.isEmpty
            && (1..<Self.calmSeeds).allSatisfy {
                let run: RunResult = command.run(seed: trial.seed &+ $0, trial.result.variation, .init()) { _ in
                    !stop.isRaised
                }
                return run.status != 0 && !stop.isRaised
            }
    }

    /// Why a search in which nothing has failed is no pass.
    private func doubt(after count: UInt64) -> (status: ExitStatus, text: String)? {
        if breakpoints.set >= Self.breakpointEvidence, breakpoints.hit == 0 {
            Terminal.error("warning: no breakpoint was hit, so threads were preempted only at their system calls")
        }
        if let editedFile {
            return (.unknown, "unknown: \(editedFile) was changed during the search, which has stopped; start it again")
        }
        guard count == options.seeds.count else { return (.interrupted, "interrupted after \(count) seeds") }
        let missed: [String] = marks.filter { !$0.value }.keys.sorted().map {
            "no seed satisfies the assertion \"\($0)\""
        }
        return missed.isEmpty ? nil : (.failure, missed.joined(separator: "\n"))
    }

    // MARK: Beyond failures

    private mutating func tally(_ runs: inout SeedRuns) throws -> Int32 {
        var (tally, unknown): (TestTally, [String]) = (TestTally(), [])
        var last: SeedRuns.Trial?
        try runs.run { trial in
            guard try take(trial) else { return false }
            let result: RunResult = trial.result
            if result.hasNotStarted || !trial.passes && result.status == 0 || trial.difference != nil {
                last = trial
            } else if result.isUnknown {
                unknown.append("\(result.reason ?? ""): \(command.line(seed: trial.seed, result.variation))")
            } else {
                tally.add(FailingSeed(seed: trial.seed, result))
            }
            return last == nil
        }
        if let last, let status = try endWithoutSeed(last, isCalm: false) { return status }
        var tests: [(name: String, entry: TestTally.Entry)] = tally.tests
        let flaky: [Int] = tests.indices.filter { tests[$0].entry.kind == "flaky" }
        for index in flaky where !options.isInPlace && editedFile == nil {
            if case let name = tests[index].name, name != TestTally.wholeCommand {
                tests[index].entry.example?.test = name
            }
            tests[index].entry.example?.shrink(command, for: Self.shrinkTime / flaky.count, stop: stop)
        }
        if !tally.hasTests {
            tests.last?.entry.example?.result.printOutput()
            Terminal.error("mesh: no run has left a report in JUnit XML or JSON, so the command counts as one test")
        }
        try files.finish()
        let undecided: String? = unknown.first.map { "\(unknown.count) of \(runs.count) seeds are unknown; \($0)" }
        return try report.list(tests, doubt: doubt(after: runs.count) ?? undecided.map { (.unknown, $0) })
    }
}
