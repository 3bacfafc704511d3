import MeshCore

/// Reconciles the gossip state with chosen peers at once, and detects when they have the same state.
struct GossipSyncTracker: Sendable {
    /// The first and the longest time between two requests for a peer's hash: a short and a long round trip.
    private static var pauses: (first: Interval, last: Interval) { (.milliseconds(10), .milliseconds(320)) }

    private struct Attempt: Sendable {
        var deadline: Instant
        var nextProbe: Instant
        var pause: Interval = pauses.first
        /// This node's hash at the last request; `nil` before the first.
        var ownHash: UInt64?
        var peerHash: UInt64?
        /// Whether the peer's hash has changed since the last request.
        var hasPeerChanged: Bool = false
    }

    private struct Waiter: Sendable {
        let token: RequestToken
        let peers: [NodeID]
        var pending: SortedSet<NodeID>
        let deadline: Instant
    }

    private var attempts: SortedMap<NodeID, Attempt> = SortedMap()
    private var waiters: [Waiter] = []
    /// The wall-clock time at which each peer was last seen to have the same state.
    private(set) var lastSyncs: SortedMap<NodeID, Instant> = SortedMap()
    /// `nil` while there is no attempt.
    private(set) var nextDeadline: Instant?

    /// Starts to reconcile with a peer, unless that is in progress.
    mutating func begin(with peer: NodeID, at now: Instant, until deadline: Instant) {
        var attempt = attempts[peer] ?? Attempt(deadline: deadline, nextProbe: now)
        attempt.deadline = max(attempt.deadline, deadline)
        attempts[peer] = attempt
        nextDeadline = now
    }

    /// Reconciles with peers, and completes the request once each of them had the same state.
    mutating func add(
        _ peers: [NodeID], for token: RequestToken, at now: Instant, until deadline: Instant,
        _ effects: inout RequestEffects
    ) {
        guard !peers.isEmpty else { return effects.complete(token, .success(.peers([]))) }
        // A hash from before this request may lack a write that the caller expects the peer to have.
        for peer in peers {
            attempts[peer] = Attempt(deadline: max(attempts[peer]?.deadline ?? deadline, deadline), nextProbe: now)
        }
        waiters.append(Waiter(token: token, peers: peers.sorted(), pending: SortedSet(peers), deadline: deadline))
        nextDeadline = now
    }

    /// Fails the requests whose time is up, and asks the peers that are due.
    mutating func advance(_ node: borrowing MeshNode, at now: Instant, _ effects: inout RequestEffects) {
        guard let due = nextDeadline, due <= now, let hash = node.gossip?.stateHash else { return }
        fail(.outcomeUnknown, &effects) { $0.deadline <= now }
        for (peer, var attempt) in exchange(&attempts, with: SortedMap()) where attempt.deadline > now {
            if attempt.nextProbe <= now {
                // Starting again while entries still arrive would fetch them twice.
                let isStalled = attempt.pause == Self.pauses.last && attempt.ownHash == hash && !attempt.hasPeerChanged
                effects.commands.append(.gossip(.reconcile(with: peer, hashOnly: attempt.ownHash != nil && !isStalled)))
                (attempt.ownHash, attempt.hasPeerChanged) = (hash, false)
                attempt.nextProbe = now + attempt.pause
                attempt.pause = min(attempt.pause * 2, Self.pauses.last)
            }
            attempts[peer] = attempt
        }
        nextDeadline = (attempts.values.map { $0.nextProbe } + waiters.map { $0.deadline }).min()
    }

    /// The hash of the sender's state, if a message reveals it.
    private static func senderHash(in message: Gossip.Message) -> UInt64? {
        switch message {
        case .digest(let hash, _): hash
        case .symbols(let batch): batch.hash
        case .summary(let ranges): ranges == [Reconciliation.RangeSummary(.all, .hashes([]))] ? 0 : nil
        case .push, .entries, .more, .want: nil
        }
    }

    /// Notes a message that the node is about to process.
    mutating func note(
        _ message: Gossip.Message, from peer: NodeID, _ node: borrowing MeshNode, atWallTime now: Instant,
        _ effects: inout RequestEffects
    ) {
        guard let hash = Self.senderHash(in: message), let ownHash = node.gossip?.stateHash else { return }
        guard hash == ownHash || hash == attempts[peer]?.ownHash else {
            if let old = attempts[peer]?.peerHash, old != hash { attempts[peer]?.hasPeerChanged = true }
            attempts[peer]?.peerHash = hash
            return
        }
        lastSyncs[peer] = now
        guard attempts.removeValue(forKey: peer) != nil else { return }
        for index in waiters.indices { waiters[index].pending.remove(peer) }
        for waiter in waiters where waiter.pending.isEmpty {
            effects.complete(waiter.token, .success(.peers(waiter.peers)))
        }
        waiters.removeAll { $0.pending.isEmpty }
        effects.reports.append(.synced(peer))
    }

    /// Gives up on a peer whose link is lost.
    mutating func abandon(_ peer: NodeID, _ effects: inout RequestEffects) {
        attempts[peer] = nil
        fail(.outcomeUnknown, &effects) { $0.pending.contains(peer) }
    }

    /// Fails all requests because the node is stopping.
    mutating func failAll(_ effects: inout RequestEffects) { fail(.stopped, &effects) { _ in true } }

    private mutating func fail(_ failure: RequestFailure, _ effects: inout RequestEffects, _ isMeant: (Waiter) -> Bool)
    {
        for waiter in waiters where isMeant(waiter) { effects.complete(waiter.token, .failure(failure)) }
        waiters.removeAll(where: isMeant)
    }
}
