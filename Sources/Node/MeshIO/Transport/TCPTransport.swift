import Glibc
public import MeshCore
import MeshOverlay

/// Transports messages over TCP and TLS 1.3 with mutual authentication: one link for each pair of nodes.
///
/// All work is done on the calling thread. A link is a `TLSSession` on a socket; all messages queued between two waits
/// are sent together, in as few records and system calls as possible. The node with the larger id dials, and the other
/// one only after waiting in vain. Broken links are restored with exponential backoff.
///
/// No input from a peer can stop the node: a peer that violates the protocol is disconnected, and the `Refusal` is
/// counted.
public struct TCPTransport: ~Copyable, Transport {
    /// Interrupts a wait from any thread.
    public let alarm: Wakeup
    /// Counters since the start.
    public internal(set) var counters = TransportCounters()
    /// The listener's address, including the port that the system chose.
    public let address: Address?

    var problems: ProblemRegistry = ProblemRegistry()
    let identity: Identity
    let limits: Limits
    let context: TLSContext
    var poller = Poller()
    /// The UDP socket and its port; -1 and 0 if there is none.
    let datagramSocket: Int32
    let datagramPort: UInt16
    let datagramsAreIPv6: Bool
    /// The links by the session id of their peer's datagrams.
    var datagramLinks: [UInt64: Link] = [:]
    var datagram = [UInt8](repeating: 0, count: 2_048)
    let listener: Int32
    let resolver: Resolver
    let file: TrustFile?
    var revocationFile: RevocationFile?
    /// Where to search for members, and the results.
    let search: Search
    var hostSearch: HostSearch<SocketAddress>
    let localDiscovery: LocalDiscovery?
    let instance: UInt64
    var history: AmnesiaHost?
    var hasNewHistory = false
    /// Gets the clocks of the peers.
    var standing: NodeStanding = NodeStanding()
    /// The wire version that the node announces; tests override it.
    package var wireVersion = WireVersion.newest
    var trustExchange: TrustExchange
    /// The error of the last attempt to write the trust file; `nil` if it succeeded.
    public internal(set) var trustFileError: TransportError? {
        didSet {
            guard let trustFileError else { return problems.clear(.trustFileUnwritable) }
            problems.raise(
                .trustFileUnwritable, severity: .warning,
                "the trusted keys cannot be saved, so a restart would lose their last changes: \(trustFileError)")
        }
    }
    /// The peers whose links must be closed, because their keys were revoked.
    var revoked: [NodeID] = []
    /// The revoked nodes that ``takeRevoked()`` has not returned yet.
    var newlyRevoked: [NodeID] = []
    var connectionLimiter: ConnectionRateLimiter
    /// All connections, by slot index.
    var links: [Link?] = []
    var generation: UInt32 = 0
    /// The connections that have not completed their handshake, oldest first.
    var handshakes: [Link] = []
    var peers: [NodeID: Peer] = [:]
    /// The links that the application has suspended.
    var suspension: LinkSuspension = LinkSuspension()
    var linkCount = 0
    /// The number of messages on all links, which serves as the clock for LRU eviction.
    var useCount: UInt64 = 0
    /// The received messages of a custom protocol; `nil` if the application has none, in which case they are dropped.
    var customMessages: [(content: [UInt8], from: NodeID)]?
    /// The peers whose links were replaced since the last call of ``takeRelinked()``.
    var relinked: Set<NodeID> = []
    /// Links with something to write.
    var dirty: [Link] = []
    /// The time of the next check of all timers.
    var nextCheck = Instant.zero
    /// The time until which the listener is paused; `nil` if it is not.
    var listenerPausedUntil: Instant?
    var buffer = [UInt8](repeating: 0, count: 16 << 10)
    /// Chooses the links, and routes the frames for other peers; `nil` if every pair of nodes is linked.
    var overlay: OverlayHost?
    /// Provides tunnels to the members that TCP does not reach; `nil` without WebRTC.
    let room: RoomHost?

    /// The connection state of a trusted node.
    final class Peer {
        var contact: Contact
        var link: Link? { didSet { hasLinked = hasLinked || link != nil } }
        /// Whether there has been a link since the start.
        private(set) var hasLinked = false
        /// The connection attempt in progress.
        var dial: Link?
        var dialer: Dialer<SocketAddress>
        /// The last reported reason for a missing link.
        var refusal: Refusal?
        /// Why the last link or connection attempt ended.
        var lastFailure: String?
        var lastFailureKind: LinkFailure?
        var successor: Successor?
        var rate: PeerRateLimiter
        /// The messages that wait for an on-demand link.
        var pendingMessages = PendingMessages()

        init(_ contact: Contact, of own: NodeID, _ limits: Limits) {
            self.contact = contact
            dialer = Dialer(from: own, to: contact.key.id, limits, at: SystemClock.now.elapsed)
            rate = PeerRateLimiter(bytesPerSecond: limits.bytesPerSecond, messagesPerSecond: limits.messagesPerSecond)
        }

        /// Whether to dial, which continues while the link runs through a tunnel, because TCP is cheaper.
        var lacksTCPLink: Bool { link?.isTunnel != false }
    }

