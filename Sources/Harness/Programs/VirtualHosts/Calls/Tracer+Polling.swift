/// `poll`, `select` and `epoll`, which the tracer answers from its copies of the descriptors.
extension Tracer {
    /// The size of a `pollfd`, and the positions of its two sets of events.
    private static let entrySize: Int = 8, wantedField: Int = 4, readyField: Int = 6
    /// The most descriptors that a process of Linux can have by default.
    private static let descriptorLimit: Int = 1 << 20

    func waitForEvents(_ thread: TracedThread) -> Outcome {
        guard let descriptor = thread.file, thread[.count].int32 > 0 else { return .pass }
        let limit = min(thread[.count].int32, Self.descriptorLimit)
        if readyEvents.count < limit * EventSet.eventSize { readyEvents = Buffer(count: limit * EventSet.eventSize) }
        let count = system(.epoll_wait, descriptor, readyEvents, limit, 0)
        guard count == 0 else {
            var events: [UInt8] = readyEvents.prefix(EventSet.eventSize * count)
            if network.hasRefusedDatagrams { addRefusals(to: &events, of: descriptor) }
            return .result(thread.write(events, at: thread[.entries]) + count)
        }
        (thread.call.signalMask, thread.call.restarts, thread.call.descriptor) = (thread[.mask], false, descriptor)
        let wait = Wait.descriptors([(descriptor, PollEvent.readable)])
        return block(thread, wait, until: deadline(after: thread.timeout), timeoutResult: 0)
    }

    /// The kernel describes each member of a set as `tfd: 5 events: 19 data: 5 pos:0 ino:61af sdev:7`.
    private func addRefusals(to events: inout [UInt8], of set: Descriptor) {
        let refused: [Socket] = network.ports.allSockets.filter { !$0.isStream && $0.error != nil }
        guard !refused.isEmpty else { return }
        for line in Path("/proc/self/fdinfo/\(set.number)").wholeContent.text.split(separator: "\n") {
            let words: [Substring] = line.split { $0.isWhitespace || $0 == ":" }
            guard words.count >= 10, let data = UInt(words[5], radix: 16),
                let socket = refused.first(where: { $0.id?.inode == Int(words[9], radix: 16) })
            else { continue }
            for offset in stride(from: 0, to: events.count, by: EventSet.eventSize)
            where events.field(at: offset + 4) == Int(bitPattern: data) {
                events.setField(at: offset, size: 4, to: socket.events(ofPair: events.field(at: offset, size: 4)))
            }
        }
    }

    func poll(_ thread: TracedThread) -> Outcome {
        var entries = thread.read(thread[.entries], Self.entrySize * min(thread[.count].int32, Self.descriptorLimit))
        let offsets = Array(stride(from: 0, to: entries.count, by: Self.entrySize))
        let interests = offsets.map {
            (entries.field(at: $0, size: 4).int32, entries.field(at: $0 + Self.wantedField, size: 2))
        }
        let (ready, wait) = readiness(of: interests, thread)
        for (offset, events) in zip(offsets, ready) {
            entries.setField(at: offset + Self.readyField, size: 2, to: events)
        }
        thread.write(entries, at: thread[.entries])
        let count = ready.count { $0 != 0 }
        guard count == 0 else { return .result(count) }
        (thread.call.signalMask, thread.call.restarts) = (thread[.mask], false)
        return block(thread, wait, until: deadline(after: thread.timeout), timeoutResult: 0)
    }

    func select(_ thread: TracedThread) -> Outcome {
        let limit = min(max(thread[.count].int32, 0), Self.descriptorLimit)
        let places = [thread[.readSet], thread[.writeSet], thread[.errorSet]]
        var sets = places.map { thread.read($0, (limit + 63) / 64 * 8) }
        let kinds = [PollEvent.readable, PollEvent.writable, PollEvent.urgent]
        var members: [(set: Int, number: Int)] = []
        for (index, set) in sets.enumerated() {
            for number in 0..<min(limit, 8 * set.count) where set[number / 8] >> (number % 8) & 1 == 1 {
                members.append((index, number))
            }
        }
        let (ready, wait) = readiness(of: members.map { ($0.number, kinds[$0.set]) }, thread)
        guard !ready.contains(PollEvent.invalid) else { return .result(Errno.badDescriptor) }
        var count = members.count
        for (member, events) in zip(members, ready) where events == 0 || member.set == 2 && !events.has(kinds[2]) {
            sets[member.set][member.number / 8] &= ~(1 << (member.number % 8))
            count -= 1
        }
        if count == 0 {
            (thread.call.signalMask, thread.call.restarts) = (thread.readWord(thread[.maskAndSize]), false)
            let outcome = block(thread, wait, until: deadline(after: thread.timeout), timeoutResult: 0)
            if case .wait = outcome { return outcome }
        }
        for (set, place) in zip(sets, places) { thread.write(set, at: place) }
        writeRemainingTime(of: thread)
        return .result(count)
    }

    /// Returns the events of each of a thread's descriptors, and the wait for those that have none.
    ///
    /// A hang-up that `select` does not report would otherwise wake the thread again and again.
    private func readiness(of interests: [(number: Int, events: Int)], _ thread: TracedThread) -> ([Int], Wait) {
        let files = interests.map { $0.number < 0 ? nil : thread.descriptor($0.number) }
        var entries = zip(files, interests).map { PollEntry($0?.number ?? -1, $1.events) }
        entries.poll()
        let ready: [Int] = files.indices.map { index in
            guard let file = files[index] else { return interests[index].number >= 0 ? PollEvent.invalid : 0 }
            return (file.status.flatMap { self.files[$0] } as? Socket)?.events(ofPair: entries[index].ready)
                ?? entries[index].ready
        }
        let waits: DescriptorWaits.Interests = files.indices.compactMap { index in
            entries[index].ready == 0 ? files[index].map { ($0, interests[index].events) } : nil
        }
        return (ready, .descriptors(waits))
    }

    /// Blocks a transfer until a descriptor is ready, unless the call must not wait or the socket's timeout ends.
    ///
    /// - Parameter isPollable: Whether `poll` tells when the call can go on.
    func waitUntilReady(
        _ descriptor: Descriptor, for events: Int, flags: Int = 0, isPollable: Bool = true, _ thread: TracedThread
    ) -> Outcome {
        let result = thread.call.progress > 0 ? thread.call.progress : Errno.again
        guard descriptor.isBlocking, !flags.has(MessageFlag.dontWait) else {
            thread.idleCalls += 1
            return .result(result)
        }
        func timeout() -> Int? {
            let option = events == PollEvent.readable ? SocketOption.receiveTimeout : SocketOption.sendTimeout
            return descriptor.option(option).time(unit: Time.microsecond).flatMap { $0 == 0 ? nil : $0 }
        }
        // A call that copies has two descriptors, of which only the target can be kept.
        if thread.call.number != .splice, thread.call.number != .sendfile || events == PollEvent.writable {
            thread.call.descriptor = descriptor
        }
        // Only pipes and sockets have an inode each.
        let status = events == PollEvent.readable ? descriptor.status : nil
        let wait: Wait? = status.flatMap { [.pipe, .socket].contains($0.kind) ? .reading(descriptor, $0.id) : nil }
        return block(
            thread, isPollable ? wait ?? .descriptors([(descriptor, events)]) : .anything,
            until: deadline(after: timeout()),
            timeoutResult: result)
    }
}
