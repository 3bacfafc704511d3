/// The semaphores and message queues of System V, whose waiters are served in the order of their arrival.
extension Tracer {
    private static let withoutWaiting: Int = 0x800
    /// The commands of `semctl` and its kin that describe an object, and that count the waiters of a semaphore.
    private static let describe: Int = 2, countDecrements: Int = 14, countWaitsForZero: Int = 15

    /// `semop` and `semtimedop`.
    func changeSemaphores(_ thread: TracedThread) -> Outcome {
        let (entrySize, entryLimit) = (6, 500)
        thread.call.restarts = false
        let bytes = thread.read(thread[.entries], entrySize * min(thread[.count], entryLimit))
        let entries: [Int] = stride(from: 0, to: bytes.count, by: entrySize).map { bytes.field(at: $0, size: 6) }
        let noTime = scratch([UInt8](time: 0), for: thread)
        let result = execute(thread, .semtimedop, [thread[.identifier], thread[.entries], thread[.count], noTime])
        let waits: Bool = result == Errno.again && entries.contains { !($0 >> 32).has(Self.withoutWaiting) }
        return finish(result, waitsFor: waits ? entries : nil, at: .semaphores(thread[.identifier].int32), thread)
    }

    /// `msgsnd` and `msgrcv`.
    func exchangeMessage(_ thread: TracedThread) -> Outcome {
        thread.call.restarts = false
        let result = execute(thread, with: [.flags: thread[.flags] | Self.withoutWaiting])
        let waits: Bool = [Errno.again, Errno.noMessage].contains(result) && !thread[.flags].has(Self.withoutWaiting)
        let request: [Int] = [result, thread[.count], thread[.kind], thread[.flags].int32]
        return finish(result, waitsFor: waits ? request : nil, at: .messages(thread[.identifier].int32), thread)
    }

    private func finish(_ result: Int, waitsFor request: [Int]?, at object: Claims.Object, _ thread: TracedThread)
        -> Outcome
    {
        guard let request else {
            if result >= 0 || thread.call.isRetry { handOver(object, from: thread) }
            return .result(result == Errno.invalid && thread.call.isRetry ? Errno.removed : result)
        }
        claims.add(thread, at: object, request: request)
        return block(thread, .anything, until: deadline(after: thread.timeout), timeoutResult: Errno.again)
    }

    /// `semctl`, `msgctl` and `shmctl`.
    func controlSystemV(_ call: SystemCall, _ thread: TracedThread) -> Outcome {
        let (id, command, result) = (thread[.identifier].int32, thread[.operation] & 0xff, execute(thread))
        guard result >= 0 else { return .result(result) }
        if call == .semctl, command == Self.countDecrements || command == Self.countWaitsForZero {
            let count: Int = claims.pending(at: .semaphores(id)).count { claim in
                claim.request.contains { entry in
                    let change: Int16 = Int16(truncatingIfNeeded: entry >> 16)
                    return entry & 0xffff == thread[.offset].int32
                        && (command == Self.countDecrements ? change < 0 : change == 0)
                }
            }
            return .result(count)
        }
        if command == Self.describe {
            // The kernel's dates are real ones, for which the present stands in.
            for offset in call == .semctl ? [48, 64] : call == .msgctl ? [48, 56, 64] : [56, 64, 72]
            where thread.readWord(thread[.buffer] + offset) != 0 {
                thread.write([UInt8](words: [clock.date / Time.second]), at: thread[.buffer] + offset)
            }
        } else if call != .shmctl {
            handOver(call == .semctl ? .semaphores(id) : .messages(id), from: thread)
        }
        return .result(result)
    }

    /// Whether programs have made any semaphores, queues or shared memory.
    var hasSystemVObjects: Bool {
        // Each list has a heading, and the clock's page is shared memory too.
        [("sem", 1), ("msg", 1), ("shm", 2)].contains { name, lines in
            Path("/proc/sysvipc/\(name)").wholeContent.count { $0 == 10 } > lines
        }
    }
}
