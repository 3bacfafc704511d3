public import MeshCore

extension Mesh {
    /// An event at a node or in its view of the mesh.
    public enum Event: Sendable {
        case connected(NodeID)
        /// The link to a peer was lost; it is restored when the peer is reachable again.
        case disconnected(NodeID, reason: String)
        /// A peer refuses links until an operator intervenes, for example because a token has expired or a key is
        /// wrong.
        case refused(NodeID, Refusal)
        /// `TCPTransport.Search` discovered a node, and connects to it if it is trusted.
        case found(Contact)
        /// A discovered node is gone.
        case lost(Contact)
        /// A member joined, came back, or refuted a suspicion.
        case alive(NodeID)
        /// A member did not answer a probe, or another member suspects it.
        case suspect(NodeID)
        case dead(NodeID)
        case left(NodeID)
        case leaderChanged(NodeID?, term: Raft.Term)
        /// This node has applied the log up to this index.
        case applied(upTo: Raft.LogIndex)
        /// A message to this node, or a broadcast.
        case message(Bytes, from: NodeID, toAll: Bool)
        /// A message sent to the given node was not acknowledged; it may nevertheless have arrived.
        case undeliverable(to: NodeID)
        /// The node has stopped, with the error that caused it, if any.
        case stopped(MeshError?)
    }
}

extension Mesh.Event {
    init(_ event: DiscoveryEvent) {
        switch event {
        case .found(let contact): self = .found(contact)
        case .lost(let contact): self = .lost(contact)
        }
    }
}
