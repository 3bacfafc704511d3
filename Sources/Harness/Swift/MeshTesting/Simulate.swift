import CPresentRun
public import MeshCore
import MeshPages
public import Scenarios
import Simulator
public import Testing
import TrapHandling

/// Runs a scenario with many seeds in a test, and records an issue for the first seed that fails.
///
/// ```swift
/// @Test("A chain answers the same everywhere")
/// func chain() throws { try simulate(Craq.self, scenario, seeds: 1...200) }
/// ```
///
/// The issue names the seed and the violated property. Its attachments are the shrunk scenario, which any subcommand of
/// your tool accepts, and that scenario's run as an HTML page and as text. `swift test --attachments-path FOLDER` saves
/// them. A debug build simulates about 40 times slower than a release build, and `swift test -c release` also tests
/// what you ship.
///
/// The verdict is that of `mesh replay --seed RANGE`, which also runs every cell of a parameter sweep. If no run fails
/// but the verdict is unknown, the issue names the first undecided seed with its reason, and the lines that no seed
/// exercised; see `Sweep.verdict(isComplete:)`.
///
/// - Parameters:
///   - subject: The system under test, or `MeshSubject` for the built-in protocols.
///   - text: The contents of a scenario file, whose own seeds are ignored.
///   - maxUnknown: The share of the runs that may be unknown, as with `--max-unknown`.
/// - Throws: The parse errors, which are also recorded as an issue.
public func simulate<Tested: Subject>(
    _ subject: Tested.Type, _ text: String, seeds: ClosedRange<UInt64> = 1...100, maxUnknown: Ratio? = nil,
    sourceLocation: SourceLocation = #_sourceLocation
) throws {
    TrapHandling.install()
    let source = Array(text.utf8)
    let scenario: Scenario
    do {
        scenario = try Scenario.parse(source, knowing: Tested.vocabulary)
    } catch {
        Issue.record("\(error.render(source: source, file: "scenario"))", sourceLocation: sourceLocation)
        throw error
    }
    // Name each run, so that a crash prints the seed before the process exits.
    defer { set_present_run(nil) }
    let cells = scenario.variations.isEmpty ? [scenario] : scenario.cells.map(\.scenario)
    var sweep = Sweep(scenario, maxUnknown: maxUnknown)
    var cellSweeps = cells.map { Sweep($0, maxUnknown: maxUnknown) }
    var firstUnknown: Report?
    for (index, cell) in cells.enumerated() {
        for seed in seeds {
            unsafe set_present_run("simulate(\(Tested.self).self, ..., seeds: \(seed)...\(seed))")
            var run = BasicRun<Tested>(cell, seed: seed)
            while !run.advance(events: 100_000) {}
            let report = run.report
            let isLast = seed == seeds.upperBound && index == cells.count - 1
            guard !recordExternalCalls(Tested.self, atEnd: isLast, sourceLocation) else { return }
            sweep.add(report)
            cellSweeps[index].add(report)
            if report.verdict == .broken { return recordBroken(report, Tested.self, cell, sourceLocation) }
            // A run that a checker could not decide explains more than one that tested nothing.
            if report.checkedVerdict == .unknown, firstUnknown?.verdictOfTestedLines != .unknown {
                if firstUnknown == nil || report.verdictOfTestedLines == .unknown { firstUnknown = report }
            }
        }
    }
    for text in sweep.unsatisfiedMarks { print("note: \(text)") }
    for outcome in sweep.notes { print("note: \(outcome.expectation): \(outcome.note ?? "")") }
    guard sweep.verdict(isComplete: false, cells: cellSweeps) != .held else { return }
    recordUnknown(sweep, cells: cellSweeps, first: firstUnknown, sourceLocation)
}

/// Records why the verdict of a sweep is unknown.
private func recordUnknown(_ sweep: Sweep, cells: [Sweep], first: Report?, _ location: SourceLocation) {
    var lines = ["the verdict is unknown"]
    if let first {
        lines = ["seed \(first.seed) has the verdict unknown (\(sweep.unknownCount) of \(sweep.runCount) runs)"]
        // The gaps explain the lines that a run did not test.
        if first.outcomes.allSatisfy({ $0.untested == nil }) || first.verdictOfTestedLines == .unknown {
            lines += first.unknownReasons
        }
    }
    lines += sweep.gapReasons(isComplete: false)
    for (index, cell) in cells.enumerated() where cells.count > 1 {
        lines += cell.excesses.map { "cell \(index + 1): \($0)" }
    }
    Issue.record("\(lines.joined(separator: "\n"))", sourceLocation: location)
}

/// Records an issue for each call that crossed the simulation's boundary, and returns whether there were any.
func recordExternalCalls<Tested: Subject>(_ subject: Tested.Type, atEnd: Bool, _ location: SourceLocation)
    -> Bool
{
    let externalCalls = Tested.takeExternalCalls(atEnd: atEnd)
    for text in externalCalls { Issue.record("not deterministic: \(text)", sourceLocation: location) }
    return !externalCalls.isEmpty
}

/// Records a failure, attaching the shrunk scenario and its run.
func recordBroken<Tested: Subject>(
    _ report: Report, _ subject: Tested.Type, _ scenario: Scenario, pinned: [Int] = [], _ location: SourceLocation
) {
    let seed = report.seed
    guard let violation = report.violation ?? report.otherViolations.first else {
        Issue.record("seed \(seed) has the verdict broken", sourceLocation: location)
        return
    }
    var observer = UnlimitedShrinkObserver()
    let shrunk = Tested.shrink(scenario, seed: seed, budget: 500, pinned: pinned, known: [], observing: &observer)
    let smallest = shrunk?.scenario ?? scenario
    let seedOfSmallest = smallest == scenario ? seed : smallest.seeds[0]
    var run = BasicRun<Tested>(smallest, seed: seedOfSmallest, trace: .jsonLines)
    _ = run.advance()
    let name = "\(violation.property)-seed-\(seed)"
    Attachment.record(smallest.text, named: "\(name).mesh", sourceLocation: location)
    let page = ViewPage(BasicRun<Tested>(smallest, seed: seedOfSmallest))
    Attachment.record(page.bytes, named: "\(name).html", sourceLocation: location)
    if let records = try? Exports.records(of: run.takeTrace()),
        let diagram = Exports.TraceGraph(records).written(as: .text)
    {
        Attachment.record(diagram, named: "\(name).txt", sourceLocation: location)
    }
    Issue.record(
        "seed \(seed) breaks \(violation.property): \(violation.text)\n\(smallest)", sourceLocation: location)
}

/// A shrink observer that never stops the shrinker early.
private struct UnlimitedShrinkObserver: ShrinkObserver {
    var wantsStop: Bool { false }
    mutating func didTry(_ progress: ShrinkProgress) {}
}
