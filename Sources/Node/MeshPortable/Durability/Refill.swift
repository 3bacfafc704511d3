package import MeshCore

/// Decides when a node has everything that its peers hold for it.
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
        /// Whether the peer has answered the request.
        fileprivate var isPromised: Bool = false
    }

    /// What to do about a batch.
    package enum Step: Equatable, Sendable {
        /// Check the next batch at once.
        case next
        /// Ask its peer to send it.
        case request
        case wait
    }

    /// What keeps a node from being ready, whatever its peers have offered.
    package enum Impediment: Equatable, Sendable {
        case cutOff
        /// See ``ClusterView/awaitsPromotion``.
        case awaitsPromotion
    }

    /// Enough small items to fill a round trip, and few enough that large ones do not flood a link's queue.
    package static var batchSize: Int { 64 }
    /// How long to wait for the first or next item of a batch before trying another; twice a resend of any protocol.
    package static var batchTimeout: Interval { .seconds(2) }
    /// How long nothing must arrive before the node gives up what no node can supply; three probes of Kubernetes.
    package static var stallTimeout: Interval { .seconds(30) }
    /// How many requests a peer must answer in vain to show that this node does not accept the items, as beyond a
    /// quota; one or two may have met a broken link.
    private static var futileRequestLimit: Int { 3 }

    private let wanted: [DataKind]
    /// The batches of each kind, by its raw value; the last one is the current one.
    private var queues: [[Batch]] = Array(repeating: [], count: DataKind.allCases.count)
    private var peers: Peers
    /// The answers that the next round takes, because they would change the batches of this one.
    private var answers: [(peer: NodeID, items: [Bytes]?)] = []
    /// The number of requests that each peer has answered since anything last arrived.
    private var futileRequests: SortedMap<NodeID, Int> = SortedMap()
    private var lastProgress: Instant
    private var lastReview: Instant
    /// The peers without whose answer it cannot finish, as of the last round.
    package private(set) var awaited: [NodeID] = []
    package private(set) var impediment: Impediment?
    package private(set) var isFinished: Bool = false
    /// Whether the node has been ready, which it remains unless it loses data.
    package private(set) var isReady: Bool = false

    package init(of kinds: [DataKind] = DataKind.allCases, hasLostData: Bool = false, at now: Instant) {
        (wanted, peers, lastProgress, lastReview) = (kinds, Peers(hasLostData: hasLostData), now, now)
    }

    package var hasLostData: Bool { peers.hasLostData }

    package var lacksLostData: Bool { hasLostData && !isReady }

    func unheard(in view: ClusterView) -> [NodeID] { peers.unheard(in: view) }

    /// The kinds of which something is not known to have arrived.
    package var kinds: [DataKind] { DataKind.allCases.filter { batch(of: $0) != nil } }

    package func batch(of kind: DataKind) -> Batch? { queues[Int(kind.rawValue)].last }

    /// The peers that have offered what is still outstanding, sorted.
    package var sources: [NodeID] {
        var peers: SortedSet<NodeID> = SortedSet()
        for queue in queues { for batch in queue { peers.insert(batch.peer) } }
        return Array(peers)
    }

    /// Notes that the node's disk was emptied or rolled back before its start, which may be noticed long after.
    mutating func noteLostData() { (peers.hasLostData, isReady, isFinished) = (true, false, false) }

    /// Does without some peers, and without what only they have offered.
    package mutating func excuse(_ nodes: [NodeID]) { for node in nodes { peers.excused.insert(node) } }

    /// Takes the result of ``DataAction/askForOffer(_:timeout:)``.
    package mutating func receive(_ items: [Bytes]?, from peer: NodeID) { answers.append((peer, items)) }

    /// Queues the offers that have arrived, and asks for those that are missing.
    package mutating func exchangeOffers(in view: ClusterView, at now: Instant) -> [DataAction] {
        for (peer, items) in exchange(&answers, with: []) {
            let offer: Offer? = Offer(items: items)
            if let offer { take(offer, of: peer, at: now) }
            peers.note(offer, isRefusal: items?.isEmpty == true, of: peer, in: view, at: now)
        }
        let excused: SortedSet<NodeID> = peers.excused
        for index in queues.indices where !excused.isEmpty { queues[index].removeAll { excused.contains($0.peer) } }
        let again: [NodeID] = beginReview(at: now) ? sources : []
        return peers.ask(in: view, again: again, at: now)
    }

    private mutating func take(_ offer: Offer, of peer: NodeID, at now: Instant) {
        for kind in wanted where !offer.isPartial || !offer[kind].isEmpty {
            if peers.hasOffered(peer) {
                review(offer[kind], of: kind, from: peer, run: offer.run)
            } else {
                queues[Int(kind.rawValue)].removeAll { $0.peer == peer && $0.run == offer.run }
                add(offer[kind], of: kind, from: peer, run: offer.run, at: now)
            }
        }
    }

    private mutating func add(_ holdings: [Holding], of kind: DataKind, from peer: NodeID, run: UInt64, at now: Instant)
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
            (lastProgress, futileRequests) = (now, SortedMap())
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
        if batch.isPromised { futileRequests[batch.peer] = (futileRequests[batch.peer] ?? 0) + 1 }
        (batch.waitingSince, batch.isPromised) = (nil, false)
        // The other peers come first, because they may have the same items.
        let (all, peer) = (queues[queue], batch.peer)
        queues[queue] = [batch] + all.filter { $0.peer == peer } + all.filter { $0.peer != peer }
        return .next
    }

    /// Takes the peer's answer to the request for the current batch of a kind.
    package mutating func note(_ answer: Confirmation, about kind: DataKind) {
        let queue: Int = Int(kind.rawValue)
        guard var batch = queues[queue].popLast() else { return }
        (batch.isPromised, batch.isOrphaned) = (true, answer.run != batch.run && answer.flags.contains(false))
        queues[queue].append(batch)
    }

    /// Whether to ask the ``sources`` again, because nothing has arrived for twice as long as at the last time.
    private mutating func beginReview(at now: Instant) -> Bool {
        let pause: Interval = max(Self.batchTimeout, (lastReview - lastProgress) * 2)
        guard now - lastProgress >= pause else { return false }
        lastReview = now
        return true
    }

    /// Drops what a peer has ceased to offer although it has kept its disk, as when this node is no longer a replica.
    ///
    /// - Parameter offered: All that the peer now offers of the kind.
    private mutating func review(_ offered: [Holding], of kind: DataKind, from peer: NodeID, run: UInt64) {
        let current: SortedSet<Bytes> = SortedSet(offered.map { $0.id })
        let queue: Int = Int(kind.rawValue)
        for index in queues[queue].indices where queues[queue][index].peer == peer && queues[queue][index].run == run {
            queues[queue][index].holdings.removeAll { !current.contains($0.id) }
        }
        queues[queue].removeAll { $0.holdings.isEmpty }
    }

    /// Decides whether the node is ready, and gives up what no node can supply.
    ///
    /// - Returns: The kinds of which something is lost.
    package mutating func advance(in view: ClusterView, at now: Instant) -> [DataKind] {
        let verdict: RollCall.Verdict = peers.verdict(in: view)
        awaited = if view.isInCluster || hasLostData, case .unknown(let silent) = verdict { silent } else { [] }
        impediment = !view.isInCluster ? .cutOff : view.awaitsPromotion ? .awaitsPromotion : nil
        #if MUTANTS
        if RuntimeMutant.readyBeforePromotion.isEnabled, view.isInCluster { impediment = nil }
        if RuntimeMutant.awaitedMemberUnnamed.isEnabled, !view.isInCluster { awaited = [] }
        #endif
        // A node that is cut off from its cluster may not know all members.
        guard view.isInCluster, verdict == .yes else {
            lastProgress = now
            return []
        }
        var lost: [DataKind] = []
        if now - lastProgress >= Self.stallTimeout {
            for kind in DataKind.allCases {
                // Some of the other batches may have arrived, which the next checks will show.
                guard let batch = batch(of: kind), batch.waitingSince != nil,
                    batch.isOrphaned || !view.members.contains(batch.peer)
                else { continue }
                queues[Int(kind.rawValue)].removeLast()
                lost.append(kind)
            }
            if refusesRest, impediment == nil { isReady = true }
        }
        if kinds.isEmpty, impediment == nil { (isFinished, isReady) = (true, true) }
        return lost
    }

    /// Whether the node has all that it ever acknowledged, and the peers keep sending the rest in vain.
    ///
    /// It is then ready with a warning, or one item beyond a quota would take every node out of its load balancer.
    private var refusesRest: Bool {
        #if MUTANTS
        if RuntimeMutant.silenceCountsAsOffer.isEnabled { return true }
        #endif
        return !hasLostData && batch(of: .store) == nil
            && sources.allSatisfy { futileRequests[$0] ?? 0 >= Self.futileRequestLimit }
    }
}
