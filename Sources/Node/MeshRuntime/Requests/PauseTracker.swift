import MeshCore

/// The steps of pausing a node: a leader first transfers its leadership, so that its group needs no election timeout.
struct PauseTracker: Sendable {
    /// The timeout for the leadership transfer.
    private static let transferTimeout: Interval = .seconds(1)

    /// The time at which the node was paused, which is where its timers stand; `nil` if it is not paused.
    private(set) var pausedAt: Instant?
    /// The time at which a requested pause begins at the latest.
    private(set) var nextDeadline: Instant?
    private var replies: [Reply<Bool>] = []

    /// Requests a pause, and returns the commands for the node.
    mutating func pause(isLeader: Bool, at now: Instant, _ reply: @escaping Reply<Bool>) -> [MeshNode.Command] {
        guard pausedAt == nil else {
            reply(.success(false))
            return []
        }
        replies.append(reply)
        guard nextDeadline == nil else { return [] }
        nextDeadline = isLeader ? now + Self.transferTimeout : now
        return isLeader ? [.raft(.transfer(to: nil))] : []
    }

    /// Ends the pause, or withdraws the request for it.
    ///
    /// - Returns: Whether the node was paused.
    mutating func resume() -> Bool {
        nextDeadline = nil
        for reply in takeReplies() { reply(.success(false)) }
        return pausedAt.take() != nil
    }

    /// Stops waiting when the leadership transfer has finished or was abandoned.
    mutating func handle(_ output: Raft.Output) {
        guard nextDeadline != nil else { return }
        switch output {
        case .transferred, .transferAbandoned: nextDeadline = .zero
        case _: break
        }
    }

    /// Begins a requested pause if it is due, and returns whether it did.
    mutating func beginIfDue(at now: Instant) -> Bool {
        guard let deadline = nextDeadline, deadline <= now else { return false }
        (pausedAt, nextDeadline) = (now, nil)
        return true
    }

    /// Removes and returns the callers that wait for the pause.
    mutating func takeReplies() -> [Reply<Bool>] { exchange(&replies, with: []) }
}
