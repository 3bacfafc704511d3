public import MeshCore

extension Mesh {
    /// Synchronizes with a peer, or with all connected peers, now instead of at the next periodic comparison.
    ///
    /// It reconciles the gossip state and the channels in both directions, and publishes ``Event/Kind/synced`` for
    /// each peer. The replicated store needs no synchronization: ``read(_:)`` is always up to date.
    ///
    /// - Returns: The peers that had the same gossip state, sorted by id; empty if none is connected.
    /// - Throws: ``MeshError/configuration(_:)`` if `peer` is not connected or a channel could not be synchronized, and
    ///   ``MeshError/outcomeUnknown`` if a link broke or the states did not match within the operation timeout.
    @discardableResult
    public func sync(with peer: NodeID? = nil) async throws(MeshError) -> [NodeID] {
        let peers = try await syncGossip(with: peer)
        let failures = try await syncChannels(with: peer).problems
        guard failures.isEmpty else { throw .configuration(failures.joined(separator: "\n")) }
        return peers
    }

    /// The part of ``sync(with:)`` that concerns the gossip state.
    package func syncGossip(with peer: NodeID?) async throws(MeshError) -> [NodeID] {
        try await submit { .syncGossip(peer, $0) }
    }
}
