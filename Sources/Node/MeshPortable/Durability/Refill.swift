package import MeshCore

/// Decides when a node that has started has everything that its peers hold for it.
///
/// Each peer lists once the holdings that name the node as a replica, so later writes never prolong the wait. The node
/// works through those lists one batch of each kind at a time, so that it fetches an item from one peer only.
package struct Refill: Sendable {
    /// Some holdings that a peer has offered, and that this node has not been seen to have.
    package struct Batch: Sendable {
        package let kind: DataKind
        package let peer: NodeID
        /// The peer's ``Confirmation/run`` when it made the offer.
        fileprivate let run: UInt64
        package fileprivate(set) var holdings: [Holding]
        /// The time of the request or of the last arrival since; `nil` before the request.
        fileprivate var waitingSince: Instant?
        /// Whether the peer has lost them or has gone, so that only another node can still supply them.
        fileprivate var isOrphaned: Bool = false
    }

    /// What to do about a batch.
    package enum Step: Equatable, Sendable {
        /// Check the next batch at once.
        case next
        /// Ask its peer to send it.
        case request
        case wait
    }

    /// Enough small items to fill a round trip, and few enough that large ones do not flood a link's queue.
    package static var batchSize: Int { 64 }
    /// How long to wait for the first or next item of a batch before trying another; twice a resend of any protocol.
    package static var batchTimeout: Interval { .seconds(2) }
    /// How long without any arrival the node stays unready.
    ///
    /// Beyond that, one stuck item or lying peer could take every node out of its load balancer; it is as long as three
    /// failed probes of Kubernetes.
    package static var stallTimeout: Interval { .seconds(30) }

    /// How long a peer may take to learn that this node is a member; five of the rounds in which gossip spreads that.
    private static var introductionTimeout: Interval { .seconds(5) }

    /// The batches of each kind, by its raw value; the last one is the current one.
    private var queues: [[Batch]] = Array(repeating: [], count: DataKind.allCases.count)
    private var asked: SortedSet<NodeID> = SortedSet()
    /// When each peer has first answered that it does not know this node as a member.
    private var refusalTimes: SortedMap<NodeID, Instant> = SortedMap()
    private var lastProgress: Instant
    private var lastReview: Instant
    package private(set) var isFinished: Bool = false
    /// Whether the node has been ready, which it then remains.
    package private(set) var isReady: Bool = false

    package init(at now: Instant) { (lastProgress, lastReview) = (now, now) }

    package func unasked(among peers: [NodeID]) -> [NodeID] { peers.filter { !asked.contains($0) } }

    /// The kinds of which something is not known to have arrived.
    package var kinds: [DataKind] { DataKind.allCases.filter { batch(of: $0) != nil } }

    package func batch(of kind: DataKind) -> Batch? { queues[Int(kind.rawValue)].last }

    /// The peers that have offered what is still outstanding, sorted.
    package var sources: [NodeID] {
        var peers: SortedSet<NodeID> = SortedSet()
        for queue in queues { for batch in queue { peers.insert(batch.peer) } }
        return Array(peers)
    }

    /// Notes that a peer has made all its offers, or has not answered; it then pushes its copies when it returns.
    package mutating func noteAsked(_ peer: NodeID) { asked.insert(peer) }

    /// Notes that a peer does not know this node as a member, and so cannot tell yet what it holds for it.
    mutating func noteRefusal(by peer: NodeID, at now: Instant) {
        #if MUTANTS
        if RuntimeMutant.refusalCountsAsOffer.isEnabled { noteAsked(peer) }
        #endif
        let first: Instant = refusalTimes[peer] ?? now
        refusalTimes[peer] = first
        if now - first >= Self.introductionTimeout { noteAsked(peer) }
    }

    package mutating func add(_ holdings: [Holding], of kind: DataKind, from peer: NodeID, run: UInt64, at now: Instant)
    {
        for start in stride(from: 0, to: holdings.count, by: Self.batchSize) {
            let part: [Holding] = Array(holdings[start...].prefix(Self.batchSize))
            queues[Int(kind.rawValue)].append(Batch(kind: kind, peer: peer, run: run, holdings: part))
            lastProgress = now
        }
    }

    /// Takes this node's own answer about the current batch of a kind.
    package mutating func check(_ kind: DataKind, has flags: [Bool], at now: Instant) -> Step {
        let queue: Int = Int(kind.rawValue)
        guard var batch = queues[queue].last, flags.count == batch.holdings.count else { return .wait }
        queues[queue].removeLast()
        if flags.contains(true) {
            batch.holdings = zip(batch.holdings, flags).compactMap { holding, isHeld in isHeld ? nil : holding }
            batch.waitingSince = batch.waitingSince.map { _ in now }
            lastProgress = now
        }
        guard !batch.holdings.isEmpty else { return .next }
        guard let since = batch.waitingSince else {
            batch.waitingSince = now
            queues[queue].append(batch)
            return .request
        }
        guard now - since >= Self.batchTimeout else {
            queues[queue].append(batch)
            return .wait
        }
        batch.waitingSince = nil
        queues[queue].insert(batch, at: 0)
        return .next
    }

    /// Takes the peer's answer to the request for the current batch of a kind.
    package mutating func note(_ answer: Confirmation, about kind: DataKind) {
        let queue: Int = Int(kind.rawValue)
        guard let batch = queues[queue].last, answer.run != batch.run else { return }
        queues[queue][queues[queue].count - 1].isOrphaned = answer.flags.contains(false)
    }

    /// Whether to ask the ``sources`` again, because nothing has arrived for twice as long as at the last time.
    package mutating func beginReview(at now: Instant) -> Bool {
        let pause: Interval = max(Self.batchTimeout, (lastReview - lastProgress) * 2)
        guard now - lastProgress >= pause else { return false }
        lastReview = now
        return true
    }

    /// Drops what a peer has ceased to offer although it has kept its disk, as when this node is no longer a replica.
    ///
    /// - Parameter offered: All that the peer now offers of the kind.
    package mutating func review(_ offered: [Holding], of kind: DataKind, from peer: NodeID, run: UInt64) {
        let current: SortedSet<Bytes> = SortedSet(offered.map { $0.id })
        let queue: Int = Int(kind.rawValue)
        for index in queues[queue].indices where queues[queue][index].peer == peer && queues[queue][index].run == run {
            queues[queue][index].holdings.removeAll { !current.contains($0.id) }
        }
        queues[queue].removeAll { $0.holdings.isEmpty }
    }

    /// Decides whether the node is ready, and gives up what no node can supply.
    ///
    /// - Parameters:
    ///   - members: The other members of the cluster.
    ///   - running: Those that may be running; `nil` while the node is cut off from its cluster, and may not know all.
    /// - Returns: The kinds of which something is lost.
    package mutating func advance(members: [NodeID], running: [NodeID]?, at now: Instant) -> [DataKind] {
        guard let running, unasked(among: running).isEmpty else {
            lastProgress = now
            return []
        }
        var lost: [DataKind] = []
        if now - lastProgress >= Self.stallTimeout {
            isReady = true
            for kind in DataKind.allCases {
                // Some of the other batches may have arrived, which the next checks will show.
                guard let batch = batch(of: kind), batch.waitingSince != nil,
                    batch.isOrphaned || !members.contains(batch.peer)
                else { continue }
                queues[Int(kind.rawValue)].removeLast()
                lost.append(kind)
            }
        }
        if kinds.isEmpty { (isFinished, isReady) = (true, true) }
        return lost
    }
}
