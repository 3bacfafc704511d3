import AsyncPrograms
import CNodeThread
import MeshCore
import Synchronization

/// Runs the tasks of one node, in an order that the seed determines.
///
/// It has no thread of its own: the simulator lends it one for each input of the node. Within a turn the time stands
/// still.
final class Kernel: TaskExecutor, @unchecked Sendable {
    let node: NodeID
    /// The program that the node runs.
    let program: ObjectIdentifier
    /// The command that repeats the run of the node; empty if nobody named it.
    let runName: String
    var random: Random
    /// Nanoseconds on a clock that nobody sets.
    private(set) var elapsed: Int64 = 0
    /// The time on the clock of the node.
    private(set) var wall = Instant.zero
    /// The node has crashed: its tasks come to their ends, without any effect.
    private(set) var isOver = false

    /// How often a task has run.
    private(set) var switchCount: UInt64 = 0

    private var ready: [UnownedJob] = []
    private var sleepers = MinHeap<Sleeper>()
    private var sleeping: [UInt64: Waiting] = [:]
    private var lastNumber: UInt64 = 0
    private var virtualTime = Int64.min
    /// Distinguishes the turns of one instant.
    private var turn: UInt64 = 0
    private var order: UInt64 = 0
    private var chance: UInt64 = 0
    private var drawn: UInt64 = 0
    /// Tasks that a crash has to cancel, with those that ended since the last look.
    private var looseTasks: [LooseTask] = []
    private var looseLimit = 64
    /// Jobs that arrived while the node had no turn.
    private let strays = Mutex<[UnownedJob]>([])
    /// Whether something reached the node from outside since its last turn.
    private let wasReached = Atomic<Bool>(false)
    private let lateCalls = Atomic<Int>(0)

    typealias Waiting = Waiter<Void, any Error>

    /// The most task switches in a turn; the others follow a millisecond later, so that polling tasks see time pass.
    private static let switchLimit = 1_000
    private static let pauseLength: Int64 = 1_000_000

    /// A task that waits for a time.
    private struct Sleeper: Comparable {
        let time: Int64
        let number: UInt64
        /// The end of a `Task.sleep`; the others are in ``Kernel/sleeping``.
        let job: UnownedJob?

        static func < (left: Sleeper, right: Sleeper) -> Bool { (left.time, left.number) < (right.time, right.number) }
        static func == (left: Sleeper, right: Sleeper) -> Bool { left.number == right.number }
    }

    init(_ node: NodeID, of program: ObjectIdentifier, _ random: Random) {
        self.node = node
        self.program = program
        self.random = random
        runName = SwiftRuntime.runName
        Intrusions.expect()
    }

    // MARK: Turns

    /// Begins a turn; the calling thread belongs to the node until ``pause()``.
    func begin(_ now: Instant, _ time: Instant) {
        SwiftRuntime.current = self
        node_turn()
        wall = now
        turn = time.nanoseconds == virtualTime ? turn + 1 : 0
        if virtualTime != .min { elapsed += time.nanoseconds - virtualTime }
        // A clock that goes wrong must not wake anybody before the timer does.
        if let alarm, elapsed >= alarm { elapsed = alarm - 1 }
        virtualTime = time.nanoseconds
        SwiftRuntime.setTime(elapsed: elapsed, wall: wall.nanoseconds)
        drawn = 0
        order = random.bits(.taskOrder, UInt64(bitPattern: virtualTime), turn)
        chance = random.bits(.program, UInt64(bitPattern: virtualTime), turn)
    }

    func pause() {
        node_turn()
        SwiftRuntime.current = nil
    }

    /// The timer has expired.
    func wake() {
        if let alarm { elapsed = max(elapsed, alarm) }
        SwiftRuntime.setTime(elapsed: elapsed, wall: wall.nanoseconds)
    }

    /// The time at which the node needs its next turn; `nil` if only an input can wake a task.
    private(set) var alarm: Int64?

    /// Runs tasks until none is ready.
    func run() {
        let switches = runReady(atMost: Self.switchLimit)
        alarm = switches == Self.switchLimit && !ready.isEmpty ? elapsed + Self.pauseLength : sleepers.first?.time
    }

