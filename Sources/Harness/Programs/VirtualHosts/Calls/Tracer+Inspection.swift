/// The part of `ptrace` with which the leak check of the sanitizers stops its own program and reads its registers.
///
/// A thread can have only one tracer. The check runs in a helper that `clone` starts with `CLONE_UNTRACED`.
extension Tracer {
    private static let attach: Int = 16, getRegisterSet: Int = 0x4204
    /// More than the registers of any processor take.
    private static let registerSetLimit: Int = 1 << 16

    func inspect(_ thread: TracedThread) -> Outcome? {
        guard let target = threadsByID[thread[.thread].int32], target.process === thread.process.inspected else {
            return nil
        }
        let request: Int = thread[.operation].int32
        guard request == Self.attach || target.inspector === thread.process else { return .result(Errno.noProcess) }
        switch request {
        case Self.attach: target.inspector = thread.process
        case Trace.detach: target.inspector = nil
        case Trace.getRegisters:
            let registers: Buffer = Buffer(count: TracedThread.registersSize)
            system(.ptrace, request, target.id, 0, registers)
            return .result(thread.write(registers.prefix(registers.count), at: thread[.buffer]))
        case Self.getRegisterSet:
            let wanted: [UInt8] = thread.read(thread[.buffer], MemoryRange.byteCount)
            let registers: Buffer = Buffer(count: max(min(wanted.field(at: 8), Self.registerSetLimit), 0))
            let range: Buffer = Buffer([UInt8](words: [registers.address, registers.count]))
            let result: Int = system(.ptrace, request, target.id, thread[.memory], range)
            guard result == 0 else { return .result(result) }
            thread.write([UInt8](words: [wanted.field(at: 0), range[1]]), at: thread[.buffer])
            return .result(thread.write(registers.prefix(range[1]), at: wanted.field(at: 0)))
        case _: return nil
        }
        return .result(0)
    }

    /// Answers the helper's `wait4` for a thread to which it has attached.
    func waitForInspected(_ thread: TracedThread) -> Outcome? {
        guard thread.process.inspected != nil, let target = threadsByID[thread[.process].int32],
            target.inspector === thread.process
        else { return nil }
        thread.write([UInt8](Signal.stop << 8 | WaitStatus.stopped, size: 4), at: thread[.status])
        return .result(target.id)
    }
}
