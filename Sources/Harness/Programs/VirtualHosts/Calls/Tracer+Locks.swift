/// Futexes, file locks and the waits of System V.
extension Tracer {
    private enum FutexOperation: Int {
        case wait = 0
        case wake = 1
        case requeue = 3
        case compareAndRequeue = 4
        case lock = 6
        case unlock = 7
        case tryLock = 8
        case waitWithBits = 9
        case wakeWithBits = 10
    }

    func futex(_ thread: TracedThread) -> Outcome {
        let (isPrivate, usesDate) = (thread[1].has(128), thread[1].has(256))
        guard let operation = FutexOperation(rawValue: thread[1] & 127) else {
            reportLeak("uses the futex operation \(thread[1] & 127), which is refused", by: thread)
            return .result(Errno.notImplemented)
        }
        let bits = operation == .waitWithBits || operation == .wakeWithBits ? thread[5].int32 : -1
        switch operation {
        case .wait, .waitWithBits:
            if thread.call.isRetry, let end = thread.call.deadline, clock.time(of: end) <= now {
                return .result(Errno.timedOut)
            }
            let word = thread.read(thread[0], 4)
            guard word.count == 4 else { return .result(Errno.fault) }
            guard word.field(at: 0, size: 4).int32 == thread[2].int32 else { return .result(Errno.again) }
            let timeout = thread.read(thread[3], 16).time()
            guard timeout != nil || thread[3] == 0 else { return .result(Errno.invalid) }
            let wait = Wait.futex(address: thread[0], bits: bits, isShared: !isPrivate)
            let end =
                operation == .wait
                ? deadline(after: timeout) : timeout.map { clock.deadline(at: $0, of: usesDate ? 0 : 1) }
            return block(thread, wait, until: end, timeoutResult: Errno.timedOut)
        case .wake, .wakeWithBits:
            return .result(wake(thread[2].int32, at: thread[0], bits: bits, isShared: !isPrivate, by: thread))
        case .requeue, .compareAndRequeue:
            guard operation == .requeue || thread.readWord(thread[0], size: 4).int32 == thread[5].int32 else {
                return .result(Errno.again)
            }
            // A thread may always wake for no reason, so those that would move to another futex wake instead.
            return .result(wake(.max, at: thread[0], bits: bits, isShared: !isPrivate, by: thread))
        case .lock, .unlock, .tryLock: return changeOwner(thread, operation)
        }
    }

    /// A futex with priority inheritance, such as Swift's `Mutex`; its word holds the id of the thread that owns it.
    private func changeOwner(_ thread: TracedThread, _ operation: FutexOperation) -> Outcome {
        let word = thread.read(thread[0], 4)
        guard word.count == 4 else { return .result(Errno.fault) }
        let (ownerMask, ownerHasDied, deadlock) = (0x3fff_ffff, 0x4000_0000, -35)
        let value = word.field(at: 0, size: 4)
        let owner = value & ownerMask
        if operation == .unlock {
            return .result(owner == thread.id ? thread.write([UInt8](0, size: 4), at: thread[0]) : Errno.permission)
        }
        guard owner != 0 else {
            return .result(thread.write([UInt8](thread.id | value & ownerHasDied, size: 4), at: thread[0]))
        }
        guard owner != thread.id else { return .result(deadlock) }
        guard operation == .lock else { return .result(Errno.again) }
        // The word never shows waiters, so its owner releases it without a call.
        let end = thread.read(thread[3], 16).time().map { clock.deadline(at: $0, of: 0) }
        return block(thread, .anything(since: progress), until: end, timeoutResult: Errno.timedOut)
    }

    private func wake(_ count: Int, at address: Int, bits: Int, isShared: Bool, by waker: TracedThread) -> Int {
        var waiters: [TracedThread] = []
        var woken = 0
        for thread in threads {
            guard case .futex(let other, let otherBits, let isOtherShared)? = thread.wait, otherBits.has(bits) else {
                continue
            }
            if thread.process === waker.process {
                if other == address { waiters.append(thread) }
            } else if isShared, isOtherShared, other & 0xfff == address & 0xfff {
                // Another process may map the word at any address with the same offset in its page.
                thread.finishCall(0)
                woken += 1
            }
        }
        for _ in 0..<min(max(count, 1), waiters.count) {
            waiters.remove(at: scheduling.number(below: waiters.count)).finishCall(0)
            woken += 1
        }
        return min(woken, max(count, 1))
    }

    /// Wakes the threads whose futex the kernel has changed at the end of another thread.
    func wakeChangedFutexes() {
        for thread in threads {
            guard case .futex(let address, _, _)? = thread.wait else { continue }
            if thread.readWord(address, size: 4).int32 != thread[2].int32 { thread.finishCall(0) }
        }
    }

    /// `flock`, and the commands of `fcntl` that wait for a lock; each follows the command that does not wait.
    func lock(_ thread: TracedThread) -> Outcome {
        let (isFlock, nonblocking) = (thread.call.number == .flock, 4)
        guard !isFlock || !thread[1].has(nonblocking) else { return .pass }
        let result = execute(thread, nil, [thread[0], isFlock ? thread[1] | nonblocking : thread[1] - 1])
        return result == Errno.again || result == Errno.access ? .wait(.anything(since: progress)) : .result(result)
    }

    private static let withoutWaiting: Int = 0x800

    /// `semop` and `semtimedop`.
    func changeSemaphores(_ thread: TracedThread) -> Outcome {
        thread.call.restarts = false
        let operations = thread.read(thread[1], 6 * min(thread[2], 500))
        let result = execute(
            thread, .semtimedop, [thread[0], thread[1], thread[2], scratch([UInt8](time: 0), for: thread)])
        let waits = stride(from: 4, to: operations.count, by: 6).contains {
            !operations.field(at: $0, size: 2).has(Self.withoutWaiting)
        }
        guard result == Errno.again, waits else { return .result(result) }
        let timeout = thread.call.number == .semop ? nil : thread.read(thread[3], 16).time()
        return block(thread, .anything(since: progress), until: deadline(after: timeout), timeoutResult: Errno.again)
    }

    /// `msgsnd` and `msgrcv`, with the index of their flags.
    func exchangeMessage(_ thread: TracedThread, flags: Int) -> Outcome {
        guard !thread[flags].has(Self.withoutWaiting) else { return .pass }
        thread.call.restarts = false
        var arguments = thread.arguments
        arguments[flags] |= Self.withoutWaiting
        let result = execute(thread, nil, arguments)
        return result == Errno.again || result == Errno.noMessage ? .wait(.anything(since: progress)) : .result(result)
    }
}
