import MeshCore

/// The TCP and UDP of one host, between the sockets of its programs and the packets of the simulation.
final class Network {
    /// Linux's range of ephemeral ports.
    private static let ephemeralPorts: ClosedRange<Int> = 32_768...60_999

    var faults: TransferFaultInjector
    private let address: Int
    /// The open sockets that have a port of their own.
    private var bound: [Socket] = []
    private var links: [Link] = []
    private var outgoing: [Packet] = []
    /// The packets from this host to itself, which arrive at once.
    private var looped: [Packet] = []
    private var nextPort: Int
    private var connectionCount: Int = 0

    init(address: Int, seed: UInt64) {
        var random = RandomStream(seed: seed, purpose: 3)
        self.address = address
        faults = TransferFaultInjector(seed: seed)
        nextPort = random.number(below: Self.ephemeralPorts.count)
    }

    func takePackets() -> [Packet] {
        defer { outgoing = [] }
        return outgoing
    }

    /// Drops all connections without telling the peers, as a power failure does.
    func forgetConnections() {
        for link in links { link.socket?.link = nil }
        for socket in bound { socket.backlog = nil }
        (links, bound) = ([], [])
    }

    private func isLocal(_ endpoint: Endpoint) -> Bool { endpoint.isLoopback || endpoint.address == address }

    // MARK: Calls of programs

    func bind(_ socket: Socket, to wanted: Endpoint) -> Int {
        guard socket.local == nil else { return Errno.invalid }
        guard wanted.address == 0 || isLocal(wanted) else { return Errno.noAddress }
        var endpoint = wanted
        for _ in Self.ephemeralPorts {
            guard endpoint.port == 0 else { break }
            nextPort += 1
            let port = Self.ephemeralPorts.lowerBound + nextPort % Self.ephemeralPorts.count
            if !bound.contains(where: { $0.local?.port == port }) { endpoint.port = port }
        }
        guard endpoint.port != 0, !isTaken(endpoint, for: socket) else { return Errno.addressInUse }
        socket.local = endpoint
        bound.append(socket)
        return 0
    }

    private func isTaken(_ endpoint: Endpoint, for socket: Socket) -> Bool {
        bound.contains { other in
            guard other !== socket, other.isStream == socket.isStream, let local = other.local,
                local.port == endpoint.port,
                local.address == endpoint.address || local.address == 0 || endpoint.address == 0
            else { return false }
            func bothSet(_ option: Int) -> Bool { other.number(of: option) != 0 && socket.number(of: option) != 0 }
            return !bothSet(SocketOption.reusePort) && !(bothSet(SocketOption.reuseAddress) && other.backlog == nil)
        }
    }

    func listen(_ socket: Socket) -> Int {
        guard socket.isStream else { return Errno.notSupported }
        guard socket.remote == nil else { return Errno.invalid }
        if socket.local == nil { _ = bind(socket, to: Endpoint(address: 0, port: 0)) }
        guard let local = socket.local, !isTaken(local, for: socket) else { return Errno.addressInUse }
        socket.backlog = socket.backlog ?? []
        return 0
    }

    /// Returns the endpoints of a socket's packets to a destination, and gives the socket a port if it has none.
    private func route(from socket: Socket, to destination: Endpoint) -> (source: Endpoint, destination: Endpoint)? {
        if socket.local == nil { _ = bind(socket, to: Endpoint(address: 0, port: 0)) }
        guard var source = socket.local else { return nil }
        let destination =
            destination.address == 0 ? Endpoint(address: HostAddress.loopback, port: destination.port) : destination
        if source.address == 0 { source.address = destination.isLoopback ? HostAddress.loopback : address }
        return source.isLoopback && !isLocal(destination) ? nil : (source, destination)
    }

    func connect(_ socket: Socket, _ descriptor: Descriptor, to endpoint: Endpoint, at now: Int) -> Int {
        guard socket.backlog == nil, socket.end != nil else { return Errno.invalid }
        guard let (source, destination) = route(from: socket, to: endpoint),
            isLocal(destination) || HostAddress.isSimulated(destination.address)
        else { return Errno.noNetwork }
        // A Unix socket is writable while at most a quarter of its buffer is in use.
        socket.filler = descriptor.send([UInt8](zeros: descriptor.option(SocketOption.sendBuffer).field(at: 0) / 4 + 1))
        connectionCount += 1
        let link = Link(
            TCPConnection(
                from: source, to: destination, number: connectionCount, isAccepting: false,
                receiveBufferSize: socket.bufferSize(SocketOption.receiveBuffer), at: now))
        links.append(link)
        attach(link, to: socket, at: now)
        return 0
    }

