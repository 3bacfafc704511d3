/// The life of processes and threads: start, `fork`, `exec` and exit.
extension Tracer {
    /// Takes the place of a status if the tracer has stopped the thread.
    static let interruption: Int = -1

    /// Starts a shell, whose first call stops for the scheduler.
    func launch(_ number: Int, _ arguments: [String]) {
        guard let descriptors = streams.open(for: number) else { return fail("too many open files") }
        let strings = [mounts.shell + arguments, settings.environment].map { $0.map { Buffer(Array($0.utf8) + [0]) } }
        let lists = strings.map { $0.map(\.address) + [0] }
        let instructions = CallFilter.program(hasDisk: settings.hasDisk)
        let program = Buffer([UInt8](words: instructions))
        let filter = [instructions.count, program.address]
        let id = system(.fork)
        if id == 0 {
            for (index, descriptor) in descriptors.enumerated() { system(.dup2, descriptor, index) }
            let (openFiles, noRandomAddresses, noNewPrivileges, setFilter) = (7, 0x4_0000, 38, 1)
            system(.setrlimit, openFiles, fileLimit)
            system(.setsid)
            system(.personality, noRandomAddresses)
            system(.prctl, noNewPrivileges, 1)
            system(.ptrace, Trace.traceMe)
            system(.kill, system(.getpid), Signal.stop)
            // Kernels before 5.16 would otherwise turn on mitigations that slow down every task switch.
            let allowsSpeculation = 4
            if system(.seccomp, setFilter, allowsSpeculation, filter) == 0 {
                system(.execve, lists[0][0], lists[0], lists[1])
            }
            system(.exit_group, 126)
        }
        withExtendedLifetime((strings, program)) {}
        guard id > 0, waitForStart(of: id), system(.ptrace, Trace.setOptions, id, 0, Trace.options) == 0 else {
            return fail("cannot start and trace a process; the sysctl kernel.yama.ptrace_scope must be below 3")
        }
        let process = TracedProcess(id: id)
        process.command = number
        add(thread: id, to: process)
    }

    private func add(thread id: Int, to process: TracedProcess) {
        threadCount += 1
        let thread = TracedThread(id: id, process: process, serial: threadCount, queues: queues)
        if process.threads.isEmpty {
            processes.append(process)
            (process.startTime, processChanges) = (clock.uptime, processChanges + 1)
        }
        threadsByID[id] = thread
        process.threads.append(thread)
        threads.append(thread)
        process.threadCount += 1
        (thread.number, thread.lastCallTime) = (process.threadCount, now)
        if process.threadCount == 1 { didName(process) }
        if settings.takesSamples { restartTimer() }
        noteActivity()
    }

    private func waitForStart(of id: Int) -> Bool {
        guard earlyChildren.remove(id) == nil else { return true }
        let status = Buffer(count: 8)
        var result: Int
        repeat { result = system(.wait4, id, status, WaitFlag.allChildren) } while result == Errno.interrupted
        return result == id && !WaitStatus.hasEnded(status[0])
    }

    func didClone(_ parent: TracedThread, isVfork: Bool) {
        guard let id = parent.peek(Trace.getEventMessage), waitForStart(of: id) else { return }
        defer { threadsByID[id]?.affinity = parent.affinity }
        let flags = parent[.callNumber] == SystemCall.clone.rawValue ? parent[.rdi] : 0
        guard !flags.has(CloneFlag.thread) else { return add(thread: id, to: parent.process) }
        let process = TracedProcess(id: id)
        // Only a clone that the filter has stopped is a loaded call.
        if parent.loadedCall == .clone { process.inspected = parent.process }
        (process.name, process.clockAddress) = (parent.process.name, parent.process.clockAddress)
        (process.functions, process.traps) = (parent.process.functions, parent.process.traps)
        add(thread: id, to: process)
        process.patches = parent.process.patches
        if isVfork || flags.has(CloneFlag.memory) { process.patched = parent.process.patched }
        guard isVfork else { return }
        process.vforkParent = parent
        (parent.call, parent.wait) = (PendingCall(number: .vfork), .vfork)
    }

