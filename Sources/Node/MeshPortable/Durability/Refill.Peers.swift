import MeshCore

extension Refill {
    /// Decides whose offers a refill needs, and asks each of those peers until it has answered.
    ///
    /// A node that has lost data needs every member's, because any may hold the last copy of what it had acknowledged.
    /// Any other node still has all of that, and does without the members that it cannot reach.
    struct Peers: Sendable {
        /// The pause before a peer is asked again that has answered without a whole offer; a round of gossip.
        private static var pause: Interval { .milliseconds(200) }
        /// How often the timeout and the pause double; the last timeout is about ``PendingAnswer/idleTimeout``.
        private static var doublingLimit: Int { 5 }

        var hasLostData: Bool
        /// Those that an operator has given up.
        var excused: SortedSet<NodeID> = SortedSet()
        private var rollCall: RollCall = RollCall()
        /// The peers that are being asked, and whether the answer will count; none is asked twice at once.
        private var open: SortedMap<NodeID, Bool> = SortedMap()
        private var failures: SortedMap<NodeID, (count: Int, retryTime: Instant)> = SortedMap()
        private var leader: NodeID?

        init(hasLostData: Bool) { self.hasLostData = hasLostData }

        func verdict(in view: ClusterView) -> RollCall.Verdict { rollCall.verdict(of: needed(in: view)) }

        /// The members that have made no offer, whether it is needed or not.
        func unheard(in view: ClusterView) -> [NodeID] { rollCall.silent(among: view.members) }

        func hasOffered(_ peer: NodeID) -> Bool { rollCall.verdict(of: [peer]) == .yes }

        private func needed(in view: ClusterView) -> [NodeID] {
            // A link to a running peer may be about to open, so it gets one chance.
            let candidates: [NodeID] = view.running.filter { failures[$0] == nil }
            #if MUTANTS
            if RuntimeMutant.silenceCountsAsOffer.isEnabled { return candidates }
            #endif
            let all: [NodeID] = hasLostData ? view.members : Array(SortedSet(view.connected + candidates))
            // A node that is far behind does not know its leader as a member yet.
            let strangers: [NodeID] = view.leader.map { $0 == view.own || view.members.contains($0) ? [] : [$0] } ?? []
            return (all + strangers).filter { !excused.contains($0) }
        }

        /// Asks the running peers whose offers are missing, and some others again.
        mutating func ask(in view: ClusterView, again others: [NodeID], at now: Instant) -> [DataAction] {
            // Only the leader knows how far the log is committed, and an earlier offer may lack it.
            if let new = view.leader, exchange(&leader, with: new) != new {
                rollCall.forget(new)
                if open[new] != nil { open[new] = false }
            }
            var actions: [DataAction] = []
            for peer in rollCall.silent(among: needed(in: view)) + others where view.running.contains(peer) {
                guard open[peer] == nil, now >= failures[peer]?.retryTime ?? .zero else { continue }
                open[peer] = true
                // Listing much data takes long, and starts again with each question.
                actions.append(.askForOffer(peer, timeout: PeerQuery.offers.timeout * factor(of: peer)))
            }
            return actions
        }

        private func factor(of peer: NodeID) -> Int64 { 1 << min(failures[peer]?.count ?? 0, Self.doublingLimit) }

        /// Takes the result of a question.
        ///
        /// - Parameter isRefusal: Whether the peer has answered that this node is no member of its cluster.
        mutating func note(_ offer: Offer?, isRefusal: Bool, of peer: NodeID, in view: ClusterView, at now: Instant) {
            guard exchange(&open[peer], with: nil) == true else { return }
            // A member of the same group will learn better.
            var isFinal: Bool = isRefusal && view.isInCluster && view.outsiders.contains(peer)
            #if MUTANTS
            if RuntimeMutant.refusalCountsAsOffer.isEnabled { isFinal = isRefusal }
            #endif
            if let offer { isFinal = !offer.isPartial || !hasLostData }
            guard !isFinal else { return rollCall.record(true, from: peer) }
            let pause: Interval = offer != nil ? Self.pause * factor(of: peer) : Self.pause
            failures[peer] = ((failures[peer]?.count ?? 0) + (isRefusal ? 0 : 1), now + pause)
        }
    }
}