    func accept(_ socket: Socket, from listener: Socket, at now: Int) {
        guard let link = listener.backlog?.removeFirst() else { return }
        socket.options = listener.options
        attach(link, to: socket, at: now)
    }

    private func attach(_ link: Link, to socket: Socket, at now: Int) {
        (link.socket, socket.link) = (socket, link)
        (socket.local, socket.remote) = (link.tcp.header.source, link.tcp.header.destination)
        socket.applyOptions()
        service(socket, at: now)
    }

    func connectDatagrams(_ socket: Socket, to endpoint: Endpoint?) -> Int {
        socket.remote = nil
        guard let endpoint else { return 0 }
        guard let (source, destination) = route(from: socket, to: endpoint) else { return Errno.noNetwork }
        (socket.local, socket.remote) = (source, destination)
        return 0
    }

    func send(_ payload: Bytes, from socket: Socket, to endpoint: Endpoint, at now: Int) -> Int {
        guard let (source, destination) = route(from: socket, to: endpoint),
            isLocal(destination) || HostAddress.isSimulated(destination.address)
        else { return Errno.noNetwork }
        send(Packet(kind: .datagram, source: source, destination: destination, payload: payload))
        deliverLooped(at: now)
        return payload.count
    }

    /// Reacts to whatever a program has done with its end of a socket.
    func service(_ socket: Socket, at now: Int) {
        if let link = socket.link {
            update(link, at: now)
        } else if socket.end?.poll(0).has(PollEvent.hangUp) == true {
            close(socket, at: now)
        }
        deliverLooped(at: now)
    }

    func close(_ socket: Socket, at now: Int) {
        for link in socket.backlog.take() ?? [] {
            link.tcp.abort(at: now)
            update(link, at: now)
        }
        (socket.end, socket.link) = (nil, nil)
        bound.removeAll { $0 === socket }
    }

    // MARK: Packets

    func receive(_ packet: Packet, at now: Int) {
        deliver(packet, at: now)
        deliverLooped(at: now)
    }

    private func send(_ packet: Packet) {
        if isLocal(packet.destination) { looped.append(packet) } else { outgoing.append(packet) }
    }

    private func deliverLooped(at now: Int) {
        while !looped.isEmpty { deliver(looped.removeFirst(), at: now) }
    }

    /// The sockets that take packets for an endpoint.
    private func sockets(at endpoint: Endpoint) -> [Socket] {
        bound.filter { $0.local == endpoint } + bound.filter { $0.local == Endpoint(address: 0, port: endpoint.port) }
    }

    private func deliver(_ packet: Packet, at now: Int) {
        guard packet.kind != .datagram, packet.kind != .unreachable else { return deliverDatagram(packet) }
        let listeners = { self.sockets(at: packet.destination).filter { $0.backlog != nil } }
        let header = packet.reply(.ack)
        if let link = links.first(where: { $0.tcp.header.connection == header.connection && $0.tcp.header == header }) {
            let wasAccepting = link.tcp.state == .accepting
            if faults.breaksConnection(of: packet) { link.tcp.abort(at: now) }
            link.tcp.receive(packet, at: now)
            if wasAccepting, link.tcp.state == .established { enqueue(link, at: listeners(), now) }
            update(link, at: now)
        } else if packet.kind == .syn, let listener = listeners().first {
            let link = Link(
                TCPConnection(
                    from: packet.destination, to: packet.source, number: packet.connection, isAccepting: true,
                    receiveBufferSize: listener.bufferSize(SocketOption.receiveBuffer), at: now))
            links.append(link)
            update(link, at: now)
        } else if packet.kind != .reset {
            send(packet.reply(.reset))
        }
    }

