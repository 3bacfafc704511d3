import MeshCore
import VirtualHosts

/// A run of a range that has failed, which is repeated with ever less variation.
struct FailingSeed {
    /// A failure that needs nothing but a thread which is later than a timeout.
    struct Lateness {
        let thread: String
        let timeout: Timeout

        var text: String {
            let (length, excess) = (Units.rounded(timeout.length), Units.rounded(timeout.excess))
            return "mesh: it fails only because \(thread) is \(excess) later than a timeout of \(length) "
                + "in \(timeout.title)"
        }
    }

    /// After this, the command so far is printed, so that a time limit which ends the process does not lose it.
    private static let quietTime: Duration = .seconds(2)
    /// The most stacks that are worth reading, and that are worth a run each to find those.
    private static let explainedLimit: (shown: Int, tried: Int) = (3, 6)

    let seed: UInt64
    private(set) var variation: Variation
    private(set) var result: RunResult
    /// Whether a second run has failed too; `nil` if there was none.
    private(set) var repeats: Bool?
    private(set) var lateness: Lateness?
    /// The test that must go on failing.
    var test: String?

    init(seed: UInt64, _ result: RunResult) {
        (self.seed, variation, self.result) = (seed, result.variation, result)
        dropUnusedPreemptions()
    }

    private mutating func dropUnusedPreemptions() {
        // An unused one may have kept another out of the debug registers.
        guard Set(variation.preemptions.compactMap(\.address)).count <= Preemption.addressLimit else { return }
        let used: Set<Preemption> = Set(result.preemptions.map(\.preemption))
        variation.preemptions.removeAll { !used.contains($0) }
    }

    /// Whether it needs a shorter delay than another, which makes it likelier on a real machine.
    func isSimpler(than other: FailingSeed) -> Bool {
        variation.preemptions.reduce(0) { $0 + $1.delay } < other.variation.preemptions.reduce(0) { $0 + $1.delay }
    }

    /// Returns the run with a change, if that fails alike.
    private func trial(_ command: SimulatedCommand, _ stop: StopFlag, _ candidate: Variation) -> RunResult? {
        let trial: RunResult = command.run(seed: seed, candidate, .init()) { _ in !stop.isRaised }
        let isAlike: Bool = test.map(trial.tests.failed.contains) ?? trial.failsLike(result)
        return isAlike && trial.isRepeatable && !stop.isRaised ? trial : nil
    }

    /// Keeps what the user has fixed; the runs must not change real files.
    mutating func shrink(_ command: SimulatedCommand, for time: Duration, stop: StopFlag) {
        var (line, trialCount, isAnnounced): (StatusLine, Int, Bool) = (StatusLine(), 0, test != nil)
        defer { line.clear() }
        func attempt(_ change: (inout Variation) -> Void) -> Bool {
            var candidate: Variation = variation
            change(&candidate)
            guard repeats == nil || candidate != variation && line.elapsed < time, !stop.isRaised else { return false }
            if !isAnnounced, line.elapsed > Self.quietTime {
                line.clear()
                Terminal.error("mesh: shrinking the failure of \(command.line(seed: seed, variation))")
                isAnnounced = true
            }
            trialCount += 1
            line.show { [seed, trialCount] _ in "seed \(seed) fails; shrinking, trial \(trialCount)" }
            guard let trial = trial(command, stop, candidate) else { return false }
            (variation, result) = (trial.variation, trial)
            dropUnusedPreemptions()
            return true
        }
        repeats = attempt { _ in } ? true : stop.isRaised ? nil : false
        guard repeats == true else { return }
        let fixed: VariationPlanner = command.options.planner
        var size: Int = fixed.preemptions == nil ? variation.preemptions.count : 0
        while size > 0 {
            let before: Int = variation.preemptions.count
            for start in stride(from: 0, to: variation.preemptions.count, by: size).reversed() {
                let part: Set<Preemption> = Set(variation.preemptions.dropFirst(start).prefix(size))
                _ = attempt { $0.preemptions.removeAll(where: part.contains) }
            }
            // One delay may have been needed only to make up for another.
            size = size == 1 && variation.preemptions.count == before ? 0 : (size + 1) / 2
        }
        _ = attempt { $0.date = fixed.date ?? fixed.today }
        _ = attempt { $0.processorCount = fixed.processorCount ?? 1 }
        var index: Int = 0
        while index < variation.preemptions.count, fixed.preemptions == nil {
            let shorter: Int = variation.preemptions[index].delay / 4_000 * 1_000
            if shorter < 10_000 || !attempt({ $0.preemptions[index].delay = shorter }) { index += 1 }
        }
        lateness = findLateness(command, stop)
    }

