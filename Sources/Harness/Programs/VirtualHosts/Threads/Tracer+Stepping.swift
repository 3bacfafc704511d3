/// How an attempt to execute single instructions has ended.
enum StepResult: Equatable {
    case done
    /// The next instruction must run freely.
    case refused
    /// The thread has stopped for another reason, with this status; `nil` if it has ended.
    case stopped(Int?)
}

extension Tracer {
    /// The causes of `SIGTRAP`.
    enum Trap: Int {
        case step = 2
        case breakpoint = 4
        case instruction = 0x80
    }

    /// Returns why a thread has stopped, if that was a `SIGTRAP` of the processor.
    func trap(_ status: Int, of thread: TracedThread) -> Trap? {
        guard status >> 8 == Signal.trap else { return nil }
        let information: Buffer = Buffer(count: 128)
        guard system(.ptrace, Trace.getSignalInformation, thread.id, 0, information) == 0 else { return nil }
        return Trap(rawValue: information[1].int32)
    }

    /// Executes instructions while `continues` says so, in a way that the program cannot notice.
    ///
    /// The registers must be loaded, and are so afterwards.
    func step(_ thread: TracedThread, while continues: (_ code: [UInt8]) -> Bool) -> StepResult {
        // The kernel would unblock the signal permanently, and remove its handler.
        let mask: Int = thread.peek(Trace.getSignalMask, 8) ?? 0
        let isBlocked: Bool = mask.has(Signal.bit(Signal.trap))
        if isBlocked { system(.ptrace, Trace.setSignalMask, thread.id, 8, [mask & ~Signal.bit(Signal.trap)]) }
        defer { if isBlocked { system(.ptrace, Trace.setSignalMask, thread.id, 8, [mask]) } }
        while true {
            let code: [UInt8] = thread.read(thread[.rip], Instruction.longest)
            guard !code.isEmpty, thread.signal == 0, !thread.isReadingClock else { return .refused }
            // All threads share the word in which a stub keeps a register.
            guard continues(code) || thread.process.patches.isInStub(thread[.rip]) else { return .done }
            // A trap of the sampler may have hidden the instruction.
            guard Self.mayStep([thread.process.traps[thread[.rip]] ?? code[0]] + code.dropFirst().prefix(3)) else {
                return .refused
            }
            thread.resume(Trace.singleStep)
            guard let status = waitForStop(of: thread) else { return .stopped(nil) }
            thread.loadRegisters()
            guard trap(status, of: thread) == .step else { return .stopped(status) }
        }
    }

    /// `pushf` would show the program the flag for single steps, and after `popf` or `iret` the kernel leaves it set.
    private static func mayStep(_ code: [UInt8]) -> Bool {
        let operation: ArraySlice<UInt8> = code.drop { $0 == 0x66 || $0 >> 4 == 4 }
        let (movesFlags, systemCall): ([UInt8?], [UInt8]) = ([0x9c, 0x9d, 0xcf], [0x0f, 0x05])
        return !movesFlags.contains(operation.first) && !operation.starts(with: systemCall)
    }
}

extension TracedThread {
    var isReadingClock: Bool { (0..<Page.size).contains(self[.rip] &- process.clockAddress) }

    /// Whether it has stopped on its way out of a system call, which the kernel may yet repeat.
    var isInCall: Bool { self[.callNumber] >= 0 }
}
