import MeshCore

/// The TCP and UDP of one host, between the sockets of its programs and the packets of the simulation.
final class Network {
    var faults: TransferFaultInjector
    private(set) var ports: PortTable
    /// Whether a socket of UDP has ever had an error, without which `epoll` needs no correction.
    private(set) var hasRefusedDatagrams: Bool = false
    private let address: Int
    private var links: [Link.Key: Link] = [:]
    private var deadlines: DeadlineQueue<Link> = DeadlineQueue()
    private var outgoing: [Packet] = []
    /// The packets from this host to itself, which arrive at once.
    private var looped: [Packet] = []
    private var linkCount: Int = 0
    private var connectionCount: Int = 0

    init(address: Int, seed: UInt64) {
        var random = RandomStream(seed: seed, purpose: 3)
        self.address = address
        faults = TransferFaultInjector(seed: seed)
        ports = PortTable(&random)
    }

    var allLinks: [Link] { links.values.sorted { $0.number < $1.number } }

    func takePackets() -> [Packet] {
        defer { outgoing = [] }
        return outgoing
    }

    /// Drops all connections without telling the peers, as a power failure does.
    func forgetConnections() {
        for link in links.values { link.socket?.link = nil }
        for socket in ports.allSockets { socket.backlog = nil }
        (links, deadlines) = ([:], DeadlineQueue())
        ports.removeAll()
    }

    /// Resets all connections to other hosts, which both ends notice.
    func resetConnections(at now: Int) {
        for link in allLinks where !isLocal(link.tcp.header.destination) {
            link.tcp.abort(at: now)
            update(link, at: now)
        }
    }

    private func isLocal(_ endpoint: Endpoint) -> Bool { endpoint.isLoopback || endpoint.address == address }

    // MARK: Calls of programs

    func bind(_ socket: Socket, to wanted: Endpoint, at now: Int) -> Int {
        guard socket.local == nil, wanted.isIPv6 || !socket.isOn(SocketOption.isOnlyIPv6) else { return Errno.invalid }
        guard wanted.address == 0 || isLocal(wanted) || socket.isOn(SocketOption.bindsFreely) else {
            return Errno.noAddress
        }
        let isTaken = { [ports, links] (port: Int) in
            let endpoint = Endpoint(address: wanted.address, port: port, isIPv6: wanted.isIPv6)
            return ports.isTaken(endpoint, for: socket, links.values, at: now)
        }
        guard let port = wanted.port == 0 ? ports.freePort(unless: isTaken) : isTaken(wanted.port) ? nil : wanted.port
        else { return Errno.addressInUse }
        ports.add(socket, at: Endpoint(address: wanted.address, port: port, isIPv6: wanted.isIPv6))
        return 0
    }

    func listen(_ socket: Socket, _ descriptor: Descriptor, backlog: Int, at now: Int) -> Int {
        guard socket.isStream else { return Errno.notSupported }
        guard socket.remote == nil, socket.end != nil else { return Errno.invalid }
        if socket.local == nil { _ = bind(socket, to: socket.anyAddress, at: now) }
        guard let local = socket.local,
            socket.backlog != nil || !ports.isTaken(local, for: socket, links.values, at: now)
        else { return Errno.addressInUse }
        if socket.backlog == nil { descriptor.makeUnwritable() }
        socket.backlog = socket.backlog ?? []
        socket.backlogSize = backlog < 0 ? Socket.backlogLimit : min(backlog, Socket.backlogLimit)
        return 0
    }

    /// Returns the endpoints of a socket's packets to a destination, and gives the socket a port if it has none.
    private func route(from socket: Socket, to wanted: Endpoint) -> (source: Endpoint, destination: Endpoint)? {
        // Connections to different peers can share a port, so one in `TIME_WAIT` is no obstacle.
        if socket.local == nil, let port = ports.freePort(unless: { _ in false }) {
            ports.add(socket, at: Endpoint(address: 0, port: port, isIPv6: socket.isIPv6))
        }
        var destination = wanted
        if destination.address == 0 { destination.address = HostAddress.loopback }
        guard var source = socket.local else { return nil }
        if source.address == 0, socket.use?.covers(destination) == true {
            (source.address, source.isIPv6) = (destination.isLoopback ? HostAddress.loopback : address, wanted.isIPv6)
        }
        let isReachable = isLocal(destination) || !source.isLoopback && HostAddress.isSimulated(destination.address)
        return isReachable && source.isIPv6 == destination.isIPv6 ? (source, destination) : nil
    }

