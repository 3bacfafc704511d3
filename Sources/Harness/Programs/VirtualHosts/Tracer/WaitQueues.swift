/// What a blocked thread waits for, besides its deadline and signals.
enum Wait {
    case nothing
    case descriptors([(file: Descriptor, events: Int)])
    /// Something to read or accept, of which the first thread that tries takes it.
    case reading(Descriptor, FileID)
    case futex(address: Int, bits: Int, isShared: Bool)
    case child
    /// Any signal, even a blocked one.
    case signal
    /// Whatever another thread may do without a stop, such as releasing a lock.
    case anything
    /// The same for `flock`; of the threads that want one lock, none can get it unless the first can.
    case fileLock(FileID, operation: Int)
    case input
    /// A sync of the disk, after which a write returns `result`.
    case sync(Int, result: Int)
    case vfork
    /// The end of the other threads; a main thread that has exited would take the descriptors of its process along.
    case lastExit

    var isInterruptible: Bool {
        switch self {
        case .nothing, .descriptors, .reading, .futex, .child, .signal, .anything, .fileLock, .input: true
        case .sync, .vfork, .lastExit: false
        }
    }
}

/// The living threads of a host, by what they wait for, so that no call has to look at those that it cannot wake.
///
/// ``TracedThread/wait`` keeps it up to date. Each list is in the order in which its threads were created.
final class WaitQueues {
    enum Cause: Hashable {
        case futex(address: Int, process: Int)
        /// Another process may map the word at any address with the same offset in its page.
        case sharedFutex(offset: Int)
        case sync(Int)
        case fileLock(FileID, operation: Int)
        case child, input

        init(futex address: Int, isShared: Bool, in process: TracedProcess) {
            self = isShared ? .sharedFutex(offset: address % Page.size) : .futex(address: address, process: process.id)
        }
    }

    private(set) var unblocked: [TracedThread] = []
    /// Those that wait for ``Wait/anything``, and the first for each ``Wait/fileLock(_:operation:)``.
    let retrying: RetryQueue = RetryQueue()
    var deadlines: DeadlineQueue<TracedThread> = DeadlineQueue()
    let descriptors: DescriptorWaits
    private var queues: [Cause: [TracedThread]] = [:]
    /// In the order of their arrival; only the first is polled for.
    private var readers: [FileID: [(thread: TracedThread, file: Descriptor)]] = [:]
    private(set) var sharedFutexWaiters: [TracedThread] = []

    init() throws(SetupError) { descriptors = try DescriptorWaits() }

    subscript(cause: Cause) -> [TracedThread] { queues[cause] ?? [] }

    func wakeAll(_ cause: Cause) { for thread in self[cause] { thread.wait = nil } }

    func enter(_ thread: TracedThread) {
        guard let wait = thread.wait else { return unblocked.insertInOrder(thread) }
        if let deadline = thread.call.deadline { deadlines.set(deadline, of: thread) }
        switch wait {
        case .descriptors(let interests): descriptors.add(thread, interests)
        case .reading(let file, let id):
            if readers[id] == nil { descriptors.add(thread, [(file, PollEvent.readable)]) }
            readers[id, default: []].append((thread, file))
        case .anything: retrying.add(thread, hasTried: true)
        case .futex(_, _, isShared: true): sharedFutexWaiters.insertInOrder(thread)
        case _: break
        }
        guard let cause = Self.cause(of: wait, thread) else { return }
        change(cause, for: thread) { $0.insertInOrder(thread) }
    }

    func leave(_ thread: TracedThread) {
        guard let wait = thread.wait else { return unblocked.removeInOrder(thread) }
        deadlines.set(nil, of: thread)
        switch wait {
        case .descriptors(let interests): descriptors.remove(thread, interests)
        case .reading(let file, let id):
            guard let index = readers[id]?.firstIndex(where: { $0.thread === thread }) else { break }
            readers[id]?.remove(at: index)
            guard index == 0 else { break }
            descriptors.remove(thread, [(file, PollEvent.readable)])
            if let next = readers[id]?.first {
                descriptors.add(next.thread, [(next.file, PollEvent.readable)])
            } else {
                readers[id] = nil
            }
        case .anything: retrying.remove(thread)
        case .futex(_, _, isShared: true): sharedFutexWaiters.removeInOrder(thread)
        case _: break
        }
        guard let cause = Self.cause(of: wait, thread) else { return }
        change(cause, for: thread) { $0.removeInOrder(thread) }
    }

    private func change(_ cause: Cause, for thread: TracedThread, _ body: (inout [TracedThread]) -> Void) {
        var queue: [TracedThread] = queues.removeValue(forKey: cause) ?? []
        let former: TracedThread? = queue.first
        body(&queue)
        if case .fileLock = cause, queue.first !== former {
            if let former { retrying.remove(former) }
            if let first = queue.first { retrying.add(first, hasTried: first === thread) }
        }
        if !queue.isEmpty { queues[cause] = queue }
    }

    private static func cause(of wait: Wait, _ thread: TracedThread) -> Cause? {
        switch wait {
        case .futex(let address, _, let isShared): Cause(futex: address, isShared: isShared, in: thread.process)
        case .sync(let number, _): .sync(number)
        case .fileLock(let file, let operation): .fileLock(file, operation: operation)
        case .child: .child
        case .input: .input
        case .nothing, .descriptors, .reading, .signal, .anything, .vfork, .lastExit: nil
        }
    }
}

extension [TracedThread] {
    private func position(of thread: TracedThread) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if self[middle].serial < thread.serial { low = middle + 1 } else { high = middle }
        }
        return low
    }

    fileprivate mutating func insertInOrder(_ thread: TracedThread) { insert(thread, at: position(of: thread)) }

    /// Removes a thread from a list in the order of creation.
    mutating func removeInOrder(_ thread: TracedThread) {
        let index: Int = position(of: thread)
        if index < count, self[index] === thread { remove(at: index) }
    }
}
