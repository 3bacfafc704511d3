/// The calls that read from a descriptor.
extension Tracer {
    /// The major number of `/dev/null` and its kin, and the numbers of `/dev/random` and `/dev/urandom`.
    static let memoryDevices: Int = 1
    private static let randomDevices: [Int] = [0x108, 0x109]

    func read(_ thread: TracedThread) -> Outcome {
        guard let descriptor = thread.file, let status = descriptor.status else { return .pass }
        let transfer = Transfer(thread, isReading: true)
        guard status.kind == .socket || !transfer.isMessage && transfer.count > 0 else { return .pass }
        if status.id == streams.unreadInput { streams.unreadInput = nil }
        switch status.kind {
        case .regular: return readFile(descriptor, status, transfer, thread)
        case .directory, .link: return .pass
        case .socket: return transfer.finish(readSocket(descriptor, status, transfer, thread), thread)
        case .pipe where status.id == streams.requestedInput: return readRequestedInput(thread, transfer)
        case .device where Self.randomDevices.contains(status.deviceNumber):
            return .result(transfer.scatter(entropy.bytes(min(transfer.count, Transfer.attemptLimit)), to: thread))
        case .device where status.deviceNumber >> 8 != Self.memoryDevices:
            reportLeak("reads the device \(descriptor.path.target.bytes.text.filter { !$0.isNumber })", by: thread)
        case .pipe, .device, .other: break
        }
        return passWhenReadable(descriptor, transfer, thread)
    }

    private func passWhenReadable(_ descriptor: Descriptor, _ transfer: Transfer, _ thread: TracedThread) -> Outcome {
        guard !descriptor.flags.has(OpenFlag.nonblocking | OpenFlag.writeOnly) else { return .pass }
        guard descriptor.poll(PollEvent.readable) != 0 else {
            return waitUntilReady(descriptor, for: PollEvent.readable, flags: transfer.flags, thread)
        }
        guard thread.call.isRetry, thread.descriptor(thread[.descriptor])?.status?.id != descriptor.status?.id else {
            return .pass
        }
        // Another thread has closed the descriptor meanwhile, or replaced it.
        let buffer = Buffer(count: min(transfer.count, Transfer.attemptLimit))
        let result = system(.read, descriptor, buffer, buffer.count)
        transfer.describe(to: thread)
        return .result(result < 0 ? result : transfer.scatter(buffer.prefix(result), to: thread))
    }

    private func readFile(
        _ descriptor: Descriptor, _ status: FileStatus, _ transfer: Transfer, _ thread: TracedThread
    ) -> Outcome {
        func deliver(_ read: (_ offset: Int) -> [UInt8]) -> Outcome {
            let offset = transfer.offset ?? descriptor.offset
            let count = transfer.scatter(read(offset), to: thread)
            if transfer.offset == nil, count > 0 { descriptor.offset = offset + count }
            return .result(count)
        }
        if identities.isKernelFile(status) {
            // The kernel drops the name of a file under /proc/net whenever that is looked up again.
            let path = descriptor.name.bytes.text.replacing(" (deleted)", with: "")
            switch ProcFiles.content(of: path, tracer: self) {
            case .replaced(let text): return deliver { Array(text.utf8.dropFirst($0)) }
            case .varying: reportLeak("reads \(path.filter { !$0.isNumber })", by: thread)
            case .constant: break
            }
        }
        guard let disk, disk.holds(status) else { return .pass }
        if disk.hits(.failedRead) { return .result(Errno.io) }
        let count = min(transfer.count, status.size)
        if disk.hits(.flippedRead) { return deliver { disk.flippingBit(descriptor.read(at: $0, count: count)) } }
        guard disk.hits(.misdirectedRead) else { return .pass }
        return deliver {
            descriptor.read(at: disk.randomOffset(in: status), count: min(count, max(status.size - $0, 0)))
        }
    }

    private func readSocket(
        _ descriptor: Descriptor, _ status: FileStatus, _ transfer: Transfer, _ thread: TracedThread
    ) -> Outcome {
        let bytes: [UInt8]?
        switch files[status] {
        case let socket as Socket:
            guard !transfer.flags.has(MessageFlag.errorQueue) else { return .result(Errno.again) }
            guard socket.isStream else { return readDatagram(socket, descriptor, transfer, thread) }
            guard socket.remote != nil else {
                return .result(socket.takeError() ?? (socket.hasFailedToConnect ? 0 : Errno.notConnected))
            }
            return readStream(descriptor, socket, transfer, thread)
        case let timer as TimerFile:
            bytes = timer.expirations > 0 ? [UInt8](words: [timer.expirations]) : nil
            timer.expirations = 0
            timer.lower(through: descriptor)
        case let signals as SignalFile: bytes = takeSignal(from: signals, descriptor, thread)
        case _:
            if Transfer.isBatch(thread), descriptor.poll(PollEvent.readable) != 0 {
                return .result(execute(thread, with: [.count: 1]))
            }
            return transfer.flags.has(MessageFlag.waitAll) && descriptor.isStreamSocket
                ? readStream(descriptor, nil, transfer, thread) : passWhenReadable(descriptor, transfer, thread)
        }
        return bytes.map { .result(transfer.scatter($0, to: thread)) }
            ?? waitUntilReady(descriptor, for: PollEvent.readable, thread)
    }

    private func readStream(
        _ descriptor: Descriptor, _ socket: Socket?, _ transfer: Transfer, _ thread: TracedThread
    ) -> Outcome {
        transfer.describe(to: thread)
        let peek = transfer.flags & MessageFlag.peek
        while thread.call.progress < transfer.count {
            let count = min(transfer.count - thread.call.progress, Transfer.attemptLimit)
            let (result, bytes) = descriptor.receive(count: count, flags: peek)
            if result == Errno.again {
                return waitUntilReady(descriptor, for: PollEvent.readable, flags: transfer.flags, thread)
            }
            // The descriptor stays readable, so it cannot tell of the rest.
            if peek != 0, transfer.flags.has(MessageFlag.waitAll), (1..<max(count, 1)).contains(result),
                descriptor.poll(PollEvent.peerClosed) == 0,
                case .wait(let wait) = waitUntilReady(
                    descriptor, for: PollEvent.readable, flags: transfer.flags, isPollable: false, thread)
            {
                return .wait(wait)
            }
            guard result > 0 || thread.call.progress > 0 else {
                return .result(socket.map { $0.takeError() ?? 0 } ?? result)
            }
            guard transfer.scatter(bytes, to: thread, start: thread.call.progress) >= 0 else {
                return .result(Errno.fault)
            }
            thread.call.progress += bytes.count
            guard result > 0, transfer.flags.has(MessageFlag.waitAll), peek == 0 else { break }
        }
        return .result(thread.call.progress)
    }
}