    func connect(_ socket: Socket, _ descriptor: Descriptor, to endpoint: Endpoint, at now: Int) -> Int {
        guard socket.backlog == nil, socket.end != nil else { return Errno.invalid }
        guard let (source, destination) = route(from: socket, to: endpoint) else { return Errno.noNetwork }
        socket.filler = descriptor.makeUnwritable()
        connectionCount += 1
        attach(
            addLink(from: source, to: destination, number: connectionCount, for: socket, at: now), to: socket, at: now)
        return 0
    }

    private func addLink(from local: Endpoint, to remote: Endpoint, number: Int, for owner: Socket, at now: Int) -> Link
    {
        let tcp = TCPConnection(
            from: local, to: remote, number: number, isAccepting: owner.backlog != nil,
            receiveBufferSize: owner.bufferSize(SocketOption.receiveBuffer), at: now)
        linkCount += 1
        let link = Link(tcp, number: linkCount, for: owner)
        links[link.key] = link
        return link
    }

    /// - Parameter descriptor: The program's end of the listener.
    func accept(_ socket: Socket, from listener: Socket, _ descriptor: Descriptor, at now: Int) {
        guard let link = listener.backlog?.removeFirst() else { return }
        if listener.announcedCount > listener.backlog?.count ?? 0 {
            descriptor.receive(count: 1)
            listener.announcedCount -= 1
        }
        socket.options = listener.options
        attach(link, to: socket, at: now)
    }

    private func attach(_ link: Link, to socket: Socket, at now: Int) {
        (link.socket, socket.link) = (socket, link)
        (socket.local, socket.remote) = (link.tcp.header.source, link.tcp.header.destination)
        socket.applyOptions()
        service(socket, at: now)
    }

    func applyOptions(of socket: Socket) {
        socket.applyOptions()
        if let link = socket.link { schedule(link) }
    }

    func connectDatagrams(_ socket: Socket, to endpoint: Endpoint?) -> Int {
        socket.remote = nil
        socket.local = socket.boundAddress.take() ?? socket.local
        guard let endpoint else { return 0 }
        guard let (source, destination) = route(from: socket, to: endpoint) else { return Errno.noNetwork }
        (socket.boundAddress, socket.local, socket.remote) = (socket.local, source, destination)
        return 0
    }

