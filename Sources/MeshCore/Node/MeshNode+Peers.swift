/// Results of failure detection, for the components that use peers.
extension MeshNode {
    /// Tells the components that a peer is reachable, so that gossip and broadcasts use it.
    mutating func handlePeerUp(_ peer: NodeID, _ now: Instant, _ outbox: inout Outbox<Effect<MeshNode>>) {
        let isNear = near.index(of: peer) != nil
        step(Gossip.Node.self, .command(isNear ? .addNearPeer(peer) : .addPeer(peer)), now, &outbox)
        if hyparview == nil {
            perform(.addLink(peer), now, &outbox)
        } else {
            step(HyParView.Node.self, .command(.meet(peer)), now, &outbox)
        }
        step(Raft.Node.self, .command(.peerUp(peer)), now, &outbox)
    }

    /// Tells the components that a peer is unreachable; gossip and broadcasts drop it, but an overlay decides for
    /// itself.
    mutating func handlePeerDown(_ peer: NodeID, _ now: Instant, _ outbox: inout Outbox<Effect<MeshNode>>) {
        step(Gossip.Node.self, .command(.removePeer(peer)), now, &outbox)
        if hyparview == nil { perform(.removeLink(peer), now, &outbox) }
        step(Raft.Node.self, .command(.peerDown(peer)), now, &outbox)
    }
}