    /// Replaces the vDSO and the random bytes that the kernel gives a new program.
    func didExecute(_ thread: TracedThread) {
        let process = thread.process
        for other in process.threads where other !== thread { remove(other) }
        process.name = Array(Path("/proc/\(process.id)/comm").content.dropLast()).text
        didName(process)
        if settings.takesSamples { restartTimer() }
        process.vforkParent.take()?.wait = nil
        removeTimers { $0.process === process && $0.id != nil }
        checkUnedited("/proc/\(process.id)/exe")
        if conditions.reportsInputs { reportInput("/proc/\(process.id)/exe") }
        if !processor.canTrap { warnOfRandomDevice(in: thread) }
        let longMode = 0x33
        guard thread[.cs] == longMode else { return fail("\(process.name) is a 32-bit program") }
        var address = thread[.rsp] + 8 * (thread.readWord(thread[.rsp]) + 2)
        while thread.readWord(address) != 0 { address += 8 }
        let vector = thread.read(address + 8, 512)
        let (startEntry, randomEntry, vdsoEntry) = (9, 25, 33)
        for offset in stride(from: 0, to: vector.count, by: 16).prefix(while: { vector.field(at: $0) != 0 }) {
            let value = vector.field(at: offset + 8)
            if vector.field(at: offset) == randomEntry { thread.write(entropy.bytes(16), at: value) }
            if vector.field(at: offset) == startEntry, settings.takesSamples { setTraps(in: thread, entry: value) }
            guard vector.field(at: offset) == vdsoEntry else { continue }
            process.clockAddress = attachClock(to: thread, at: value)
            thread.write([UInt8](words: [process.clockAddress]), at: address + 16 + offset)
        }
        if thread.isAlive, process.clockAddress <= 0 { fail("cannot replace the vDSO of \(process.name)") }
    }

    /// Makes a program that has not run yet trap `cpuid`, and map the clock page over its vDSO unless that is sealed.
    private func attachClock(to thread: TracedThread, at vdso: Int) -> Int {
        thread.resume(Trace.resumeUntilCall)
        guard waitForStop(of: thread) != nil else { return 0 }
        thread.loadRegisters()
        let (executable, replacing) = (0x8000, 0x4000)
        return injecting(into: thread) { call in
            if processor.canTrap { _ = call(.arch_prctl, Processor.trapping) }
            let address: Int = call(.shmat, [clock.segment, vdso, executable | replacing])
            return address < 0 ? call(.shmat, [clock.segment, 0, executable]) : address
        }
    }

    /// Makes calls in the name of a thread that is between two instructions, and whose registers are loaded.
    func injecting<Result>(into thread: TracedThread, _ body: (_ call: (SystemCall, [Int]) -> Int) -> Result) -> Result
    {
        let (entry, mask) = (thread[.rip], thread.peek(Trace.getSignalMask, 8) ?? 0)
        let (code, callInstruction) = (thread.peek(Trace.peekText, entry) ?? 0, 0x050f)
        let (restoreRegisters, pending, breakpoints) = (thread.saveRegisters(), thread.call, thread.breakpoints)
        system(.ptrace, Trace.setSignalMask, thread.id, 8, [-1])
        system(.ptrace, Trace.pokeText, thread.id, entry, callInstruction)
        set(breakpoints: [], of: thread)
        defer {
            system(.ptrace, Trace.pokeText, thread.id, entry, code)
            system(.ptrace, Trace.setSignalMask, thread.id, 8, [mask])
            restoreRegisters()
            set(breakpoints: breakpoints, of: thread)
            thread.call = pending
        }
        return body { call, arguments in
            (thread[.rax], thread[.rip]) = (call.rawValue, entry)
            thread.resume(Trace.resumeUntilCall)
            guard waitForStop(of: thread) != nil else { return 0 }
            thread.loadRegisters()
            return execute(thread, call, arguments)
        }
    }

