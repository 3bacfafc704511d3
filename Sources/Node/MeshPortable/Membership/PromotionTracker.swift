package import MeshCore

/// Tracks the learners that an operator wants to promote, and repeats each request until the leader has decided it.
package struct PromotionTracker: Sendable {
    private struct Promotion: Sendable {
        let id: UInt64
        let node: NodeID
        let deadline: Instant
        var wasLearner: Bool = false
        /// The requests that may have taken effect.
        var open: SortedSet<UInt64> = []
        var rejection: Raft.Rejection = .noLeader
    }

    /// The time between requests, and between checks of the configuration: 200 ms.
    private static var interval: Interval { .milliseconds(200) }

    private var promotions: [Promotion] = []
    private var requests: GroupChange.Requests
    package private(set) var nextDeadline: Instant?
    /// The finished promotions, each with whether its node was a learner; the caller drains it.
    package var outcomes: [(id: UInt64, result: Result<Bool, RequestFailure>)] = []

    package init(seed: UInt64) { requests = GroupChange.Requests(seed: seed) }

    /// Starts to promote a node; its outcome has this id.
    package mutating func add(_ node: NodeID, id: UInt64, at now: Instant, until deadline: Instant) {
        promotions.append(Promotion(id: id, node: node, deadline: deadline))
        nextDeadline = now
    }

    /// Requests the outstanding promotions, and completes those that have finished or timed out.
    package mutating func advance(_ status: Raft.Status, at now: Instant, isRevoked: (NodeID) -> Bool) -> [Raft.Command]
    {
        var commands: [Raft.Command] = []
        var remaining: [Promotion] = []
        for var promotion in promotions {
            if let result = Self.result(of: promotion, status, isRevoked: isRevoked(promotion.node), at: now) {
                outcomes.append((promotion.id, result))
                continue
            }
            if status.configuration.duties(of: promotion.node).contains(.learner) {
                promotion.wasLearner = true
                promotion.open.insert(requests.request([.addVoter(promotion.node)], &commands))
            }
            remaining.append(promotion)
        }
        promotions = remaining
        nextDeadline = remaining.isEmpty ? nil : now + Self.interval
        return commands
    }

    private static func result(
        of promotion: Promotion, _ status: Raft.Status, isRevoked: Bool, at now: Instant
    ) -> Result<Bool, RequestFailure>? {
        let duties = status.configuration.duties(of: promotion.node)
        if isRevoked || duties.isEmpty && status.leader != nil {
            return .failure(.refused("\(promotion.node) is not a member of the group"))
        }
        if duties.contains(.voter), status.configurationIndex <= status.commitIndex {
            return .success(promotion.wasLearner)
        }
        if promotion.open.isEmpty, promotion.rejection == .notCaughtUp(promotion.node) {
            return .failure(.refused("\(promotion.node) is down or has not caught up; start it, and try again"))
        }
        guard promotion.deadline <= now else { return nil }
        return .failure(promotion.open.isEmpty ? .rejected(promotion.rejection) : .outcomeUnknown)
    }

    /// Handles a request that was rejected and had no effect.
    package mutating func handleRejected(_ request: UInt64, _ reason: Raft.Rejection) {
        for index in promotions.indices where promotions[index].open.remove(request) != nil {
            promotions[index].rejection = reason
        }
    }
}
