/// Signals, which the kernel queues and delivers; the tracer wakes the threads that they would interrupt.
extension Tracer {
    /// Handles the stop of a thread that is about to get a signal.
    func didReceive(signal: Int, in thread: TracedThread) {
        if signal == Signal.segmentationFault, emulateTimeStampCounter(thread) || emulateIdentification(thread) {
            return
        }
        if signal == Signal.stop {
            (thread.process.isStopped, processChanges) = (true, processChanges + 1)
            queues.wakeAll(.child)
        } else {
            leaveStub(thread)
            thread.signal = signal
        }
    }

    /// Wakes the threads for which signals to whole processes are waiting.
    func noteSignals() { for process in processes { noteSignals(of: process) } }

    func noteSignals(of process: TracedProcess) {
        var pending = process.threads.first?.pendingSignals(ofProcess: true) ?? 0
        guard pending != 0 else { return }
        if pending.has(Signal.bit(Signal.resume)) { (process.isStopped, processChanges) = (false, processChanges + 1) }
        raiseSignalFiles(of: process, pending)
        // As in Linux, the main thread is asked first.
        for thread in process.threads where thread.wait?.isInterruptible ?? true {
            let blocked = thread.blockedSignals
            if case .signal? = thread.wait { thread.wait = nil }
            guard pending.has(~blocked) else { continue }
            pending &= blocked
            alert(thread)
            if pending == 0 { return }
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

    /// `kill` and its variants.
    func sendSignal(_ thread: TracedThread) -> Outcome {
        let isToThread = thread.has(.thread)
        guard let id = thread.has(.descriptor) ? thread.file?.processID : thread[isToThread ? .thread : .process].int32
        else { return .pass }
        let signal = thread[.signal].int32
        let target = threadsByID[id]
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
        } else if let target {
            noteSignals(of: target.process)
        } else {
            noteSignals()
        }
        return .result(result)
    }

    /// `pause` and `rt_sigsuspend`.
    func suspend(_ thread: TracedThread) -> Outcome {
        (thread.call.signalMask, thread.call.restarts) = (thread[.mask], false)
        return .wait(.nothing)
    }

    /// `rt_sigtimedwait`.
    func waitForSignal(_ thread: TracedThread) -> Outcome {
        thread.call.restarts = false
        let result = execute(thread, with: [.timeout: scratch([UInt8](time: 0), for: thread)])
        guard result == Errno.again else { return .result(result) }
        return block(thread, .signal, until: deadline(after: thread.timeout), timeoutResult: Errno.again)
    }

    /// `signalfd`, whose real descriptors would show the tracer its own signals.
    func openSignalFile(_ thread: TracedThread) -> Outcome {
        let file = virtualFile(thread)?.file as? SignalFile ?? SignalFile()
        (file.signals, file.process) = (thread.readWord(thread[.signals]), thread.process)
        let number = thread[.descriptor].int32
        let result = number == -1 ? open(file, in: thread, flags: thread[.flags]) : number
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

extension Descriptor {
    /// The living process that a `pidfd` stands for.
    fileprivate var processID: Int? {
        let lines = withExtendedLifetime(self) {
            Path("/proc/self/fdinfo/\(number)").content.text.split(separator: "\n")
        }
        let id = lines.first { $0.hasPrefix("Pid:") }?.split(separator: "\t").last.flatMap { Int($0) }
        return id.flatMap { $0 > 0 ? $0 : nil }
    }
}
