import MeshCore

/// A host and the steps that it has taken, which new processes can repeat.
///
/// It gives the host the counters that its tracer asks for. Real time has decided how far a loop without calls came
/// before it had one, so new processes then repeat the past, and take the whole step with the counter.
package final class RecordedHost {
    struct Step {
        /// With the counters that it has turned out to need.
        var request: HostRequest
        var response: HostResponse = HostResponse()
    }

    /// The ``HostConditions/limitFactor`` after a nearly long enough computation, and where none should count.
    private static let limitFactor: (settled: Int, endless: Int) = (3, 750)

    package private(set) var connection: HostConnection
    /// Whether a computation was so long that a slower machine might have counted it.
    package private(set) var hasComputed: Bool = false
    /// Whether a run with ``counters`` would be the same.
    package var isRepeatable: Bool { divergence == nil }
    /// The counters that it has got, each with its start.
    package private(set) var counters: [Counter] = []
    /// The real time that it may spend on repeating its past; after that, it goes on in a way that does not repeat.
    package var restartBudget: Duration?
    /// Whether an earlier run has chosen its counters, so that only a much longer computation gets another.
    package var isSettled: Bool = false
    /// Whether computations of less than a minute take no time.
    package var ignoresComputing: Bool = false
    /// Empty once they take longer than the budget.
    private(set) var steps: [Step] = []

    private let settings: HostSettings
    private let usesCache: Bool
    private var cache: CounterCache?
    /// Those that start at a later step.
    private var planned: [Counter]
    private var wanted: [Counter] = []
    /// The step at which it has stopped being repeatable, where a later run needs all further counters.
    private var divergence: (past: UInt64, time: Int)?
    private var pastTime: Duration = .zero
    /// Stands for the steps so far.
    private var history: UInt64 = 0

    package init(_ settings: HostSettings, counters: [Counter] = [], usesCache: Bool = true) {
        (self.settings, self.usesCache, planned) = (settings, usesCache, counters)
        connection = HostConnection(settings)
    }

    /// Starts new processes; returns `nil` if they do not repeat these steps.
    init?(repeating steps: [Step], _ settings: HostSettings) {
        guard let connection = Self.connect(repeating: steps, settings) else { return nil }
        (self.settings, self.connection, self.steps) = (settings, connection, steps)
        (usesCache, planned) = (true, [])
        cache = steps.first.map { CounterCache(settings, first: $0.request) }
        isSettled = steps.last?.request.conditions.limitFactor == Self.limitFactor.settled
        for step in steps { note(step) }
    }

    private static func connect(repeating steps: [Step], _ settings: HostSettings) -> HostConnection? {
        let connection: HostConnection = HostConnection(settings)
        for var step in steps {
            step.request.conditions.limitFactor = limitFactor.endless
            guard connection.exchange(step.request).digest == step.response.digest else { return nil }
        }
        return connection
    }

    package func step(_ request: HostRequest) -> HostResponse {
        if usesCache, cache == nil { cache = CounterCache(settings, first: request) }
        let past: UInt64 = history &+ UInt64(truncatingIfNeeded: request.time)
        var step: Step = Step(request: request)
        if let known = cache?[past] {
            (isSettled, wanted) = (true, [])
            step.request.actions += known.map { .count($0) }
        }
        step.request.actions += planned.filter { $0.start <= request.time }.map { .count($0) }
        planned.removeAll { $0.start <= request.time }
        for counter in wanted { step.request.actions += settle(counter, past, request.time).map { .count($0) } }
        if isSettled { step.request.conditions.limitFactor = Self.limitFactor.settled }
        if ignoresComputing { step.request.conditions.limitFactor = Self.limitFactor.endless }
        var start: ContinuousClock.Instant = .now
        step.response = connection.exchange(step.request)
        while let counter = step.response.counters(isUrgent: true).first {
            // A counter that this step has had from its start did not take effect, and would not again.
            let wasTried: Bool = step.request.actions.contains {
                if case .count(let tried) = $0 {
                    tried.hasPlace(of: counter) && tried.weight == counter.weight && tried.code == counter.code
                } else {
                    false
                }
            }
            guard !wasTried, isRepeatable, settings.canRepeat, isWithinBudget,
                let restarted = Self.connect(repeating: steps, settings)
            else {
                divergence = divergence ?? (past, request.time)
                for counter in step.response.counters(isUrgent: true) {
                    counters += settle(counter, past, request.time)
                }
                break
            }
            (restartBudget, connection, start) = (restartBudget.map { $0 - pastTime }, restarted, .now)
            step.request.actions += settle(counter, past, request.time).map { .count($0) }
            step.response = connection.exchange(step.request)
        }
        pastTime += .now - start
        let hadComputed: Bool = hasComputed
        note(step)
        if hasComputed, !hadComputed, !isSettled, isRepeatable { cache?.settle(nil, after: past) }
        if isWithinBudget { steps.append(step) } else { steps = [] }
        return step.response
    }

    private var isWithinBudget: Bool { pastTime <= restartBudget ?? pastTime }

    private func note(_ step: Step) {
        (history, wanted) = (history &* 31 &+ step.response.digest, step.response.counters(isUrgent: false))
        for case .count(let counter) in step.request.actions { counters.append(counter) }
        for case .threads(.computes) in step.response.events { hasComputed = true }
    }

    private func settle(_ counter: Counter, _ past: UInt64, _ time: Int) -> [Counter] {
        var started: Counter = counter
        started.start = divergence?.time ?? time
        return cache?.settle(started, after: divergence?.past ?? past) ?? [started]
    }
}

extension HostResponse {
    fileprivate func counters(isUrgent: Bool) -> [Counter] {
        events.compactMap { if case .threads(.needsCounter(let counter, isUrgent)) = $0 { counter } else { nil } }
    }
}

extension HostSettings {
    /// Whether new processes find the files as the first ones did.
    fileprivate var canRepeat: Bool { hasDisk || !privateFolders.isEmpty }
}
