import MeshCore
import VirtualHosts

/// A run of a range that has failed, which is repeated with ever less variation.
struct FailingSeed {
    /// Shrinking a short run takes some tens of trials, and a long one should not take much longer than finding it.
    private static let shrinkTime: Duration = .seconds(60)
    /// After this, the command so far is printed, so that a time limit which ends the process does not lose it.
    private static let quietTime: Duration = .seconds(2)
    /// The most stacks that are worth reading; each costs a run.
    private static let explainedLimit: Int = 4

    let seed: UInt64
    private(set) var variation: Variation
    private(set) var result: RunResult
    /// Whether a second run has failed too; `nil` if there was none.
    private(set) var repeats: Bool?
    private var line: StatusLine = StatusLine()
    private var trialCount: Int = 0

    init(seed: UInt64, _ variation: Variation, _ result: RunResult) {
        (self.seed, self.variation, self.result) = (seed, variation, result)
        dropUnusedPreemptions()
    }

    private mutating func dropUnusedPreemptions() {
        // An unused one may have kept another out of the debug registers.
        guard Set(variation.preemptions.compactMap(\.address)).count <= Preemption.addressLimit else { return }
        let used: Set<Preemption> = Set(result.preemptions.map(\.preemption))
        variation.preemptions.removeAll { $0.delay != nil && !used.contains($0) }
    }

    /// Keeps what the user has fixed; the runs must not change real files.
    mutating func shrink(_ command: SimulatedCommand, stop: StopFlag) {
        defer { line.clear() }
        var isAnnounced: Bool = false
        func attempt(keepsOutput: Bool = false, _ change: (inout Variation) -> Void) -> Bool {
            var candidate: Variation = variation
            change(&candidate)
            guard candidate != variation || repeats == nil, line.elapsed < Self.shrinkTime, !stop.isRaised else {
                return false
            }
            if !isAnnounced, line.elapsed > Self.quietTime {
                line.clear()
                Terminal.error("mesh: shrinking the failure of \(command.line(seed: seed, variation))")
                isAnnounced = true
            }
            trialCount += 1
            line.show { [seed, trialCount] _ in "seed \(seed) fails; shrinking, trial \(trialCount)" }
            let duties: SimulatedCommand.Duties = SimulatedCommand.Duties(collectsFiles: true, endsAtLoop: true)
            let trial: RunResult = command.run(seed: seed, candidate, duties) { _ in !stop.isRaised }
            guard trial.failsLike(result), !keepsOutput || trial.text == result.text else { return false }
            (variation, result) = (candidate, trial)
            dropUnusedPreemptions()
            return true
        }
        repeats = attempt { _ in } ? true : stop.isRaised ? nil : false
        guard repeats == true else { return }
        let (fixed, plain) = (command.options.planner, Variation())
        var size: Int = fixed.preemptions == nil ? variation.preemptions.count : 0
        while size > 0 {
            for start in stride(from: 0, to: variation.preemptions.count, by: size).reversed() {
                let part: Set<Preemption> = Set(variation.preemptions.dropFirst(start).prefix(size))
                _ = attempt { $0.preemptions.removeAll { $0.delay != nil && part.contains($0) } }
            }
            size = size == 1 ? 0 : (size + 1) / 2
        }
        _ = attempt { $0.date = fixed.date ?? fixed.earliestDate }
        // The default date needs no option, but may cause a failure of its own.
        _ = attempt(keepsOutput: true) { $0.date = fixed.date ?? plain.date }
        _ = attempt { $0.processorCount = fixed.processorCount ?? plain.processorCount }
        var index: Int = 0
        while index < variation.preemptions.count, fixed.preemptions == nil {
            let shorter: Int = (variation.preemptions[index].delay ?? 0) / 4_000 * 1_000
            if shorter < 10_000 || !attempt({ $0.preemptions[index].delay = shorter }) { index += 1 }
        }
    }

    /// Says what the failure needs, and what a deadlock looks like; with `mayRun`, further runs supply the stacks.
    mutating func explain(_ command: SimulatedCommand, mayRun: Bool) -> [String] {
        if result.isStuck, mayRun {
            result.takeStacks(command.run(seed: seed, variation, .init(explainsDeadlock: true)).explanation)
        }
        var lines: [String] = result.remarks + result.explanation
        if repeats == false { lines.append("mesh: a second run of this seed has not failed; try --verify") }
        for (index, (preemption, thread)) in result.preemptions.enumerated() {
            let time: String = Units.rounded(.nanoseconds(Int64(thread.time)))
            lines.append("mesh: at \(time), \(thread.title) is \(preemption.summary)")
            guard mayRun, index < Self.explainedLimit else { continue }
            lines += command.run(seed: seed, variation, .init(explained: preemption)).explanation.map { "    \($0)" }
        }
        return lines
    }
}
