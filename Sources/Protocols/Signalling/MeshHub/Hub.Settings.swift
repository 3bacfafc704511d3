package import MeshCore

extension Hub {
    /// The limits of a hub, and its federation.
    package struct Settings: Sendable {
        /// The most sockets at once; 1,000, as in PeerPigeon.
        package var maxConnections: Int = 1_000
        /// The most sockets from one network address; 100, a guess at a classroom behind one NAT.
        package var maxConnectionsPerSource: Int = 100
        /// The messages that a client may send per second, and five times as many at once; 200.
        ///
        /// Every 4 KiB of a message count as one more, and an announcement counts as 50.
        package var messageRate: Int = 200
        /// The seconds of silence after which a socket is closed; 60.
        ///
        /// It is pinged after each third of them.
        package var idleSeconds: Int = 60
        /// The name that other hubs show for this one.
        package var name: Bytes = Bytes()
        /// The addresses of the hubs to connect to.
        package var federation: [Bytes] = []
        /// The secret that all hubs of a federation share; without one, the hub accepts no other hub.
        package var federationSecret: Bytes?

        package init() {}

        /// The seconds in which a Mesh client or a hub must prove itself.
        static var handshakeSeconds: Int { 10 }
        /// The maximum size of what a PeerPigeon client announces about itself, in bytes.
        static var detailsLimit: Int { 4_096 }

        /// The allowance of a client that has been silent; it always suffices for the largest message.
        var burst: Int { max(5 * messageRate, 300) }
    }
}