    /// Lets the kernel run a call that cannot block in place of the present one, and returns its result.
    ///
    /// - Parameter arguments: The first arguments; the others stay.
    func execute(_ thread: TracedThread, _ call: SystemCall? = nil, _ arguments: [Int] = []) -> Int {
        let original = (number: thread[.callNumber], arguments: thread.arguments)
        if let call { thread[.callNumber] = call.rawValue }
        for (index, argument) in arguments.enumerated() { thread[.argument(index)] = argument }
        thread.call.wasExecuted = true
        thread.resume(Trace.resumeUntilCall)
        guard waitForStop(of: thread) != nil else { return Errno.noProcess }
        thread.loadRegisters()
        thread[.callNumber] = original.number
        for index in arguments.indices { thread[.argument(index)] = original.arguments[index] }
        return thread[.rax]
    }

    /// Lets the kernel run the present call with some other arguments, with which it cannot block.
    func execute(_ thread: TracedThread, with changes: KeyValuePairs<Parameter, Int>) -> Int {
        var arguments = thread.arguments
        for (name, value) in changes {
            if let position = thread.loadedCall?.position(of: name) { arguments[position] = value }
        }
        return execute(thread, nil, arguments)
    }

    /// Waits until a running thread stops, and returns its status; `nil` if it has ended or never stops.
    ///
    /// - Parameter isWatched: Whether the thread runs its own code, and may be stopped with ``interruption``.
    func waitForStop(of thread: TracedThread, isWatched: Bool = false) -> Int? {
        // The kernel finds one thread at once. But it reports the end of a main thread, and an `exec`, only after the
        // ends of all others.
        var awaited: Int = thread.mayEndOthers ? -1 : thread.id
        blockedSince = nil
        while thread.isAlive {
            guard let (id, status) = nextStatus(of: awaited) else {
                awaited = -1
                if watchRunning(thread, mayInterrupt: isWatched), !thread.isInterrupted {
                    thread.isInterrupted = system(.tkill, thread.id, Signal.stop) == 0
                }
                guard thread.isAlive else { return nil }
                continue
            }
            if status >> 16 == Trace.execEvent {
                threadsByID[thread.id] = nil
                (thread.id, threadsByID[id]) = (id, thread)
            }
            if WaitStatus.hasEnded(status) { continue }
            guard id == thread.id else {
                earlyChildren.insert(id)
                continue
            }
            guard thread.isInterrupted, status >> 8 == Signal.stop else { return status }
            thread.isInterrupted = false
            if isWatched { return Self.interruption }
            thread.resume(thread.lastRequest)
        }
        if thread.loadedCall == .exit, !thread.process.threads.isEmpty {
            wakeChangedFutexes()
            noteSignals(of: thread.process)
        } else {
            reapKilledProcesses()
        }
        return nil
    }

    /// Waits for a thread, or with -1 for any, to stop or end; `nil` at the next tick of the timer.
    private func nextStatus(of awaited: Int = -1, flags: Int = 0) -> (id: Int, status: Int)? {
        let (id, status) = Int.reading { system(.wait4, awaited, $0, WaitFlag.allChildren | flags) }
        guard id > 0 else {
            if id == Errno.interrupted || flags.has(WaitFlag.noHang) || awaited > 0 { return nil }
            fatalError("a traced thread has vanished")
        }
        if WaitStatus.hasEnded(status), let thread = threadsByID[id] { didEnd(thread, status) }
        return (id, status)
    }

    private func remove(_ thread: TracedThread) {
        thread.didEnd()
        noteActivity()
        if threadsByID[thread.id] === thread { threadsByID[thread.id] = nil }
        threads.removeInOrder(thread)
        thread.process.threads.removeInOrder(thread)
    }

    private func didEnd(_ thread: TracedThread, _ status: Int) {
        remove(thread)
        let process = thread.process
        guard process.threads.isEmpty else {
            if process.threads.count == 1, case .lastExit? = process.threads[0].wait { process.threads[0].wait = nil }
            return
        }
        processes.removeAll { $0 === process }
        processChanges += 1
        removeTimers { $0.process === process }
        for other in process.inspected?.threads ?? [] { other.inspector = nil }
        process.vforkParent.take()?.wait = nil
        let signal = status & 0x7f
        if let name = Signal.crashNames[signal] {
            events.append(.crashed("\(process.name) crashed with \(name)", isAbort: signal == Signal.abort))
        }
        let result = signal == 0 ? status >> 8 & 0xff : 128 + signal
        if let number = process.command {
            events.append(.exited(number, status: result))
        } else if processes.isEmpty {
            events.append(.lastProcessExited(process.name, status: result))
        }
    }

