import MeshCore

/// The steps of pausing a node: a leader first transfers its leadership, so that its group needs no election timeout.
struct PauseTracker: Sendable {
    /// The timeout for the leadership transfer, which is several election timeouts.
    private static var transferTimeout: Interval { .seconds(1) }

    /// The time at which the node was paused; `nil` if it is not paused.
    private(set) var pausedAt: Instant?
    /// The time at which a requested pause begins at the latest.
    private(set) var nextDeadline: Instant?
    private var callers: [RequestToken] = []

    /// Requests a pause.
    mutating func pause(for token: RequestToken, isLeader: Bool, at now: Instant, _ effects: inout RequestEffects) {
        guard pausedAt == nil else { return effects.complete(token, .success(.flag(false))) }
        callers.append(token)
        guard nextDeadline == nil else { return }
        nextDeadline = isLeader ? now + Self.transferTimeout : now
        if isLeader { effects.commands.append(.raft(.transfer(to: nil))) }
    }

    /// Ends the pause or withdraws the request for it, and returns whether the node was paused.
    mutating func resume(_ effects: inout RequestEffects) -> Bool {
        answer(.success(.flag(false)), &effects)
        return pausedAt.take() != nil
    }

    /// Stops waiting, because the leadership transfer has finished or was abandoned.
    mutating func noteTransferEnded() { if nextDeadline != nil { nextDeadline = .zero } }

    /// Begins a requested pause if it is due, and returns whether it did.
    mutating func beginIfDue(at now: Instant, _ effects: inout RequestEffects) -> Bool {
        guard let deadline = nextDeadline, deadline <= now else { return false }
        pausedAt = now
        answer(.success(.flag(true)), &effects)
        return true
    }

    /// Ends the request for a pause.
    mutating func answer(_ result: Result<RequestAnswer, RequestFailure>, _ effects: inout RequestEffects) {
        nextDeadline = nil
        for token in exchange(&callers, with: []) { effects.complete(token, result) }
    }
}
