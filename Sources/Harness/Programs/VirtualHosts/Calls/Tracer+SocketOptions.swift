/// `setsockopt` and `getsockopt` of virtual sockets, and the commands of `ioctl` that a Unix socket answers wrongly.
extension Tracer {
    /// Longer than any option that is simulated.
    private static let optionLimit: Int = 256

    func useOption(of socket: Socket, _ descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        let (option, level, sets) = (thread.socketOption, thread[.level].int32, thread.call.number == .setsockopt)
        guard option != SocketOption.receiveTimeout, option != SocketOption.sendTimeout else {
            if sets { socket.options[option] = [] }
            return .pass
        }
        let foreignLevel: Int = socket.isStream ? SocketKind.udp : SocketKind.tcp
        guard level != foreignLevel, socket.isIPv6 || level != SocketOption.ipv6Level else {
            return .result(sets ? Errno.noOption : Errno.notSupported)
        }
        if !SocketOption.isKnown(option) {
            reportLeak("\(sets ? "sets" : "reads") the socket option \(SocketOption.name(of: option))", by: thread)
        }
        guard !sets else { return .result(set(option, of: socket, descriptor, thread)) }
        if option == SocketOption.information { serviceFiles() }
        // The pair has an error of its own after a failed connection.
        if option == SocketOption.error { _ = descriptor.option(option) }
        let refusal: Int? = option == SocketOption.error && !socket.isStream ? socket.takeRefusal(descriptor) : nil
        let whole: [UInt8] = refusal.map { [UInt8](-$0, size: 4) } ?? socket.value(of: option)
        let value = Array(whole.prefix(thread.readWord(thread[.addressLength], size: 4)))
        thread.write([UInt8](value.count, size: 4), at: thread[.addressLength])
        return .result(thread.write(value, at: thread[.buffer]))
    }

    private func set(_ option: Int, of socket: Socket, _ descriptor: Descriptor, _ thread: TracedThread) -> Int {
        guard !SocketOption.readOnly.contains(option) else { return Errno.noOption }
        guard option != SocketOption.isOnlyIPv6 || socket.local == nil else { return Errno.invalid }
        let value: [UInt8] = thread.read(thread[.buffer], min(thread[.count].int32, Self.optionLimit))
        guard value.count >= 4 || thread[.level].int32 != SocketOption.type >> 16 else { return Errno.invalid }
        let number: Int = value.field(at: 0, size: 4).int32
        guard SocketOption.ranges[option]?.contains(number) != false, option != SocketOption.timeToLive || number != 0
        else { return Errno.invalid }
        socket.set(option, to: value)
        if option == SocketOption.sendBuffer { socket.shrinkBuffer(option, of: descriptor) }
        if socket.number(of: SocketOption.receiveMinimum) > 1 { reportLeak("sets SO_RCVLOWAT", by: thread) }
        if option == SocketOption.linger, socket.isOn(option), !socket.resetsOnClose {
            reportLeak("asks close to wait with SO_LINGER", by: thread)
        }
        network.applyOptions(of: socket)
        return 0
    }

    func control(_ thread: TracedThread) -> Outcome {
        guard let socket = virtualFile(thread)?.file as? Socket else { return .pass }
        guard thread[.operation].int32 == SocketControl.countUnsent else { return askAboutInterface(thread) }
        serviceFiles()
        let waiting: Int =
            socket.end.map { end in Int.reading { system(.ioctl, end, SocketControl.countUnread, $0) }.word } ?? 0
        let count: Int = socket.link.map { $0.tcp.unacknowledgedCount + waiting - socket.filler } ?? 0
        return .result(thread.write([UInt8](count, size: 4), at: thread[.buffer]))
    }

    /// A real socket of the tracer answers for the virtual one.
    private func askAboutInterface(_ thread: TracedThread) -> Outcome {
        guard let socket = Descriptor(system(.socket, SocketKind.internet, SocketKind.datagram | OpenFlag.closeOnExec))
        else { return .pass }
        let request: Buffer = Buffer(thread.read(thread[.buffer], InterfaceRequest.byteCount))
        guard request.count == InterfaceRequest.byteCount else { return .result(Errno.fault) }
        let result: Int = system(.ioctl, socket, thread[.operation], request)
        return .result(result < 0 ? result : thread.write(request.prefix(request.count), at: thread[.buffer]))
    }
}
