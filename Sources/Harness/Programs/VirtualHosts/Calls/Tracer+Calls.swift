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

    /// Notes a call that the kernel then performs, and returns whether it is one of those.
    ///
    /// Their stops take no virtual time, and let no other thread run.
    func observe(_ call: SystemCall, _ thread: TracedThread) -> Bool {
        switch call {
        case .execve, .execveat, .exit_group:
            thread.mayEndOthers = true
            if conditions.reportsInputs, call == .execve { reportInput(thread.path) }
        case .clone: thread[.flags] &= ~CloneFlag.untraced
        case _: return observeDiskCall(call, thread)
        }
        return true
    }

    private func emulateWait(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .read, .readv, .pread64, .preadv, .preadv2, .recvfrom, .recvmsg, .recvmmsg: return read(thread)
        case .write, .writev, .pwrite64, .pwritev, .pwritev2, .sendto, .sendmsg, .sendmmsg: return write(thread)
        case .sendfile: return sendFile(thread)
        case .splice: return splice(thread)
        case .copy_file_range: return copyFileRange(thread)
        case .futex: return futex(thread)
        case .poll, .ppoll: return poll(thread)
        case .select, .pselect6: return select(thread)
        case .epoll_wait, .epoll_pwait, .epoll_pwait2: return waitForEvents(thread)
        case .sched_yield:
            thread.idleCalls += 1
            return .result(0)
        case .exit: return exit(thread)
        case .wait4, .waitid: return waitForChild(thread)
        case .ptrace: return inspect(thread)
        case .kill, .rt_sigqueueinfo, .tkill, .tgkill, .rt_tgsigqueueinfo, .pidfd_send_signal: return sendSignal(thread)
        case .pause, .rt_sigsuspend: return suspend(thread)
        case .rt_sigtimedwait: return waitForSignal(thread)
        case .signalfd, .signalfd4: return openSignalFile(thread)
        case .flock, .fcntl: return lock(thread)
        case .semop, .semtimedop: return changeSemaphores(thread)
        case .msgsnd, .msgrcv: return exchangeMessage(thread)
        case .semctl, .msgctl, .shmctl: return controlSystemV(call, thread)
        case .tee, .vmsplice:
            reportLeak("calls \(call), which is refused", by: thread)
            return .result(Errno.notImplemented)
        case _: return nil
        }
    }

    /// Each thread remembers its processors; all still run on one.
    private func useAffinity(_ thread: TracedThread) -> Outcome {
        let (id, all, size) = (thread[.thread].int32, (1 << settings.processorCount) &- 1, 8)
        guard let target = id == 0 ? thread : threadsByID[id] else { return .result(Errno.noProcess) }
        guard thread.call.number == .sched_setaffinity else {
            guard thread[.count] >= size else { return .result(Errno.invalid) }
            return .result(thread.write([UInt8](words: [target.affinity & all]), at: thread[.buffer]) + size)
        }
        let wanted = thread.readWord(thread[.buffer], size: min(thread[.count], size)) & all
        if wanted != 0 { target.affinity = wanted }
        return .result(wanted == 0 ? Errno.invalid : 0)
    }

    /// Answers the questions about the machine, whose figures are constant.
    private func emulateQuery(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .getrandom:
            let bytes = entropy.bytes(min(thread[.count], 1 << 20))
            return .result(thread.write(bytes, at: thread[.buffer]) == 0 ? bytes.count : Errno.fault)
        case .sched_getaffinity, .sched_setaffinity: return useAffinity(thread)
        case .getcpu:
            for place in [thread[.buffer], thread[.otherBuffer]] { thread.write([UInt8](zeros: 4), at: place) }
            return .result(0)
        case .sysinfo:
            let memory = ProcFiles.memorySize
            let words = [clock.uptime / Time.second, 0, 0, 0, memory, memory / 2, 0, 0, 0, 0, threads.count, 0, 0, 1]
            return .result(thread.write([UInt8](words: words), at: thread[.buffer]))
        case .getrusage:
            let isOwn = thread[.kind].int32 >= 0
            let time = [UInt8](time: isOwn ? thread.process.processorTime : 0, unit: Time.microsecond)
            return .result(thread.write(time + [UInt8](zeros: 128), at: thread[.buffer]))
        case .setrlimit, .prlimit64:
            if thread[.buffer] != 0, thread.readWord(thread[.buffer]) != ResourceLimit.infinity {
                reportLeak("limits its processor time, which the kernel measures in real time", by: thread)
            }
            return .pass
        case .times:
            let tick = 10 * Time.millisecond
            thread.write([UInt8](words: [thread.process.processorTime / tick, 0, 0, 0]), at: thread[.buffer])
            return .result(clock.uptime / tick)
        case .mincore:
            let result = execute(thread)
            guard result == 0 else { return .result(result) }
            let pages = Page.numbers(of: 0..<thread[.count])
            return .result(thread.write([UInt8](repeating: 1, count: pages.count), at: thread[.buffer]))
        case _: return nil
        }
    }
}
