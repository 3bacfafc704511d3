package import MeshCore
package import MeshServices

/// What all channels of a node know about its peers, and the envelopes that they have for them.
package struct ChannelPeers: Sendable {
    /// What has changed outside the host since its last step; `nil` means no change.
    package struct News: Sendable {
        package var envelopes: [ChannelEnvelope] = []
        /// The connected peers, and the time of the latest new link.
        package var linked: (peers: [NodeID], time: Instant)?
        /// The peers with a new link, which may be to another release.
        package var greeted: SortedSet<NodeID> = []
        /// The keys of the trusted peers.
        package var keys: [PublicKey]?
        /// The keys of the guests in the node's room.
        package var guests: [PublicKey]?
        package var isPaused: Bool?
        /// All nodes whose keys were revoked.
        package var revoked: [NodeID]?
        package var cluster: SortedSet<NodeID>?
        package var layout: Regions.Layout?
        /// Whether the node has just found that its log folder was emptied or rolled back.
        package var hasFoundLoss: Bool = false
        /// The nodes that have just asked or answered a question about copies.
        package var contacted: SortedSet<NodeID> = []

        package init() {}
    }

    package static var gracePeriod: Interval { ChannelLinks.gracePeriod }

    var links: ChannelLinks
    var layout: Regions.Layout = Regions.Layout()
    /// The guests in the node's room, who sync but never count as holders of data that a node needs or hands over.
    var guests: [Channel.Identity] = []
    /// Whether the node has paused all channels.
    var isPaused: Bool = false
    /// The number of attempts to leave the cluster that are in progress.
    var departureCount: Int = 0
    /// Whether the marks of progress must be saved and sent before the outgoing envelopes.
    var needsProgressPublished: Bool = false
    var outgoing: [ChannelEnvelope] = []
    /// The peers that have sent a probe since the node started.
    private var rollCall: RollCall = RollCall()
    private var nextCallTime: Instant = .zero

    init(_ links: ChannelLinks) { self.links = links }

    var linked: [NodeID] { links.linked }
    var revoked: [NodeID] { links.revoked }

    /// Returns whether the channels must be told.
    mutating func take(_ news: News, on id: NodeID, key: PublicKey?, at now: Instant) -> Bool {
        for peer in news.greeted { links.answersProbes[peer] = nil }
        for peer in news.contacted { links.contacted.insert(peer) }
        layout = news.layout ?? layout
        if news.hasFoundLoss { links.hasFoundLoss = true }
        guard
            news.linked != nil || news.revoked != nil || news.isPaused != nil || news.keys != nil || news.guests != nil
                || news.cluster != nil
        else { return false }
        if let keys = news.guests { guests = keys.map { Channel.Identity($0) } }
        if let keys = news.keys, let key {
            links.identities = (keys + [key]).sorted { $0.id < $1.id }.map { Channel.Identity($0) }
        }
        if let linked = news.linked { links.update(linked: linked.peers, changedAt: linked.time, at: now) }
        for peer in rollCall.silent(among: linked) { links.unanswered.insert(peer) }
        let revoked = news.revoked ?? revoked
        links.revoked = revoked
        links.cluster = SortedSet((news.cluster ?? links.cluster).filter { $0 == id || !revoked.contains($0) })
        isPaused = news.isPaused ?? isPaused
        return true
    }

    mutating func noteProbe(from peer: NodeID) {
        links.answersProbes[peer] = true
        links.unanswered.remove(peer)
        rollCall.record(true, from: peer)
    }

    /// Asks the silent peers about a channel without a name, which reveals nothing to the outsiders of a closed one.
    mutating func callSilentPeers(at now: Instant) {
        guard nextCallTime <= now else { return }
        for peer in rollCall.silent(among: linked) {
            outgoing.append(ChannelProbe(channel: Bytes(), ticket: 0, kind: .question).envelope(to: peer))
            nextCallTime = now + Self.gracePeriod / 2
        }
    }

    mutating func send(_ answer: ChannelProbe, for question: ChannelProbe, to peer: NodeID) {
        if question.needsProgress(before: answer.kind) { needsProgressPublished = true }
        outgoing.append(answer.envelope(to: peer))
    }
}
