package import MeshCore

/// The steps of a node's graceful shutdown.
///
/// The node transfers leadership so that the group is not left without a leader, announces its departure so that it is
/// not suspected, and stops.
///
/// Each stage has a timeout, after which the next one begins.
package struct GracefulShutdown: Sendable {
    private enum Stage: Sendable {
        case running
        case transferringLeadership(until: Instant)
        case announcingDeparture
        case finished
    }

    /// The timeout for the leadership transfer, 1 s.
    private static var transferTimeout: Interval { .seconds(1) }

    private var stage: Stage = .running
    /// Whether the node has left the Raft group permanently.
    package private(set) var hasLeftGroup: Bool = false

    package init() {}

    /// Whether the loop can exit.
    package var isFinished: Bool { if case .finished = stage { true } else { false } }

    /// The deadline of the current stage.
    package var nextDeadline: Instant? {
        switch stage {
        case .running, .finished: nil
        case .transferringLeadership(until: let deadline): deadline
        case .announcingDeparture: .zero
        }
    }

    /// Starts the shutdown; a second call has no effect.
    ///
    /// - Parameters:
    ///   - hasLeftGroup: Whether the node has left the Raft group permanently.
    ///   - hasGroup: Whether the node runs Raft.
    package mutating func begin(hasLeftGroup: Bool = false, hasGroup: Bool) {
        guard case .running = stage else { return }
        self.hasLeftGroup = hasLeftGroup
        stage = .transferringLeadership(until: hasGroup ? .zero : Self.past)
    }

    /// A past deadline, which starts the next stage at once.
    private static var past: Instant { Instant(nanoseconds: 1) }

    /// Advances to the next stage if it is due, and returns the commands for the node.
    package mutating func advance(at now: Instant) -> [MeshNode.Command] {
        switch stage {
        case .running, .finished: return []
        case .transferringLeadership(until: .zero):
            stage = .transferringLeadership(until: now + Self.transferTimeout)
            return [.raft(.transfer(to: nil))]
        case .transferringLeadership(until: let deadline):
            guard now >= deadline else { return [] }
            stage = .announcingDeparture
            return [.swim(.leave)]
        case .announcingDeparture:
            stage = .finished
            return []
        }
    }

    /// Moves on when the leadership transfer has finished or was abandoned.
    package mutating func handle(_ output: Raft.Output) {
        switch (stage, output) {
        case (.transferringLeadership, .transferred), (.transferringLeadership, .transferAbandoned):
            stage = .transferringLeadership(until: Self.past)
        case _: break
        }
    }
}
