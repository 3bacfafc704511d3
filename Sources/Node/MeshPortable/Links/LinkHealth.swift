package import MeshCore

/// Decides when to ping a link and when to give it up, and measures its round-trip time.
package struct LinkHealth: Sendable {
    /// What to do with the link.
    package enum Verdict: Equatable, Sendable {
        case keep(until: Instant, needsPing: Bool)
        case close(Refusal)
    }

    package private(set) var lastReceived: Instant
    /// When a write last made progress, or began to wait.
    package var lastWriteProgress: Instant
    package private(set) var latency: Interval?
    package private(set) var pingCount: Int = 0
    package private(set) var pongCount: Int = 0
    /// Whether the peer was pinged for its silence since it last sent anything.
    private var isPinged: Bool = false
    /// The ping that measures the next round-trip time.
    private var measurement: (ping: Int, time: Instant)?
    private var nextMeasurement: Instant = .zero

    /// The time from the opening of a link to its first ping, 100 ms, in which its first burst usually ends.
    package static var firstMeasurementDelay: Interval { .milliseconds(100) }

    package init(at now: Instant) { (lastReceived, lastWriteProgress) = (now, now) }

    package mutating func noteReceived(at now: Instant) { (lastReceived, isPinged) = (now, false) }

    package mutating func notePing() { pingCount += 1 }

    /// Returns when the ping was sent, if that measures the round-trip time.
    @discardableResult
    package mutating func notePong(at now: Instant) -> Instant? {
        pongCount += 1
        guard let measurement, pongCount >= measurement.ping else { return nil }
        (latency, self.measurement) = (now - measurement.time, nil)
        return measurement.time
    }

    /// Judges an open link; the caller reports a ping with ``notePing()``.
    ///
    /// - Parameter isBlocked: Whether the socket takes no more bytes.
    package mutating func check(isBlocked: Bool, _ limits: some LinkLimits, at now: Instant) -> Verdict {
        if isBlocked, now - lastWriteProgress >= limits.idleTimeout { return .close(.stalled) }
        guard now - lastReceived < limits.idleTimeout else { return .close(.silence) }
        let isIdle = now - lastReceived >= limits.heartbeat
        var needsPing = isIdle && !exchange(&isPinged, with: true)
        if measurement == nil, nextMeasurement <= now {
            (measurement, nextMeasurement, needsPing) = ((pingCount + 1, now), now + limits.heartbeat, true)
        }
        let next = lastReceived + (isIdle ? limits.idleTimeout : limits.heartbeat)
        return .keep(until: nextMeasurement > now ? min(next, nextMeasurement) : next, needsPing: needsPing)
    }
}
