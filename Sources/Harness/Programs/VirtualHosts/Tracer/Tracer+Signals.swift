/// Signals, which the kernel queues and delivers; the tracer wakes the threads that they would interrupt.
extension Tracer {
    /// Handles the stop of a thread that is about to get a signal.
    func didReceive(signal: Int, in thread: TracedThread) {
        if signal == Signal.segmentationFault, emulateTimeStampCounter(thread) { return }
        if signal == Signal.stop {
            thread.process.isStopped = true
            for other in threads { if case .child? = other.wait { other.wait = nil } }
        } else {
            thread.signal = signal
        }
    }

    /// Performs `rdtsc` or `rdtscp`, with a counter of 1 GHz.
    private func emulateTimeStampCounter(_ thread: TracedThread) -> Bool {
        let code = thread.read(thread[.rip], 3)
        let length = code.starts(with: [0x0f, 0x31]) ? 2 : code == [0x0f, 0x01, 0xf9] ? 3 : 0
        guard length > 0 else { return false }
        clock.now += Time.microsecond
        thread[.rax] = clock.uptime & 0xffff_ffff
        thread[.rdx] = clock.uptime >> 32
        if length == 3 { thread[.rcx] = 0 }
        thread[.rip] += length
        return true
    }

    /// Wakes the threads for which signals to whole processes are waiting.
    func noteSignals() {
        for process in processes {
            var pending = process.threads[0].pendingSignals(ofProcess: true)
            guard pending != 0 else { continue }
            if pending.has(Signal.bit(Signal.resume)) { process.isStopped = false }
            raiseSignalFiles(of: process, pending)
            // As in Linux, the main thread is asked first.
            for thread in process.threads where pending != 0 && thread.wait?.isInterruptible ?? true {
                let blocked = thread.blockedSignals
                if case .signal? = thread.wait { thread.wait = nil }
                guard pending.has(~blocked) else { continue }
                pending &= blocked
                alert(thread)
            }
        }
    }

    /// Wakes a thread for which a signal may be waiting.
    func alert(_ thread: TracedThread) {
        thread.mayHaveSignal = true
        guard thread.wait?.isInterruptible ?? true else { return }
        thread.wait = nil
        preferredThread = preferredThread ?? thread
    }

    /// Ends a call that blocks if a signal is waiting; the kernel then runs the handler, and may restart the call.
    func interruptIfSignalled(_ thread: TracedThread) -> Bool {
        guard thread.mayHaveSignal || thread.call.signalMask != 0 else { return false }
        thread.mayHaveSignal = thread.hasDeliverableSignal
        guard thread.mayHaveSignal else { return false }
        writeRemainingTime(of: thread)
        if thread.call.signalMask != 0 {
            _ = execute(thread, .rt_sigsuspend, [thread.call.signalMask, 8])
        } else if !thread.call.wasExecuted {
            // Only a call that has run can be restarted.
            _ = execute(thread, .getpid)
        }
        let restarts = thread.call.restarts && thread.call.deadline == nil
        let error = restarts ? Errno.restart : Errno.restartUnlessHandled
        thread.finishCall(thread.call.progress > 0 ? thread.call.progress : error)
        return true
    }

    // MARK: Calls

    /// `kill` and its variants; the arguments with these indices name the receiver and the signal.
    func sendSignal(_ thread: TracedThread, receiver: Int, isToThread: Bool) -> Outcome {
        let (id, signal) = (thread[receiver].int32, thread[receiver + 1].int32)
        let target = threads.first { $0.id == id }
        if signal == Signal.kill {
            let group = id == 0 ? system(.getpgid, thread.process.id) : -id
            let victims = processes.filter {
                id > 0 ? $0 === target?.process : id == -1 ? $0 !== thread.process : system(.getpgid, $0.id) == group
            }
            guard !victims.isEmpty else { return .pass }
            kill(victims)
            return .result(0)
        }
        let result = execute(thread)
        if isToThread, let target {
            raiseSignalFiles(of: target.process, target.pendingSignals(ofProcess: false))
            alert(target)
        } else {
            noteSignals()
        }
        return .result(result)
    }

    /// `pause`, and `rt_sigsuspend` with its mask.
    func suspend(_ thread: TracedThread, mask: Int) -> Outcome {
        (thread.call.signalMask, thread.call.restarts) = (mask, false)
        return .wait(.nothing)
    }

    /// `rt_sigtimedwait`.
    func waitForSignal(_ thread: TracedThread) -> Outcome {
        thread.call.restarts = false
        let result = execute(thread, nil, [thread[0], thread[1], scratch([UInt8](zeros: 16), for: thread)])
        guard result == Errno.again else { return .result(result) }
        let timeout = thread.read(thread[2], 16).time()
        return block(thread, .signal, until: deadline(after: timeout), timeoutResult: Errno.again)
    }

    /// `signalfd`, whose real descriptors would show the tracer its own signals.
    func openSignalFile(_ thread: TracedThread, flags: Int) -> Outcome {
        let file = virtualFile(thread, 0)?.file as? SignalFile ?? SignalFile()
        (file.signals, file.process) = (thread.readWord(thread[1]), thread.process)
        let result = thread[0].int32 == -1 ? open(file, in: thread, flags: flags) : thread[0].int32
        raiseSignalFiles(of: thread.process, thread.pendingSignals(ofProcess: true))
        return .result(result)
    }

    private func raiseSignalFiles(of process: TracedProcess, _ pending: Int) {
        for file in files.signalFiles where file.process === process && file.signals.has(pending) { file.raise() }
    }

    /// Takes a signal as `rt_sigtimedwait` does, and returns it as a `signalfd_siginfo`.
    func takeSignal(from file: SignalFile, _ descriptor: Descriptor, _ thread: TracedThread) -> [UInt8]? {
        func hasSignal() -> Bool {
            file.signals.has(thread.pendingSignals(ofProcess: true) | thread.pendingSignals(ofProcess: false))
        }
        file.process = thread.process
        defer { if !hasSignal() { file.lower(through: descriptor) } }
        guard hasSignal() else { return nil }
        let address = scratch([UInt8](words: [file.signals, 0, 0]), for: thread)
        _ = execute(thread, .rt_sigtimedwait, [address, address + 24, address + 8, 8])
        let information = thread.read(address + 24, 128)
        // The number, error and code; the sender's process and user; the status of a child, or the sender's value.
        var entry = Array(information.prefix(12) + information.dropFirst(16).prefix(8))
        entry += [UInt8](zeros: 128 - entry.count)
        for (offset, size) in [(40, 4), (44, 4), (48, 8)] {
            entry.setField(at: offset, size: size, to: information.field(at: 24))
        }
        return entry
    }
}