    /// The poller tags of the descriptors that are not links.
    static var wakeupTag: UInt64 { UInt64.max }
    static var listenerTag: UInt64 { UInt64.max - 1 }
    static var datagramTag: UInt64 { UInt64.max - 2 }

    /// Starts to listen; connections are made during ``wait(until:into:)``.
    ///
    /// - Throws: If the listener's address cannot be used.
    public init(_ configuration: Configuration) throws(TransportError) {
        // Do everything that can throw before the first stored property is initialized.
        let context = try TLSContext(configuration.identity)
        let file = configuration.trustFile.map { TrustFile(path: $0) }
        let own = configuration.identity.publicKey
        var trust = try file?.load(for: own) ?? Trust(own: own)
        var revocations = configuration.history.map { RevocationFile(in: $0.folder) }
        let areFilesUnequal = try revocations?.restore(into: &trust, beside: file) ?? false
        let listening = try configuration.listen.map { wanted throws(TransportError) in
            try Sockets.listen(on: wanted)
        }
        let alarm = Wakeup()
        let discovery: LocalDiscovery?
        do throws(TransportError) {
            let beacon = listening.map { $0.1 } ?? Address(host: "0.0.0.0", port: 0)
            discovery = try configuration.search.local.map { settings throws(TransportError) in
                try LocalDiscovery(configuration.identity.publicKey, at: beacon, settings: settings, wakeup: alarm)
            }
        } catch {
            if let listening { _ = close(listening.0) }
            throw error
        }
        self.alarm = alarm
        localDiscovery = discovery
        // Use a local instead of the property: the optimizer (6.3.1, -O) would release a later property's uninitialized
        // content.
        let bound = listening.map { $0.1 }
        listener = listening.map { $0.0 } ?? -1
        address = bound
        let beside = bound ?? Address(host: "::", port: 0)
        (datagramSocket, datagramPort, datagramsAreIPv6) =
            configuration.usesDatagrams ? Sockets.datagrams(beside: beside) : (-1, 0, false)
        search = configuration.search
        self.file = file
        revocationFile = revocations
        trustExchange = TrustExchange(trust, configuration, listeningOn: bound)
        hostSearch = HostSearch(hosts: configuration.search.hosts, interval: configuration.search.interval)
        identity = configuration.identity
        history = configuration.history
        instance = configuration.history?.state.exchange.history.starts.numbers.first ?? .random(in: 1 ... .max)
        limits = configuration.limits
        self.context = context
        resolver = Resolver(alarm, names: configuration.names)
        room = configuration.room
        connectionLimiter = ConnectionRateLimiter(perSecond: limits.connectionsPerSecond, burst: limits.connectionBurst)
        poller.add(alarm, tag: Self.wakeupTag)
        if listener >= 0 { poller.add(listener, tag: Self.listenerTag) }
        if datagramSocket >= 0 { poller.add(datagramSocket, tag: Self.datagramTag) }
        if areFilesUnequal { trustExchange.needsSave = true }
        newlyRevoked = trust.revoked.map(\.id)
        performTrustEffects()
        let members = Array(peers.keys)
        overlay = configuration.overlay.map {
            OverlayHost($0, id: own.id, members: members, dialTimeout: configuration.limits.handshakeTime)
        }
    }

    deinit {
        localDiscovery?.stop()
        if listener >= 0 { _ = close(listener) }
        if datagramSocket >= 0 { _ = close(datagramSocket) }
    }

    /// Raises the transport's problems in a node's registry, including those that it already has.
    public mutating func report(to registry: ProblemRegistry) {
        for problem in problems.current {
            registry.raise(problem.kind, subject: problem.subject, severity: problem.severity, problem.text)
        }
        problems = registry
    }

    /// The number of bytes queued for a peer; 0 if it has no link.
    ///
    /// A bulk sender should wait for this to fall, instead of overflowing the queue and losing messages.
    public func waitingBytes(for peer: NodeID) -> Int { peers[peer]?.link?.waitingBytes ?? 0 }

    package func isLinked(with peer: NodeID) -> Bool { peers[peer]?.link != nil }

    /// Queues a message for a peer; it is sent with the next wait.
    public mutating func send(_ message: MeshNode.Message, to peer: NodeID) {
        guard !needsRoute(to: peer) else { return relay(message, to: peer) }
        guard let link = peers[peer]?.link else { return queueForLink(for: peer, message) }
        guard let message = adapted(message, for: link) else { return }
        markUsed(link)
        if link.datagramPath.isUsable, sendDatagram(message, over: link) {
            counters.sent += 1
            return
        }
        queue(on: link) { LinkFrame.append(message, to: &$0) }
    }

    /// Queues a message of a custom protocol for a peer; it is sent with the next wait, or dropped if there is no link.
    public mutating func send<Message: WireCodable>(own message: Message, to peer: NodeID) {
        guard !needsRoute(to: peer) else { return relay(own: message, to: peer) }
        guard let link = peers[peer]?.link else {
            counters.lostWithoutLink += 1
            return
        }
        markUsed(link)
        queue(on: link) { LinkFrame.append(.custom, to: &$0) { writer in message.encode(into: &writer) } }
    }

