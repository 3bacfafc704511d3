import MeshCore
import Simulator

/// Searches for the smallest scenario that has a given failure (delta debugging).
struct Shrinker<Tested: Subject, Listener: ShrinkObserver> {
    private typealias Failure = (
        report: Report, signature: FailureSignature, identity: FailureIdentity, excuses: Excuses
    )

    /// The smallest failing scenario so far, resolved for a single seed.
    private(set) var best: Scenario
    private(set) var report: Report
    var observer: Listener
    var pass = ""
    /// The indices of the settings that must not be removed.
    var pinned: [Int] = []

    /// The length of the text of the best scenario.
    private var length: Int
    /// The number of other seeds for a candidate that does not fail with its own.
    var otherSeeds: UInt64 = 0
    /// The signature of the best scenario's failure.
    private var signature: FailureSignature
    private let identity: FailureIdentity
    private let constraints: ShrinkConstraints?
    /// The voters at the original failure.
    private let originalVoters: VoterSet
    /// Those of the original failure; a simplification must not add one.
    private let excuses: Excuses
    private let budget: UInt64
    private let vocabulary = Tested.vocabulary
    private var runs: UInt64 = 0
    /// The number of events in all runs, a hardware-independent measure of the search's cost.
    private var eventCount: UInt64 = 0
    private var isCutShort = false
    /// The result of every candidate, by the digest of its text.
    private var known = SortedMap<UInt64, Bool>()

    /// Returns `nil` if the scenario does not fail with this seed, or if the observer stops that run.
    init?(_ scenario: Scenario, seed: UInt64, budget: UInt64, _ observer: Listener) {
        var original = scenario
        original.variations = []
        original.measures = []
        // A scenario that tests the harness expects a violation; shrink it as an ordinary failure.
        for index in 0..<original.expectations.count {
            if case .failure(let name) = original.expectations[index].claim {
                original.expectations[index].claim = .always(name)
            }
        }
        var resolved = original.sampled(seed: seed)
        var (events, failure) = Self.outcome(of: resolved, events: UInt64.max, observer)
        // This measure adds the recovery phase, whose reads may be what shows the failure.
        if failure == nil, let measure = scenario.measures.first(where: { $0.metric == RecoveryProperties.time }) {
            resolved.measures = [measure]
            (events, failure) = Self.outcome(of: resolved, events: UInt64.max, observer)
        }
        guard let (report, signature, identity, excuses) = failure else { return nil }
        self.best = resolved
        self.length = resolved.text.count
        self.report = report
        self.signature = signature
        self.identity = identity
        self.constraints = FailureSignature.brokenClaim(report).flatMap { ShrinkConstraints($0, in: resolved) }
        self.originalVoters = VoterSet(report)
        self.excuses = excuses
        self.budget = budget
        self.observer = observer
        runs = 1
        eventCount = events
    }

    var result: ShrinkResult {
        ShrinkResult(scenario: best, signature: signature, report: report, runs: runs, isMinimal: !isCutShort)
    }

    var isOver: Bool { isCutShort }

    /// Simplifies the scenario as it is, then its exact form, and keeps the better one.
    mutating func run() {
        narrowExpectations()
        truncateAtFailure()
        endEarlier()
        dropSections()
        simplifyAll()
        var events = UInt64.max
        while report.events < events, !isOver {
            events = report.events
            findShorterRun()
            if report.events < events { simplifyAll() }
        }
        dropWithOtherSeeds()
        tryExactForm { $0.materialise() }
        if best.isExact { tryExactForm { $0.separateMessages() } }
        attempt { $0.sortTimeline() }
    }

    /// Simplifies a form with fewer random decisions, and reverts if that has too many lines.
    private mutating func tryExactForm(_ change: (inout Shrinker) -> Bool) {
        let inexact = (best: best, length: length, report: report)
        guard !isOver, change(&self) else { return }
        simplifyAll()
        dropWithOtherSeeds()
        // A few reactions explain more than many exact lines.
        if best.timeline.count > max(Self.exactLimit, inexact.best.timeline.count) {
            (best, length, report) = inexact
        }
    }

    /// The most exact lines that may replace fewer inexact ones.
    private static var exactLimit: Int { 5 }

