package import MeshCore

/// Tracks the members to remove from the Raft group.
///
/// It repeats each request to the leader until the member is gone, because Raft makes one configuration change at a
/// time.
///
/// A voter is never removed while the group needs it for a quorum; see
/// ``RunningNodes/blocker(toRemoving:from:asSeenBy:)``.
package struct RemovalTracker: Sendable {
    /// What the end of a removal means for the node's trust.
    package enum Consequence: Equatable, Sendable {
        case nothing
        case revoke(PublicKey)
        /// Revoke whichever key has this id.
        case shutOut(NodeID)
        /// The removal was this node's own, which stops if it has succeeded.
        case ownDeparture
    }

    /// The end of a removal.
    package struct Outcome: Sendable {
        package let id: UInt64
        /// Whether the node was a member.
        package var result: Result<Bool, RequestFailure>
        package var consequence: Consequence
    }

    private struct Removal: Sendable {
        let id: UInt64
        let node: NodeID
        let deadline: Instant
        /// The key to revoke; `nil` revokes whichever key has the node's id.
        let key: PublicKey?
        /// Whether the key is revoked even if the removal fails.
        let isForced: Bool
        var wasMember = false
        /// The requests that may have taken effect.
        var open: SortedSet<UInt64> = []
        var rejection = Raft.Rejection.noLeader
        /// Why the group needs the node, and since when.
        var blocker: (text: String, since: Instant)?

        /// How long a removal must be blocked before it fails, because a busy machine may be suspected briefly.
        ///
        /// A forced revocation waits little longer than the replies to a ``VoterProbe`` take.
        var blockedTimeout: Interval { isForced ? .milliseconds(500) : .seconds(3) }

        var failure: RequestFailure {
            guard open.isEmpty else { return .outcomeUnknown }
            let advice = key == nil ? "" : "; nothing was revoked: to revoke the key anyway, add --force"
            return blocker.map { .refused($0.text + advice) } ?? .rejected(rejection)
        }
    }

    /// The time between requests, and between checks of the configuration: 200 ms.
    private static let interval = Interval.milliseconds(200)

    private var removals: [Removal] = []
    private var requests: GroupChange.Requests
    /// The nodes with a revoked key, which any leader removes as soon as the quorum allows.
    private(set) var revoked: SortedSet<NodeID> = []
    package private(set) var nextDeadline: Instant?
    /// The finished removals; the caller drains it.
    package var outcomes: [Outcome] = []
    package var voterProbe: VoterProbe = VoterProbe()

    package init(seed: UInt64) { requests = GroupChange.Requests(seed: seed) }

    /// Starts to remove a node.
    ///
    /// - Parameters:
    ///   - id: The id of its outcome.
    ///   - key: The node's key, to revoke it.
    ///   - isForced: Whether to revoke that key even if the node cannot be removed yet.
    package mutating func add(
        _ node: NodeID, id: UInt64, revoking key: PublicKey?, isForced: Bool, at now: Instant, until deadline: Instant
    ) {
        let isForced = isForced && key != nil
        removals.append(Removal(id: id, node: node, deadline: deadline, key: key, isForced: isForced))
        voterProbe.reset()
        nextDeadline = now
    }

    /// Records nodes whose keys are revoked.
    package mutating func note(revoked nodes: [NodeID], at now: Instant) {
        for node in nodes { revoked.insert(node) }
        voterProbe.reset()
        nextDeadline = now
    }

    /// Schedules a check after a configuration change, which may have added a revoked node.
    package mutating func noteConfiguration(at now: Instant) { if !revoked.isEmpty { nextDeadline = now } }

    /// Requests the outstanding removals, and completes those that have finished or timed out.
    package mutating func advance(
        _ node: borrowing MeshNode, _ running: RunningNodes, at now: Instant
    ) -> [Raft.Command] {
        guard let status = node.raft?.status else {
            // Without Raft, a revocation leaves nothing to remove, and a deadline in the past would keep the loop busy.
            nextDeadline = nil
            return []
        }
        let group = status.configuration
        let isCommitted = status.configurationIndex <= status.commitIndex
        let revokedMembers = group.members.filter { revoked.contains($0.id) && $0.id != node.id }
        var running = running
        if !removals.isEmpty || !revokedMembers.isEmpty && status.role == .leader {
            running.unresponsive = voterProbe.probe(group.voters, from: node, at: now)
        }
        var commands: [Raft.Command] = []
        var remaining: [Removal] = []
        for var removal in removals {
            let isMember = group.members.contains { $0.id == removal.node }
            // A removed node may never learn that the others have committed its removal.
            if !isMember && (isCommitted || removal.node == node.id && removal.deadline <= now) {
                finish(removal, .success(removal.wasMember), in: node.id)
                continue
            }
            let blocker = isMember ? running.blocker(toRemoving: removal.node, from: group, asSeenBy: node) : nil
            removal.blocker = blocker.map { ($0, since: removal.blocker?.since ?? now) }
            let isNeeded = removal.blocker.map { now - $0.since >= removal.blockedTimeout } ?? false
            if removal.deadline <= now || isNeeded && removal.open.isEmpty {
                finish(removal, .failure(removal.failure), in: node.id)
                continue
            }
            if isMember {
                removal.wasMember = true
                if blocker == nil { removal.open.insert(requests.request([.remove(removal.node)], &commands)) }
            }
            remaining.append(removal)
        }
        removals = remaining
        if status.role == .leader {
            for revokedMember in revokedMembers
            where running.blocker(toRemoving: revokedMember.id, from: group, asSeenBy: node) == nil {
                requests.request([.remove(revokedMember.id)], &commands)
                break
            }
        }
        nextDeadline = remaining.isEmpty && revokedMembers.isEmpty ? nil : now + Self.interval
        return commands
    }

    private mutating func finish(_ removal: Removal, _ result: Result<Bool, RequestFailure>, in ownID: NodeID) {
        var outcome = Outcome(id: removal.id, result: result, consequence: .nothing)
        let hasSucceeded = if case .success = result { true } else { false }
        if removal.node == ownID {
            outcome.consequence = .ownDeparture
        } else if let key = removal.key, hasSucceeded || removal.isForced {
            // If the node is still a member, a leader removes it later.
            (outcome.result, outcome.consequence) = (.success(true), .revoke(key))
        } else if hasSucceeded {
            outcome.consequence = .shutOut(removal.node)
        }
        outcomes.append(outcome)
    }

    /// Handles a request that was rejected and had no effect.
    package mutating func handleRejected(_ request: UInt64, _ reason: Raft.Rejection) {
        for index in removals.indices where removals[index].open.remove(request) != nil {
            removals[index].rejection = reason
        }
    }
}