    /// Waits for all dying processes, which no other thread may observe half way, and wakes who waits for them.
    func reapKilledProcesses() {
        while let process = processes.first(where: { $0.threads.contains { $0.peek(Trace.peekUser) == nil } }) {
            while !process.threads.isEmpty { _ = nextStatus() }
        }
        // Their orphans that had ended are now zombies of the tracer.
        while let (id, status) = nextStatus(flags: WaitFlag.noHang) {
            if !WaitStatus.hasEnded(status) { earlyChildren.insert(id) }
        }
        queues.wakeAll(.child)
        wakeChangedFutexes()
        noteSignals()
        noteProgress()
    }

    /// Kills processes one after the other, so that the order of the consequences does not vary.
    func kill(_ victims: [TracedProcess]) {
        for process in victims where !process.threads.isEmpty {
            system(.kill, process.id, Signal.kill)
            while !process.threads.isEmpty { _ = nextStatus() }
        }
        reapKilledProcesses()
    }

    func killProcess(containing text: String) {
        let matches = processes.filter { process in
            let line = Path("/proc/\(process.id)/cmdline").content.map { $0 == 0 ? UInt8(ascii: " ") : $0 }
            return line.matches(pattern: [nil] + text.utf8.map { $0 } + [nil])
        }
        // A shell has the command that it runs in its own command line, and its death would not affect that command.
        let programs = matches.filter { $0.name != "sh" }
        let candidates = programs.isEmpty ? matches : programs
        guard !candidates.isEmpty else { return events.append(.killed(nil)) }
        let victim = candidates[scheduling.number(below: candidates.count)]
        events.append(.killed(victim.name))
        kill([victim])
    }

    func terminateAll() {
        for process in processes {
            system(.kill, process.id, Signal.terminate)
            if process.isStopped { system(.kill, process.id, Signal.resume) }
        }
        noteSignals()
    }

    func killAll() {
        stops = []
        (interruptedSlice, setupEnd) = (nil, nil)
        for process in processes { process.command = nil }
        kill(processes)
        streams = StandardStreams(settings)
    }

    // MARK: Calls

    func exit(_ thread: TracedThread) -> Outcome {
        thread.id == thread.process.id && thread.process.threads.count > 1 ? .wait(.lastExit) : .pass
    }

    /// `wait4` and `waitid`.
    func waitForChild(_ thread: TracedThread) -> Outcome {
        if let outcome = waitForInspected(thread) { return outcome }
        let (isWait4, flags) = (thread.call.number == .wait4, thread[.flags].int32)
        let isForAny = isWait4 && thread[.process].int32 == -1
        let (informationSize, processField, usageSize) = (128, 16, 144)
        var information = thread[.information]
        let result: Int
        if isForAny, let last = thread.emptyWait, last.flags == flags, last.changes == processChanges {
            result = last.result
        } else {
            if !isWait4, information == 0 { information = scratch([UInt8](zeros: informationSize), for: thread) }
            result = execute(thread, with: [.flags: flags | WaitFlag.noHang, .usage: 0, .information: information])
        }
        guard isWait4 ? result <= 0 : result < 0 || thread.readWord(information + processField, size: 4) == 0 else {
            processChanges += 1
            thread.write([UInt8](zeros: usageSize), at: thread[.usage])
            return .result(result)
        }
        if isForAny { thread.emptyWait = (flags, result, processChanges) }
        guard result == 0 else { return .result(result) }
        if flags.has(WaitFlag.stopped), processes.contains(where: \.isStopped) {
            reportLeak("asks for children that a signal has stopped", by: thread)
        }
        thread.idleCalls += 1
        return flags.has(WaitFlag.noHang) ? .result(0) : .wait(.child)
    }

    /// Puts bytes where a thread's next call can use them, and returns their address.
    func scratch(_ bytes: [UInt8], for thread: TracedThread) -> Int {
        clock.memory.write(bytes, at: ClockPage.scratchOffset)
        return thread.process.clockAddress + ClockPage.scratchOffset
    }
}
