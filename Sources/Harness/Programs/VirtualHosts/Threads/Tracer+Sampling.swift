/// The state of ``HostSettings/takesSamples``.
struct Sampler {
    /// The samples so far, without their calls.
    var known: Set<CodeSample> = []
    /// The samples by the timer since a thread or program last began.
    var count: Int = 0
    /// How many more instructions may be executed singly, at some microseconds each.
    var steps: Int = 4_000
    /// How many more sends and timeouts may be reported.
    var targets: Int = 20_000
}

/// Finding out which code the threads execute, which changes nothing about a run.
///
/// A timer finds the code that takes time, and stacks that around a call. A test's own code may do neither, so each of
/// its functions begins with a trap until it is first called.
extension Tracer {
    /// The period of the tracer's timer: that of a run without samples, and the shortest.
    private static let periods: (longest: Int, shortest: Int) = (20 * Time.millisecond, 100 * Time.microsecond)
    /// The period doubles after this many samples, so that a long computation gets few.
    private static let samplesPerPeriod: Int = 100
    /// Bounds the memory of a profile to a few megabytes.
    private static let sampleLimit: Int = 100_000
    /// How far a function is followed from its start or from a call, which is usually as far as the next call.
    ///
    /// An optimizer inlines callees with their loops, so the limit applies to each stretch of instructions seen before.
    private static let stepsPerFunction: Int = 100
    private static let trapInstruction: UInt8 = CounterStub.trapInstruction

    /// Lets the timer interrupt the tracer's waits, and more often if a new thread is to be sampled.
    func restartTimer() {
        sampler.count = 0
        setTimer(settings.takesSamples ? Self.periods.shortest : Self.periods.longest)
    }

    /// The timer's signal would abort a call that copies a file into an overlay.
    func withoutTimer<Result>(_ work: () -> Result) -> Result {
        setTimer(0)
        defer { restartTimer() }
        return work()
    }

    private func setTimer(_ period: Int) {
        let microseconds: Int = period / Time.microsecond
        system(.setitimer, 0, [0, microseconds, 0, microseconds])
    }

    /// Takes a thread that the timer has stopped.
    func sampleRunning(_ thread: TracedThread) -> StepResult {
        sampler.count += 1
        if sampler.count % Self.samplesPerPeriod == 0 {
            let doublings: Int = min(sampler.count / Self.samplesPerPeriod, 8)
            setTimer(min(Self.periods.shortest << doublings, Self.periods.longest))
        }
        var addresses: [Int] = sampler.count % 4 == 1 ? thread.codeAddressesOnStack : []
        if thread.process.code[thread[.rip]] == nil { thread.process.code.refresh(of: thread) }
        addresses.append(thread[.rip])
        var result: StepResult = .refused
        // A short thread of a JVM gets few samples, and its stack shows nothing of the code that it interprets.
        if thread.process.code[thread[.rip]]?.file.isEmpty == true, thread.number > 1, !thread.wasFollowed {
            thread.wasFollowed = true
            let limit: Int = addresses.count + Self.stepsPerFunction
            result = step(thread) { _ in
                addresses.append(thread[.rip])
                return addresses.count < limit
            }
        }
        note(addresses, of: thread, after: thread.callCount)
        return result == .done ? .refused : result
    }

    /// Takes each of a thread's first calls, and ever fewer of the later ones.
    func sampleCall(of thread: TracedThread) {
        let stride: Int = max(1, (1 << (Int.bitWidth - thread.callCount.leadingZeroBitCount)) / 32)
        let isAlone: Bool = thread.process.threads.count == 1
        guard thread.callCount % stride == 0 || !isAlone && preempting.number(below: 4) == 0 else { return }
        events.append(.threads(.sample(sample(0, of: thread, after: thread.callCount))))
        if !isAlone || thread.callCount % (4 * stride) == 0 {
            note(thread.codeAddressesOnStack, of: thread, after: thread.callCount - 1)
        }
    }

    /// Takes a call at which a delay is worth aiming: one that sends, or that waits with a timeout.
    ///
    /// - Parameter sends: Its last send before the call.
    func sampleTarget(of thread: TracedThread, sends: Int) {
        var target: CodeSample = sample(0, of: thread, after: thread.callCount)
        target.timeout = thread.call.deadline.map { clock.time(of: $0) - now } ?? 0
        target.sends = thread.lastSend
        let isSend: Bool = thread.lastSend > sends
        guard isSend || target.timeout >= Time.millisecond, sampler.targets > 0 else { return }
        sampler.targets -= 1
        events.append(.threads(.sample(target)))
    }

