/// A system call of a thread, from its first stop until it has a result.
struct PendingCall {
    let number: SystemCall?
    /// Whether the call has blocked before.
    var isRetry: Bool = false
    /// Whether the kernel has run the call, so that another attempt must enter it again.
    var wasExecuted: Bool = false
    var deadline: Deadline?
    /// The descriptor that an earlier attempt has copied.
    var descriptor: Descriptor?
    /// The bytes transferred before it blocked.
    var progress: Int = 0
    /// The address of the signal mask that applies while it blocks; 0 for the thread's own.
    var signalMask: Int = 0
    /// Whether a handler with `SA_RESTART` continues it.
    var restarts: Bool = true
    /// Its number among the ``Claims``.
    var claim: Int?
    /// Whether it is a very short sleep.
    var isPolling: Bool = false
    /// Whether a step has ended right before it.
    var hasStopped: Bool = false

    /// Whether its result is compared between runs; a report that is saved beside a script changes only a listing.
    var hasTellingResult: Bool { number != .getdents64 }
}

/// A thread, which is stopped by `ptrace` whenever the tracer runs.
final class TracedThread: Waiter {
    /// The indices of registers in `user_regs_struct`.
    enum Register: Int {
        case rbx = 5
        case r10 = 7
        case r9, r8, rax, rcx, rdx, rsi, rdi, callNumber, rip, cs
        case rsp = 19

        static func argument(_ index: Int) -> Register {
            switch index {
            case 0: .rdi
            case 1: .rsi
            case 2: .rdx
            case 3: .r10
            case 4: .r8
            case _: .r9
            }
        }
    }

    /// The sizes of a `user_regs_struct` and of a `ptrace_syscall_info`.
    static let registersSize: Int = 216
    private static let callInformationSize: Int = 80

    var id: Int
    let process: TracedProcess
    /// Its position among all threads that the host has started.
    let serial: Int
    var isAlive: Bool = true
    /// `nil` while the thread can run; the deadline of its ``call`` must be set before.
    var wait: Wait? {
        willSet { queues?.leave(self) }
        didSet { queues?.enter(self) }
    }
    var ticket: Int = 0
    /// A bit for each processor on which it has asked to run.
    var affinity: Int = -1
    /// `nil` once it has ended.
    private var queues: WaitQueues?
    /// The helper of a sanitizer that has stopped it.
    var inspector: TracedProcess?
    /// Whether what it does next may end the other threads of its process.
    var mayEndOthers: Bool = false
    /// The last `wait4` for any child that found none, and the ``Tracer/processChanges`` at that time.
    var emptyWait: (flags: Int, result: Int, changes: Int)?
    var call: PendingCall = PendingCall(number: nil)
    var hasPendingCall: Bool = false
    /// Whether its next stop repeats ``call``.
    var repeatsCall: Bool = false
    /// The signal that it gets when it resumes.
    var signal: Int = 0
    var mayHaveSignal: Bool = false
    /// How many calls in a row have only looked at the clock, polled in vain or yielded.
    var idleCalls: Int = 0
    /// Its position among the threads that its program has started, from 1.
    var number: Int = 0
    var callCount: Int = 0
    /// The ``Preemption/sends`` of its last send.
    var lastSend: Int = 0
    var lastCallTime: Int = 0
    /// The time before which it does not run.
    var lateUntil: Int = 0
    /// Whether the sampler has stepped through some of its compiled code.
    var wasFollowed: Bool = false
    var meter: Meter = Meter()
    /// The addresses in its debug registers.
    var breakpoints: [Int] = []
    /// Whether the tracer has sent it a `SIGSTOP`, to look at it, that has yet to arrive.
    var isInterrupted: Bool = false
    private(set) var lastRequest: Int = Trace.resume

    /// A `user_regs_struct`, and after it a `ptrace_syscall_info`.
    private let registers: Buffer = Buffer(count: registersSize + callInformationSize)
    /// The call at which the filter last stopped it, which gives the arguments their names.
    private(set) var loadedCall: SystemCall?
    /// A bit for each register that the thread does not have yet.
    private var changedRegisters: Int = 0

