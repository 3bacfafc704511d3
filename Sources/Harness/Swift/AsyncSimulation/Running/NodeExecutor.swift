import AsyncPrograms
import CNodeThread
import MeshCore
import Synchronization

/// A deterministic task executor that runs one node's tasks in an order determined by the seed.
///
/// It has no thread of its own. It runs on the simulator's thread for one *turn* per input, and virtual time does not
/// advance within a turn.
final class NodeExecutor: TaskExecutor, @unchecked Sendable {
    let node: NodeID
    /// The program that the node runs.
    let program: ObjectIdentifier
    /// The command that reproduces the current run; empty if none was set.
    let reproCommand: String
    var random: Random
    /// The node's monotonic clock, in nanoseconds.
    private(set) var elapsed: Int64 = 0
    /// The node's wall clock.
    private(set) var wall = Instant.zero
    /// Whether the node has crashed, in which case its tasks run to completion without effects.
    private(set) var hasCrashed = false

    /// The number of task switches so far.
    private(set) var switchCount: UInt64 = 0

    private var ready: [UnownedJob] = []
    private var sleepers = MinHeap<Sleeper>()
    private var sleeping: [UInt64: Waiting] = [:]
    private var lastNumber: UInt64 = 0
    private var virtualTime = Int64.min
    /// Distinguishes turns at the same instant.
    private var turn: UInt64 = 0
    private var orderSeed: UInt64 = 0
    private var randomSeed: UInt64 = 0
    private var randomCount: UInt64 = 0
    /// The tasks that a crash must cancel, including those that finished since the last pruning.
    private var unstructuredTasks: [UnstructuredTask] = []
    private var pruneThreshold = 64
    /// Jobs that were enqueued from outside the node's turns.
    private let externalJobs = Mutex<[UnownedJob]>([])
    /// Whether an external call occurred since the last turn.
    private let hadExternalCall = Atomic<Bool>(false)
    private let lateCalls = Atomic<Int>(0)

    typealias Waiting = Waiter<Void, any Error>

    /// The maximum number of task switches per turn; remaining jobs run 1 ms later, so polling tasks see time pass.
    private static let switchLimit = 1_000
    private static let pauseLength: Int64 = 1_000_000

    /// A sleeping task.
    private struct Sleeper: Comparable {
        let time: Int64
        let number: UInt64
        /// The job that resumes a `Task.sleep`; `nil` for sleepers in ``NodeExecutor/sleeping``.
        let job: UnownedJob?

        static func < (left: Sleeper, right: Sleeper) -> Bool { (left.time, left.number) < (right.time, right.number) }
        static func == (left: Sleeper, right: Sleeper) -> Bool { left.number == right.number }
    }

    init(_ node: NodeID, of program: ObjectIdentifier, _ random: Random) {
        self.node = node
        self.program = program
        self.random = random
        reproCommand = SwiftRuntime.reproCommand
        ExternalCalls.noteNodeStarted()
    }

    // MARK: Turns

    /// Begins a turn; the calling thread belongs to the node until ``endTurn()``.
    func beginTurn(_ now: Instant, _ time: Instant) {
        SwiftRuntime.current = self
        node_turn()
        wall = now
        turn = time.nanoseconds == virtualTime ? turn + 1 : 0
        if virtualTime != .min { elapsed += time.nanoseconds - virtualTime }
        // A clock fault must not wake a task before the timer fires.
        if let wakeTime, elapsed >= wakeTime { elapsed = wakeTime - 1 }
        virtualTime = time.nanoseconds
        SwiftRuntime.setTime(elapsed: elapsed, wall: wall.nanoseconds)
        randomCount = 0
        orderSeed = random.bits(.taskOrder, UInt64(bitPattern: virtualTime), turn)
        randomSeed = random.bits(.program, UInt64(bitPattern: virtualTime), turn)
    }

    func endTurn() {
        node_turn()
        SwiftRuntime.current = nil
    }

    /// Advances the clock to the wake time when the timer fires.
    func wake() {
        if let wakeTime { elapsed = max(elapsed, wakeTime) }
        SwiftRuntime.setTime(elapsed: elapsed, wall: wall.nanoseconds)
    }

    /// The time at which the node needs its next turn; `nil` if only an input can wake a task.
    private(set) var wakeTime: Int64?

    /// Runs tasks until none is ready.
    func run() {
        let switches = runReady(atMost: Self.switchLimit)
        wakeTime = switches == Self.switchLimit && !ready.isEmpty ? elapsed + Self.pauseLength : sleepers.first?.time
    }

    private func runReady(atMost limit: Int) -> Int {
        var count: UInt64 = 0
        while count < limit {
            while let first = sleepers.first, first.time <= elapsed { resume(first) }
            guard !ready.isEmpty else { break }
            count += 1
            if ready.count > 1 {
                ready.swapAt(Int(Random.further(orderSeed, count) % UInt64(ready.count)), ready.count - 1)
            }
            unsafe ready.removeLast().runSynchronously(on: asUnownedTaskExecutor())
        }
        switchCount += count
        return Int(count)
    }

