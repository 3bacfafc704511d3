package import MeshCore
package import MeshPortable

/// What a running node asks of `MeshRuntime`, which knows its kinds of data.
///
/// No read or write waits for these calls, so they need not be optimised.
package protocol NodeDelegate: Sendable {
    /// Performs an action of a procedure; an error ends that procedure.
    func perform(_ action: DataAction, on mesh: Mesh) async throws(MeshError) -> DataResult

    /// Answers the question of a peer, or of the node itself.
    func answer(_ query: PeerQuery, of asker: NodeID, on mesh: Mesh, _ emit: QueryExchange.ItemSink) async throws
}
