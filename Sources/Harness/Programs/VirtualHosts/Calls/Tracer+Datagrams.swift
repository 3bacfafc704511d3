import MeshCore

/// Sending and receiving with UDP.
extension Tracer {
    /// The longest payloads in IPv4 and in IPv6.
    private static let payloadLimits: (ipv4: Int, ipv6: Int) = (65_507, 65_527)
    /// The most datagrams that Linux makes of one send.
    private static let segmentLimit: Int = 128

    func sendDatagram(_ socket: Socket, _ descriptor: Descriptor, _ transfer: Transfer, _ thread: TracedThread)
        -> Outcome
    {
        guard transfer.name != 0 || socket.remote != nil else {
            // Linux gives the socket a port before it looks at the call.
            _ = network.bind(socket, to: socket.anyAddress, at: now)
            return .result(Errno.destinationRequired)
        }
        let named: [UInt8] = thread.read(transfer.name, min(transfer.nameLength.int32, Endpoint.longestAddress))
        guard let destination = transfer.name == 0 ? socket.remote : Endpoint(socketAddress: named),
            socket.isIPv6 || !destination.isIPv6
        else { return .result(Errno.noFamily) }
        guard transfer.count <= (destination.isIPv6 ? Self.payloadLimits.ipv6 : Self.payloadLimits.ipv4) else {
            return .result(Errno.messageSize)
        }
        if let refusal = socket.takeRefusal(descriptor) { return .result(refusal) }
        guard !socket.isWriteShut else { return .result(Errno.brokenPipe) }
        if transfer.flags.has(MessageFlag.more) { reportLeak("sends a datagram in parts", by: thread) }
        var header: Socket.DatagramHeader = socket.header(to: destination)
        var size: Int = socket.number(of: SocketOption.datagramSize)
        let control: [UInt8] = thread.read(transfer.control.address, min(transfer.control.count, Page.size))
        guard let messages = ControlMessage.all(in: control) else { return .result(Errno.invalid) }
        for message in messages {
            let number: Int = message.data.field(at: 0, size: 4).int32
            switch message.kind {
            case SocketOption.datagramSize: size = number & 0xffff
            case SocketOption.hopLimit, SocketOption.trafficClass:
                guard message.data.count == 4, (-1...255).contains(number) else { return .result(Errno.invalid) }
                guard number >= 0 else { continue }
                if message.kind == SocketOption.hopLimit { header.hopLimit = number } else { header.service = number }
            case SocketOption.timeToLive: header.hopLimit = number & 0xff
            case SocketOption.service: header.service = number & 0xff
            case SocketOption.packetInformation:
                header.source = Endpoint(Array(message.data.dropFirst(4).prefix(4)), port: 0)
            case SocketOption.packetInformation6: header.source = Endpoint(Array(message.data.prefix(16)), port: 0)
            case let kind: reportLeak("sends the control message \(SocketOption.name(of: kind))", by: thread)
            }
        }
        let payload: Bytes = Bytes(transfer.gather(from: thread))
        guard payload.count == transfer.count else { return .result(Errno.fault) }
        if size <= 0 { size = max(payload.count, 1) }
        guard payload.count <= size * Self.segmentLimit else { return .result(Errno.invalid) }
        digest.mix(payload)
        serviceFiles()
        for start in stride(from: 0, to: max(payload.count, 1), by: size) {
            let part: Bytes = Bytes(Array(payload.slice.dropFirst(start).prefix(size)))
            guard network.send(part, from: socket, header, at: now) else { return .result(Errno.noNetwork) }
        }
        return .result(payload.count)
    }

    func readDatagram(_ socket: Socket, _ descriptor: Descriptor, _ transfer: Transfer, _ thread: TracedThread)
        -> Outcome
    {
        if let refusal = socket.takeRefusal(descriptor) { return .result(refusal) }
        guard let header = socket.arrivals.first else {
            if socket.isReadShut, descriptor.isBlocking, !transfer.flags.has(MessageFlag.dontWait) { return .result(0) }
            return waitUntilReady(descriptor, for: PollEvent.readable, flags: transfer.flags, thread)
        }
        let peek: Int = transfer.flags & MessageFlag.peek
        let bytes: [UInt8] = descriptor.receive(count: 1 << 16, flags: peek).bytes
        if peek == 0 { socket.didRead(count: bytes.count) }
        transfer.describe(
            sender: header.source.socketAddress(inIPv6: socket.isIPv6), control: controlMessages(header, for: socket),
            isTruncated: bytes.count > transfer.count, to: thread)
        let count: Int = transfer.scatter(bytes, to: thread)
        return .result(transfer.flags.has(MessageFlag.truncated) ? bytes.count : count)
    }

    /// What the options of a socket ask to be told about each datagram.
    private func controlMessages(_ header: Socket.DatagramHeader, for socket: Socket) -> [ControlMessage] {
        let target: Endpoint = header.destination
        let interface: [UInt8] = [UInt8](target.isLoopback ? NetworkInterface.loopbackIndex : self.interface, size: 4)
        var messages: [ControlMessage] = []
        func add(_ kind: Int, if option: Int, _ data: @autoclosure () -> [UInt8]) {
            if socket.number(of: option) != 0 { messages.append(ControlMessage(kind: kind, data: data())) }
        }
        add(
            SocketOption.packetInformation6, if: SocketOption.receivesPacketInformation6,
            target.addressBytes(inIPv6: true) + interface)
        if target.isIPv6 {
            add(SocketOption.hopLimit, if: SocketOption.receivesHopLimit, [UInt8](header.hopLimit, size: 4))
            add(SocketOption.trafficClass, if: SocketOption.receivesTrafficClass, [UInt8](header.service, size: 4))
        } else {
            let address: [UInt8] = target.addressBytes(inIPv6: false)
            add(SocketOption.packetInformation, if: SocketOption.packetInformation, interface + address + address)
            add(SocketOption.timeToLive, if: SocketOption.receivesTimeToLive, [UInt8](header.hopLimit, size: 4))
            add(SocketOption.service, if: SocketOption.receivesService, [UInt8](header.service, size: 1))
        }
        return messages
    }
}
