package import MeshCore

/// Keeps a node that has been frozen or paused from being ready until a majority has answered one of its reads.
///
/// Until then it still believes in the leader and the log of the time before.
package struct Stall: Sendable {
    /// Twice the default timeout of a Kubernetes probe, so that the node has failed its probes anyway.
    private static var shortest: Interval { .seconds(2) }

    /// The number of stalls: in all, when the open read began, and when the last successful one did.
    private var count: UInt64 = 0
    private var asked: UInt64?
    private var confirmed: UInt64 = 0
    private var retryTime: Instant = .zero

    /// Whether a timer that is this late shows a stall.
    package static func isShown(byDelay delay: Interval) -> Bool {
        #if MUTANTS
        if RuntimeMutant.readyAfterStall.isEnabled { return false }
        #endif
        return delay >= shortest
    }

    var isOver: Bool { confirmed == count }

    var deadline: Instant? { isOver || asked != nil ? nil : retryTime }

    mutating func note() { count += 1 }

    mutating func advance(at now: Instant) -> [DataAction] {
        guard let deadline, deadline <= now else { return [] }
        asked = count
        return [.readStore]
    }

    mutating func handle(_ result: DataResult, retryingAt time: Instant) {
        guard let asked = asked.take() else { return }
        if case .done = result { confirmed = asked } else { retryTime = time }
    }
}
