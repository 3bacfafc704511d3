extension Tracer {
    /// Handles a call at which ``CallFilter`` has stopped a thread.
    func emulate(_ thread: TracedThread) -> Outcome {
        guard let call = thread.call.number else { return .result(Errno.notImplemented) }
        let outcome =
            emulateWait(call, thread) ?? emulateSocketCall(call, thread) ?? emulateFileCall(call, thread)
            ?? emulateTimeCall(call, thread) ?? emulateQuery(call, thread)
        if outcome == nil { reportLeak("calls \(call)", by: thread) }
        return outcome ?? .pass
    }

    private func emulateWait(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .read, .readv, .pread64, .preadv, .preadv2, .recvfrom, .recvmsg, .recvmmsg: return read(thread)
        case .write, .writev, .pwrite64, .pwritev, .pwritev2, .sendto, .sendmsg, .sendmmsg: return write(thread)
        case .sendfile: return sendFile(thread)
        case .futex: return futex(thread)
        case .poll, .ppoll: return poll(thread)
        case .select, .pselect6: return select(thread)
        case .epoll_wait, .epoll_pwait, .epoll_pwait2: return waitForEvents(thread)
        case .sched_yield:
            thread.idleCalls += 1
            return .result(0)
        case .exit: return exit(thread)
        case .wait4, .waitid: return waitForChild(thread)
        case .kill, .rt_sigqueueinfo: return sendSignal(thread, receiver: 0, isToThread: false)
        case .tkill: return sendSignal(thread, receiver: 0, isToThread: true)
        case .tgkill, .rt_tgsigqueueinfo: return sendSignal(thread, receiver: 1, isToThread: true)
        case .pause: return suspend(thread, mask: 0)
        case .rt_sigsuspend: return suspend(thread, mask: thread[0])
        case .rt_sigtimedwait: return waitForSignal(thread)
        case .signalfd, .signalfd4: return openSignalFile(thread, flags: call == .signalfd ? 0 : thread[3])
        case .flock, .fcntl: return lock(thread)
        case .semop, .semtimedop: return changeSemaphores(thread)
        case .msgsnd: return exchangeMessage(thread, flags: 3)
        case .msgrcv: return exchangeMessage(thread, flags: 4)
        case _: return nil
        }
    }

    /// Answers the questions about the machine, whose figures are constant.
    private func emulateQuery(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .getrandom:
            let bytes = entropy.bytes(min(thread[1], 1 << 20))
            return .result(thread.write(bytes, at: thread[0]) == 0 ? bytes.count : Errno.fault)
        case .sched_getaffinity:
            let set = [UInt8](words: [(1 << settings.processorCount) &- 1])
            return .result(thread[1] < 8 ? Errno.invalid : thread.write(set, at: thread[2]) + 8)
        case .sched_setaffinity: return .result(0)
        case .getcpu:
            for index in 0..<2 { thread.write([UInt8](zeros: 4), at: thread[index]) }
            return .result(0)
        case .sysinfo:
            let memory = ProcFiles.memorySize
            let words = [clock.uptime / Time.second, 0, 0, 0, memory, memory / 2, 0, 0, 0, 0, threads.count, 0, 0, 1]
            return .result(thread.write([UInt8](words: words), at: thread[0]))
        case .getrusage:
            let isOwn = thread[0].int32 >= 0
            let time = [UInt8](time: isOwn ? thread.process.processorTime : 0, unit: Time.microsecond)
            return .result(thread.write(time + [UInt8](zeros: 128), at: thread[1]))
        case .times:
            let tick = 10 * Time.millisecond
            thread.write([UInt8](words: [thread.process.processorTime / tick, 0, 0, 0]), at: thread[0])
            return .result(clock.uptime / tick)
        case .mincore:
            let result = execute(thread)
            if result == 0 { thread.write([UInt8](repeating: 1, count: (thread[1] + 4_095) / 4_096), at: thread[2]) }
            return .result(result)
        case _: return nil
        }
    }
}
