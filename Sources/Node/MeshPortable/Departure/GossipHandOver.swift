package import MeshCore

/// Establishes that a node which stays has durably stored the gossip state of one that leaves.
///
/// A peer confirms each write that the leaving node had at the start, so the writes of others never prolong the wait.
/// A peer that is leaving too confirms nothing, and one that leaves later hands over what it has confirmed.
package struct GossipHandOver: Procedure {
    /// The state of the leaving node.
    package struct Situation: Sendable {
        /// The linked nodes of its cluster.
        let peers: [NodeID]
        /// See ``ClusterView/connected``.
        let connected: [NodeID]
        /// Whether it knows no other node that could still connect.
        let isAlone: Bool
        let version: @Sendable (Bytes) -> Gossip.Version?

        package init(
            peers: [NodeID], connected: [NodeID], isAlone: Bool, version: @escaping @Sendable (Bytes) -> Gossip.Version?
        ) {
            (self.peers, self.connected, self.isAlone, self.version) = (peers, connected, isAlone, version)
        }
    }

    private enum Finding {
        /// The peer has all writes but these.
        case lacks([PeerQuery.Write])
        /// The peer is leaving, or stores nothing on disk although this node does.
        case declined
        /// The peer ignores questions, as the first releases do, but has reported an equal hash.
        case equalHash
        case unknown
    }

    /// The time between two questions to a peer, in which a reconciliation takes a few round trips.
    private static var pause: Interval { .milliseconds(100) }

    private let writes: [PeerQuery.Write]
    private let needsDisk: Bool
    private let endTime: Instant
    private var findings: SortedMap<NodeID, Finding> = SortedMap()
    private var asked: SortedSet<NodeID> = SortedSet()
    package private(set) var deadline: Instant? = .zero
    package private(set) var isFinished: Bool
    /// The number of writes that the best peer has not confirmed.
    package private(set) var unconfirmedCount: Int

    package init(_ writes: [PeerQuery.Write], needsDisk: Bool, until endTime: Instant) {
        (self.writes, self.needsDisk, self.endTime) = (writes, needsDisk, endTime)
        (isFinished, unconfirmedCount) = (writes.isEmpty, writes.count)
    }

    package mutating func advance(at now: Instant) -> [DataAction] {
        guard !isFinished, let due = deadline, due <= now else { return [] }
        deadline = nil
        return [.inspectGossip]
    }

    package mutating func handle(_ result: DataResult, of action: DataAction, at now: Instant) -> [DataAction] {
        switch (action, result) {
        case (.inspectGossip, .gossip(let situation)): return ask(in: situation, at: now)
        case (.ask(let peer, .writes(let question, _)), .items(let items)):
            asked.remove(peer)
            let flags: [UInt8] = items.flatMap { $0.storage }
            guard !items.isEmpty, flags.count == question.count else {
                findings[peer] = .declined
                return []
            }
            let rest: [PeerQuery.Write] = zip(question, flags).compactMap { write, flag in flag == 0 ? write : nil }
            (isFinished, unconfirmedCount) = (rest.isEmpty, min(unconfirmedCount, rest.count))
            // Each request starts the reconciliation again.
            if case .lacks? = exchange(&findings[peer], with: .lacks(rest)) { return [] }
            return rest.isEmpty ? [] : [.send(.gossip, [], to: peer)]
        case (.ask(let peer, _), _): return [.syncGossip(peer)]
        case (.syncGossip(let peer), _):
            asked.remove(peer)
            if case .done = result { findings[peer] = .equalHash } else { findings[peer] = .unknown }
        case _: break
        }
        return []
    }

    private mutating func ask(in situation: Situation, at now: Instant) -> [DataAction] {
        // A peer that knows the question was only slow.
        for peer in situation.connected { if case .equalHash? = findings[peer] { findings[peer] = .unknown } }
        // A hash does not tell whether its sender is leaving, so it takes one from every peer that has not declined.
        let candidates: [NodeID] = situation.peers.filter { if case .declined? = findings[$0] { false } else { true } }
        let equalCount: Int = candidates.count { if case .equalHash? = findings[$0] { true } else { false } }
        if equalCount > 0, equalCount == candidates.count { unconfirmedCount = 0 }
        isFinished = unconfirmedCount == 0 || situation.isAlone || now >= endTime
        guard !isFinished else { return [] }
        deadline = now + Self.pause
        var actions: [DataAction] = []
        for peer in situation.peers where !asked.contains(peer) {
            if case .equalHash? = findings[peer] { continue }
            let rest: [PeerQuery.Write] = if case .lacks(let rest)? = findings[peer] { rest } else { writes }
            // This node may since have compacted a deletion, or corrected the stamp of a write.
            let current: [PeerQuery.Write] = rest.compactMap { write in
                situation.version(write.key).map { (write.key, min($0, write.version)) }
            }
            asked.insert(peer)
            actions.append(.ask(peer, .writes(current, needsDisk: needsDisk)))
        }
        return actions
    }
}
