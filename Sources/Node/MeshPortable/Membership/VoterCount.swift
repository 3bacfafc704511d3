package import MeshCore

/// Keeps the number of voters of a Raft group as members come and go, by promoting learners.
///
/// The group wants as many voters as it has had, unless the operator has chosen a number. A group in which every member
/// votes lacks nothing, so shrinking it raises no warning.
package struct VoterCount: Sendable {
    /// What the members have stored about the wanted number.
    package struct Record: Sendable {
        /// The most voters that the group has had; it is stored only once the group has fewer.
        package var highest: Int?
        /// The operator's choice.
        package var chosen: Int?

        package init(highest: Int? = nil, chosen: Int? = nil) { (self.highest, self.chosen) = (highest, chosen) }
    }

    /// A lack of voters that has outlasted ``VoterCount/gracePeriod``.
    package struct Shortage: Equatable, Sendable {
        package let voters: Int
        package let wanted: Int
    }

    /// How long a lack may last without a warning: 10 s, many times as long as a promotion or a short repair takes.
    package static var gracePeriod: Interval { .seconds(10) }
    /// The time between attempts to promote, 200 ms, and between checks of a group that lacks nothing, 1 s.
    private static var intervals: (attempts: Interval, checks: Interval) { (.milliseconds(200), .seconds(1)) }

    private let initialCount: Int
    /// The most voters that this process has seen as one of them; a learner may be replaying old configurations.
    private var highest: Int = 0
    private var lackingSince: Instant?
    private var requests: GroupChange.Requests
    /// The time from which ``advance(_:_:at:isRevoked:isRunning:)`` is due.
    package private(set) var nextCheck: Instant = .zero
    package private(set) var shortage: Shortage?

    /// - Parameter initialCount: The number of initial voters; 0 if this node does not know them.
    package init(initialCount: Int, seed: UInt64) {
        self.initialCount = initialCount
        requests = GroupChange.Requests(seed: seed)
    }

    /// The time of the next check, while it must not wait for another event.
    package var nextDeadline: Instant? { lackingSince == nil ? nil : nextCheck }

    /// Schedules a check after a change of the leader, the configuration or the record.
    package mutating func checkSoon() { nextCheck = .zero }

    /// Compares the voters with the wanted number.
    ///
    /// - Returns: The promotion to request, and the new ``Record/highest`` to store.
    package mutating func advance(
        _ status: Raft.Status, _ record: Record, at now: Instant, isRevoked: (NodeID) -> Bool,
        isRunning: (NodeID) -> Bool
    ) -> (commands: [Raft.Command], highest: Int?) {
        nextCheck = now + Self.intervals.checks
        #if MUTANTS
        if RuntimeMutant.votersNotRestored.isEnabled { return ([], nil) }
        #endif
        // The configuration of such a node may be outdated.
        guard status.leader != nil, !status.isAmnesiac else {
            (lackingSince, shortage) = (nil, nil)
            return ([], nil)
        }
        let members = status.configuration.members.filter { !isRevoked($0.id) }
        let voters = members.count { $0.duties.contains(.voter) }
        // A join that precedes a departure makes the count even for a while, and an even count tolerates no more.
        if status.configuration.isVoter(status.id) {
            highest = max(highest, voters <= initialCount || voters % 2 == 1 ? voters : voters - 1)
        }
        let wanted = min(record.chosen ?? max(record.highest ?? 0, highest), members.count)
        lackingSince = voters < wanted ? lackingSince ?? now : nil
        let isOverdue = lackingSince.map { now - $0 >= Self.gracePeriod } ?? false
        shortage = isOverdue ? Shortage(voters: voters, wanted: wanted) : nil
        var commands: [Raft.Command] = []
        // Raft itself promotes a joining voter, and one that is being repaired.
        let expected = voters + members.count { $0.duties.contains(.promotable) }
        if status.role == .leader, expected < wanted {
            nextCheck = now + Self.intervals.attempts
            let best = status.peers.filter { peer in
                status.configuration.duties(of: peer.id) == .learner && !peer.isAmnesiac && !isRevoked(peer.id)
                    && isRunning(peer.id)
            }.max { ($0.match, $1.roundsSinceAck) < ($1.match, $0.roundsSinceAck) }
            // Raft rejects a learner that has not caught up.
            if let best { requests.request([.addVoter(best.id)], &commands) }
        }
        let isNews = record.chosen == nil && highest > max(expected, record.highest ?? 0)
        #if MUTANTS
        if RuntimeMutant.onlyLeaderStoresVoterCount.isEnabled, status.role != .leader, !isOverdue {
            return (commands, nil)
        }
        #endif
        // Every voter stores it at once: the leader may be the one that leaves, and a restart forgets the number.
        return (commands, isNews ? highest : nil)
    }
}
