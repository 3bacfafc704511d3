extension Raft {
    /// Leader election priorities, where a higher number is preferred and unlisted nodes have 0.
    ///
    /// Two mechanisms use them, and neither affects safety. First, after a leader fails, a voter delays its campaign so
    /// that higher-priority voters go first: by one election timeout spread for each of them, up to three. No vote is
    /// rejected because of priority, so a lower-priority voter wins when the others cannot. Second, a leader transfers
    /// leadership to a caught-up, higher-priority voter that has been responsive for a while, and backs off if that
    /// fails.
    ///
    /// A preferred voter that keeps losing the leadership, for example because of a slow disk or a crash loop, loses
    /// its advantage in elections, and each further loss quadruples the time for which a leader waits before a transfer
    /// to it: up to 4,096 maximum election timeouts, 20 minutes by default. A term that lasts 1,000 of them ends the
    /// backoff.
    ///
    /// Deviation: raft-rs gives each node its own priority and lets it reject lower-priority candidates.
    public struct Priorities: Hashable, WireCodable {
        fileprivate struct Entry: Hashable, Sendable {
            let node: NodeID
            var value: UInt8
        }

        fileprivate private(set) var entries: [Entry] = []

        public init() {}

        public var isEmpty: Bool { entries.isEmpty }

        /// The priority of a node.
        ///
        /// - Complexity: O(nodes with a priority).
        public subscript(node: NodeID) -> UInt8 {
            get {
                entries.first { $0.node == node }?.value ?? 0
            }
            set {
                entries.removeAll { $0.node == node }
                guard newValue > 0 else { return }
                entries.insert(Entry(node: node, value: newValue), at: entries.lowerBound { $0.node < node })
            }
        }

        /// Writes the nodes that have a priority.
        public func encode(into writer: inout WireWriter) {
            writer.number(entries.count)
            for entry in entries {
                writer.node(entry.node)
                writer.byte(entry.value)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            self.init()
            for _ in 0..<(try reader.count(each: 2, limit: Settings.memberLimit)) {
                let node = try reader.node()
                self[node] = try reader.byte()
            }
        }
    }
}

extension Raft.Node {
    /// A leader's term, as this node has observed it.
    struct Tenure: Sendable {
        let leader: NodeID
        let term: Raft.Term
        /// The node's clock when it learned of the leader; a clock jump only makes one term seem longer or shorter.
        let start: Instant
    }

    /// Rates the previous leader when the leader of a later term becomes known.
    ///
    /// Every node keeps its own count, because any of them may be the next to offer the leadership.
    mutating func noteTenure(of newLeader: NodeID) {
        #if MUTANTS
        if Mutant.unfitVoterPreferred.isEnabled { return }
        #endif
        guard tenure?.term != term else { return }
        let previous = tenure
        tenure = Tenure(leader: newLeader, term: term, start: now)
        guard let previous, let position = position(of: previous.leader) else { return }
        let priority = settings.priorities[previous.leader]
        if (now - previous.start).nanoseconds / 1_000 >= settings.electionTimeoutMax.nanoseconds {
            peers[position].shortTerms = 0
        } else if priority > 0, priority >= settings.priorities[newLeader], peers[position].shortTerms < 7 {
            peers[position].shortTerms += 1
        }
    }

    /// Whether a member has lost the leadership repeatedly; a single loss may be an ordinary restart.
    private func isUnstable(_ position: Int) -> Bool { peers[position].shortTerms > 1 }

    /// The number of election timeout spreads, at most three, for which this node defers to higher-priority voters.
    ///
    /// It is 0 during election backoff. Otherwise a preferred voter that cannot win, for example because its log is
    /// stale, would start each new term before the voters that can.
    ///
    /// - Complexity: O(voters × nodes with a priority); a timeout is chosen once per lost leader.
    var yieldedSpreads: Int64 {
        guard !settings.priorities.isEmpty, !isBackingOff else { return 0 }
        if let ownPosition, isUnstable(ownPosition) { return 1 }
        let own = settings.priorities[id]
        var count: Int64 = 0
        for position in peers.indices where count < 3 && canLead(position) && !isUnstable(position) {
            if settings.priorities[peers[position].id] > own { count += 1 }
        }
        return count
    }

    /// Transfers leadership to a ready voter of a higher priority, once the leader's own term has settled.
    ///
    /// - Complexity: O(voters × nodes with a priority) each time it is due, O(1) otherwise.
    mutating func yieldToPriority(_ outbox: inout Effects) {
        guard settings.yieldsToPriority, transfer == nil, round >= yieldRound else { return }
        var best: (position: Int, priority: UInt8)?
        for position in peers.indices where isReadyToLead(position) {
            let priority = settings.priorities[peers[position].id]
            if priority > best?.priority ?? settings.priorities[id] { best = (position, priority) }
        }
        guard let best else { return }
        // A failed attempt briefly blocks writes or costs an election, so the next attempt waits twice as long.
        yieldBackoff = yieldBackoff < 1 << 12 ? yieldBackoff * 2 : 1 << 12
        yieldRound = round + yieldBackoff
        handleTransfer(to: peers[best.position].id, &outbox)
    }

    /// Whether a peer answers in time and has been sent everything.
    ///
    /// On a high-latency link, some heartbeats and entries are always in flight.
    private func isReadyToLead(_ position: Int) -> Bool {
        let peer = peers[position]
        guard position != ownPosition, canLead(position), peer.state == .replicate else { return false }
        if isUnstable(position), round >> (2 * UInt64(peer.shortTerms - 1)) < quorumRounds { return false }
        #if MUTANTS
        if Mutant.farVoterNeverReady.isEnabled && peer.ackedRound + 2 < round { return false }
        #endif
        return peer.ackedRound + max(2, quorumRounds / 2) >= round && peer.next > log.lastIndex
    }
}