    /// A timeout is the cause if the delay must outlast it, and it does not matter at which instruction that begins.
    private func findLateness(_ command: SimulatedCommand, _ stop: StopFlag) -> Lateness? {
        guard let (timeout, cause, thread) = result.longestTimeout,
            let index = variation.preemptions.firstIndex(of: cause),
            // Shrinking has shown that a quarter of the delay is too short.
            timeout.excess < cause.delay - cause.delay / 4
        else { return nil }
        var (early, late): (Variation, Variation) = (variation, variation)
        early.preemptions[index].delay = max(cause.delay - timeout.excess - timeout.length / 8, 0) / 1_000 * 1_000
        late.preemptions[index].address = nil
        (late.preemptions[index].thread, late.preemptions[index].calls) = (thread.number, thread.calls)
        guard trial(command, stop, early) == nil, cause.address == nil || trial(command, stop, late) != nil else {
            return nil
        }
        return stop.isRaised ? nil : Lateness(thread: thread.title, timeout: timeout)
    }

    /// Says what the failure needs, and what a deadlock looks like; with `mayRun`, further runs supply the stacks.
    mutating func explain(_ command: SimulatedCommand, mayRun: Bool) -> [String] {
        if result.isStuck, mayRun {
            result.takeStacks(command.run(seed: seed, variation, .init(explainsDeadlock: true)).explanation)
        }
        var lines: [String] = result.remarks + result.explanation
        if repeats == false { lines.append("mesh: a second run of this seed has not failed; try --verify") }
        var delays: [(lines: [String], isOwn: Bool)] = []
        for (index, (preemption, thread)) in result.preemptions.enumerated().reversed() {
            let head: String = "mesh: at \(Units.rounded(thread.time)), \(thread.title) is \(preemption.summary)"
            guard thread.calls > 0 || preemption.address != nil else {
                delays.insert(([head + " at its start"], !thread.isAlone), at: 0)
                continue
            }
            let isTried: Bool = mayRun && index >= result.preemptions.count - Self.explainedLimit.tried
            let run: RunResult? = isTried ? command.run(seed: seed, variation, .init(explained: preemption)) : nil
            let stack: [String] = (run?.explanation ?? []).map { "    \($0)" }
            // A delay before a process has a second thread only shifts the order in which they later run.
            let isNew: Bool = !thread.isAlone && !delays.contains { $0.lines.dropFirst().elementsEqual(stack) }
            delays.insert(([head] + stack, isNew && run?.explainsOwnCode == true), at: 0)
        }
        let shown = (delays.contains(where: \.isOwn) ? delays.filter(\.isOwn) : delays).suffix(
            Self.explainedLimit.shown)
        lines += shown.flatMap(\.lines)
        if delays.count > shown.count {
            lines.append(
                "mesh: it also needs \(Units.counted(delays.count - shown.count, "other delay", "other delays"))")
        }
        if delays.isEmpty, !result.isUnknown { lines.append(causeWithoutDelay(command.options.planner)) }
        return lines + (lateness.map { [$0.text] } ?? [])
    }

    private func causeWithoutDelay(_ fixed: VariationPlanner) -> String {
        let needs: [String] =
            (variation.date == fixed.date ?? fixed.today ? [] : ["this date"])
            + (variation.processorCount == fixed.processorCount ?? 1 ? [] : ["\(variation.processorCount) processors"])
        return "mesh: no thread was delayed"
            + (needs.isEmpty ? "" : ", but it needs " + needs.joined(separator: " and "))
            + "; the seed chooses the random numbers and the order of threads, which --calls shows"
    }
}

extension Units {
    fileprivate static func rounded(_ nanoseconds: Int) -> String { rounded(.nanoseconds(Int64(nanoseconds))) }
}
