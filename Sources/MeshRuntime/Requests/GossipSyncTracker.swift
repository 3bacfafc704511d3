import MeshCore

/// Reconciles the gossip state with chosen peers at once, and detects when they have the same state.
///
/// It sends only the requests of anti-entropy that need no session, which nodes of every version answer: a fingerprint
/// of all keys starts a range-based reconciliation, and the reply to a request for one symbol carries the peer's hash.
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
        let needsAll: Bool
        let deadline: Instant
        let reply: Reply<[NodeID]>
    }

    private var attempts: [NodeID: Attempt] = [:]
    private var waiters: [Waiter] = []
    /// The wall-clock time at which each peer was last seen to have the same state.
    private(set) var lastSyncs: [NodeID: Instant] = [:]
    /// The time at which ``advance(_:at:)`` is due; `nil` while there is no attempt.
    private(set) var nextDeadline: Instant?

    /// Starts to reconcile with a peer, unless that is in progress.
    mutating func begin(with peer: NodeID, at now: Instant, until deadline: Instant) {
        var attempt = attempts[peer] ?? Attempt(deadline: deadline, nextProbe: now)
        attempt.deadline = max(attempt.deadline, deadline)
        attempts[peer] = attempt
        nextDeadline = now
    }

    /// Reconciles with peers, and replies once all of them, or any one, had the same state.
    mutating func add(
        _ peers: [NodeID], needsAll: Bool, at now: Instant, until deadline: Instant,
        _ reply: @escaping Reply<[NodeID]>
    ) {
        guard !peers.isEmpty else { return reply(.success([])) }
        for peer in peers {
            begin(with: peer, at: now, until: deadline)
            // A hash from before this request may lack a write that the caller expects the peer to have.
            attempts[peer]?.ownHash = nil
            attempts[peer]?.nextProbe = now
            attempts[peer]?.pause = Self.firstPause
        }
        waiters.append(Waiter(pending: Set(peers), needsAll: needsAll, deadline: deadline, reply: reply))
    }

    /// Fails the callers whose time is up, and returns the requests that are due.
    mutating func advance(_ gossip: borrowing Gossip.Node, at now: ClockReading) -> [(Gossip.Message, to: NodeID)] {
        for waiter in waiters where waiter.deadline <= now.elapsed { waiter.reply(.failure(.outcomeUnknown)) }
        waiters.removeAll { $0.deadline <= now.elapsed }
        attempts = attempts.filter { $0.value.deadline > now.elapsed }
        let hash = gossip.stateHash
        let whole = Reconciliation.Fingerprint(hash: hash, count: gossip.keyCount + gossip.tombstoneCount)
        // A node whose stamps are ahead of its clock polls its peers, and would mistake the replies for theirs.
        let mayReconcile = gossip.clock.last.lead(over: now.wall) <= gossip.settings.driftLimit
        var outgoing: [(Gossip.Message, to: NodeID)] = []
        for (peer, var attempt) in attempts where attempt.nextProbe <= now.elapsed {
            // Starting again while entries still arrive would fetch them twice.
            let isStalled = attempt.pause == Self.lastPause && attempt.ownHash == hash && !attempt.hasPeerChanged
            if mayReconcile, attempt.ownHash == nil || isStalled {
                outgoing.append((.summary([Reconciliation.RangeSummary(.all, .fingerprint(whole))]), peer))
            }
            // An empty peer has no symbols, but describes its state in reply to a digest that differs.
            let symbol = Reconciliation.SymbolRequest(hash: 0, first: 0, ask: 1, strata: nil)
            outgoing.append((whole.count == 0 ? .digest(hash: 1, ask: 1) : .more(symbol), peer))
            (attempt.ownHash, attempt.hasPeerChanged) = (hash, false)
            attempt.nextProbe = now.elapsed + attempt.pause
            attempt.pause = min(attempt.pause * 2, Self.lastPause)
            attempts[peer] = attempt
        }
        nextDeadline = (attempts.values.map(\.nextProbe) + waiters.map(\.deadline)).min()
        return outgoing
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
            if !waiters[index].needsAll { waiters[index].pending = [] }
        }
        for waiter in waiters where waiter.pending.isEmpty { waiter.reply(.success(waiter.synced.sorted())) }
        waiters.removeAll { $0.pending.isEmpty }
        return true
    }

    /// Gives up on a peer whose link is lost.
    mutating func abandon(_ peer: NodeID) {
        attempts[peer] = nil
        for index in waiters.indices.reversed() where waiters[index].pending.remove(peer) != nil {
            if waiters[index].needsAll {
                waiters.remove(at: index).reply(.failure(.outcomeUnknown))
            } else if waiters[index].pending.isEmpty {
                waiters.remove(at: index).reply(.success([]))
            }
        }
    }

    /// Fails all callers because the node is stopping.
    mutating func failAll(_ error: MeshError) {
        for waiter in exchange(&waiters, with: []) { waiter.reply(.failure(error)) }
    }
}
