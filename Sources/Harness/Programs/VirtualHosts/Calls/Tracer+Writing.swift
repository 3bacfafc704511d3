import MeshCore

/// The calls that write to a descriptor, which the tracer performs itself unless the file is outside the simulation.
extension Tracer {
    func write(_ thread: TracedThread) -> Outcome {
        guard let descriptor = thread.file else { return .pass }
        let transfer = Transfer(thread, isReading: false)
        return transfer.finish(write(transfer, to: descriptor, thread), thread)
    }

    func write(_ transfer: Transfer, to descriptor: Descriptor, _ thread: TracedThread) -> Outcome {
        guard let status = descriptor.status, status.kind == .socket || !transfer.isMessage else { return .pass }
        // A single byte, or a write to an `eventfd`, only wakes a thread.
        if status.kind != .other, transfer.count > 1 || streams.outputs[status.id] != nil { noteActivity() }
        if let (command, stream) = streams.outputs[status.id] {
            let bytes = transfer.gather(from: thread)
            digest.mix(Bytes(bytes))
            // What an adapter's libraries print before it has read an operation is no reply.
            let isEarly: Bool = command == 0 && stream == .output && streams.unreadInput != nil
            events.append(.output(command, isEarly ? .error : stream, bytes))
            if settings.isInteractive { isHalted = true }
            return .result(bytes.count)
        }
        switch status.kind {
        case .regular:
            identities.touch(status.id, at: clock.date)
            guard let disk, disk.holds(status), transfer.count > 0 else { return .pass }
            return write(transfer, to: descriptor, status, on: disk, thread)
        case .pipe:
            guard transfer.offset == nil else { return .pass }
            return writeStream(descriptor, transfer, thread) { bytes in
                descriptor.withoutBlocking { system(.write, descriptor, bytes, bytes.count) }
            }
        case .socket:
            if !thread.call.isRetry {
                thread.process.sendCount += 1
                thread.lastSend = thread.process.sendCount
            }
            guard let socket = files[status] as? Socket else { return writeUnixSocket(descriptor, transfer, thread) }
            guard socket.isStream else { return sendDatagram(socket, descriptor, transfer, thread) }
            // As when the kernel has that feature turned off.
            if transfer.flags.has(MessageFlag.fastOpen) { return .result(Errno.notSupported) }
            if transfer.flags.has(MessageFlag.urgent) { reportLeak("sends urgent data", by: thread) }
            // Linux cuts a send short only if it must not block.
            let mayBeShort =
                conditions.transferFaults.contains(.short)
                && (transfer.flags.has(MessageFlag.dontWait) || !descriptor.isBlocking)
            let part = mayBeShort ? transfer.prefix(network.faults.socketCount(of: transfer.count)) : transfer
            return writeStream(descriptor, part, thread) { bytes in
                if socket.isConnecting { return Errno.again }
                let result = socket.remote == nil ? Errno.brokenPipe : descriptor.send(bytes)
                return result >= 0 || result == Errno.again ? result : socket.takeError() ?? Errno.brokenPipe
            }
        case .device where status.deviceNumber >> 8 != Self.memoryDevices && transfer.offset == nil:
            return writeStream(descriptor, transfer, thread) { bytes in
                let result: Int = descriptor.withoutBlocking { system(.write, descriptor, bytes, bytes.count) }
                if result == Errno.again { reportLeak("fills a terminal, which drains in real time", by: thread) }
                return result
            }
        case .device, .directory, .link, .other: return .pass
        }
    }

