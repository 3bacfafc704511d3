public import MeshCore

/// The peers with which a transport must have no link for now, although it trusts them.
public struct LinkSuspension: Hashable, Sendable {
    /// Whether all links are suspended, because the node is paused.
    var isTotal: Bool = false
    var peers: Set<NodeID> = []

    /// Whether the link with a peer is suspended.
    public func contains(_ peer: NodeID) -> Bool { isTotal || !peers.isEmpty && peers.contains(peer) }
}
