/// The blocked calls that Linux would have queued at an object, in the order of their arrival.
///
/// The kernel knows none of them, because the tracer lets it run only calls that cannot block.
struct Claims {
    enum Object: Hashable {
        case semaphores(Int)
        case messages(Int)
        case pipe(FileID)
        case lockedFile(FileID)
    }

    struct Claim {
        let thread: TracedThread
        /// What it asks for; of equal requests, none can succeed unless the first can.
        let request: [Int]
        fileprivate let number: Int

        fileprivate var isPending: Bool {
            thread.isAlive && thread.call.claim == number && (thread.hasPendingCall || thread.repeatsCall)
        }
    }

    private var queues: [Object: [Claim]] = [:]
    private var count: Int = 0

    /// Adds the present call of a thread, unless it has blocked before.
    mutating func add(_ thread: TracedThread, at object: Object, request: [Int]) {
        guard thread.call.claim == nil else { return }
        count += 1
        thread.call.claim = count
        queues[object] = pending(at: object) + [Claim(thread: thread, request: request, number: count)]
    }

    mutating func pending(at object: Object) -> [Claim] {
        queues[object]?.removeAll { !$0.isPending }
        if queues[object]?.isEmpty == true { queues[object] = nil }
        return queues[object] ?? []
    }
}

extension Tracer {
    /// Lets the threads that wait for an object try before any other runs, as if its change had served them.
    ///
    /// One that succeeds hands over again.
    func handOver(_ object: Claims.Object, from giver: TracedThread) {
        var requests: Set<[Int]> = []
        let first: [TracedThread] = claims.pending(at: object).filter {
            $0.thread !== giver && requests.insert($0.request).inserted
        }
        .map(\.thread)
        for thread in first { thread.wait = nil }
        servedThreads = first + servedThreads.filter { thread in !first.contains { $0 === thread } }
    }

    /// The thread that must run next because of a ``handOver(_:from:)``.
    var nextServedThread: TracedThread? { servedThreads.first { $0.isAlive && canRun($0) } }
}
