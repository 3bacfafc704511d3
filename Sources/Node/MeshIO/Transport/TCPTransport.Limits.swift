public import MeshCore

extension TCPTransport {
    /// The limits of a transport, each of which bounds memory, time, or the harm that a peer can do.
    public struct Limits: Hashable, Sendable {
        /// The maximum size of a message in bytes, 4 MiB, which is the limit of all built-in protocols.
        public var frameBytes = Frame.byteLimit
        /// The maximum size of a datagram in bytes, 1,200, which every IPv6 network carries without fragmentation.
        public var datagramBytes = 1_200
        /// The maximum number of bytes queued for one peer, 16 MiB; further messages are dropped and counted.
        public var queueBytes = 16 << 20
        /// The sustained rate limit of one peer, 128 MiB and 100,000 messages a second, with a burst of one second's
        /// worth.
        ///
        /// A faster peer is read only at this rate: TCP flow control holds the rest back, and nothing is lost. Only
        /// excess datagrams are dropped and counted. The defaults are a guess at about half the capacity of one thread.
        public var bytesPerSecond = 128 << 20
        /// See ``bytesPerSecond``.
        public var messagesPerSecond = 100_000
        /// The maximum number of linked peers, 512.
        ///
        /// A node with more peers creates links on demand, and closes the least recently used one.
        public var links = 512
        /// The minimum age of a link before it can be evicted for another, 1 s.
        public var linkTime = Interval.seconds(1)
        /// The maximum number of concurrent handshakes, 128, and of those from one address, 64.
        ///
        /// Above the limit the oldest is closed: a normal handshake takes milliseconds, so it succeeds even while
        /// others hold connections open.
        public var handshakes = 128
        /// See ``handshakes``.
        public var handshakesPerAddress = 64
        /// The maximum rate of new connections from one address, 100 a second, with a burst of 200.
        ///
        /// A handshake costs half a millisecond of the node's event loop; refusing a connection before it costs a few
        /// microseconds.
        public var connectionsPerSecond = 100
        /// See ``connectionsPerSecond``.
        public var connectionBurst = 200
        /// The timeout for a connection to complete its handshake, 5 s.
        public var handshakeTime = Interval.seconds(5)
        /// The idle time after which a peer is pinged, 5 s.
        public var heartbeat = Interval.seconds(5)
        /// The time without received data, or without write progress, after which a link is closed, 15 s.
        public var idleTimeout = Interval.seconds(15)
        /// The initial and the maximum backoff between two attempts to reach a peer, 50 ms and 5 s.
        ///
        /// The backoff doubles each time, and jitter shortens it by up to half, so that nodes do not all reconnect at
        /// once.
        public var firstRetry = Interval.milliseconds(50)
        /// See ``firstRetry``.
        public var lastRetry = Interval.seconds(5)
        /// How long the node with the smaller id waits for the other to connect before it dials itself, 1 s.
        public var dialDelay = Interval.seconds(1)

        public init() {}
    }

    /// The identity, the addresses and the trusted peers of a transport.
    public struct Configuration: Sendable {
        /// The node's own key.
        public var identity: Identity
        /// The address to listen on, with port 0 to let the system choose; if `nil`, the node only dials out.
        public var listen: Address?
        /// The trusted peers, with their addresses.
        public var peers: [Contact]
        /// A join token, whose issuer must be among the peers with its address, or be found by the search.
        public var token: JoinToken?
        /// The search for members with an unknown address; none by default.
        public var search = Search()
        /// The address that the node advertises, if it differs from the listener's.
        public var advertised: Address?
        /// Whether members may introduce and revoke others; otherwise only the peers above are trusted.
        public var isOpen = true
        /// The only keys that may admit, revoke and remove members; if empty, the default, every member may.
        ///
        /// Every node needs the same keys. If ``isOpen`` is `false`, these keys may revoke and remove, but not admit.
        public var admins: Set<PublicKey> = []
        /// The file with the trusted keys; without it a restarted node only knows the peers above.
        public var trustFile: String?
        /// The incarnations of the node and of its peers; without it a copied folder is not detected.
        package var history: AmnesiaHost?
        /// Whether the node has never run, for a folder that `mesh init` or `mesh join` has not marked as new.
        ///
        /// A node with an empty log otherwise votes only once a leader has repaired it, or all other initial voters
        /// have confirmed that the cluster is new. Set it only in the run that creates the node's key: a node that has
        /// lost its log and counts as new can make the cluster lose acknowledged writes.
        public var presumesFirstStart: Bool = false
        /// Whether probes and small gossip travel over UDP where it gets through.
        public var usesDatagrams = true
        /// Replaces the system's resolver in tests.
        package var names: (@Sendable (Address) -> [Address])?
        public var limits = Limits()
        /// Set from the node's configuration.
        var overlay: OverlayHost.Configuration?
        /// Set from the node's configuration.
        var room: RoomHost?

        public init(identity: Identity, listen: Address? = nil, peers: [Contact] = []) {
            self.identity = identity
            self.listen = listen
            self.peers = peers
        }
    }
}

extension TCPTransport.Limits: LinkLimits {}
