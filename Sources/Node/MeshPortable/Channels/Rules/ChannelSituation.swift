package import MeshCore

/// All that a node knows about one channel, from which the rules of recovery, checkpoints and departure decide.
package struct ChannelSituation {
    let machine: Channel.Node
    let standing: ChannelStanding
    /// `nil` until the node joins the channel.
    let membership: ChannelMembership?
    /// `nil` if the channel is open.
    let keptRoster: KeptRoster?
    let links: ChannelLinks
    /// The latest record of each node for this channel, including this node's own.
    let records: SortedMap<NodeID, MembershipRecord>

    package init(
        _ machine: Channel.Node, standing: ChannelStanding, membership: ChannelMembership?,
        keptRoster: KeptRoster?,
        links: ChannelLinks, records: SortedMap<NodeID, MembershipRecord>
    ) {
        (self.machine, self.standing, self.membership) = (machine, standing, membership)
        (self.keptRoster, self.links, self.records) = (keptRoster, links, records)
    }

    var phase: ChannelMembership.Phase? { membership?.phase }

    /// `nil` if the channel is open.
    var creator: NodeID? { machine.roster?.creator.id }

    var isCreator: Bool { creator == machine.id && machine.role == .writer }

    /// `nil` if the channel is open.
    var readers: SortedSet<NodeID>? { machine.roster.map { links.readers(in: $0) } }

    /// The peers to which probes may be sent; `nil` means all.
    ///
    /// A returning node also asks the former members. It has no batches to reveal until it has their roster.
    package var probedPeers: SortedSet<NodeID>? {
        guard let readers else { return nil }
        guard phase == .rejoining, machine.batchCount == 0 else { return readers }
        return SortedSet(Array(readers) + (membership?.members ?? []).filter { !machine.hasRemoved($0) })
    }

    var askedPeers: [NodeID] {
        let probed = probedPeers
        return links.linked.filter { probed?.contains($0) ?? true }
    }

    /// Whether a node stores the channel and may do so; `nil` if it has not said so.
    package func isStored(by node: NodeID) -> Bool? {
        if node == machine.id { return true }
        if creator != nil, standing != .member || !machine.members.contains(node) { return false }
        return records[node].map { $0.state == .stored }
    }

    /// This node, and the others of its cluster that store the channel.
    package var replicas: [NodeID] {
        [machine.id] + links.cluster.filter { $0 != machine.id && isStored(by: $0) == true }
    }

    /// Whether no other node has the channel, and so none has a checkpoint from before this node lost its disk.
    package func isAlone(at now: Instant) -> Bool {
        phase == .stored && !links.isConnecting(at: now) && machine.members == [machine.id]
            && machine.onlineMembers.count <= 1 && links.isLinkedToAll
    }
}
