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

    /// The claims with one request; those that have ended are dropped when they are met, or when they abound.
    private struct Line {
        var claims: ArraySlice<Claim> = []
        var countAtPruning: Int = 0

        mutating func append(_ claim: Claim) {
            if claims.count >= 2 * countAtPruning {
                claims = ArraySlice(claims.filter(\.isPending))
                countAtPruning = claims.count + 1
            }
            claims.append(claim)
        }
    }

    private var lines: [Object: [[Int]: Line]] = [:]
    private var count: Int = 0

    /// Adds the present call of a thread, unless it has blocked before.
    mutating func add(_ thread: TracedThread, at object: Object, request: [Int]) {
        guard thread.call.claim == nil else { return }
        count += 1
        thread.call.claim = count
        lines[object, default: [:]][request, default: Line()].append(
            Claim(thread: thread, request: request, number: count))
    }

    mutating func pending(at object: Object) -> [Claim] {
        dropEnded(at: object)
        return (lines[object] ?? [:]).values.flatMap(\.claims).filter(\.isPending).sorted { $0.number < $1.number }
    }

    /// The first thread with each request, apart from one.
    fileprivate mutating func heads(at object: Object, besides other: TracedThread) -> [TracedThread] {
        dropEnded(at: object)
        let heads: [Claim] = (lines[object] ?? [:]).values.compactMap { line in
            line.claims.first { $0.thread !== other && $0.isPending }
        }
        return heads.sorted { $0.number < $1.number }.map(\.thread)
    }

    private mutating func dropEnded(at object: Object) {
        guard var all = lines.removeValue(forKey: object) else { return }
        for request in Array(all.keys) {
            while all[request]?.claims.first?.isPending == false { all[request]?.claims.removeFirst() }
            if all[request]?.claims.isEmpty == true { all[request] = nil }
        }
        if !all.isEmpty { lines[object] = all }
    }
}

extension Tracer {
    /// Lets the threads that wait for an object try before any other runs, as if its change had served them.
    ///
    /// One that succeeds hands over again.
    func handOver(_ object: Claims.Object, from giver: TracedThread) {
        let first: [TracedThread] = claims.heads(at: object, besides: giver)
        for thread in first { thread.wait = nil }
        servedThreads = first + servedThreads.filter { thread in !first.contains { $0 === thread } }
    }

    /// The thread that must run next because of a ``handOver(_:from:)``.
    var nextServedThread: TracedThread? { servedThreads.first { $0.isAlive && canRun($0) } }
}