    /// Retries removals with other seeds, because any change perturbs the run and can hide the failure by chance.
    private mutating func dropWithOtherSeeds() {
        var lines = best.timeline.count + 1
        while best.timeline.count < lines, best.timeline.count > 1, !isOver, !best.runsProcesses {
            lines = best.timeline.count
            otherSeeds = 8
            dropStatements()
            dropNodes()
            otherSeeds = 0
            if best.timeline.count < lines { simplifyAll() }
        }
    }

    /// Repeats all simplifications until none succeeds.
    private mutating func simplifyAll() {
        var before: [UInt8] = []
        // Every change makes the text shorter or rounder; the limit is for two passes that undo each other.
        for _ in 0..<8 where before != best.text && !isOver {
            before = best.text
            truncateAtFailure()
            endEarlier()
            dropStatements()
            dropNodes()
            simplifyActions()
            simplifySettings()
            simplifyWorkloads()
            dropOperations()
            roundTimes()
        }
    }

    /// Runs a candidate and keeps it if it fails in the same way, with its own seed or with another.
    ///
    /// - Parameter mayGrow: Whether it counts as simpler even if its text is longer.
    mutating func keep(_ candidate: Scenario, mayGrow: Bool = false) -> Bool {
        guard !isOver, candidate != best, constraints?.allows(candidate, derivedFrom: best) ?? true else {
            return false
        }
        if keep(candidate, mayGrow: mayGrow, events: eventLimit) { return true }
        for offset in 0..<otherSeeds where !isOver {
            var other = candidate
            other.onlySeed = candidate.onlySeed &+ offset &+ 1
            if keep(other, mayGrow: mayGrow, events: report.events) { return true }
        }
        return false
    }

    /// A candidate that needs many times the events to fail is no simplification.
    private var eventLimit: UInt64 { report.events &* 3 &+ 20_000 }

    /// Adopts an equivalent form of the scenario, even if its text is longer.
    private mutating func adopt(_ form: Scenario) -> Bool {
        !isOver && form != best && keep(form, mayGrow: true, events: eventLimit)
    }

    /// Runs a candidate and keeps it if it fails in the same way within this many events.
    private mutating func keep(_ candidate: Scenario, mayGrow: Bool, events: UInt64) -> Bool {
        guard pinned.allSatisfy({ candidate.cluster.settings[$0] != nil }) else { return false }
        let text = candidate.text
        guard mayGrow || text.count <= length else { return false }
        var digest = Digest()
        digest.mix(Bytes(text))
        guard known[digest.value] == nil else { return false }
        // A result must survive printing and parsing.
        guard let read = try? Scenario.parse(text, knowing: vocabulary) else {
            known[digest.value] = false
            return false
        }
        guard runs < budget, !observer.wantsStop else {
            isCutShort = true
            return false
        }
        runs += 1
        let (spent, failure) = Self.outcome(of: read, events: events, observer)
        if failure == nil, observer.wantsStop { isCutShort = true }
        eventCount += spent
        let isKept =
            failure.map { $0.identity == identity && isFair($0.report) && $0.excuses.isSubset(of: excuses) } ?? false
        known[digest.value] = isKept
        if isKept, let failure {
            best = read
            length = text.count
            (report, signature) = (failure.report, failure.signature)
        }
        observer.didTry(
            ShrinkProgress(
                runs: runs, budget: budget, pass: pass, statements: best.timeline.count,
                nodes: best.cluster.nodeCount, bytes: text.count))
        return isKept
    }

    /// Returns whether a failed expectation is not merely due to a lack of running voters.
    private func isFair(_ report: Report) -> Bool {
        constraints == nil || VoterSet(report).isAsCapable(as: originalVoters)
    }

    /// Runs a scenario for at most this many events, unless the observer stops it.
    ///
    /// - Returns: The number of its events, and its failure, if any.
    private static func outcome(
        of scenario: Scenario, events: UInt64, _ observer: Listener
    ) -> (events: UInt64, failure: Failure?) {
        var run = BasicRun<Tested>(scenario, seed: scenario.onlySeed)
        guard run.advance(events: events, shouldStop: { observer.wantsStop }) else { return (run.eventCount, nil) }
        let report = run.report
        guard report.verdict == .broken, let signature = FailureSignature(report),
            let identity = FailureIdentity(report, lacksInput: run.failsForLackOfInput)
        else { return (run.eventCount, nil) }
        return (run.eventCount, (report, signature, identity, Excuses(run)))
    }

