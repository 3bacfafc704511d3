package import MeshCore

/// Decides when a node whose recording fills up restarts in place, so that a new incarnation can be recorded.
package struct RestartSchedule: Sendable {
    /// The minimum duration of an incarnation; if the recording fills up sooner, the rest is not recorded.
    ///
    /// Otherwise a flood of inputs would keep the node restarting.
    private static var minimumIncarnationTime: Interval { .seconds(5) }
    /// The time between two transfers of leadership, which is several election timeouts.
    private static var transferInterval: Interval { .seconds(1) }

    /// The action that the state of the recording calls for.
    package enum Action: Sendable {
        case nothing
        /// Transfer leadership first, so that the group is never without a leader.
        case transferLeadership
        case restart
    }

    private var lastTransfer: Instant = .zero
    private var startTime: Instant

    package init(at now: Instant) { startTime = now }

    /// Returns the next action, and calls `isLeader` only if necessary.
    ///
    /// - Parameter fullness: How many eighths of its limit the recording uses; 0 if no restart would help.
    package mutating func next(fullness: Int, at now: Instant, isLeader: () -> Bool) -> Action {
        guard fullness > 0, now - startTime >= Self.minimumIncarnationTime else { return .nothing }
        guard fullness < 6, isLeader() else {
            startTime = now
            return .restart
        }
        // Followers restart first, so that the next leader does not restart soon after.
        guard fullness > 4, now - lastTransfer > Self.transferInterval else { return .nothing }
        lastTransfer = now
        return .transferLeadership
    }
}
