package import MeshCore
package import MeshServices

/// Decides which nodes join an open channel by themselves, so that it has enough copies, spread over the regions.
///
/// All nodes rank the candidates alike, by rendezvous hashing, so they exchange no message about it. A candidate that
/// is down or of an earlier release does not join, and the next takes its turn. A wrong guess only adds a copy.
package struct ChannelPlacement: Sendable {
    /// How long a candidate has to announce that it has joined; a guess that allows for a busy disk.
    private static var turn: Interval { .seconds(5) }
    /// The time in which all candidates get a turn, because in a large cluster only a few are linked to a member.
    private static var allTurns: Interval { .seconds(120) }

    private let copies: Int
    private let cluster: SortedSet<NodeID>
    private let layout: Regions.Layout

    package init(copies: Int, in cluster: SortedSet<NodeID>, layout: Regions.Layout = Regions.Layout()) {
        self.layout = layout
        self.copies = copies
        self.cluster = cluster
    }

    /// Returns how long a vacancy must last before a node fills it; `nil` if it must not join.
    ///
    /// A node that has left the channel keeps its place. Otherwise a deletion would only move the copy.
    ///
    /// - Parameter states: What the nodes have announced about the channel.
    package func delay(for node: NodeID, joining name: Bytes, states: SortedMap<NodeID, MembershipRecord.State>)
        -> Interval?
    {
        let taken: [NodeID] = states.keys.filter { cluster.contains($0) }
        guard name.count <= Channel.Address.nameLimit, cluster.contains(node), !states.contains(node),
            taken.contains(where: { states[$0] == .stored }),
            // A channel with enough copies gets another only in a region that has too few.
            layout.spread(taken + [node], node: { $0 }).prefix(copies).contains(node)
        else { return nil }
        let candidates: [NodeID] = cluster.filter { !states.contains($0) }
            .sorted { Self.weight(of: $0, for: name) > Self.weight(of: $1, for: name) }
        let order: [NodeID] = layout.spread(taken + candidates) { $0 }
        let place: Int = order.firstIndex(of: node) ?? 0
        let turns: Int = order.prefix(place + 1).dropFirst(copies).count { !states.contains($0) }
        return min(Self.turn, Self.allTurns / Int64(candidates.count)) * Int64(turns)
    }

    private static func weight(of node: NodeID, for name: Bytes) -> UInt64 {
        var digest = Digest()
        digest.mix(node)
        digest.mix(name)
        return digest.value
    }
}
