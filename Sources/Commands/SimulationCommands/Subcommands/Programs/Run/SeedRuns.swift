import Foundation
import MeshCore
import Synchronization
import VirtualHosts

/// Runs the seeds of a range in parallel, each with another variation, and delivers them in order.
struct SeedRuns {
    struct Trial: Sendable {
        let seed: UInt64
        let result: RunResult
        /// The first call that has differed in a second run, with `--verify`.
        var difference: String?

        var passes: Bool { result.status == 0 && difference == nil && result.doubt == nil }
    }

    /// What the parallel runs learn from each other.
    private final class Knowledge: Sendable {
        let planner: Mutex<VariationPlanner>
        /// The last position in the range that is still wanted.
        let end: Atomic<UInt64> = Atomic(.max)

        init(_ planner: VariationPlanner) { self.planner = Mutex(planner) }
    }

    /// The time between two lines of progress in a log.
    private static let logInterval: Duration = .seconds(30)

    /// How many seeds were delivered.
    private(set) var count: UInt64 = 0
    private let command: SimulatedCommand
    private let stop: StopFlag
    private let knowledge: Knowledge

    init(_ command: SimulatedCommand, stop: StopFlag) {
        (self.command, self.stop, knowledge) = (command, stop, Knowledge(command.options.planner))
    }

    func limitDelays(to limit: Int) { knowledge.planner.withLock { $0.delayLimit = min($0.delayLimit, limit) } }

    /// Runs further seeds until `take` returns `false`; the first runs alone, since the others learn from it.
    mutating func run(while take: (Trial) throws -> Bool) throws {
        let (command, stop, knowledge, seeds) = (command, stop, knowledge, command.options.seeds)
        var (line, nextLog, isOver) = (StatusLine(), Self.logInterval, false)
        var problem: (any Error)?
        knowledge.end.store(.max, ordering: .relaxed)
        for limit in [1, seeds.count] where count < limit && !isOver {
            try WorkerPool.run(
                jobs: command.options.isInPlace ? 1 : command.options.jobs, from: count, keepsGaps: false,
                shouldStop: {
                    let text: String = "\(Units.grouped(count)) of \(Units.grouped(seeds.count)) seeds have run"
                    line.show { "\(text), in \(Units.wall($0))" }
                    if !Terminal.showsProgress, line.elapsed >= nextLog {
                        nextLog += Self.logInterval
                        Terminal.error("mesh: \(text)")
                    }
                    return stop.isRaised
                },
                while: { $0 < limit && $0 <= knowledge.end.load(ordering: .relaxed) && !stop.isRaised },
                work: { Self.trial(at: $0, of: command, knowledge, stop) },
                take: { index, trial in
                    guard !isOver else { return }
                    count += 1
                    do { isOver = try !take(trial) } catch { (isOver, problem) = (true, error) }
                    if isOver { knowledge.end.store(index, ordering: .relaxed) }
                })
        }
        line.clear()
        if let problem { throw problem }
    }

    private static func trial(at index: UInt64, of command: SimulatedCommand, _ knowledge: Knowledge, _ stop: StopFlag)
        -> Trial?
    {
        let seed: UInt64 = command.options.seeds[index]
        func isWanted() -> Bool { !stop.isRaised && index <= knowledge.end.load(ordering: .relaxed) }
        let (variation, takesSamples) = knowledge.planner.withLock { $0.plan(seed: seed, index: index) }
        let duties: SimulatedCommand.Duties = SimulatedCommand.Duties(
            takesSamples: takesSamples, explainsDeadlock: command.options.isInPlace)
        var trial: Trial = Trial(seed: seed, result: command.run(seed: seed, variation, duties) { _ in isWanted() })
        guard isWanted() else { return nil }
        knowledge.planner.withLock { [result = trial.result] planner in
            planner.add(result.variation.counters)
            planner.add(result.profile)
        }
        if command.options.verifies { trial.difference = command.difference(from: trial.result, seed: seed) }
        // Without this, a seed in place could change the files after the one that ends the search.
        if !trial.passes, command.options.isInPlace, !command.options.keepsGoing {
            knowledge.end.min(index, ordering: .relaxed)
        }
        return trial
    }
}
