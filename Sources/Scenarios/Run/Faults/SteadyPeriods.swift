import MeshCore

/// A period of a run in which no fault started or ended and the timeline did nothing; clients may be active.
struct SteadyPeriod: Sendable {
    var start: Instant
    var end: Instant
    /// Whether no fault was active and no node was down or paused; `network` and `disk` still applied.
    var isFaultFree: Bool

    var length: Interval { end - start }
}

/// Records the steady periods of a run.
struct SteadyPeriods: Sendable {
    private var closed: [SteadyPeriod] = []
    private var current = SteadyPeriod(start: .zero, end: .zero, isFaultFree: true)

    /// Shorter periods are dropped, so that frequent faults do not grow the list.
    private static var minimumLength: Interval { .milliseconds(100) }

    /// Ends the current period and starts the next.
    mutating func noteDisturbance(at time: Instant, isFaultFree: Bool) {
        current.end = time
        if current.length >= Self.minimumLength { closed.append(current) }
        current = SteadyPeriod(start: time, end: time, isFaultFree: isFaultFree)
    }

    /// Returns all periods in order, with the current one ending at `now`.
    func all(until now: Instant) -> [SteadyPeriod] {
        closed + [SteadyPeriod(start: current.start, end: now, isFaultFree: current.isFaultFree)]
    }
}