    private func resume(_ sleeper: Sleeper) {
        _ = sleepers.popFirst()
        if let job = sleeper.job { ready.append(job) }
        sleeping.removeValue(forKey: sleeper.number)?.resume(returning: ())
    }

    // MARK: Jobs

    /// Enqueues a runnable job.
    func enqueue(_ job: consuming ExecutorJob) { add(UnownedJob(job)) }

    func add(_ job: UnownedJob) {
        if checkCaller("resumes a task") { ready.append(job) } else { externalJobs.withLock { $0.append(job) } }
    }

    /// Enqueues a job to run after a delay in nanoseconds, which saturates at the end of time.
    func add(_ job: UnownedJob, after length: Int64) {
        guard checkCaller("sleeps") else { return }
        lastNumber += 1
        let deadline = Instant(nanoseconds: elapsed) + Interval(nanoseconds: length)
        sleepers.insert(Sleeper(time: hasCrashed ? 0 : deadline.nanoseconds, number: lastNumber, job: job))
    }

    /// Moves externally enqueued jobs to the ready queue.
    ///
    /// - Returns: Whether an external call occurred since the last turn.
    func takeExternalJobs() -> Bool {
        guard hadExternalCall.exchange(false, ordering: .acquiring) else { return false }
        ready += externalJobs.withLock { jobs in
            defer { jobs = [] }
            return jobs
        }
        return true
    }

    /// Returns whether the caller is a task of this node, and records an external call if it is not.
    func checkCaller(_ action: StaticString) -> Bool {
        if SwiftRuntime.current === self { return true }
        let caller = SwiftRuntime.current.map { "a task of \($0.node)" } ?? "a thread outside of the simulation"
        ExternalCalls.record("\(caller) \(action)", at: self)
        hadExternalCall.store(true, ordering: .releasing)
        return false
    }

    /// Records that a task started something that runs in real time, such as a thread.
    func reportUnsimulated(_ action: String) {
        // After a crash, the reaper itself starts a thread when it abandons a task.
        guard !hasCrashed else { return }
        ExternalCalls.record("a task \(action), which is not simulated", at: self)
        hadExternalCall.store(true, ordering: .releasing)
    }

    // MARK: Time and randomness

    func nextRandom() -> UInt64 {
        guard checkCaller("generates a random number") else { return 0 }
        randomCount += 1
        return Random.further(randomSeed, randomCount)
    }

    func sleep(until time: Int64) async throws {
        guard checkCaller("sleeps") else { throw CancellationError() }
        lastNumber += 1
        let number = lastNumber
        try await withTaskCancellationHandler {
            try await Waiting.wait { waiting in
                if hasCrashed { return failAfterCrash(waiting) }
                if Task.isCancelled { return waiting.resume(throwing: CancellationError()) }
                sleeping[number] = waiting
                sleepers.insert(Sleeper(time: time, number: number, job: nil))
            }
        } onCancel: {
            if checkCaller("cancels a task") {
                sleeping.removeValue(forKey: number)?.resume(throwing: CancellationError())
            }
        }
    }

    // MARK: Shutdown

    /// Tracks an unstructured task so that a crash can cancel it.
    func track(_ task: UnstructuredTask) {
        if hasCrashed { task.cancel() }
        unstructuredTasks.append(task)
        guard unstructuredTasks.count > pruneThreshold else { return }
        let alive = unstructuredTasks.partition { $0.isAlive }
        for task in unstructuredTasks[..<alive] { task.release() }
        unstructuredTasks.removeFirst(alive)
        pruneThreshold = max(64, unstructuredTasks.count * 2)
    }

    /// Stops tracking the unstructured tasks.
    func releaseTasks() {
        for task in unstructuredTasks { task.release() }
        unstructuredTasks = []
    }

    /// Cancels and drains all tasks after a crash, on the reaper's thread.
    func shutDown(_ cancel: () -> Void) {
        SwiftRuntime.current = self
        SwiftRuntime.reproCommand = reproCommand
        SwiftRuntime.setClockReadLimit(100_000)
        hasCrashed = true
        for task in unstructuredTasks { task.cancel() }
        cancel()
        _ = takeExternalJobs()
        elapsed = .max
        _ = runReady(atMost: 100_000)
        releaseTasks()
        SwiftRuntime.setClockReadLimit(0)
        SwiftRuntime.reproCommand = ""
        SwiftRuntime.current = nil
    }

    /// Fails a wait that starts after the crash.
    ///
    /// After 1,000 such waits, callers stay suspended permanently, which stops loops that ignore errors.
    func failAfterCrash(_ waiting: Waiting) {
        if lateCalls.add(1, ordering: .relaxed).newValue < 1_000 {
            waiting.resume(throwing: CancellationError())
        }
    }
}
