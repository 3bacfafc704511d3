package import MeshCore

/// What decides between two connections with one peer, in the same way at both ends.
package struct LinkRivalry: Sendable {
    /// The number of the peer's process.
    let instance: UInt64
    let isInitiator: Bool
    let isTunnel: Bool

    package init(instance: UInt64, isInitiator: Bool, isTunnel: Bool) {
        (self.instance, self.isInitiator, self.isTunnel) = (instance, isInitiator, isTunnel)
    }

    /// Whether this connection takes the place of the open link; otherwise it is closed as a duplicate.
    ///
    /// A newer process wins, then TCP over a tunnel, then the connection that the larger id has dialed, and then the
    /// later one.
    package func replaces(_ open: LinkRivalry, at own: NodeID, with peer: NodeID) -> Bool {
        guard instance == open.instance else { return true }
        guard isTunnel == open.isTunnel else { return open.isTunnel }
        return isInitiator == open.isInitiator || isInitiator == (own > peer)
    }
}
