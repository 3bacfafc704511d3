package import MeshCore

/// Decides which nodes join an open channel by themselves, so that it has enough copies.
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

    package init(copies: Int, in cluster: SortedSet<NodeID>) {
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
        guard name.count <= Channel.Address.nameLimit, taken.count < copies, cluster.contains(node),
            !states.contains(node),
            taken.contains(where: { states[$0] == .stored })
        else { return nil }
        let candidates: [NodeID] = cluster.filter { !states.contains($0) }
        let own: UInt64 = Self.weight(of: node, for: name)
        let rank: Int = candidates.count { Self.weight(of: $0, for: name) > own }
        let vacancies: Int = copies - taken.count
        return min(Self.turn, Self.allTurns / Int64(candidates.count)) * Int64(max(0, rank + 1 - vacancies))
    }

    private static func weight(of node: NodeID, for name: Bytes) -> UInt64 {
        var digest = Digest()
        digest.mix(node)
        digest.mix(name)
        return digest.value
    }
}
