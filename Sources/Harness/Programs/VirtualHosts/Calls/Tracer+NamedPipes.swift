extension Tracer {
    /// Opens a named pipe for a thread that waits until the other side is open too.
    func openPipe(_ path: Path, _ thread: TracedThread) -> Outcome {
        let flags: Int = thread[.flags]
        var hasLostWriter: Bool = false
        // The tracer stands in for a reader, so that a writer can open its side.
        if !flags.has(OpenFlag.writeOnly | OpenFlag.readWrite),
            let reader = thread.call.descriptor ?? Descriptor(opening: path, OpenFlag.nonblocking)
        {
            if thread.call.descriptor == nil { noteProgress() }
            thread.call.descriptor = reader
            hasLostWriter = reader.poll(0).has(PollEvent.hangUp)
            guard hasLostWriter || peek(pipe: reader, count: 1).result != 0 else { return .wait(.anything) }
        }
        let number: Int = execute(thread, with: [.flags: flags | OpenFlag.nonblocking])
        if number >= 0 { thread.descriptor(number)?.flags &= ~OpenFlag.nonblocking }
        // A reader sees a hang-up only of a writer that has come after it.
        if hasLostWriter { _ = Descriptor(opening: path, OpenFlag.writeOnly | OpenFlag.nonblocking) }
        return number == Errno.noReader ? .wait(.anything) : .result(number)
    }
}
