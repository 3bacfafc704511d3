package import MeshCore

/// What all channels of a node know about the other nodes.
package struct ChannelLinks: Sendable {
    /// How long to wait for a peer's first answer to a probe, and for further links after one has come up.
    package static var gracePeriod: Interval { .seconds(2) }
    /// How long after a link has opened the peer's records of this node are expected to have arrived.
    private static var greetingTime: Interval { .milliseconds(500) }

    private let id: NodeID
    /// The nodes that the settings name.
    private let configured: [NodeID]
    package private(set) var linked: [NodeID] = []
    /// The time of the latest new link, or else of the node's start.
    private var linkTime: Instant
    /// When each peer was first linked, unless that link ended within the ``greetingTime``.
    private var firstLinkTimes: SortedMap<NodeID, Instant> = SortedMap()
    package var revoked: [NodeID] = []
    /// This node and the others of its cluster that are not revoked; empty until they are known.
    package var cluster: SortedSet<NodeID> = []
    /// The keys of this node and of its trusted peers, which links authenticate, by ascending ID.
    package var identities: [Channel.Identity] = []
    /// Whether a linked peer answers probes, which earlier releases do not; no entry until that is known.
    package var answersProbes: SortedMap<NodeID, Bool> = SortedMap()
    /// Whether the node has found, since it started, that its log folder was emptied or rolled back.
    package var hasFoundLoss: Bool = false
    /// The nodes that have shown since this one started that they run, with a link or through others.
    package var contacted: SortedSet<NodeID> = []
    /// The peers that were linked and have sent no probe yet, which would follow their records of this node.
    package var unanswered: SortedSet<NodeID> = []

    package init(of id: NodeID, configured: [NodeID], startTime: Instant) {
        (self.id, self.configured, linkTime) = (id, configured, startTime)
    }

    /// - Parameter time: The time of the latest new link.
    package mutating func update(linked new: [NodeID], changedAt time: Instant, at now: Instant) {
        for peer in answersProbes.keys where !new.contains(peer) { answersProbes[peer] = nil }
        for (peer, first) in firstLinkTimes where now - first < Self.greetingTime && !new.contains(peer) {
            firstLinkTimes[peer] = nil
        }
        for peer in new where !firstLinkTimes.contains(peer) { firstLinkTimes[peer] = time }
        (linked, linkTime) = (new, time)
    }

    /// The other nodes that this one knows and that are not revoked, also those of other clusters.
    var others: SortedSet<NodeID> {
        SortedSet((configured + identities.map { $0.id }).filter { $0 != id && !revoked.contains($0) })
    }

    var isLinkedToAll: Bool { others.allSatisfy { linked.contains($0) } }

    /// Whether the node has started or gained a link so recently that more links may follow.
    func isConnecting(at now: Instant) -> Bool { now - linkTime < Self.gracePeriod }

    /// Whether the peers that are running have had the time to tell this node of channels that it has lost.
    package func hasHeardFromPeers(at now: Instant) -> Bool {
        now - linkTime >= (isLinkedToAll ? Self.greetingTime : Self.gracePeriod)
    }

    /// The peers that have returned this node's records since it started.
    func heard(at now: Instant) -> [NodeID] {
        firstLinkTimes.filter { now - $0.value >= Self.greetingTime && !unanswered.contains($0.key) }.map { $0.key }
    }

    /// The known nodes whose full keys a roster lists as readers or writers.
    package func readers(in roster: Channel.Roster) -> SortedSet<NodeID> {
        SortedSet(identities.filter { roster.role(of: $0) != .outsider }.map { $0.id })
    }
}
