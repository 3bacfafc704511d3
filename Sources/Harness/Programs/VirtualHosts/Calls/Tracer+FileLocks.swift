/// The calls that wait for a lock of a file.
extension Tracer {
    private struct LockedRange {
        let isExclusive: Bool
        let first: Int, last: Int

        var request: [Int] { [isExclusive ? 1 : 0, first, last] }

        func blocks(_ request: [Int]) -> Bool {
            (isExclusive || request[0] == 1) && first <= request[2] && request[1] <= last
        }
    }

    /// `flock`, and the commands of `fcntl` that wait for a lock; each follows the command that does not wait.
    func lock(_ thread: TracedThread) -> Outcome {
        let (isFlock, operation, nonblocking) = (thread.call.number == .flock, thread[.operation].int32, 4)
        guard isFlock || operation != FileControl.setLease else {
            reportLeak("asks for the lease of a file, which is refused", by: thread)
            return .result(Errno.invalid)
        }
        guard !isFlock || !operation.has(nonblocking) else { return .pass }
        let result = execute(thread, with: [.operation: isFlock ? operation | nonblocking : operation - 1])
        guard result == Errno.again || result == Errno.access else { return .result(result) }
        guard let file = thread.file, let status = file.status else { return .wait(.anything) }
        guard !isFlock else { return .wait(.fileLock(status.id, operation: operation)) }
        // Linux looks for cycles only among the locks that processes own.
        if operation == FileControl.waitForLock, !thread.call.isRetry {
            let request: [Int] = requestedRange(of: thread, file, status).request
            guard !closesCycle(request, of: status.id, thread) else { return .result(Errno.deadlock) }
            claims.add(thread, at: .lockedFile(status.id), request: request)
        }
        return .wait(.anything)
    }

    /// Reads the `struct flock` of a call that the kernel has accepted.
    private func requestedRange(of thread: TracedThread, _ file: Descriptor, _ status: FileStatus) -> LockedRange {
        let fields: [UInt8] = thread.read(thread[.buffer], 24)
        let (origin, length): (Int, Int) = (fields.field(at: 2, size: 2), fields.field(at: 16))
        let base: Int = origin == Seek.start ? 0 : origin == Seek.current ? file.offset : status.size
        let start: Int = base &+ fields.field(at: 8)
        return LockedRange(
            isExclusive: fields.field(at: 0, size: 2) == 1, first: start &+ min(length, 0),
            last: length == 0 ? .max : start &+ max(length, 0) &- 1)
    }

    /// Whether a process that waits for the caller's, directly or through others, holds what the caller asks for.
    private func closesCycle(_ request: [Int], of file: FileID, _ caller: TracedThread) -> Bool {
        var (waiting, index): ([TracedThread], Int) = ([caller], 0)
        while index < waiting.count {
            for (other, range) in heldRanges(of: waiting[index]) {
                if index > 0, other == file, range.blocks(request) { return true }
                for claim in claims.pending(at: .lockedFile(other)) where range.blocks(claim.request) {
                    if !waiting.contains(where: { $0.process === claim.thread.process }) {
                        waiting.append(claim.thread)
                    }
                }
            }
            index += 1
        }
        return false
    }

    /// The kernel describes each as `lock: 1: POSIX ADVISORY WRITE PROCESS FILE FIRST LAST`.
    private func heldRanges(of thread: TracedThread) -> [(file: FileID, range: LockedRange)] {
        let folder: Path = "/proc/\(thread.id)/fdinfo"
        return FileTree.names(in: folder).flatMap { name in
            (folder / name).wholeContent.text.split(separator: "\n").compactMap { line in
                let words: [Substring] = line.split(whereSeparator: \.isWhitespace)
                guard words.count == 9, words[0] == "lock:", words[2] == "POSIX", let first = Int(words[7]),
                    let file = Int(name.bytes.text).flatMap(thread.descriptor)?.status?.id
                else { return nil }
                return (file, LockedRange(isExclusive: words[4] == "WRITE", first: first, last: Int(words[8]) ?? .max))
            }
        }
    }
}
