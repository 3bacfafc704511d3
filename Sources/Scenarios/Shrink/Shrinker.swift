import MeshCore
import Simulator

/// Searches for the smallest scenario that has a given failure (delta debugging).
///
/// Each scenario that it keeps is meant to hold on a fixed system, so the search can stop at any time: it keeps its
/// ``ScenarioEnding``, its evidence, and the verdict of its control run.
struct Shrinker<Tested: Subject, Listener: ShrinkObserver> {
    /// The run of the smallest failing scenario so far.
    private(set) var trial: Trial
    /// The same with its recovery phase, which is the result.
    ///
    /// The search of a state machine goes without that phase, whose operations would replace the scenario's own.
    private var completed: Trial
    let ending: ScenarioEnding
    var observer: Listener
    var pass = ""
    /// The indices of the settings that must not be removed.
    var pinned: [Int] = []
    /// The failures into which this one must not turn.
    var knownFailures: [Scenario.KnownFailure] = []

    /// The length of the text of the best scenario.
    private var length: Int
    /// The number of other seeds for a candidate that does not fail with its own.
    var otherSeeds: UInt64 = 0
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
    private var hasMinimalFaults: Bool = false
    /// The verdict of each scenario that has run, by the digest of its text.
    private var verdicts: SortedMap<UInt64, Verdict> = SortedMap()
    private var tried: SortedMap<UInt64, Bool> = SortedMap()

    /// Returns `nil` if the scenario does not fail with this seed, or if the observer stops that run.
    init?(_ scenario: Scenario, seed: UInt64, budget: UInt64, _ observer: Listener) {
        var original = scenario
        original.variations = []
        // This measure adds the recovery phase.
        original.measures.removeAll { $0.metric != RecoveryProperties.time }
        // A scenario that tests the harness expects a violation; shrink it as an ordinary failure.
        for index in 0..<original.expectations.count {
            if case .failure(let name) = original.expectations[index].claim {
                original.expectations[index].claim = .always(name)
            }
        }
        // A single seed need not meet these.
        original.expectations.removeAll { if case .sometimes = $0.claim { true } else { false } }
        let resolved: Scenario = original.sampled(seed: seed)
        let outcome: Outcome = Self.outcome(of: resolved, events: UInt64.max, observer)
        guard let trial = outcome.trial, let property = trial.report.violation?.property else { return nil }
        self.trial = trial
        self.completed = trial
        self.ending = ScenarioEnding(
            of: resolved, settlingTime: Tested.PropertyChecker.settlingTime,
            concernsEnd: property == ScenarioProperties.expectation || Tested.Dialect.needsQuiet(property))
        self.length = resolved.text.count
        self.identity = trial.identity
        self.constraints = FailureSignature.brokenClaim(trial.report).flatMap { ShrinkConstraints($0, in: resolved) }
        self.originalVoters = VoterSet(trial.report)
        self.excuses = trial.excuses
        self.budget = budget
        self.observer = observer
        runs = 1
        eventCount = outcome.events
        verdicts[Self.key(resolved.text)] = .broken
    }

    /// The smallest failing scenario so far, resolved for a single seed.
    var best: Scenario { trial.scenario }
    var report: Report { trial.report }

    var result: ShrinkResult {
        ShrinkResult(
            scenario: completed.scenario, signature: completed.signature, report: completed.report, runs: runs,
            isMinimal: !isCutShort, hasMinimalFaults: hasMinimalFaults)
    }

    var isOver: Bool { isCutShort }