    /// Writes until all is written, as a blocking call does, or until the descriptor is full.
    private func writeStream(
        _ descriptor: Descriptor, _ transfer: Transfer, _ thread: TracedThread, attempt: ([UInt8]) -> Int
    ) -> Outcome {
        repeat {
            let bytes = transfer.gather(from: thread, start: thread.call.progress, limit: Transfer.attemptLimit)
            let count = bytes.isEmpty && transfer.count > 0 ? Errno.fault : attempt(bytes)
            if count == Errno.again {
                return waitUntilReady(descriptor, for: PollEvent.writable, flags: transfer.flags, thread)
            }
            if count == Errno.brokenPipe, !transfer.flags.has(MessageFlag.noSignal) {
                system(.tkill, thread.id, Signal.pipe)
            }
            guard count >= 0 else { return .result(thread.call.progress > 0 ? thread.call.progress : count) }
            digest.mix(Bytes(bytes, in: 0..<count))
            thread.call.progress += count
        } while thread.call.progress < transfer.count
        return .result(thread.call.progress)
    }

    private func writeUnixSocket(_ descriptor: Descriptor, _ transfer: Transfer, _ thread: TracedThread) -> Outcome {
        let isUnix = { descriptor.option(SocketOption.domain).field(at: 0) == SocketKind.unix }
        guard transfer.name != 0 || transfer.control.count != 0 || !isUnix() else {
            return writeStream(descriptor, transfer, thread) { descriptor.send($0) }
        }
        // The kernel knows no virtual sockets; programs such as `ss` then read the tables under /proc/net.
        if descriptor.option(SocketOption.domain).field(at: 0) == SocketKind.netlink,
            descriptor.option(SocketOption.protocolNumber).field(at: 0) == SocketKind.diagnostics
        {
            return .result(Errno.notSupported)
        }
        if isForeignSocket(at: transfer.name, length: transfer.nameLength, thread) { return .result(Errno.refused) }
        // Paths, descriptors and credentials have their meaning only in the program.
        let result = descriptor.withoutBlocking { execute(thread) }
        guard result == Errno.again else { return .result(result) }
        return waitUntilReady(descriptor, for: PollEvent.writable, flags: transfer.flags, isPollable: false, thread)
    }

    private func write(
        _ transfer: Transfer, to descriptor: Descriptor, _ status: FileStatus, on disk: Disk, _ thread: TracedThread
    ) -> Outcome {
        let flags = descriptor.flags
        guard flags.has(OpenFlag.writeOnly | OpenFlag.readWrite) else { return .pass }
        var bytes = transfer.gather(from: thread, limit: network.faults.fileCount(of: transfer.count))
        guard !bytes.isEmpty else { return .result(Errno.fault) }
        let offset = flags.has(OpenFlag.append) ? status.size : transfer.offset ?? descriptor.offset
        guard offset >= 0 else { return .pass }
        if disk.hits(.full) { return .result(Errno.noSpace) }
        if disk.hits(.failedWrite) { return .result(Errno.io) }
        digest.mix(Bytes(bytes))
        if disk.hits(.flippedWrite) { bytes = disk.flippingBit(bytes) }
        let target = disk.hits(.misdirectedWrite) ? disk.randomOffset(in: status) : offset
        // The kernel appends even a misdirected write.
        guard let range = Range(offset: flags.has(OpenFlag.append) ? offset : target, count: bytes.count),
            range.upperBound != .max
        else { return .result(Errno.invalid) }
        var count = disk.log.write(descriptor, status, range) { descriptor.write(bytes, at: target) }
        if count < bytes.count, !flags.has(OpenFlag.append) || count < 0 {
            disk.log.reclaimSpace()
            count = disk.log.write(descriptor, descriptor.status ?? status, range) {
                descriptor.write(bytes, at: target)
            }
        }
        if count == Errno.noSpace { disk.note(.full) }
        guard count > 0 else { return .result(count) }
        if transfer.offset == nil { descriptor.offset = offset + count }
        if disk.hits(.tornWrite) { isHalted = true }
        if flags.has(OpenFlag.direct) { disk.log.startWriteBack(of: (status.id.inode, range)) }
        guard flags.has(OpenFlag.dataSync) || transfer.isSynchronous else { return .result(count) }
        return wait(for: disk.beginSync(of: [(status.id.inode, range)]), result: count)
    }
}
