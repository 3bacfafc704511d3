import MeshCore

extension Mesh {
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
        channels.sign(as: identity)
        services.sign(as: identity)
    }
}

extension TransportOverview {
    /// Describes a transport that knows the keys of its peers, whether or not they are connected.
    ///
    /// The transport must list a key before it reports the link, and must have made the peer prove that it owns the
    /// key: closed channels are sent to whoever is connected under a member's id.
    public init(keys: [PublicKey]) {
        for key in keys {
            connections[key.id] = Connection(
                state: .idle, contact: Contact(key: key, address: nil), latency: nil, lastSeen: nil, failedAttempts: 0,
                lastFailure: nil, supportsClosedChannels: nil)
        }
    }
}
