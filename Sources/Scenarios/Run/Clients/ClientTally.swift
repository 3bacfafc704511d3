import MeshCore

/// The outcomes of the requests of some clients.
struct ClientTally: Sendable {
    /// The number of responses, not counting refusals.
    var answers: UInt64 = 0
    /// The number of responses to requests that started in a steady period.
    var steadyAnswers: UInt64 = 0
    var attemptedWrites: UInt64 = 0
    var acknowledgedWrites: UInt64 = 0
    /// The number of refused attempts.
    var refusals: UInt64 = 0
    /// The number of attempts that were refused because of their size.
    var oversized: UInt64 = 0
    /// The total time spent waiting for requests that got a response.
    var answeredWait: Interval = .zero
    /// The total time spent waiting for requests that got none.
    var unansweredWait: Interval = .zero
    /// A node that left a request without a response until it timed out.
    var silentNode: NodeID?

    mutating func add(_ other: ClientTally) {
        answers += other.answers
        steadyAnswers += other.steadyAnswers
        attemptedWrites += other.attemptedWrites
        acknowledgedWrites += other.acknowledgedWrites
        refusals += other.refusals
        oversized += other.oversized
        answeredWait = answeredWait + other.answeredWait
        unansweredWait = unansweredWait + other.unansweredWait
        silentNode = other.silentNode ?? silentNode
    }

    /// Records that a client stops waiting for a request.
    mutating func abandon(_ request: ClientTracker.PendingRequest, at now: Instant) {
        let timeout: Interval = request.timeout ?? ClientTracker.requestTimeout
        let wait = min(now - request.startTime, timeout)
        unansweredWait = unansweredWait + wait
        if wait == timeout { silentNode = request.lastNode }
    }
}
