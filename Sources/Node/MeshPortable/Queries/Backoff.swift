package import MeshCore

/// The pauses between the checks of a condition whose end nothing announces.
package struct Backoff: Sendable {
    /// About a round trip with a sync.
    private var pause: Interval = .milliseconds(10)
    /// A delay that an operator does not notice.
    private static var limit: Interval { .milliseconds(250) }

    package init() {}

    /// Returns the time of the next check.
    package mutating func next(after now: Instant) -> Instant {
        defer { pause = min(pause * 2, Self.limit) }
        return now + pause
    }
}
