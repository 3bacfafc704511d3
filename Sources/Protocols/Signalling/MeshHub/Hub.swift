package import MeshCore
import MeshCryptography
package import MeshSignalling

/// A signalling server without I/O: it introduces the peers of a network, and forwards their offers and answers.
///
/// It speaks the protocol of PeerPigeon 1.1.3. A Mesh client also proves its key, and is introduced only to its closest
/// peers. The hub keeps nothing on disk and sees no application data, and peers authenticate each other without it.
package struct Hub: Sendable {
    /// One WebSocket.
    struct Connection: Sendable {
        enum Role: Equatable, Sendable {
            /// A PeerPigeon client.
            case plain
            /// A Mesh client that has not answered its challenge.
            case challenged
            /// A Mesh client whose answer is being verified.
            case verifying
            case proven
            /// A hub that has connected to this one, and has not proved the secret.
            case acceptedHub
            /// A hub that this one is connecting to, with its index in the settings.
            case dialledHub(Int)
            case hub
        }

        var role: Role
        /// The peer or hub at the other end.
        var address: PeerAddress
        let source: Bytes?
        /// The messages that the client may still send.
        var allowance: Int
        var age: Int = 0
        var silence: Int = 0
        /// An announcement that awaits verification, or the members of a snapshot that is arriving.
        var pending: [Member] = []
        /// The Mesh peers to which the client has been introduced, in order.
        var known: [PeerAddress] = []

        var isHandshaking: Bool { role != .plain && role != .proven && role != .hub }
        var isClient: Bool { role == .plain || role == .challenged || role == .verifying || role == .proven }
    }

    /// The name of this hub, which is new at every start.
    package let id: PeerAddress
    package let settings: Settings
    /// The secret from which challenges are derived.
    private let seed: Bytes
    private var socketCount: Socket = 0
    var connections: SortedMap<Socket, Connection> = SortedMap()
    /// The socket of each client that owns its address.
    var sockets: SortedMap<PeerAddress, Socket> = SortedMap()
    var iceServers: [IceServer] = []
    package private(set) var isShutDown: Bool = false

    /// What each hub has announced, this one included.
    var records: SortedMap<PeerAddress, Record> = SortedMap()
    /// The socket towards each other hub that can be reached.
    var routes: SortedMap<PeerAddress, Socket> = SortedMap()
    var dials: [Dial]

    var directory: SortedMap<PeerAddress, Listing> = SortedMap()
    /// The addresses in each group, in order.
    var groups: SortedMap<Group, [PeerAddress]> = SortedMap()
    /// The Mesh clients by the network that they asked for, in order.
    var homes: SortedMap<Bytes, [PeerAddress]> = SortedMap()
    /// The places from which Mesh clients have departed during this step.
    var gaps: [(Group, PeerAddress)] = []

    package internal(set) var statistics: Statistics = Statistics()
    var outputs: [Output] = []
    /// The time of this step, in milliseconds since 1970.
    var timestamp: Int64 = 0

    /// Creates a hub from secret random bytes, which must differ at every start.
    package init(settings: Settings, seed: Bytes) {
        self.settings = settings
        self.seed = seed
        id = PeerAddress(truncating: Hash256(hashing: seed.storage))
        dials = settings.federation.map { Dial(url: $0) }
        records[id] = Record(name: settings.name)
    }

    /// Returns the number for a new socket.
    package mutating func makeSocket() -> Socket {
        socketCount += 1
        return socketCount
    }

    /// Takes one input at a wall-clock time, which is used only for timestamps.
    package mutating func handle(_ input: Input, at now: Instant) -> [Output] {
        timestamp = max(now.nanoseconds / 1_000_000, 0)
        switch input {
        case .accepted(let socket, let target, let source): accept(socket, target: target, source: source)
        case .received(let text, let socket): receive(text, on: socket)
        case .heartbeat(let socket): _ = charge(socket, 1)
        case .closed(let socket, let reason): remove(socket, reason: reason)
        case .verified(let answer): handleVerdict(answer)
        case .iceServers(let servers):
            iceServers = servers
            for socket in sockets.values where connections[socket]?.role == .proven { welcome(socket) }
        case .tick: tick()
        case .shutDown: shutDown()
        }
        closeGaps()
        defer { outputs = [] }
        return outputs
    }

    // MARK: - Sockets

    /// Returns whether a request target is that of another hub.
    package static func isHub(target: Bytes) -> Bool { parameter("hub=", in: target) == "1" }

    private static func parameter(_ prefix: Bytes, in target: Bytes) -> Bytes? {
        let query = target.slice.drop { $0 != UInt8(ascii: "?") }.dropFirst().split(separator: UInt8(ascii: "&"))
        return query.first { $0.starts(with: prefix.slice) }.map { Bytes(Array($0.dropFirst(prefix.count))) }
    }

    private mutating func accept(_ socket: Socket, target: Bytes, source: Bytes?) {
        guard !isShutDown else { return outputs.append(.close(socket, code: 1001, reason: Self.shutdownReason)) }
        guard let address = Self.parameter("peerId=", in: target).flatMap({ PeerAddress(hexadecimal: $0) }) else {
            return refuse(socket, nil, "the address needs ?peerId= and 40 hexadecimal digits")
        }
        let role: Connection.Role =
            Self.isHub(target: target)
            ? .acceptedHub : Self.parameter("mesh=", in: target) == "1" ? .challenged : .plain
        if let reason = obstacle(to: role, address, source: source) { return refuse(socket, address, reason) }
        connections[socket] = Connection(role: role, address: address, source: source, allowance: settings.burst)
        if role == .plain { sockets[address] = socket }
        statistics.connections += 1
        var data = JSON.object([("peerId", JSON(address))])
        if role != .plain { data.add("challenge", .utf8(challenge(for: socket).hexadecimalText)) }
        if role == .acceptedHub { data.add("hub", JSON(id)) }
        send(SignallingMessage("connected", data: data), to: socket)
        if role != .acceptedHub { report(.peerConnected(address, totalConnections: connections.count)) }
    }

    private func obstacle(to role: Connection.Role, _ address: PeerAddress, source: Bytes?) -> Bytes? {
        if connections.count >= settings.maxConnections { return "the hub is full" }
        if source != nil, connections.values.count(where: { $0.source == source }) >= settings.maxConnectionsPerSource {
            return "too many connections from this address"
        }
        if role == .plain, sockets.contains(address) { return "this peer id is in use" }
        return role == .acceptedHub && settings.federationSecret == nil ? "this hub has no federation secret" : nil
    }

    /// The unpredictable bytes that the other end of a socket must sign.
    func challenge(for socket: Socket) -> Bytes {
        Bytes(Array(SHA256.hash(seed.storage + hexadecimalDigits(socket)).prefix(16)))
    }

    private mutating func receive(_ text: Bytes, on socket: Socket) {
        guard charge(socket, 1 + text.count / 4_096), let isClient = connections[socket]?.isClient else { return }
        statistics.messagesReceived += 1
        statistics.bytesReceived += UInt64(text.count)
        do throws(SignallingMessage.Problem) {
            let message = try SignallingMessage(parsing: text)
            if isClient { handleClient(message, on: socket) } else { handleHub(message, on: socket) }
        } catch {
            let reason = Bytes(error.description)
            if isClient { reject(on: socket, reason) } else { refuse(socket, nil, reason) }
        }
    }

    /// Notes a sign of life, and returns whether the socket is open and within its rate.
    mutating func charge(_ socket: Socket, _ cost: Int) -> Bool {
        guard let role = connections[socket]?.role else { return false }
        let allowance = update(socket) {
            $0.silence = 0
            if role != .hub { $0.allowance -= cost }
            return $0.allowance
        }
        guard allowance ?? 0 < 0 else { return true }
        refuse(socket, nil, Bytes("more than \(settings.messageRate) messages a second"))
        return false
    }

    /// Changes a connection in place.
    @discardableResult
    mutating func update<Result>(_ socket: Socket, _ body: (inout Connection) -> Result) -> Result? {
        let (index, isPresent) = connections.position(of: socket)
        return isPresent ? connections.updateValue(at: index, body) : nil
    }

    private mutating func tick() {
        let (rate, burst) = (settings.messageRate, settings.burst)
        for socket in connections.keys {
            update(socket) {
                ($0.age, $0.silence, $0.allowance) = ($0.age + 1, $0.silence + 1, min($0.allowance + rate, burst))
            }
            guard let connection = connections[socket] else { continue }
            if connection.isHandshaking, connection.age > Settings.handshakeSeconds {
                close(socket, code: 1008, "the handshake took too long")
            } else if connection.silence > settings.idleSeconds {
                // PeerPigeon's client does not reconnect after 1000.
                close(socket, code: 1001, Bytes("no answer for \(settings.idleSeconds) s"))
            } else if connection.silence % max(settings.idleSeconds / 3, 1) == 0 {
                if connection.role == .hub { send(SignallingMessage("ping"), to: socket) }
                if connection.isClient { outputs.append(.ping(socket)) }
            }
        }
        if !isShutDown { tickFederation() }
    }

    private static var shutdownReason: Bytes { "the hub is shutting down" }

    private mutating func shutDown() {
        // Nobody is told that a peer has left, because the links between peers outlive the hub.
        for socket in connections.keys { outputs.append(.close(socket, code: 1001, reason: Self.shutdownReason)) }
        isShutDown = true
        connections.removeAll()
        sockets.removeAll()
        routes.removeAll()
        directory.removeAll()
        groups.removeAll()
        homes.removeAll()
    }

    /// Closes a socket for a violation of the protocol or a limit.
    mutating func refuse(_ socket: Socket, _ address: PeerAddress?, _ reason: Bytes) {
        statistics.refusals += 1
        report(.refused(address ?? connections[socket]?.address, reason: reason))
        close(socket, code: 1008, reason)
    }

    mutating func close(_ socket: Socket, code: UInt16, _ reason: Bytes) {
        outputs.append(.close(socket, code: code, reason: reason))
        remove(socket, reason: reason)
    }

    private mutating func remove(_ socket: Socket, reason: Bytes) {
        guard let connection = connections.removeValue(forKey: socket) else { return }
        guard connection.isClient else { return unlink(socket, connection, reason: reason) }
        if sockets[connection.address] == socket {
            sockets[connection.address] = nil
            withdraw(connection.address)
        }
        report(.peerDisconnected(connection.address, reason: reason, totalConnections: connections.count))
    }

    // MARK: - Output

    /// Sends a message of the hub's own.
    mutating func send(_ message: SignallingMessage, to socket: Socket, network: Bytes? = nil) {
        guard let connection = connections[socket] else { return }
        guard connection.isClient else { return write(message.text, to: socket) }
        write(addressed(message, from: "system", to: connection.address, network: network).text, to: socket)
    }

    /// Adds the members that every message to a client has.
    func addressed(_ message: SignallingMessage, from sender: Bytes, to target: PeerAddress, network: Bytes?)
        -> SignallingMessage
    {
        let network = network ?? directory[target]?.group?.network ?? SignallingMessage.globalNetwork
        return message.adding("fromPeerId", .utf8(sender)).adding("targetPeerId", JSON(target))
            .adding("networkName", .utf8(network)).adding("timestamp", .number(UInt64(timestamp)))
    }

    mutating func write(_ text: Bytes, to socket: Socket) {
        statistics.messagesSent += 1
        statistics.bytesSent += UInt64(text.count)
        outputs.append(.write(text, socket))
    }

    mutating func report(_ event: Event) { outputs.append(.event(event)) }
}
