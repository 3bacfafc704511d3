import MeshCore

/// Tracks the members to remove from the Raft group.
///
/// It repeats each request to the leader until the member is gone, because Raft makes one configuration change at a
/// time.
///
/// A voter is never removed while the group needs it for a quorum; see
/// ``RunningNodes/blocker(toRemoving:from:asSeenBy:)``.
struct RemovalTracker: Sendable {
    private struct Removal: Sendable {
        let node: NodeID
        let deadline: Instant
        /// The key to revoke; `nil` revokes whichever key has the node's id.
        let key: PublicKey?
        /// Whether the key is revoked even if the removal fails.
        let isForced: Bool
        let reply: Reply<Bool>
        var wasMember = false
        /// The requests that may have taken effect.
        var open: Set<UInt64> = []
        var rejection = Raft.Rejection.noLeader
        /// Why the group needs the node, and since when.
        var blocker: (text: String, since: Instant)?

        /// How long a removal must be blocked before it fails, because a busy machine may be suspected briefly.
        ///
        /// A forced revocation waits little longer than the replies to a ``VoterProbe`` take.
        var blockedTimeout: Interval { isForced ? .milliseconds(500) : .seconds(3) }

        var error: MeshError {
            guard open.isEmpty else { return .outcomeUnknown }
            let advice = key == nil ? "" : "; nothing was revoked: to revoke the key anyway, add --force"
            return blocker.map { .configuration($0.text + advice) } ?? .unavailable(rejection)
        }
    }

    /// The time between requests, and between checks of the configuration: 200 ms.
    private static let interval = Interval.milliseconds(200)

    private var removals: [Removal] = []
    /// The nodes with a revoked key, which any leader removes as soon as the quorum allows.
    private(set) var revoked: Set<NodeID> = []
    private(set) var nextDeadline: Instant?
    /// The trust changes that result from removals; the caller drains it.
    var trustChanges: [TrustChange] = []
    /// The outcome of this node's own removal, once it is known; the caller clears it.
    var ownOutcome: Result<Bool, MeshError>?
    var voterProbe = VoterProbe()

    /// Starts to remove a node.
    ///
    /// - Parameters:
    ///   - key: The node's key, to revoke it.
    ///   - isForced: Whether to revoke that key even if the node cannot be removed yet.
    mutating func add(
        _ node: NodeID, revoking key: PublicKey? = nil, isForced: Bool = true, at now: Instant,
        until deadline: Instant, _ reply: @escaping Reply<Bool>
    ) {
        let isForced = isForced && key != nil
        removals.append(Removal(node: node, deadline: deadline, key: key, isForced: isForced, reply: reply))
        voterProbe.reset()
        nextDeadline = now
    }

    /// Records nodes whose keys are revoked.
    mutating func note(revoked nodes: [NodeID], at now: Instant) {
        revoked.formUnion(nodes)
        voterProbe.reset()
        nextDeadline = now
    }

    /// Schedules a check after a configuration change, which may have added a revoked node.
    mutating func noteConfiguration(at now: Instant) { if !revoked.isEmpty { nextDeadline = now } }

    /// Whether a node's key is revoked.
    func isRevoked(_ node: NodeID) -> Bool { revoked.contains(node) }

    /// Requests the outstanding removals, and completes those that have finished or timed out.
    mutating func advance(
        _ node: borrowing MeshNode, _ running: RunningNodes, at now: Instant
    ) -> [MeshNode.Command] {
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
        var commands: [MeshNode.Command] = []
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
                finish(removal, .failure(removal.error), in: node.id)
                continue
            }
            if isMember {
                removal.wasMember = true
                if blocker == nil { removal.open.insert(Self.request(removal.node, &commands)) }
            }
            remaining.append(removal)
        }
        removals = remaining
        if status.role == .leader {
            for revokedMember in revokedMembers
            where running.blocker(toRemoving: revokedMember.id, from: group, asSeenBy: node) == nil {
                _ = Self.request(revokedMember.id, &commands)
                break
            }
        }
        nextDeadline = remaining.isEmpty && revokedMembers.isEmpty ? nil : now + Self.interval
        return commands
    }

    private static func request(_ node: NodeID, _ commands: inout [MeshNode.Command]) -> UInt64 {
        let request = UInt64.random(in: 1 << 63 ... .max)
        commands.append(.raft(.changeConfiguration([.remove(node)], id: request, transition: .automatic)))
        return request
    }

    private mutating func finish(_ removal: Removal, _ result: Result<Bool, MeshError>, in ownID: NodeID) {
        if removal.node == ownID {
            ownOutcome = result
        } else if let key = removal.key {
            if case .failure = result, !removal.isForced { return removal.reply(result) }
            // If the node is still a member, a leader removes it later.
            trustChanges.append(.revoke(key))
            return removal.reply(.success(true))
        } else if case .success = result {
            trustChanges.append(.shutOut(removal.node))
        }
        removal.reply(result)
    }

    /// Handles a request that was rejected and had no effect.
    mutating func handleRejected(_ request: UInt64, _ reason: Raft.Rejection) {
        for index in removals.indices where removals[index].open.remove(request) != nil {
            removals[index].rejection = reason
        }
    }

    /// Fails all removals because the node is stopping.
    mutating func failAll() {
        for removal in removals { removal.reply(.failure(.outcomeUnknown)) }
        removals = []
    }
}
