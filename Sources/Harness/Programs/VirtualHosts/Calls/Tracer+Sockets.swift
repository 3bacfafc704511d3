/// The calls that set up sockets. Those of IPv4 are emulated, Unix sockets are real, and there is no IPv6.
extension Tracer {
    func emulateSocketCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .socket: return openSocket(thread)
        case .bind, .listen, .connect, .accept, .accept4, .shutdown, .getsockname, .getpeername, .getsockopt,
            .setsockopt:
            guard let descriptor = thread.descriptor(thread[0]), let status = descriptor.status else { return .pass }
            guard let socket = files[status] as? Socket else { return useUnixSocket(call, descriptor, thread) }
            // A socket that was closed just now must not count as open.
            if call == .bind || call == .connect { serviceFiles() }
            return use(socket, call, descriptor, thread)
        case _: return nil
        }
    }

    private func openSocket(_ thread: TracedThread) -> Outcome {
        guard thread[0].int32 != SocketKind.internet6 else { return .result(Errno.noFamily) }
        guard thread[0].int32 == SocketKind.internet else { return .pass }
        let (type, number) = (thread[1] & 15, thread[2].int32)
        guard
            type == SocketKind.stream && [0, 6].contains(number)
                || type == SocketKind.datagram && [0, 17].contains(number)
        else { return .result(Errno.noProtocol) }
        return .result(open(Socket(isStream: type == SocketKind.stream), in: thread, flags: thread[1]))
    }

    private func useUnixSocket(_ call: SystemCall, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        if call == .connect {
            let result = descriptor.withoutBlocking { execute(thread) }
            if result == Errno.again, descriptor.isBlocking { return .wait(.anything(since: progress)) }
            let peer = descriptor.option(SocketOption.peerCredentials)
            if result == 0, peer.field(at: 0, size: 4) == 0, peer.field(at: 4, size: 4).int32 != -1 {
                reportLeak(
                    "connects to \(thread.readPath(thread[1] + 2).bytes.text), outside the simulation", by: thread)
            }
            return .result(result)
        }
        guard call == .accept || call == .accept4, descriptor.option(SocketOption.isListening).field(at: 0) != 0,
            descriptor.poll(PollEvent.readable) == 0
        else { return .pass }
        return waitUntilReady(descriptor, for: PollEvent.readable, thread)
    }

    private func use(_ socket: Socket, _ call: SystemCall, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome
    {
        switch call {
        case .bind:
            guard let endpoint = Endpoint(socketAddress: thread.read(thread[1], 8)) else {
                return .result(Errno.noFamily)
            }
            return .result(network.bind(socket, to: endpoint))
        case .listen: return .result(network.listen(socket))
        case .connect: return connect(socket, descriptor, thread)
        case .accept, .accept4:
            guard let backlog = socket.backlog else { return .result(Errno.invalid) }
            guard !backlog.isEmpty else { return waitUntilReady(descriptor, for: PollEvent.readable, thread) }
            let accepted = Socket(isStream: true)
            let number = open(accepted, in: thread, flags: call == .accept ? 0 : thread[3])
            guard number >= 0 else { return .result(number) }
            descriptor.receive(count: 1)
            network.accept(accepted, from: socket, at: now)
            thread.write(address: accepted.remote, at: thread[1], length: thread[2])
            return .result(number)
        case .shutdown:
            let (reading, writing) = (thread[1].int32 != 1, thread[1].int32 != 0)
            if reading { socket.isReadShut = true }
            // Shutting a listener down ends the calls that wait in `accept`.
            if socket.backlog != nil, reading { network.close(socket, at: now) }
            if socket.isStream ? socket.remote != nil : reading && !writing { return .pass }
            if !socket.isStream, reading { system(.shutdown, descriptor, 0) }
            return .result(socket.remote == nil && socket.end != nil ? Errno.notConnected : 0)
        case .getsockname:
            thread.write(address: socket.local ?? Endpoint(address: 0, port: 0), at: thread[1], length: thread[2])
            return .result(0)
        case .getpeername:
            guard socket.remote != nil, !socket.isConnecting, !socket.wasReset else {
                return .result(Errno.notConnected)
            }
            thread.write(address: socket.remote, at: thread[1], length: thread[2])
            return .result(0)
        case _: return useOption(of: socket, sets: call == .setsockopt, descriptor, thread)
        }
    }

    private func connect(_ socket: Socket, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        if !thread.call.isRetry {
            let endpoint = Endpoint(socketAddress: thread.read(thread[1], 8))
            guard socket.isStream else { return .result(network.connectDatagrams(socket, to: endpoint)) }
            guard let endpoint else { return .result(Errno.noFamily) }
            if socket.isConnecting { return .result(Errno.already) }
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

    private func useOption(of socket: Socket, sets: Bool, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        let option = thread[1].int32 << 16 | thread[2] & 0xffff
        guard option != SocketOption.receiveTimeout, option != SocketOption.sendTimeout else { return .pass }
        guard !sets else {
            socket.options[option] = thread.read(thread[3], min(thread[4].int32, 256))
            socket.applyOptions()
            if option == SocketOption.sendBuffer { socket.shrinkBuffer(option, of: descriptor) }
            if socket.number(of: SocketOption.receiveMinimum) > 1 { reportLeak("sets SO_RCVLOWAT", by: thread) }
            return .result(0)
        }
        // The pair has an error of its own after a failed connection.
        if option == SocketOption.error { _ = descriptor.option(option) }
        let value = Array(socket.value(of: option).prefix(thread.readWord(thread[4], size: 4)))
        thread.write([UInt8](value.count, size: 4), at: thread[4])
        return .result(thread.write(value, at: thread[3]))
    }
}

extension Endpoint {
    /// Reads a `sockaddr_in`; `nil` for another family.
    init?(socketAddress bytes: [UInt8]) {
        guard bytes.count >= 8, bytes.field(at: 0, size: 2) == SocketKind.internet else { return nil }
        let reversed = Array(bytes.prefix(8).reversed())
        self.init(address: reversed.field(at: 0, size: 4), port: reversed.field(at: 4, size: 2))
    }

    var socketAddress: [UInt8] {
        [UInt8](SocketKind.internet, size: 2) + [UInt8](port << 32 | address, size: 6).reversed() + [UInt8](zeros: 8)
    }
}

extension TracedThread {
    /// Writes a socket address, as far as its buffer reaches, and its length.
    func write(address endpoint: Endpoint?, at address: Int, length: Int) {
        guard address != 0 else { return }
        let bytes = endpoint?.socketAddress ?? []
        write(Array(bytes.prefix(readWord(length, size: 4))), at: address)
        write([UInt8](bytes.count, size: 4), at: length)
    }
}