    /// Returns whether there is a route.
    func send(_ payload: Bytes, from socket: Socket, _ header: Socket.DatagramHeader, at now: Int) -> Bool {
        guard let (usual, destination) = route(from: socket, to: header.destination) else { return false }
        var source = usual
        if header.source.address == address || header.source.isLoopback && isLocal(destination) {
            source.address = header.source.address
        }
        var packet = Packet(kind: .datagram, source: source, destination: destination, payload: payload)
        packet.hopLimit = UInt8(truncatingIfNeeded: header.hopLimit)
        packet.service = UInt8(truncatingIfNeeded: header.service)
        send(packet)
        deliverLooped(at: now)
        return true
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

    func stopListening(_ socket: Socket, at now: Int) {
        close(socket, at: now)
        deliverLooped(at: now)
    }

    private func close(_ socket: Socket, at now: Int) {
        for link in socket.backlog.take() ?? [] {
            link.tcp.abort(at: now)
            update(link, at: now)
        }
        (socket.end, socket.link) = (nil, nil)
        ports.remove(socket)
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

    private func deliver(_ packet: Packet, at now: Int) {
        guard packet.kind != .datagram, packet.kind != .unreachable else { return deliverDatagram(packet) }
        if let link = links[Link.Key(local: packet.destination, remote: packet.source, connection: packet.connection)] {
            let wasAccepting = link.tcp.state == .accepting
            // Linux ignores the end of a handshake too while the backlog is full, and so repeats its answer.
            if wasAccepting, packet.kind != .reset, listener(for: packet)?.isBacklogFull == true { return }
            if faults.breaksConnection(of: packet) { link.tcp.abort(at: now) }
            link.tcp.receive(packet, at: now)
            if wasAccepting, link.tcp.state == .established { enqueue(link, at: listener(for: packet), now) }
            update(link, at: now)
        } else if packet.kind == .syn, let listener = listener(for: packet) {
            guard !listener.isBacklogFull else { return }
            let link = addLink(
                from: packet.destination, to: packet.source, number: packet.connection, for: listener, at: now)
            update(link, at: now)
        } else if packet.kind != .reset {
            send(packet.reply(.reset))
        }
    }

    /// Listeners that share a port get a share of the connections.
    private func listener(for packet: Packet) -> Socket? {
        let listeners = ports.sockets(at: packet.destination).filter { $0.backlog != nil }
        let equals = listeners.filter { $0.local == listeners[0].local }
        return equals.isEmpty ? nil : equals[packet.source.port % equals.count]
    }

    private func enqueue(_ link: Link, at listener: Socket?, _ now: Int) {
        guard let listener, let result = listener.end?.send([0]), result == 1 || result == Errno.again else {
            return link.tcp.abort(at: now)
        }
        if result == 1 { listener.announcedCount += 1 }
        listener.backlog?.append(link)
    }

    private func deliverDatagram(_ packet: Packet) {
        let isRefusal = packet.kind == .unreachable
        let sockets = ports.sockets(at: packet.destination).filter { !$0.isStream }
        let connected = sockets.first { $0.remote == packet.source }
        if isRefusal, connected != nil { hasRefusedDatagrams = true }
        guard !isRefusal else { return connected?.noteRefusal() ?? () }
        let open = sockets.filter { $0.remote == nil }
        let sharing = open.filter { $0.local == open[0].local && $0.isOn(SocketOption.reusePort) }
        guard let socket = connected ?? (sharing.isEmpty ? open.first : sharing[packet.source.port % sharing.count])
        else {
            return send(packet.reply(.unreachable))
        }
        let header = Socket.DatagramHeader(
            source: packet.source, destination: packet.destination, hopLimit: Int(packet.hopLimit),
            service: Int(packet.service))
        socket.deliver(packet.payload.storage, header)
    }

    // MARK: Connections

    var nextDeadline: Int { deadlines.next() }

    /// Returns whether any was due.
    func fireTimers(at now: Int) -> Bool {
        guard nextDeadline <= now else { return false }
        while let link = deadlines.takeDue(at: now) {
            link.tcp.expire(at: now)
            update(link, at: now)
        }
        deliverLooped(at: now)
        return true
    }

    private func schedule(_ link: Link) { deadlines.set(link.deadline == .max ? nil : .time(link.deadline), of: link) }

    /// Moves bytes between a connection and its socket, and sends its packets.
    private func update(_ link: Link, at now: Int) {
        if link.nextPieceTime <= now || link.tcp.state == .closed { link.nextPieceTime = .max }
        if let socket = link.socket, let end = socket.end { exchangeBytes(link, socket, end, at: now) }
        link.tcp.transmit(at: now)
        for packet in link.tcp.packets { send(packet) }
        link.tcp.packets = []
        if link.tcp.isClosing, link.heldUntil == .max { link.heldUntil = now + PortTable.lingeringTime }
        guard link.tcp.state == .closed else { return schedule(link) }
        // A closed connection has no timer, so the pieces that it holds back are due.
        guard link.nextPieceTime == .max else { return update(link, at: now) }
        deadlines.set(nil, of: link)
        if links.removeValue(forKey: link.key) != nil, link.tcp.mustLinger { ports.linger(link, at: now) }
        guard let socket = link.socket, link.tcp.inbound.isEmpty else { return }
        (socket.error, socket.wasReset, link.socket) = (link.tcp.error, link.tcp.error != nil, nil)
        if socket.filler > 0 { socket.remote = nil } else if socket.wasReset { socket.leaveError() }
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
        while link.tcp.room > 0, socket.mayHaveOutput {
            let wanted = min(link.tcp.room, 1 << 16)
            let (count, bytes) = end.receive(count: wanted)
            link.tcp.write(bytes)
            // The pair reports a reset if the program has closed it with unread data, as TCP does.
            if count == Errno.reset || count == 0 && socket.resetsOnClose && end.poll(0).has(PollEvent.hangUp) {
                link.tcp.abort(at: now)
            }
            if count == 0 { link.tcp.close() }
            socket.mayHaveOutput = count == wanted || count > 0 && socket.hasEndedOutput
        }
        while !link.tcp.inbound.isEmpty {
            guard link.nextPieceTime == .max else { return }
            // The pieces are real, so that a program which waits for an edge of `epoll` gets one for each.
            let available = link.tcp.inbound.count
            let length = link.tcp.state == .closed ? available : faults.socketCount(of: available)
            if length < available { link.nextPieceTime = now + TransferFaultInjector.pieceDelay }
            let count = end.send(link.tcp.inbound, count: length)
            guard count != Errno.again else { return socket.watchReads() }
            guard count > 0 || socket.isReadShut else { return link.tcp.abort(at: now) }
            link.tcp.inbound.removeFirst(count > 0 ? count : link.tcp.inbound.count)
        }
        if link.tcp.hasPeerClosed, !link.hasDeliveredEnd {
            link.hasDeliveredEnd = true
            system(.shutdown, end, Shutdown.writing)
        }
    }
}

extension Descriptor {
    /// Returns the bytes that it has sent; a Unix socket is writable while at most a quarter of its buffer is in use.
    @discardableResult
    fileprivate func makeUnwritable() -> Int {
        send([UInt8](zeros: option(SocketOption.sendBuffer).field(at: 0) / 4 + 1))
    }
}