    private func runReady(atMost limit: Int) -> Int {
        var count: UInt64 = 0
        while count < limit {
            while let first = sleepers.first, first.time <= elapsed { resume(first) }
            guard !ready.isEmpty else { break }
            count += 1
            if ready.count > 1 {
                ready.swapAt(Int(Random.further(order, count) % UInt64(ready.count)), ready.count - 1)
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

    /// Takes a job that is ready.
    func enqueue(_ job: consuming ExecutorJob) { add(UnownedJob(job)) }

    func add(_ job: UnownedJob) {
        if isMine("resumes a task") { ready.append(job) } else { strays.withLock { $0.append(job) } }
    }

    /// Takes a job that is ready after a while.
    func add(_ job: UnownedJob, after length: Int64) {
        guard isMine("sleeps") else { return }
        lastNumber += 1
        sleepers.insert(Sleeper(time: isOver ? 0 : elapsed + length, number: lastNumber, job: job))
    }

    /// Takes the jobs that came from outside.
    ///
    /// - Returns: Whether something reached the node from there.
    func takeStrays() -> Bool {
        guard wasReached.exchange(false, ordering: .acquiring) else { return false }
        ready += strays.withLock { jobs in
            defer { jobs = [] }
            return jobs
        }
        return true
    }

    /// Whether the caller is a task of this node; notes what any other one does.
    func isMine(_ deed: StaticString) -> Bool {
        if SwiftRuntime.current === self { return true }
        let author = SwiftRuntime.current.map { "a task of \($0.node)" } ?? "a thread outside of the simulation"
        Intrusions.note("\(author) \(deed)", at: self)
        wasReached.store(true, ordering: .releasing)
        return false
    }

    /// A task starts something that lives in real time.
    func leave(_ deed: String) {
        // Giving up a task of a crashed node takes a thread.
        guard !isOver else { return }
        Intrusions.note("a task \(deed), which is not simulated", at: self)
        wasReached.store(true, ordering: .releasing)
    }

    // MARK: Time and chance

    func draw() -> UInt64 {
        guard isMine("draws a random number") else { return 0 }
        drawn += 1
        return Random.further(chance, drawn)
    }

    func sleep(until time: Int64) async throws {
        guard isMine("sleeps") else { throw CancellationError() }
        lastNumber += 1
        let number = lastNumber
        try await withTaskCancellationHandler {
            try await Waiting.wait { waiting in
                if isOver { return refuse(waiting) }
                if Task.isCancelled { return waiting.resume(throwing: CancellationError()) }
                sleeping[number] = waiting
                sleepers.insert(Sleeper(time: time, number: number, job: nil))
            }
        } onCancel: {
            if isMine("cancels a task") { sleeping.removeValue(forKey: number)?.resume(throwing: CancellationError()) }
        }
    }

    // MARK: The end

    /// Notes a task that is no child of another.
    func adopt(_ task: LooseTask) {
        if isOver { task.cancel() }
        looseTasks.append(task)
        guard looseTasks.count > looseLimit else { return }
        let alive = looseTasks.partition { $0.isAlive }
        for task in looseTasks[..<alive] { task.release() }
        looseTasks.removeFirst(alive)
        looseLimit = max(64, looseTasks.count * 2)
    }

    /// Ends all tasks after a crash, on a thread of its own: everything that they wait for throws.
    func end(_ cancel: () -> Void) {
        SwiftRuntime.current = self
        SwiftRuntime.runName = runName
        SwiftRuntime.setPatience(100_000)
        isOver = true
        for task in looseTasks { task.cancel() }
        cancel()
        _ = takeStrays()
        elapsed = .max
        _ = runReady(atMost: 100_000)
        for task in looseTasks { task.release() }
        looseTasks = []
        SwiftRuntime.setPatience(0)
        SwiftRuntime.runName = ""
        SwiftRuntime.current = nil
    }

    /// Ends a wait after the crash.
    ///
    /// A loop that ignores its errors must come to rest: it is kept waiting for ever.
    func refuse(_ waiting: Waiting) {
        if lateCalls.add(1, ordering: .relaxed).newValue < 1_000 {
            waiting.resume(throwing: CancellationError())
        }
    }
}
