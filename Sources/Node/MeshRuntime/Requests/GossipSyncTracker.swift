import MeshCore

/// Reconciles the gossip state with chosen peers at once, and detects when they have the same state.
struct GossipSyncTracker: Sendable {
    /// The first and the longest time between two requests for a peer's hash.
    private static let firstPause: Interval = .milliseconds(10)
    private static let lastPause: Interval = .milliseconds(320)

    private struct Attempt {
        var deadline: Instant
        var nextProbe: Instant
        var pause: Interval = firstPause
        /// This node's hash at the last request; `nil` before the first.
        var ownHash: UInt64?
        var peerHash: UInt64?
        /// Whether the peer's hash has changed since the last request.
        var hasPeerChanged: Bool = false
    }

    private struct Waiter {
        var pending: Set<NodeID>
        var synced: [NodeID] = []
        let deadline: Instant
        let reply: Reply<[NodeID]>
    }

    private var attempts: [NodeID: Attempt] = [:]
    private var waiters: [Waiter] = []
    /// The wall-clock time at which each peer was last seen to have the same state.
    private(set) var lastSyncs: [NodeID: Instant] = [:]
    /// The time at which ``advance(ownHash:at:)`` is due; `nil` while there is no attempt.
    private(set) var nextDeadline: Instant?

    /// Starts to reconcile with a peer, unless that is in progress.
    mutating func begin(with peer: NodeID, at now: Instant, until deadline: Instant) {
        var attempt = attempts[peer] ?? Attempt(deadline: deadline, nextProbe: now)
        attempt.deadline = max(attempt.deadline, deadline)
        attempts[peer] = attempt
        nextDeadline = now
    }

    /// Reconciles with peers, and replies once each of them had the same state.
    mutating func add(_ peers: [NodeID], at now: Instant, until deadline: Instant, _ reply: @escaping Reply<[NodeID]>) {
        guard !peers.isEmpty else { return reply(.success([])) }
        for peer in peers {
            begin(with: peer, at: now, until: deadline)
            // A hash from before this request may lack a write that the caller expects the peer to have.
            attempts[peer]?.ownHash = nil
            attempts[peer]?.nextProbe = now
            attempts[peer]?.pause = Self.firstPause
        }
        waiters.append(Waiter(pending: Set(peers), deadline: deadline, reply: reply))
    }

    /// Fails the callers whose time is up, and returns the commands that are due.
    mutating func advance(ownHash hash: UInt64, at now: Instant) -> [MeshNode.Command] {
        for waiter in waiters where waiter.deadline <= now { waiter.reply(.failure(.outcomeUnknown)) }
        waiters.removeAll { $0.deadline <= now }
        attempts = attempts.filter { $0.value.deadline > now }
        var commands: [MeshNode.Command] = []
        for (peer, var attempt) in attempts.sorted(by: { $0.key < $1.key }) where attempt.nextProbe <= now {
            // Starting again while entries still arrive would fetch them twice.
            let isStalled = attempt.pause == Self.lastPause && attempt.ownHash == hash && !attempt.hasPeerChanged
            commands.append(.gossip(.reconcile(with: peer, hashOnly: attempt.ownHash != nil && !isStalled)))
            (attempt.ownHash, attempt.hasPeerChanged) = (hash, false)
            attempt.nextProbe = now + attempt.pause
            attempt.pause = min(attempt.pause * 2, Self.lastPause)
            attempts[peer] = attempt
        }
        nextDeadline = (attempts.values.map(\.nextProbe) + waiters.map(\.deadline)).min()
        return commands
    }

    /// The hash of the sender's state, if a message reveals it.
    static func senderHash(in message: Gossip.Message) -> UInt64? {
        switch message {
        case .digest(let hash, _): hash
        case .symbols(let batch): batch.hash
        case .summary(let ranges): ranges == [Reconciliation.RangeSummary(.all, .hashes([]))] ? 0 : nil
        case .push, .entries, .more, .want: nil
        }
    }

    /// Records the hash of a peer's state.
    ///
    /// - Returns: Whether this ends an attempt.
    mutating func note(_ hash: UInt64, of peer: NodeID, ownHash: UInt64, at now: ClockReading) -> Bool {
        guard hash == ownHash || hash == attempts[peer]?.ownHash else {
            if let old = attempts[peer]?.peerHash, old != hash { attempts[peer]?.hasPeerChanged = true }
            attempts[peer]?.peerHash = hash
            return false
        }
        lastSyncs[peer] = now.wall
        guard attempts.removeValue(forKey: peer) != nil else { return false }
        for index in waiters.indices where waiters[index].pending.remove(peer) != nil {
            waiters[index].synced.append(peer)
        }
        for waiter in waiters where waiter.pending.isEmpty { waiter.reply(.success(waiter.synced.sorted())) }
        waiters.removeAll { $0.pending.isEmpty }
        return true
    }

    /// Gives up on a peer whose link is lost.
    mutating func abandon(_ peer: NodeID) {
        attempts[peer] = nil
        for waiter in waiters where waiter.pending.contains(peer) { waiter.reply(.failure(.outcomeUnknown)) }
        waiters.removeAll { $0.pending.contains(peer) }
    }

    /// Fails all callers because the node is stopping.
    mutating func failAll(_ error: MeshError) {
        for waiter in exchange(&waiters, with: []) { waiter.reply(.failure(error)) }
    }
}