    /// Queues an already encoded message of a custom protocol for a peer.
    public mutating func send(own content: [UInt8], to peer: NodeID) {
        send(own: RawMessage(bytes: content), to: peer)
    }

    /// Removes and returns the received messages of a custom protocol; those that arrive before the first call are
    /// dropped.
    public mutating func takeOwnMessages() -> [(content: [UInt8], from: NodeID)] {
        defer { customMessages = [] }
        return customMessages ?? []
    }

    /// Removes and returns the peers whose links were replaced since the last call.
    public mutating func takeRelinked() -> [NodeID] { relinked.isEmpty ? [] : exchange(&relinked, with: []).sorted() }

    /// Appends a frame to a link's output, unless the queue is full or the frame is too large.
    private mutating func queue(on link: Link, _ append: (inout [UInt8]) -> Void) {
        guard link.waitingBytes < limits.queueBytes else {
            counters.lostToFullQueue += 1
            return
        }
        let before = link.outgoing.count
        append(&link.outgoing)
        guard admits(byteCount: link.outgoing.count - before - LinkFrame.headerBytes, to: link.key?.id) else {
            return link.outgoing.removeLast(link.outgoing.count - before)
        }
        counters.sent += 1
        markDirty(link)
    }

    /// Returns whether a link carries a message of this size; if not, counts and reports its loss.
    mutating func admits(byteCount: Int, to peer: NodeID?, limit: Int = .max) -> Bool {
        let limit = min(limit, limits.frameBytes)
        guard byteCount > limit else { return true }
        counters.lostTooLong += 1
        let name = peer?.description ?? "a peer"
        problems.report(
            .messageTooLarge, subject: name,
            "dropped a message of \(byteCount) bytes to \(name): a link carries at most \(limit)")
        return false
    }

    /// Sends queued data, and waits for an event until `deadline` at the latest.
    public mutating func wait(until deadline: Instant?, into events: inout [TransportEvent]) {
        let (before, linksBefore) = (events.count, linkCount)
        var isFinished = false
        repeat {
            serveOverlay(into: &events)
            flushAll(into: &events)
            var now = SystemClock.now.elapsed
            if now >= nextCheck {
                runTimers(at: now, into: &events)
                flushAll(into: &events)
            }
            let end = min(deadline ?? .distantFuture, nextCheck, overlay?.connector.deadline ?? .distantFuture)
            let hasEvents = events.count > before || customMessages?.isEmpty == false
            isFinished = handleReady(within: hasEvents ? .zero : end - now, into: &events)
            serveOverlay(into: &events)
            now = SystemClock.now.elapsed
            isFinished = isFinished || deadline.map { now >= $0 } ?? false
            isFinished = isFinished || events.count > before || customMessages?.isEmpty == false
        } while !isFinished
        if linkCount > linksBefore {
            nextCheck = min(nextCheck, SystemClock.now.elapsed + LinkHealth.firstMeasurementDelay)
        }
        // Send the replies now, because no later wait would send them.
        flushAll(into: &events)
    }

    /// Polls the descriptors and serves the ready ones; returns whether the wakeup was signaled.
    private mutating func handleReady(within time: Interval, into events: inout [TransportEvent]) -> Bool {
        let count = poller.wait(time)
        let now = SystemClock.now.elapsed
        var isSignaled = false
        for index in 0..<count {
            let ready = poller[index]
            switch ready.tag {
            case Self.wakeupTag:
                takeResolverAnswers(at: now, into: &events)
                takeNeighbours(into: &events)
                acceptTunnels(at: now)
                isSignaled = true
            case Self.listenerTag: accept(at: now, into: &events)
            case Self.datagramTag: readDatagrams(at: now, into: &events)
            default:
                let slot = Int(ready.tag & 0xffff_ffff)
                guard slot < links.count, let link = links[slot], link.slot.tag == ready.tag else { continue }
                serve(link, ready, at: now, into: &events)
            }
        }
        return isSignaled
    }

    private mutating func serve(
        _ link: Link, _ ready: Poller.Readiness, at now: Instant, into events: inout [TransportEvent]
    ) {
        if link.phase == .connecting {
            finishConnecting(link, at: now, into: &events)
            return
        }
        if ready.isReadable { read(link, at: now, into: &events) }
        guard ready.isWritable, link.phase != .closed else { return }
        flush(link, at: now, into: &events)
        resume(link, at: now, into: &events)
    }

    /// Marks a link for a write before the next wait.
    mutating func markDirty(_ link: Link) {
        guard !link.isDirty else { return }
        link.isDirty = true
        dirty.append(link)
    }
}

/// One thread at a time owns the transport, and shares only the wakeup and the resolver, which are thread-safe.
extension TCPTransport: @unchecked Sendable {}

/// A message that is already encoded.
struct RawMessage: NetworkMessage, FieldListable, WireCodable {
    let bytes: [UInt8]

    init(bytes: [UInt8]) { self.bytes = bytes }
    init(from reader: inout WireReader) throws(WireError) { bytes = reader.rest().storage }
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.block(Bytes(bytes)) }
}
