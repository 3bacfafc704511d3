/// The calls that set up sockets. Those of IPv4 and IPv6 are emulated, and all others are real.
extension Tracer {
    func emulateSocketCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .socket: return openSocket(thread)
        case .ioctl: return control(thread)
        case .bind, .listen, .connect, .accept, .accept4, .shutdown, .getsockname, .getpeername, .getsockopt,
            .setsockopt:
            guard let descriptor = thread.file, let status = descriptor.status else { return .pass }
            guard let socket = files[status] as? Socket else { return useUnixSocket(call, descriptor, thread) }
            // A socket that was closed just now must not count as open.
            if call == .bind || call == .connect { serviceFiles() }
            return use(socket, call, descriptor, thread)
        case _: return nil
        }
    }

    private func openSocket(_ thread: TracedThread) -> Outcome {
        let (family, type, number) = (
            thread[.family].int32, thread[.kind] & SocketKind.type, thread[.protocolNumber].int32
        )
        guard family == SocketKind.internet || family == SocketKind.internet6 else { return .pass }
        let isStream = type == SocketKind.stream
        guard isStream || type == SocketKind.datagram, [0, isStream ? SocketKind.tcp : SocketKind.udp].contains(number)
        else { return .result(Errno.noProtocol) }
        let socket = Socket(isStream: isStream, isIPv6: family == SocketKind.internet6)
        return .result(open(socket, in: thread, flags: thread[.kind]))
    }

    private func useUnixSocket(_ call: SystemCall, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        if call == .bind, let path = socketPath(at: thread[.address], length: thread[.addressLength], thread) {
            let result: Int = execute(thread)
            if result == 0, let status = FileStatus(path: path) { boundSockets.insert(status.id) }
            return .result(result)
        }
        if call == .connect {
            if isForeignSocket(at: thread[.address], length: thread[.addressLength], thread) {
                return .result(Errno.refused)
            }
            let result = descriptor.withoutBlocking { execute(thread) }
            if result == Errno.again {
                return waitUntilReady(descriptor, for: PollEvent.writable, isPollable: false, thread)
            }
            return .result(result)
        }
        if call == .setsockopt, SocketOption.name(of: thread.socketOption).hasPrefix("SO_TIMESTAMP") {
            reportLeak("asks a Unix socket for timestamps, which are real ones", by: thread)
        }
        guard call == .accept || call == .accept4, descriptor.option(SocketOption.isListening).field(at: 0) != 0,
            descriptor.poll(PollEvent.readable) == 0
        else { return .pass }
        return waitUntilReady(descriptor, for: PollEvent.readable, thread)
    }

    /// The file that a `sockaddr` names; the abstract names belong to the host's own network.
    private func socketPath(at address: Int, length: Int, _ thread: TracedThread) -> Path? {
        let (bytes, familySize): ([UInt8], Int) = (thread.read(address, min(length.int32, 128)), 2)
        let path: Path = Path(Array(bytes.dropFirst(familySize).prefix { $0 != 0 }))
        guard bytes.field(at: 0, size: familySize) == SocketKind.unix, !path.bytes.isEmpty else { return nil }
        return thread.resolve(path, in: OpenFlag.workingDirectory)
    }

    /// Whether a `sockaddr` names a socket that no program of the host has made, and which therefore must not answer.
    func isForeignSocket(at address: Int, length: Int, _ thread: TracedThread) -> Bool {
        let status: FileStatus? = socketPath(at: address, length: length, thread).flatMap { FileStatus(path: $0) }
        return status.map { $0.kind == .socket && !boundSockets.contains($0.id) } ?? false
    }

    private func use(_ socket: Socket, _ call: SystemCall, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome
    {
        if [.bind, .listen, .connect].contains(call), socket.end == nil, socket.remote == nil,
            !socket.hasFailedToConnect || call == .bind
        {
            reportLeak("uses a socket again after a failed connection or a shutdown", by: thread)
            return .result(Errno.invalid)
        }
        switch call {
        case .bind:
            return .result(thread.endpoint(for: socket).map { network.bind(socket, to: $0, at: now) } ?? Errno.noFamily)
        case .listen: return .result(network.listen(socket, descriptor, backlog: thread[.backlog].int32, at: now))
        case .connect: return connect(socket, descriptor, thread)
        case .accept, .accept4:
            guard let backlog = socket.backlog else {
                return .result(socket.isStream ? Errno.invalid : Errno.notSupported)
            }
            guard !backlog.isEmpty else { return waitUntilReady(descriptor, for: PollEvent.readable, thread) }
            let accepted = Socket(isStream: true, isIPv6: socket.isIPv6)
            let number = open(accepted, in: thread, flags: thread[.flags])
            guard number >= 0 else { return .result(number) }
            for option in [SocketOption.receiveTimeout, SocketOption.sendTimeout] where socket.options[option] != nil {
                thread.descriptor(number)?.setOption(option, descriptor.option(option))
            }
            network.accept(accepted, from: socket, descriptor, at: now)
            thread.write(accepted.remote, of: socket)
            return .result(number)
        case .shutdown: return shutDown(socket, descriptor, side: thread[.operation].int32)
        case .getsockname:
            thread.write(socket.local ?? socket.anyAddress, of: socket)
            return .result(0)
        case .getpeername:
            guard socket.remote != nil, !socket.isConnecting, !socket.isStream || socket.link != nil else {
                return .result(Errno.notConnected)
            }
            thread.write(socket.remote, of: socket)
            return .result(0)
        case _: return useOption(of: socket, descriptor, thread)
        }
    }

    private func shutDown(_ socket: Socket, _ descriptor: Descriptor, side: Int) -> Outcome {
        guard (Shutdown.reading...Shutdown.both).contains(side) else { return .result(Errno.invalid) }
        let (reading, writing) = (side != Shutdown.writing, side != Shutdown.reading)
        if socket.backlog != nil {
            // This ends the calls that wait in `accept`.
            if reading { network.stopListening(socket, at: now) }
            return .result(0)
        }
        if socket.isStream, socket.remote == nil || socket.wasReset { return .result(Errno.notConnected) }
        if reading { socket.isReadShut = true }
        if !socket.isConnecting { socket.isConnectionUnconfirmed = false }
        if socket.isStream { return .pass }
        if reading { system(.shutdown, descriptor, Shutdown.reading) }
        if writing { socket.isWriteShut = true }
        return .result(socket.remote == nil ? Errno.notConnected : 0)
    }

    private func connect(_ socket: Socket, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        if !thread.call.isRetry {
            let endpoint = thread.endpoint(for: socket)
            guard socket.isStream else { return .result(network.connectDatagrams(socket, to: endpoint)) }
            guard let endpoint else { return .result(Errno.noFamily) }
            if socket.isConnecting { return .result(Errno.already) }
            if socket.backlog != nil { return .result(Errno.connected) }
            if socket.hasFailedToConnect {
                socket.isConnectionUnconfirmed = false
                return .result(socket.takeError() ?? Errno.aborted)
            }
            if let error = socket.takeError() { return .result(error) }
            if socket.remote != nil {
                // A connection that was made in the background is confirmed once.
                defer { socket.isConnectionUnconfirmed = false }
                return .result(socket.isConnectionUnconfirmed ? 0 : Errno.connected)
            }
            socket.isConnectionUnconfirmed = !descriptor.isBlocking
            let result = network.connect(socket, descriptor, to: endpoint, at: now)
            guard result == 0 else { return .result(result) }
            guard descriptor.isBlocking else { return .result(Errno.inProgress) }
        }
        guard socket.isConnecting else {
            return .result(socket.remote == nil ? socket.takeError() ?? Errno.refused : 0)
        }
        let outcome = waitUntilReady(descriptor, for: PollEvent.writable, thread)
        if case .result = outcome { return .result(Errno.inProgress) }
        return outcome
    }

}

extension TracedThread {
    /// The address that the present call names; `nil` if it is of another family than a socket's, or too short.
    fileprivate func endpoint(for socket: Socket) -> Endpoint? {
        let bytes = read(self[.address], min(self[.addressLength].int32, Endpoint.longestAddress))
        let isIPv6 = bytes.field(at: 0, size: 2) == SocketKind.internet6
        let mayMix = !socket.isStream && !isIPv6 && call.number == .connect
        return isIPv6 == socket.isIPv6 || mayMix ? Endpoint(socketAddress: bytes) : nil
    }

    /// Returns an address from the present call.
    fileprivate func write(_ endpoint: Endpoint?, of socket: Socket) {
        let bytes = endpoint?.socketAddress(inIPv6: socket.isIPv6) ?? []
        write(socketAddress: bytes, at: self[.address], length: self[.addressLength])
    }

    /// Writes a socket address, as far as its buffer reaches, and its length.
    func write(socketAddress bytes: [UInt8], at address: Int, length: Int) {
        guard address != 0 else { return }
        write(Array(bytes.prefix(readWord(length, size: 4))), at: address)
        write([UInt8](bytes.count, size: 4), at: length)
    }
}