    /// Applies a change to the best scenario, and keeps the result if it still fails.
    @discardableResult
    mutating func attempt(mayGrow: Bool = false, _ change: (inout Scenario) -> Void) -> Bool {
        var candidate = best
        change(&candidate)
        return keep(candidate, mayGrow: mayGrow)
    }
}

extension Shrinker {
    /// The limits on seeds and, approximately, on total events in the search for a shorter run.
    ///
    /// A hundred runs that fail only at their end would cost more than the rest of the search. The events of an
    /// external program are much slower than others.
    private static var seedLimit: UInt64 { 100 }
    private static var searchEvents: UInt64 { Tested.openKinds == nil ? 200_000 : 20_000 }

    /// Looks for a seed with which the reduced scenario fails after fewer events.
    private mutating func findShorterRun() {
        // A run of processes costs a thousand others.
        guard !best.runsProcesses else { return }
        pass = "other seeds"
        let (source, first) = (best, best.onlySeed)
        let lastEvent = eventCount + Self.searchEvents
        // It may use a twentieth of the budget. A limit on time is not known here, so it also takes no more runs than
        // the search has had so far.
        for offset in 0..<min(Self.seedLimit, budget / 20, runs) where !isOver && report.events > 1 {
            guard eventCount < lastEvent else { return }
            _ = keep(source.sampled(seed: first &+ offset &+ 1), mayGrow: true, events: report.events - 1)
        }
    }

    /// Removes all expectations except the broken one.
    private mutating func narrowExpectations() {
        pass = "expectations"
        let property = signature.property
        let isNarrow = attempt(mayGrow: true) {
            $0.expectations = [Scenario.Expectation(.always(property))]
        }
        if isNarrow { return }
        for index in (0..<best.expectations.count).reversed() where best.expectations.count > 1 {
            attempt { $0.expectations.remove(at: index) }
        }
    }

    /// Ends the run at its failure, and removes later lines.
    mutating func truncateAtFailure() {
        pass = "end"
        let end = report.end - Instant.zero
        for round in [Interval.seconds(1), .milliseconds(100), .milliseconds(1), .nanoseconds(1)] {
            let length = end.roundedUp(to: round)
            if let duration = best.duration?.value, duration <= length { continue }
            let isCut = attempt(mayGrow: true) { scenario in
                scenario.duration = .fixed(length)
                scenario.dropLinesLater(than: length)
            }
            if isCut { break }
        }
    }

    /// Looks for a shorter duration if the failure is detected at the end: first half as long, then in smaller steps.
    ///
    /// All later candidates cost as much as the best run.
    mutating func endEarlier() {
        pass = "end"
        var step = Interval(nanoseconds: best.end.nanoseconds / 2)
        while step >= .seconds(1), !isOver, report.end - Instant.zero >= best.end {
            let length = (best.end - step).roundedUp(to: .seconds(1))
            let isKept = attempt(mayGrow: true) { scenario in
                scenario.duration = .fixed(length)
                scenario.dropLinesLater(than: length)
            }
            if !isKept { step = Interval(nanoseconds: step.nanoseconds / 2) }
        }
        startEarlier()
    }

    /// Moves all lines to an earlier time, as far as the first one allows.
    private mutating func startEarlier() {
        var step = Interval(nanoseconds: (best.timeline.compactMap { $0.moment }.min() ?? .zero).nanoseconds / 2)
        while step >= .seconds(1), !isOver, report.end - Instant.zero >= best.end {
            let isKept = attempt(mayGrow: true) { $0.beginEarlier(by: step.roundedDown(to: .seconds(1))) }
            if !isKept { step = Interval(nanoseconds: step.nanoseconds / 2) }
        }
    }

    /// Replaces nemeses, repetitions and reactions with exact lines for their actions.
    fileprivate mutating func materialise() -> Bool {
        pass = "exact lines"
        return !best.isExact && adopt(Tested.exact(best, ofSeed: best.onlySeed))
    }

    /// Replaces random message faults with exact lines.
    fileprivate mutating func separateMessages() -> Bool {
        pass = "messages"
        guard let exact = Tested.withExactMessageFaults(best, ofSeed: best.onlySeed) else { return false }
        return adopt(exact)
    }
}

extension Scenario {
    fileprivate var onlySeed: UInt64 {
        get { seeds[0] }
        set { seeds = Seeds([SeedRange(newValue, newValue)]) }
    }
}
