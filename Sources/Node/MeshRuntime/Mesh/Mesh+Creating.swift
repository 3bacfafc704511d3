import MeshCore

extension Mesh {
    /// Creates a node; call ``start()`` to start it.
    ///
    /// - Parameter makeTransport: Creates the transport; called once, in the thread that drives the node.
    public convenience init<TransportType: Transport & ~Copyable>(
        _ configuration: Configuration,
        transport makeTransport: @escaping @Sendable () throws(MeshError) -> TransportType
    ) {
        self.init(configuration, delegate: DataDelegate(), transport: makeTransport)
    }

    /// Creates a node that communicates over TCP and TLS 1.3; call ``start()`` to start it.
    ///
    /// - Parameters:
    ///   - configuration: The node's configuration, whose id must match the transport's identity.
    ///   - transport: The node's identity, its listener and its trusted peers.
    public convenience init(_ configuration: Configuration, over transport: TCPTransport.Configuration) {
        self.init(configuration, delegate: DataDelegate(), over: transport)
    }

    /// Creates a node with a key, on any transport; call ``start()`` to start it.
    ///
    /// The node signs its edits of channels, and accepts only signed ones. Closed channels, the DHT and the vault also
    /// need the keys of the peers, which the transport reports with ``TransportOverview/init(keys:)``.
    ///
    /// - Parameters:
    ///   - configuration: The node's configuration, whose id must match the identity.
    ///   - identity: The node's key pair.
    ///   - makeTransport: Creates the transport; called once, in the thread that drives the node.
    public convenience init<TransportType: Transport & ~Copyable>(
        _ configuration: Configuration, identity: Identity,
        transport makeTransport: @escaping @Sendable () throws(MeshError) -> TransportType
    ) {
        self.init(configuration) { () throws(MeshError) -> TransportType in
            guard identity.publicKey.id == configuration.node.id else {
                throw .configuration("the id of the node must match its key: \(identity.publicKey.id)")
            }
            return try makeTransport()
        }
        self.configuration.standing.sign(as: identity)
    }
}

/// Passes the questions of a running node on to its kinds of data.
private struct DataDelegate: NodeDelegate {
    func perform(_ action: DataAction, on mesh: Mesh) async throws(MeshError) -> DataResult {
        try await mesh.perform(action)
    }

    func answer(_ query: PeerQuery, of asker: NodeID, on mesh: Mesh, _ emit: QueryExchange.ItemSink) async throws {
        try await mesh.answer(query, of: asker, emit)
    }
}
