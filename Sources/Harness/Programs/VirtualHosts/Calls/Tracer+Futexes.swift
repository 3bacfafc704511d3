enum FutexOperation: Int {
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

extension TracedThread {
    var futexOperation: FutexOperation? { FutexOperation(rawValue: self[.operation] & FutexFlag.operation) }
}

/// The calls of futexes.
extension Tracer {
    private static let allBits: Int = -1

    func futex(_ thread: TracedThread) -> Outcome {
        guard let operation = thread.futexOperation else {
            let number = thread[.operation] & FutexFlag.operation
            reportLeak("uses the futex operation \(number), which is refused", by: thread)
            return .result(Errno.notImplemented)
        }
        let (address, isShared) = (thread[.word], !thread[.operation].has(FutexFlag.isPrivate))
        let bits = operation == .waitWithBits || operation == .wakeWithBits ? thread[.operand].int32 : Self.allBits
        switch operation {
        case .wait, .waitWithBits:
            if thread.call.isRetry, let end = thread.call.deadline, clock.time(of: end) <= now {
                return .result(Errno.timedOut)
            }
            let word = thread.read(address, 4)
            guard word.count == 4 else { return .result(Errno.fault) }
            guard word.field(at: 0, size: 4).int32 == thread[.value].int32 else { return .result(Errno.again) }
            let timeout = thread.timeout
            guard timeout != nil || thread[.timeout] == 0 else { return .result(Errno.invalid) }
            let id = thread[.operation].has(FutexFlag.usesDate) ? ClockID.date : ClockID.monotonic
            let end = operation == .wait ? deadline(after: timeout) : timeout.map { clock.deadline(at: $0, of: id) }
            let wait = Wait.futex(address: address, bits: bits, isShared: isShared)
            return block(thread, wait, until: end, timeoutResult: Errno.timedOut)
        case .wake, .wakeWithBits:
            return .result(wake(thread[.value].int32, at: address, bits: bits, isShared: isShared, by: thread))
        case .requeue, .compareAndRequeue:
            guard operation == .requeue || thread.readWord(address, size: 4).int32 == thread[.operand].int32 else {
                return .result(Errno.again)
            }
            // A thread may always wake for no reason, so those that would move to another futex wake instead.
            return .result(wake(.max, at: address, bits: bits, isShared: isShared, by: thread))
        case .lock, .unlock, .tryLock: return changeOwner(thread, operation)
        }
    }

    /// A futex with priority inheritance, such as Swift's `Mutex`; its word holds the id of the thread that owns it.
    private func changeOwner(_ thread: TracedThread, _ operation: FutexOperation) -> Outcome {
        let word = thread.read(thread[.word], 4)
        guard word.count == 4 else { return .result(Errno.fault) }
        let value = word.field(at: 0, size: 4)
        let owner = value & FutexFlag.owner
        let isShared = !thread[.operation].has(FutexFlag.isPrivate)
        let cause = WaitQueues.Cause(futex: thread[.word], isShared: isShared, in: thread.process)
        func store(_ value: Int) -> Int { thread.write([UInt8](value, size: 4), at: thread[.word]) }
        if operation == .unlock {
            guard owner == thread.id else { return .result(Errno.permission) }
            queues.wakeAll(cause)
            return .result(store(0))
        }
        guard owner != 0 else { return .result(store(thread.id | value & ~FutexFlag.owner)) }
        guard owner != thread.id else { return .result(Errno.deadlock) }
        guard operation == .lock else { return .result(Errno.again) }
        // This makes the owner release it with a call.
        _ = store(value | FutexFlag.hasWaiters)
        let end = thread.timeout.map { clock.deadline(at: $0, of: ClockID.date) }
        let wait = Wait.futex(address: thread[.word], bits: 0, isShared: isShared)
        return block(thread, wait, until: end, timeoutResult: Errno.timedOut)
    }

    /// As in Linux, a private wake reaches only private waits, and a shared one only shared ones.
    private func wake(_ count: Int, at address: Int, bits: Int, isShared: Bool, by waker: TracedThread) -> Int {
        let (limit, process) = (max(count, 1), waker.process)
        let cause = WaitQueues.Cause(futex: address, isShared: isShared, in: process)
        var woken = 0
        guard isShared || bits != Self.allBits else {
            while woken < limit, case let count = queues[cause].count, count > 0 {
                let thread = queues[cause][scheduling.number(below: count)]
                thread.finishCall(0)
                woken += 1
            }
            return woken
        }
        var waiters: [TracedThread] = []
        for thread in queues[cause] {
            guard case .futex(let other, let otherBits, _)? = thread.wait, otherBits.has(bits) else { continue }
            if thread.process !== process {
                thread.finishCall(0)
                woken += 1
            } else if other == address {
                waiters.append(thread)
            }
        }
        for _ in 0..<min(limit, waiters.count) {
            waiters.remove(at: scheduling.number(below: waiters.count)).finishCall(0)
            woken += 1
        }
        return min(woken, limit)
    }

    /// Wakes the threads whose futex the kernel has changed at the end of another thread, which is always a shared one.
    func wakeChangedFutexes() {
        for thread in queues.sharedFutexWaiters {
            if thread.futexOperation == .lock {
                thread.wait = nil
            } else if thread.readWord(thread[.word], size: 4).int32 != thread[.value].int32 {
                thread.finishCall(0)
            }
        }
    }
}
