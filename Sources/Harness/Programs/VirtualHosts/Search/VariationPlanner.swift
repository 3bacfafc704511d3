/// Chooses the machine and the preemptions of each seed of a range, from the profiles of earlier ones.
///
/// Each seed uses only some kinds of variation, since one can hide what another would find.
package struct VariationPlanner: Sendable {
    /// What the user has fixed.
    package var processorCount: Int?
    package var date: Int?
    package var preemptions: [Preemption]?
    package var counters: [Counter]?
    /// The date of a calm run, and the earliest of all; on a real machine, no file is from the future.
    package let today: Int
    /// The most nanoseconds by which the threads of one run are late in total.
    package var delayLimit: Int = 2 * Time.second

    /// The counters that earlier runs have needed, which later ones have from their start.
    private var knownCounters: [Counter] = []
    private var profiles: [Profile] = []

    /// One in so many seeds takes samples; those of a short run cost as much as the run itself.
    private static let samplingPeriod: UInt64 = 8
    private static let profileLimit: Int = 16
    /// Most delays stay below the 100 ms of a throttled container, and the shortest lets others make a few calls.
    private static let usualDelays: (shortest: Int, longest: Int) = (20 * Time.microsecond, 100 * Time.millisecond)

    package init(today: Int) { self.today = today }

    package var mayPreempt: Bool { preemptions == nil && delayLimit >= Self.usualDelays.shortest }

    package mutating func add(_ profile: Profile) {
        if !profile.processes.isEmpty { profiles = (profiles + [profile]).suffix(Self.profileLimit) }
    }

    package mutating func add(_ needed: [Counter]) {
        for var counter in needed where counter.isInFile {
            counter.start = 0
            knownCounters = knownCounters.filter { !$0.hasPlace(of: counter) } + [counter]
        }
    }

    /// - Parameter index: The position of the seed in its range; the first is calm, and varies nothing.
    package func plan(seed: UInt64, index: UInt64) -> (variation: Variation, takesSamples: Bool) {
        var (random, variation) = (RandomStream(seed: seed, purpose: 7), Variation(date: today))
        if index > 0 { variation.processorCount = random.element(of: [1, 2, 2, 4, 4, 8]) }
        let takesSamples: Bool = mayPreempt && (index < 3 || index % Self.samplingPeriod == 0)
        if mayPreempt, !takesSamples, !profiles.isEmpty {
            let profile: Profile = random.element(of: profiles)
            (variation.processorCount, variation.preemptions) = (profile.processorCount, preemptions(profile, &random))
        }
        if index > 0, random.number(below: 4) == 0 {
            let delays: Int = variation.preemptions.map(\.delay).max() ?? 0
            variation.date = randomDate(&random, lasting: (profiles.last?.duration ?? 0) + delays)
        }
        variation.processorCount = processorCount ?? variation.processorCount
        variation.date = date ?? variation.date
        variation.preemptions = preemptions ?? variation.preemptions
        (variation.counters, variation.isSettled) = (counters ?? knownCounters, counters != nil)
        return (variation, takesSamples)
    }

    /// Any time in four years; a second, an hour, a day, a month or a year in UTC often ends during the run.
    private func randomDate(_ random: inout RandomStream, lasting duration: Int) -> Int {
        let (year, day) = (2021 + random.number(below: 4), 86_400)
        let lengths: [Int] = [31, year % 4 == 0 ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        let yearStart: Int = ((year - 1970) * 365 + (year - 1969) / 4) * day
        let any: Int = random.number(below: lengths.reduce(0, +) * day)
        let monthEnd: Int = lengths.prefix(random.element(of: [2, 12, 1 + any % 12])).reduce(0, +) * day
        let end: Int = random.element(of: [any, any, any / 3_600 * 3_600, any / day * day, monthEnd, monthEnd])
        let longest: Int = random.number(below: 3) == 0 ? day * Time.second : min(duration, day * Time.second)
        let lead: Int = 1 + random.number(below: longest / Time.microsecond)
        var date: Int = (yearStart + end) * Time.second - lead * Time.microsecond
        // The calendar repeats after a leap year.
        while date < today { date += (4 * 365 + 1) * day * Time.second }
        return date
    }

    private func preemptions(_ profile: Profile, _ random: inout RandomStream) -> [Preemption] {
        let kind: Int = random.number(below: 8)
        if kind > 5 { return slowThread(profile, &random) }
        if kind == 4, let aimed = profile.delayPastTimeout(limit: delayLimit, &random) { return [aimed] }
        if kind == 5, case let aimed = delaysAfterSends(profile, &random), !aimed.isEmpty { return aimed }
        let breakpointCount: Int = kind == 0 ? 0 : Preemption.addressLimit
        let lateCount: Int = kind < 2 ? random.magnitude(1, kind == 0 ? 64 : 4) : 0
        let longest: Int = random.number(below: 4) == 0 ? delayLimit : min(delayLimit, Self.usualDelays.longest)
        var (chosen, budget): ([Preemption], Int) = ([], delayLimit)
        let process: Profile.Process = Self.process(of: profile, &random)
        for index in 0..<breakpointCount + lateCount where budget >= Self.usualDelays.shortest {
            let (least, most) = (Self.usualDelays.shortest / Time.microsecond, min(longest, budget) / Time.microsecond)
            // Of two draws the longer counts, because a longer delay shows most of what a shorter one would.
            let delay: Int = max(random.magnitude(least, most), random.magnitude(least, most)) * Time.microsecond
            let owner: Profile.Process = index % 2 == 0 ? process : Self.process(of: profile, &random)
            let thread: Profile.Thread = Self.thread(of: owner, &random)
            var preemption: Preemption =
                (index < breakpointCount ? Self.breakpoint(in: thread, of: owner, delay, &random) : nil)
                ?? Self.lateness(of: thread, in: owner, delay, &random)
            preemption.process = owner.number
            // A loop is worth stopping in several of its rounds.
            for _ in 0..<(kind == 3 && preemption.address != nil ? random.magnitude(1, 16) : 1) where budget >= delay {
                if !chosen.contains(preemption) { chosen.append(preemption) }
                preemption.hits += random.magnitude(1, 16)
                budget -= delay
            }
        }
        return chosen
    }

    /// Makes one thread late after each of some calls in a row, so that the others overtake it wherever they can.
    private func slowThread(_ profile: Profile, _ random: inout RandomStream) -> [Preemption] {
        let process: Profile.Process = Self.process(of: profile, &random)
        let thread: Profile.Thread = Self.thread(of: process, &random)
        let count: Int = min(random.magnitude(8, 128), thread.calls - thread.callsAlone + 1)
        let longest: Int = min(delayLimit / count, Self.usualDelays.longest) / Time.microsecond
        var late: Preemption = Preemption(
            program: process.program, delay: random.magnitude(200, longest) * Time.microsecond)
        (late.process, late.thread) = (process.number, thread.number)
        let first: Int = max(random.late(of: thread.callsAlone...thread.calls) - count + 1, thread.callsAlone)
        return (first..<first + count).map { calls in
            late.calls = calls
            return late
        }
    }

    private func delaysAfterSends(_ profile: Profile, _ random: inout RandomStream) -> [Preemption] {
        let count: Int = random.magnitude(1, 8)
        let longest: Int = min(delayLimit / count, Self.usualDelays.longest)
        return (0..<count).compactMap { _ in
            let delay: Int = random.magnitude(200, longest / Time.microsecond) * Time.microsecond
            return profile.delayAfterSend(by: delay, &random)
        }
    }

    /// Prefers processes with several threads, and late ones, because a test runs after the tools that build it.
    private static func process(of profile: Profile, _ random: inout RandomStream) -> Profile.Process {
        let tested: [Profile.Process] = profile.testedProcesses
        let threaded: [Profile.Process] = tested.filter { $0.threads.contains { $0.number > 1 } }
        let all: [Profile.Process] = threaded.isEmpty || random.number(below: 8) == 0 ? tested : threaded
        return random.number(below: 2) == 0 ? all[all.count - 1] : random.element(of: all)
    }

    /// Prefers the threads that run the program's own code, and late ones, unlike those of a garbage collector.
    private static func thread(of process: Profile.Process, _ random: inout RandomStream) -> Profile.Thread {
        let all: [Profile.Thread] = process.threads.sorted { $0.number < $1.number }
        let own: [Profile.Thread] = all.filter { !$0[.function].isEmpty }
        let likely: [Profile.Thread] = own.isEmpty ? all.filter { !$0[.interpreter].isEmpty } : own
        return likely.isEmpty || random.number(below: 6) == 0 ? random.element(of: all) : random.late(of: likely)
    }

    private static func lateness(
        of thread: Profile.Thread, in process: Profile.Process, _ delay: Int, _ random: inout RandomStream
    ) -> Preemption {
        var preemption: Preemption = Preemption(program: process.program, delay: delay)
        preemption.thread = thread.number
        preemption.calls = random.number(below: 6) == 0 ? 0 : random.late(of: thread.callsAlone...thread.calls)
        return preemption
    }

    private static func breakpoint(
        in thread: Profile.Thread, of process: Profile.Process, _ delay: Int, _ random: inout RandomStream
    ) -> Preemption? {
        let lists: [[CodeSample]] = thread.samples.filter { !$0.isEmpty }
        guard let best = lists.first else { return nil }
        let sample: CodeSample = random.late(of: random.number(below: 6) > 0 ? best : random.element(of: lists))
        var preemption: Preemption = random.breakpoint(at: sample.address, in: process.program, delay)
        preemption.hits = random.number(below: 3) == 0 ? 1 : min(random.magnitude(1, 256), random.magnitude(1, 1_024))
        // Another goroutine or task may run the same function, whereas an interpreter's code has run long before.
        if sample.origin == .function, random.number(below: 3) > 0 { return preemption }
        let isLater: Bool = random.number(below: 4) == 0
        preemption.thread = thread.number
        preemption.calls =
            isLater
            ? random.element(of: sample.calls...thread.calls) : sample.calls + 1 - random.magnitude(1, sample.calls + 1)
        return preemption
    }
}

extension RandomStream {
    mutating func element<Elements: RandomAccessCollection>(of elements: Elements) -> Elements.Element {
        elements[elements.index(elements.startIndex, offsetBy: number(below: elements.count))]
    }

    /// Prefers the last elements, because what comes last is more likely a test than the start of its runtime.
    mutating func late<Elements: RandomAccessCollection>(of elements: Elements) -> Elements.Element {
        element(of: elements.suffix(number(below: 2) == 0 ? elements.count : magnitude(1, elements.count)))
    }
}