    init(id: Int, process: TracedProcess, serial: Int, queues: WaitQueues) {
        (self.id, self.process, self.serial, self.queues) = (id, process, serial, queues)
        queues.enter(self)
    }

    func didEnd() {
        queues.take()?.leave(self)
        (isAlive, wait) = (false, nil)
    }

    // MARK: Registers

    subscript(register: Register) -> Int {
        get { registers[register.rawValue] }
        set {
            if registers[register.rawValue] != newValue { changedRegisters |= 1 << register.rawValue }
            registers[register.rawValue] = newValue
        }
    }

    /// An argument of the present call; a variant that lacks it has 0, or the working directory.
    subscript(name: Parameter) -> Int {
        get {
            guard let position = loadedCall?.position(of: name) else {
                return name == .directory || name == .newDirectory ? OpenFlag.workingDirectory : 0
            }
            return self[Register.argument(position)]
        }
        set { if let position = loadedCall?.position(of: name) { self[Register.argument(position)] = newValue } }
    }

    func has(_ name: Parameter) -> Bool { loadedCall?.position(of: name) != nil }

    var arguments: [Int] { (0..<6).map { self[Register.argument($0)] } }

    /// The files that the arguments of the present call name; one that has blocked keeps its file, as in Linux.
    var file: Descriptor? { call.descriptor ?? descriptor(self[.descriptor]) }
    var path: Path { resolve(self[.path], in: self[.directory]) }
    var newPath: Path { resolve(self[.newPath], in: self[.newDirectory]) }

    /// The argument ``Parameter/timeout`` or ``Parameter/milliseconds``; `nil` if it is missing, endless or invalid.
    var timeout: Int? {
        if has(.milliseconds) {
            return self[.milliseconds].int32 < 0 ? nil : self[.milliseconds].int32 * Time.millisecond
        }
        return read(self[.timeout], Time.byteCount).time(unit: loadedCall == .select ? Time.microsecond : 1)
    }

    func loadRegisters() {
        system(.ptrace, Trace.getRegisters, id, 0, registers)
        changedRegisters = 0
    }

    /// Returns a function that gives the thread its present registers again.
    func saveRegisters() -> () -> Void {
        let saved: [UInt8] = registers.prefix(Self.registersSize)
        return { [self] in
            system(.ptrace, Trace.setRegisters, id, 0, saved)
            loadRegisters()
        }
    }

    /// Loads only the registers of a call at which the filter has stopped, which takes half as long.
    func loadCall() {
        let start: Int = Self.registersSize / 8
        system(.ptrace, Trace.getCallInformation, id, Self.callInformationSize, registers.address + Self.registersSize)
        self[.rip] = registers[start + 1]
        self[.rsp] = registers[start + 2]
        self[.callNumber] = registers[start + 3]
        self[.rax] = Errno.notImplemented
        for index in 0..<6 { self[Register.argument(index)] = registers[start + 4 + index] }
        (changedRegisters, loadedCall, mayEndOthers) = (0, SystemCall(rawValue: self[.callNumber]), false)
    }

    func resume(_ request: Int) {
        // Most calls change two registers, and setting all at once takes longer than that.
        while changedRegisters != 0 {
            let index = changedRegisters.trailingZeroBitCount
            system(.ptrace, Trace.pokeUser, id, 8 * index, registers[index])
            changedRegisters &= changedRegisters - 1
        }
        system(.ptrace, request, id, 0, signal)
        if signal != 0 { mayEndOthers = true }
        (signal, lastRequest) = (0, request)
    }

    /// Skips the call at which the thread has stopped, and makes it enter that call again.
    func rewindCall() {
        self[.rax] = self[.callNumber]
        self[.callNumber] = -1
        self[.rip] -= 2
    }

    /// Returns the word that a request of `ptrace` reads; `nil` if the thread has been killed.
    func peek(_ request: Int, _ address: Int = 0) -> Int? {
        let (result, word) = Int.reading { system(.ptrace, request, id, address, $0) }
        return result < 0 ? nil : word
    }

    /// Ends the present call with a result, and lets the thread run.
    func finishCall(_ result: Int) {
        if !call.wasExecuted { self[.callNumber] = -1 }
        self[.rax] = result
        (hasPendingCall, wait, call.descriptor) = (false, nil, nil)
    }