    /// Puts a trap at the start of each of the own functions of a program that has not run yet.
    func setTraps(in thread: TracedThread, entry: Int) {
        let process: TracedProcess = thread.process
        let program: Path = "/proc/\(process.id)/exe"
        let isOfSystem: Bool = program.target.bytes.starts(with: "/usr/".utf8)
        (process.functions, process.traps) = (
            isOfSystem ? FunctionTable() : FunctionTable(of: program, entry: entry), [:]
        )
        guard let first = process.functions.functions.first?.lowerBound, let last = process.functions.functions.last,
            let memory = Descriptor(opening: "/proc/\(process.id)/mem", OpenFlag.readWrite)
        else { return }
        var code: [UInt8] = memory.read(at: first, count: last.lowerBound + 1 - first)
        for start in process.functions.functions.map(\.lowerBound)
        where start - first < code.count && code[start - first] != Self.trapInstruction {
            process.traps[start] = code[start - first]
            code[start - first] = Self.trapInstruction
        }
        memory.write(code, at: first)
    }

    /// Removes the trap at which a thread has stopped, and follows that function; `nil` if there is no such trap.
    func didHitTrap(_ thread: TracedThread) -> StepResult? {
        let (process, address) = (thread.process, thread[.rip] - 1)
        guard process.traps[address] != nil, trap(Signal.trap << 8, of: thread) == .instruction else { return nil }
        thread[.rip] = address
        process.code.refreshIfOld(of: thread)
        var (addresses, remaining) = (
            [address, thread.readWord(thread[.rsp])], min(Self.stepsPerFunction, sampler.steps)
        )
        var seen: Set<Int> = [address]
        var previous: (address: Int, stack: Int) = (address, thread[.rsp])
        let result: StepResult = step(thread) { code in
            if code[0] == Self.trapInstruction, let original = process.traps[thread[.rip]] {
                thread.replaceCode(at: thread[.rip], with: original)
                remaining = min(Self.stepsPerFunction, sampler.steps)
            }
            guard process.functions.contains(thread[.rip]) else {
                if thread[.rsp] == previous.stack - 8 { setTrap(afterCallAt: previous.address, of: thread) }
                return false
            }
            if seen.insert(thread[.rip]).inserted {
                addresses.append(thread[.rip])
                remaining = min(Self.stepsPerFunction, sampler.steps)
            }
            previous = (thread[.rip], thread[.rsp])
            (remaining, sampler.steps) = (remaining - 1, sampler.steps - 1)
            return remaining > 0
        }
        note(addresses, of: thread, after: thread.callCount)
        return result == .done ? .refused : result
    }

    /// Lets a library's function run freely, and follows its caller from where it returns.
    private func setTrap(afterCallAt call: Int, of thread: TracedThread) {
        let (process, next) = (thread.process, thread.readWord(thread[.rsp]))
        guard (call + 1...call + Instruction.longest).contains(next), process.functions.contains(next),
            process.traps[next] == nil, !process.patches.overlaps(next..<next + 1),
            let original = thread.read(next, 1).first, original != Self.trapInstruction
        else { return }
        process.traps[next] = original
        thread.replaceCode(at: next, with: Self.trapInstruction)
    }

    private func note(_ addresses: [Int], of thread: TracedThread, after calls: Int) {
        for address in addresses where sampler.known.count < Self.sampleLimit && thread.process.code[address] != nil {
            // What a thread has done alone is news again once it has company.
            let phase: Int = min(thread.process.threadCount, 2)
            var key: CodeSample = sample(address, of: thread, after: phase)
            key.time = 0
            guard sampler.known.insert(key).inserted else { continue }
            events.append(.threads(.sample(sample(address, of: thread, after: calls))))
        }
    }

    private func sample(_ address: Int, of thread: TracedThread, after calls: Int) -> CodeSample {
        let process: TracedProcess = thread.process
        let isLibrary: Bool = process.code[address]?.isLibrary == true || !process.functions.functions.isEmpty
        return CodeSample(
            program: process.program, process: process.number, thread: thread.number, calls: calls, address: address,
            origin: process.functions.contains(address) ? .function : isLibrary ? .library : .interpreter,
            isAlone: process.threadCount == 1, time: now)
    }
}

extension TracedThread {
    fileprivate func replaceCode(at address: Int, with byte: UInt8) {
        guard let word = peek(Trace.peekText, address) else { return }
        system(.ptrace, Trace.pokeText, id, address, word & ~0xff | Int(byte))
    }
}
