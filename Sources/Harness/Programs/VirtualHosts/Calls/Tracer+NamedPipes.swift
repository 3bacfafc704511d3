extension Tracer {
    /// Opens a named pipe; unless it must not block, the thread waits until the other side is open too.
    func openPipe(_ path: Path, _ id: FileID, _ thread: TracedThread) -> Outcome {
        let flags: Int = thread[.flags]
        if !flags.has(OpenFlag.writeOnly), !thread.call.isRetry { admitWriters(of: path, id, for: thread) }
        guard !flags.has(OpenFlag.nonblocking) else { return .pass }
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
        guard number == Errno.noReader else { return .result(number) }
        claims.add(thread, at: .pipe(id), request: [thread.id])
        return .wait(.anything)
    }

    /// Ends the waits of all writers, however soon the reader closes its side again.
    private func admitWriters(of path: Path, _ id: FileID, for reader: TracedThread) {
        let writers: [Claims.Claim] = claims.pending(at: .pipe(id))
        guard !writers.isEmpty, let standIn = Descriptor(opening: path, OpenFlag.nonblocking) else { return }
        for writer in writers { writer.thread.call.descriptor = standIn }
        handOver(.pipe(id), from: reader)
    }
}