    // MARK: Memory and descriptors

    /// Reads memory, as far as it is mapped.
    func read(_ address: Int, _ count: Int) -> [UInt8] {
        guard count > 0, address != 0 else { return [] }
        return [UInt8](capacity: count) { copy(.process_vm_readv, count, local: $0, remote: address) }
    }

    private func copy(_ call: SystemCall, _ count: Int, local: Int, remote: Int) -> Int {
        system(call, id, MemoryRange(address: local, count: count), 1, MemoryRange(address: remote, count: count), 1)
    }

    func readWord(_ address: Int, size: Int = 8) -> Int { read(address, size).field(at: 0, size: size) }

    func readPath(_ address: Int) -> Path {
        let start = read(address, 256)
        return Path(Array((start.contains(0) ? start : read(address, 4_096)).prefix { $0 != 0 }))
    }

    /// Writes memory unless the address is null, and returns 0 or the error of a call that could not.
    @discardableResult
    func write(_ bytes: [UInt8], at address: Int) -> Int {
        guard address != 0, !bytes.isEmpty else { return 0 }
        let count = bytes.withWord { copy(.process_vm_writev, bytes.count, local: $0, remote: address) }
        return count == bytes.count ? 0 : Errno.fault
    }

    /// Returns a descriptor of the tracer for the same open file.
    func descriptor(_ number: Int) -> Descriptor? {
        process.handle.flatMap { Descriptor(system(.pidfd_getfd, $0, number.int32)) }
    }

    /// The path by which the tracer reaches what the thread names relative to a directory.
    func resolve(_ address: Int, in directory: Int) -> Path { resolve(readPath(address), in: directory) }

    func resolve(_ path: Path, in directory: Int) -> Path {
        guard !path.isAbsolute else {
            // These would name the descriptors of the tracer.
            for prefix in ["/proc/self/fd/", "/dev/fd/"] where path.bytes.starts(with: prefix.utf8) {
                return "/proc/\(id)/fd" / Path(Array(path.bytes.dropFirst(prefix.utf8.count)))
            }
            let stream = ["/dev/stdin", "/dev/stdout", "/dev/stderr"].firstIndex(of: path)
            return stream.map { "/proc/\(id)/fd/\($0)" } ?? path
        }
        let base: Path =
            directory.int32 == OpenFlag.workingDirectory ? "/proc/\(id)/cwd" : "/proc/\(id)/fd/\(directory.int32)"
        return path.bytes.isEmpty ? base : base / path
    }

    // MARK: Signals

    /// The set of signals that wait for this thread, or for any thread of its process.
    func pendingSignals(ofProcess: Bool) -> Int {
        let entries = Buffer(count: 128 * 32)
        let count = system(.ptrace, Trace.peekSignals, id, [0, (ofProcess ? 1 : 0) | 32 << 32], entries)
        let pending = (0..<max(count, 0)).reduce(0) { $0 | Signal.bit(entries[$1 * 16].int32) }
        return isInterrupted && !ofProcess ? pending & ~Signal.bit(Signal.stop) : pending
    }

    var blockedSignals: Int {
        hasPendingCall && call.signalMask != 0 ? readWord(call.signalMask) : peek(Trace.getSignalMask, 8) ?? 0
    }

    /// Whether a signal would interrupt a call that blocks.
    var hasDeliverableSignal: Bool {
        let pending = pendingSignals(ofProcess: false) | pendingSignals(ofProcess: true)
        guard pending != 0 else { return false }
        let (ignored, caught) = signalActions
        return pending.has(~blockedSignals & ~ignored & ~(Signal.ignoredByDefault & ~caught))
    }

    /// The signals that its process ignores, and those that it has handlers for.
    var signalActions: (ignored: Int, caught: Int) {
        let lines = Path("/proc/\(id)/status").content.split(separator: 10)
        func signals(_ label: String) -> Int {
            let digits = lines.first { $0.starts(with: label.utf8) }?.suffix(16) ?? []
            return Int(truncatingIfNeeded: UInt64(Array(digits).text, radix: 16) ?? 0)
        }
        return (signals("SigIgn"), signals("SigCgt"))
    }
}
