/// `poll`, `select` and `epoll`, which the tracer answers from its copies of the descriptors.
extension Tracer {
    private static func timeout(milliseconds: Int) -> Int? {
        milliseconds.int32 < 0 ? nil : milliseconds.int32 * Time.millisecond
    }

    func waitForEvents(_ thread: TracedThread) -> Outcome {
        let call = thread.call.number
        guard let descriptor = thread.call.descriptor ?? thread.descriptor(thread[0]), thread[2].int32 > 0 else {
            return .pass
        }
        let count = system(.epoll_wait, descriptor, readyEvents, min(thread[2].int32, readyEvents.count / 12), 0)
        guard count == 0 else { return .result(thread.write(readyEvents.prefix(12 * count), at: thread[1]) + count) }
        (thread.call.signalMask, thread.call.restarts) = (call == .epoll_wait ? 0 : thread[4], false)
        let timeout = call == .epoll_pwait2 ? thread.read(thread[3], 16).time() : Self.timeout(milliseconds: thread[3])
        thread.call.descriptor = descriptor
        let wait = Wait.descriptors([(descriptor, PollEvent.readable)])
        return block(thread, wait, until: deadline(after: timeout), timeoutResult: 0)
    }

    func poll(_ thread: TracedThread) -> Outcome {
        var entries = thread.read(thread[0], 8 * min(thread[1].int32, 1 << 20))
        let offsets = Array(stride(from: 0, to: entries.count, by: 8))
        let interests = offsets.map { (entries.field(at: $0, size: 4).int32, entries.field(at: $0 + 4, size: 2)) }
        let (ready, wait) = readiness(of: interests, thread)
        for (offset, events) in zip(offsets, ready) { entries.setField(at: offset + 6, size: 2, to: events) }
        thread.write(entries, at: thread[0])
        let count = ready.count { $0 != 0 }
        guard count == 0 else { return .result(count) }
        let isPlain = thread.call.number == .poll
        (thread.call.signalMask, thread.call.restarts) = (isPlain ? 0 : thread[3], false)
        let timeout = isPlain ? Self.timeout(milliseconds: thread[2]) : thread.read(thread[2], 16).time()
        return block(thread, wait, until: deadline(after: timeout), timeoutResult: 0)
    }

    func select(_ thread: TracedThread) -> Outcome {
        let limit = min(max(thread[0].int32, 0), 1 << 20)
        var sets = (1...3).map { thread.read(thread[$0], (limit + 63) / 64 * 8) }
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
            let isPlain = thread.call.number == .select
            (thread.call.signalMask, thread.call.restarts) = (isPlain ? 0 : thread.readWord(thread[5]), false)
            let timeout = thread.read(thread[4], 16).time(unit: isPlain ? Time.microsecond : 1)
            // A hang-up that `select` does not report would wake the thread again and again.
            let wait = ready.contains { $0 != 0 } ? Wait.anything(since: progress) : wait
            let outcome = block(thread, wait, until: deadline(after: timeout), timeoutResult: 0)
            if case .wait = outcome { return outcome }
        }
        for (index, set) in sets.enumerated() { thread.write(set, at: thread[index + 1]) }
        writeRemainingTime(of: thread)
        return .result(count)
    }

    /// Returns the events of each of a thread's descriptors, and the wait for any of them.
    private func readiness(of interests: [(number: Int, events: Int)], _ thread: TracedThread) -> ([Int], Wait) {
        let files = interests.map { $0.number < 0 ? nil : thread.descriptor($0.number) }
        var entries = zip(files, interests).map { PollEntry($0?.number ?? -1, $1.events) }
        entries.poll()
        return (
            files.indices.map { files[$0] == nil && interests[$0].number >= 0 ? PollEvent.invalid : entries[$0].ready },
            .descriptors(zip(files, interests).compactMap { file, interest in file.map { ($0, interest.events) } })
        )
    }

    /// Blocks a transfer until a descriptor is ready, unless the call must not wait or the socket's timeout ends.
    func waitUntilReady(_ descriptor: Descriptor, for events: Int, flags: Int = 0, _ thread: TracedThread) -> Outcome {
        let result = thread.call.progress > 0 ? thread.call.progress : Errno.again
        guard descriptor.isBlocking, !flags.has(MessageFlag.dontWait) else {
            thread.idleCalls += 1
            return .result(result)
        }
        func timeout() -> Int? {
            let option = events == PollEvent.readable ? SocketOption.receiveTimeout : SocketOption.sendTimeout
            return descriptor.option(option).time(unit: Time.microsecond).flatMap { $0 == 0 ? nil : $0 }
        }
        return block(
            thread, .descriptors([(descriptor, events)]), until: deadline(after: timeout()), timeoutResult: result)
    }
}