    /// Simplifies the scenario as it is, then its exact form, and keeps the better one.
    mutating func run() {
        dropFaults()
        hasMinimalFaults = !isOver
        dropCleanup()
        narrowExpectations()
        tryExactForm { $0.namePreemptions() }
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
        let inexact = (trial: trial, completed: completed, length: length)
        guard !isOver, change(&self) else { return }
        simplifyAll()
        dropWithOtherSeeds()
        // A few reactions explain more than many exact lines.
        if best.timeline.count > max(Self.exactLimit, inexact.trial.scenario.timeline.count) {
            (trial, completed, length) = inexact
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

    /// Repeats all simplifications until none succeeds: those of faults, then of operations, then of time.
    private mutating func simplifyAll() {
        var before: [UInt8] = []
        // Every change makes the text shorter or rounder; the limit is for two passes that undo each other.
        for _ in 0..<8 where before != best.text && !isOver {
            before = best.text
            dropStatements()
            dropNodes()
            simplifyActions()
            // The settings of a state machine change its operations; those of processes are not worth an early run.
            if !best.runsProcesses { simplifySettings() }
            simplifyWorkloads()
            dropOperations()
            truncateAfterFailure()
            endEarlier()
            startEarlier()
            roundTimes()
            if best.runsProcesses { simplifySettings() }
        }
    }

    /// Runs a candidate and keeps it if it fails in the same way, with its own seed or with another.
    ///
    /// - Parameter mayGrow: Whether it counts as simpler even if its text is longer.
    mutating func keep(_ candidate: Scenario, mayGrow: Bool = false) -> Bool {
        guard !isOver, candidate != best, ending.allows(candidate, derivedFrom: best),
            constraints?.allows(candidate, derivedFrom: best) ?? true
        else {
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
        guard tried[Self.key(text)] == nil else { return false }
        tried[Self.key(text)] = true
        let whole: Scenario = ending.completing(candidate)
        let first: Scenario = candidate.runsProcesses ? whole : candidate
        guard let found = failure(of: first, events: events),
            let last = first == whole
                ? found : failure(of: whole, events: max(events, completed.report.events) &* 3 &+ 20_000),
            last.hasEvidence || !completed.hasEvidence, passesControl(last.scenario)
        else { return false }
        trial = found
        completed = last
        length = first.text.count
        return true
    }

    /// Runs a scenario, and returns its failure if that is the original one.
    private mutating func failure(of scenario: Scenario, events: UInt64) -> Trial? {
        guard let found = perform(scenario, events: events)?.trial, found.identity == identity, isFair(found.report),
            found.excuses.isSubset(of: excuses), !knownFailures.contains(where: { $0.matches(found.report) })
        else { return nil }
        return found
    }

    /// Returns whether a candidate does as well without its faults as the best scenario.
    ///
    /// If not, it lacks something that any system needs for a pass, such as a client, a command or time. A change of
    /// faults alone costs no run here.
    private mutating func passesControl(_ candidate: Scenario) -> Bool {
        // An expectation may be about the faults themselves.
        guard report.violation?.property != ScenarioProperties.expectation else { return true }
        let control: Scenario = candidate.control
        var earlier: Scenario = completed.scenario.control
        earlier.seeds = control.seeds
        guard control != earlier else { return true }
        guard let verdict = verdict(of: control) else { return false }
        if verdict == .held { return true }
        // Nothing shows then whether the failed command of a process relies on one that ran before it.
        if trial.signature.property == "process-commands" {
            let ran: [Scenario.TimelineStatement] = trial.firstActions.map { best.timeline[$0.statement] }
            if control.timeline.count < ran.count(where: { !$0.isFault && !$0.isCleanup }) { return false }
        }
        return self.verdict(of: earlier) == verdict
    }

    private mutating func verdict(of scenario: Scenario) -> Verdict? {
        // A run that no failure ends is longer by any factor.
        verdicts[Self.key(scenario.text)] ?? perform(scenario, events: eventLimit &* 10)?.verdict
    }

    /// Prints, parses and runs a scenario; returns `nil` if the search is over.
    private mutating func perform(_ scenario: Scenario, events: UInt64) -> Outcome? {
        let text: [UInt8] = scenario.text
        guard let read = try? Scenario.parse(text, knowing: vocabulary) else { return (0, .unknown, nil) }
        guard runs < budget, !observer.wantsStop else {
            isCutShort = true
            return nil
        }
        runs += 1
        let outcome: Outcome = Self.outcome(of: read, events: events, observer)
        if outcome.verdict == .unknown, observer.wantsStop { isCutShort = true }
        eventCount += outcome.events
        verdicts[Self.key(text)] = outcome.verdict
        observer.didTry(
            ShrinkProgress(
                runs: runs, budget: budget, pass: pass, statements: best.timeline.count,
                nodes: best.cluster.nodeCount, bytes: text.count))
        return isCutShort ? nil : outcome
    }

    private static func key(_ text: [UInt8]) -> UInt64 {
        var digest: Digest = Digest()
        digest.mix(Bytes(text))
        return digest.value
    }

    /// Returns whether a failed expectation is not merely due to a lack of running voters.
    private func isFair(_ report: Report) -> Bool {
        constraints == nil || VoterSet(report).isAsCapable(as: originalVoters)
    }

    /// The number of a run's events, the verdict of `mesh replay`, and the failure, if any.
    private typealias Outcome = (events: UInt64, verdict: Verdict, trial: Trial?)

    /// Runs a scenario for at most this many events, unless the observer stops it.
    private static func outcome(of scenario: Scenario, events: UInt64, _ observer: Listener) -> Outcome {
        var run = BasicRun<Tested>(scenario, seed: scenario.onlySeed)
        guard run.advance(events: events, shouldStop: { observer.wantsStop }) else {
            return (run.eventCount, .unknown, nil)
        }
        let report: Report = run.report
        var sweep: Sweep = Sweep(scenario)
        sweep.add(report)
        return (run.eventCount, sweep.verdict(isComplete: false), Trial(run, of: scenario, report))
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

    /// Removes all expectations except the broken one, and those that check the clients of processes.
    private mutating func narrowExpectations() {
        pass = "expectations"
        let broken: Scenario.Claim = FailureSignature.brokenClaim(report) ?? .always(trial.signature.property)
        if best.runsProcesses {
            let kept: [Scenario.Claim] = [broken, .always("process-history"), .always("linearizable")]
            attempt(mayGrow: true) { scenario in
                scenario.expectations.removeAll { !kept.contains($0.claim) && !$0.claim.concernsRecovery }
                if scenario.expectations.isEmpty { scenario.expectations = [Scenario.Expectation(broken)] }
            }
            return
        }
        var narrow: Scenario = best
        narrow.expectations = [best.expectations.first { $0.claim == broken } ?? Scenario.Expectation(broken)]
        narrow.measures = []
        if keep(narrow, mayGrow: true) || keep(ending.completing(narrow), mayGrow: true) { return }
        for index in (0..<best.expectations.count).reversed() where best.expectations.count > 1 {
            attempt { $0.expectations.remove(at: index) }
        }
    }

    /// Replaces nemeses, repetitions and reactions with exact lines for their actions.
    fileprivate mutating func materialise() -> Bool {
        pass = "exact lines"
        return !best.isExact && adopt(Tested.exact(best, ofSeed: best.onlySeed))
    }

    /// Replaces random preemptions with lines for the last few, or else for all.
    fileprivate mutating func namePreemptions() -> Bool {
        pass = "preemptions"
        let rest: [Scenario.TimelineStatement] = best.timeline.filter {
            if case .event(let event) = $0 { !event.action.faultKinds.contains(.preemptions) } else { true }
        }
        let lines: [Scenario.TimelineStatement] = trial.preemptions.map {
            .event(Scenario.TimelineEvent(.at(.fixed(.zero)), $0))
        }
        return !lines.isEmpty
            && [1, 2, 4, lines.count].contains { count in
                attempt(mayGrow: true) { $0.timeline = lines.suffix(count) + rest }
            }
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
