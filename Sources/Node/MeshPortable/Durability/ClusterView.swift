package import MeshCore

/// The part of a node's state on which the placement and the counting of copies depend.
package struct ClusterView: Equatable, Sendable {
    package let own: NodeID
    /// The other members of the cluster, sorted.
    package var members: [NodeID]
    /// Those that may be running, and that this node may talk to.
    package var running: [NodeID]
    package var linked: [NodeID] = []
    /// Those that owe an answer to every question: they are connected, and not of a release that may ignore it.
    package var connected: [NodeID]
    /// Those that the configuration of the node's consensus does not list.
    package var outsiders: [NodeID] = []
    /// The leader of Raft, while the node takes part in its cluster.
    package var leader: NodeID?
    /// Whether the node takes part in its cluster, so that its list of members is not that of a lost disk.
    package var isInCluster: Bool = true
    /// Whether the node is to become a voter, and that is not committed; its group survives fewer losses until then.
    package var awaitsPromotion: Bool = false
    package var isDeparting: Bool = false
    /// How often the node has found since its start that its log was emptied or rolled back.
    package var lostLogCount: UInt64 = 0

    package init(of own: NodeID, members: [NodeID], running: [NodeID]) {
        (self.own, self.members, self.running, connected) = (own, members, running, running)
    }
}