    private func enqueue(_ link: Link, at listeners: [Socket], _ now: Int) {
        // Listeners that share a port get a share of the connections.
        let equals = listeners.filter { $0.local == listeners[0].local }
        guard !equals.isEmpty else { return link.tcp.abort(at: now) }
        let listener = equals[link.tcp.header.destination.port % equals.count]
        guard listener.end?.send([0]) == 1 else { return link.tcp.abort(at: now) }
        listener.backlog?.append(link)
    }

    private func deliverDatagram(_ packet: Packet) {
        let isRefusal = packet.kind == .unreachable
        let socket = sockets(at: packet.destination).first {
            !$0.isStream && ($0.remote == packet.source || $0.remote == nil && !isRefusal)
        }
        guard let socket else { return isRefusal ? () : send(packet.reply(.unreachable)) }
        // A full buffer drops the datagram.
        if socket.end?.send(packet.payload.storage) ?? -1 >= 0 {
            socket.senders.append(isRefusal ? nil : packet.source)
        }
    }

    // MARK: Connections

    var nextDeadline: Int { links.reduce(.max) { min($0, $1.deadline) } }

    func fireTimers(at now: Int) {
        for link in links where link.deadline <= now {
            link.tcp.expire(at: now)
            update(link, at: now)
        }
        deliverLooped(at: now)
    }

    /// Moves bytes between a connection and its socket, and sends its packets.
    private func update(_ link: Link, at now: Int) {
        if link.nextPieceTime <= now || link.tcp.state == .closed { link.nextPieceTime = .max }
        if let socket = link.socket, let end = socket.end { exchangeBytes(link, socket, end, at: now) }
        link.tcp.transmit(at: now)
        for packet in link.tcp.packets { send(packet) }
        link.tcp.packets = []
        guard link.tcp.state == .closed else { return }
        // A closed connection has no timer, so the pieces that it holds back are due.
        guard link.nextPieceTime == .max else { return update(link, at: now) }
        links.removeAll { $0 === link }
        guard let socket = link.socket, link.tcp.inbound.isEmpty else { return }
        (socket.error, socket.wasReset, link.socket) = (link.tcp.error, link.tcp.error != nil, nil)
        if socket.filler > 0 { socket.remote = nil }
        // After a blocking `connect` has failed, the program may try again with the same socket.
        guard socket.filler > 0, !socket.isConnectionUnconfirmed else { return close(socket, at: now) }
        socket.end?.receive(count: socket.filler)
        (socket.filler, socket.link, socket.wasReset) = (0, nil, false)
    }

    private func exchangeBytes(_ link: Link, _ socket: Socket, _ end: Descriptor, at now: Int) {
        if socket.isConnecting, end.poll(0).has(PollEvent.hangUp) { link.tcp.abort(at: now) }
        if socket.filler > 0, link.tcp.state == .established {
            end.receive(count: socket.filler)
            socket.filler = 0
        }
        while link.tcp.room > 0 {
            let wanted = min(link.tcp.room, 1 << 16)
            let (count, bytes) = end.receive(count: wanted)
            link.tcp.write(bytes)
            // The pair reports a reset if the program has closed it with unread data, as TCP does.
            if count == Errno.reset || count == 0 && socket.resetsOnClose && end.poll(0).has(PollEvent.hangUp) {
                link.tcp.abort(at: now)
            }
            if count == 0 { link.tcp.close() }
            if count < 0 { break }
        }
        while !link.tcp.inbound.isEmpty {
            guard link.nextPieceTime == .max else { return }
            // The pieces are real, so that a program which waits for an edge of `epoll` gets one for each.
            let available = link.tcp.inbound.count
            let length = link.tcp.state == .closed ? available : faults.socketCount(of: available)
            if length < available { link.nextPieceTime = now + TransferFaultInjector.pieceDelay }
            let count = end.send(link.tcp.inbound, count: length)
            guard count != Errno.again else { return }
            guard count > 0 || socket.isReadShut else { return link.tcp.abort(at: now) }
            link.tcp.inbound.removeFirst(count > 0 ? count : link.tcp.inbound.count)
        }
        if link.tcp.hasPeerClosed, !link.hasDeliveredEnd {
            link.hasDeliveredEnd = true
            system(.shutdown, end, 1)
        }
    }
}
