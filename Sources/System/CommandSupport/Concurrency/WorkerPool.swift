/// Runs tasks in parallel and delivers their results in order.
package enum WorkerPool {
    /// How long a task may take to notice a stop; one that is in an expensive event is then abandoned.
    private static let stopTimeout: Duration = .milliseconds(250)

    /// Runs numbered tasks, at most `jobs` at a time.
    ///
    /// - Parameters:
    ///   - next: Returns the task number that follows a given one.
    ///   - keepsGaps: Whether results that follow a stopped task are still delivered, at the end.
    ///   - shouldStop: Whether the running tasks have been told to stop.
    ///   - mayStart: Whether to start the task with this number.
    ///   - work: Runs a task; returns `nil` if it was stopped.
    ///   - take: Receives the results.
    /// - Returns: The numbers of the tasks that started but have no result, in ascending order.
    @discardableResult
    package static func run<Value: Sendable>(
        jobs: Int, from first: UInt64 = 0, next: (UInt64) -> UInt64 = { $0 + 1 },
        keepsGaps: @autoclosure () -> Bool = true, shouldStop: () -> Bool, while mayStart: (UInt64) -> Bool,
        work: @escaping @Sendable (UInt64) throws -> Value?, take: (UInt64, Value) -> Void
    ) throws -> [UInt64] {
        let results = Mailbox<(UInt64, Swift.Result<Value?, any Error>)>()
        var waiting: [UInt64: Value] = [:]
        var unfinished: Set<UInt64> = []
        var (started, due, runningCount) = (first, first, 0)
        var deadline: ContinuousClock.Instant?
        func startOne() {
            guard mayStart(started) else { return }
            let index = started
            started = next(index)
            runningCount += 1
            unfinished.insert(index)
            Task.detached { results.put((index, Swift.Result { try work(index) })) }
        }
        for _ in 0..<max(jobs, 1) { startOne() }
        while runningCount > 0 {
            if deadline == nil, shouldStop() { deadline = .now + stopTimeout }
            guard let (index, result) = results.take() else {
                if let deadline, .now > deadline { break }
                continue
            }
            runningCount -= 1
            waiting[index] = try result.get()
            if waiting[index] != nil { unfinished.remove(index) }
            startOne()
            while let ready = waiting.removeValue(forKey: due) {
                take(due, ready)
                due = next(due)
            }
        }
        for index in waiting.keys.sorted() where keepsGaps() {
            if let result = waiting[index] { take(index, result) }
        }
        return unfinished.sorted()
    }
}
