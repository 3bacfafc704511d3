/// For how long in real time a thread has run without stopping.
struct RunWatch {
    /// The real time at which the tracer's timer first found it running.
    var start: Int?
    /// The next times after that at which to look for a loop, and to compare with the spin limit.
    var nextProbe: Int = 20 * Time.millisecond
    var nextCheck: Int = 0
    var probeCount: Int = 0
    var firstProcessorTime: Int?
    /// When it was last seen running; a look may also find it at a stop that the tracer has yet to collect.
    var lastRunning: Int = 0
    var isOverLimit: Bool = false
    /// Whether the thread is to be reported as ``ThreadEvent/computes(_:)``.
    var isOverdue: Bool = false
    var mayReport: Bool = true
}

/// Threads that wait in a loop without a call.
///
/// Real time decides when the tracer looks at such a thread, but must not change the run. A round that changes nothing
/// leaves the same state however often it was repeated, so that thread simply blocks. Any other loop may be a long
/// computation, and gets time slices only at the spin limit.
extension Tracer {
    /// The instructions of the longest round at the first look, which costs about 3 ms, and at the rare later ones.
    private static let longestRounds: (first: Int, later: Int) = (200, 3_000)
    /// The rounds in a time slice, each of which costs a stop.
    private static let sliceRounds: Int = 100
    /// The processor time after which a real scheduler has long let others run, and the longest usual such break.
    static let computation: (length: Int, pause: Int) = (500 * Time.millisecond, 100 * Time.millisecond)
    /// The code before a long loop may share its functions, so a pause waits for this many hits, or about 10 ms.
    private static let pauseHits: Int = 1_000
    /// A loop that has lasted this long in virtual time counts as endless.
    private static let longestLoop: Int = 3_600 * Time.second

    /// Called when the tracer's timer finds a thread running; returns whether to stop it for a look.
    func watchRunning(_ thread: TracedThread, mayInterrupt: Bool) -> Bool {
        let time: Int = Self.realTime
        let elapsed: Int = time - (watch.start ?? time)
        watch.start = watch.start ?? time
        let hasCompany: Bool = mayInterrupt && mayBeReleased(thread)
        if elapsed >= watch.nextCheck {
            watch.nextCheck = elapsed + (watch.firstProcessorTime == nil ? 0 : Time.second / 16)
            let (isRunning, processorTime) = elapsed < Time.second / 4 ? (true, nil) : Self.activity(of: thread)
            watch.firstProcessorTime = watch.firstProcessorTime ?? processorTime
            if isRunning { watch.lastRunning = elapsed }
            // A thread on a busy machine may run only a part of the time.
            let computed: Int = (processorTime ?? 0) - (watch.firstProcessorTime ?? 0)
            let used: Int = isRunning ? computed : elapsed - watch.lastRunning
            watch.isOverdue = isRunning && used >= Self.computation.length && keepsOthersWaiting(thread, for: used)
            if used >= settings.spinLimit * Time.second {
                // On a busy machine the timer also fires while the tracer steps through a loop, which must go on.
                let hasTime: Bool = mayInterrupt && !watch.isOverLimit || used < 2 * settings.spinLimit * Time.second
                guard isRunning, mayBeReleased(thread) || outlivesHangs, hasTime else {
                    giveUp(thread, isRunning: isRunning)
                    return false
                }
                if mayInterrupt { watch.isOverLimit = true }
            }
        }
        let nextLoneProbe: Int = max(watch.nextProbe, Self.computation.length)
        let isDue: Bool =
            hasCompany && (watch.isOverLimit || watch.isOverdue || elapsed >= watch.nextProbe)
            || mayInterrupt && settings.takesSamples
            || mayInterrupt && outlivesHangs && (watch.isOverLimit || elapsed >= nextLoneProbe)
        // A call that blocks for real would start again after each look, and never reach the limit.
        return isDue && Self.activity(of: thread).isRunning
    }

    /// Whether anything could end a thread's loop; one that is endless must not pass for a wait.
    private func mayBeReleased(_ thread: TracedThread) -> Bool {
        thread.process.threads.count > 1 || nextDeadline != nil
            || queues.unblocked.contains { $0 !== thread && canRun($0) }
    }

    /// Whether the host runs on beside a loop that nothing can end, because a scenario must show what the clients see.
    private var outlivesHangs: Bool { settings.hasDisk }

    /// Whether something else was due if the computation had taken virtual time.
    ///
    /// A pause has made up for that, except for the threads that were late throughout it.
    private func keepsOthersWaiting(_ thread: TracedThread, for time: Int) -> Bool {
        guard watch.mayReport else { return false }
        guard thread.callsAtInterruption != thread.callCount else { return longestLateness > 0 }
        return queues.unblocked.contains { $0 !== thread && canRun($0) } || nextDeadline ?? .max < now + time
    }

    private var longestLateness: Int { queues.unblocked.reduce(0) { max($0, $1.lateUntil - now) } }

    private static var realTime: Int {
        let time: Buffer = Buffer(count: Time.byteCount)
        system(.clock_gettime, ClockID.monotonic, time)
        return time[0] * Time.second + time[1]
    }

    /// Whether a thread is running, and its processor time.
    private static func activity(of thread: TracedThread) -> (isRunning: Bool, processorTime: Int?) {
        let fields: [String] = ProcFiles.statusFields(Path("/proc/\(thread.id)/task/\(thread.id)/stat").content)
        guard fields.count > 14 else { return (false, nil) }
        let ticks: Int = (Int(fields[13]) ?? 0) + (Int(fields[14]) ?? 0)
        return (["R", "D"].contains(fields[2]), ticks * 10 * Time.millisecond)
    }

    private func giveUp(_ thread: TracedThread, isRunning: Bool) {
        fail(overrun(of: thread, isRunning: isRunning))
        thread.isAlive = false
    }

    private func overrun(of thread: TracedThread, isRunning: Bool) -> String {
        // Calls such as `access` pass the filter, so a loop of them looks the same.
        let activity: String =
            isRunning ? "ran without a system call that is simulated" : "was blocked in a call that is not simulated"
        return "thread \(thread.id) of \(thread.process.name) \(activity) for \(settings.spinLimit)s of real time"
    }

    /// Looks at a thread that ``watchRunning(_:mayInterrupt:)`` has stopped; with `done`, its turn is over.
    func examine(_ thread: TracedThread) -> StepResult {
        if watch.isOverLimit, !mayBeReleased(thread) {
            // It never runs again, so it does not matter where real time has found it.
            thread.lateUntil = Time.never
            events.append(.threads(.hangs(overrun(of: thread, isRunning: true) + ", the spin-limit")))
            return .done
        }
        guard !thread.isInCall, !thread.isReadingClock else { return .refused }
        if settings.takesSamples { sampleRunning(thread) }
        if watch.isOverLimit { return beginSlices(of: thread) }
        if watch.isOverdue { reportComputation(of: thread) }
        let elapsed: Int = Self.realTime - (watch.start ?? .max)
        let hasCompany: Bool = mayBeReleased(thread)
        guard elapsed >= watch.nextProbe, hasCompany || outlivesHangs else { return .refused }
        (watch.nextProbe, watch.probeCount) = (elapsed * 4, watch.probeCount + 1)
        let isFirst: Bool = hasCompany && watch.probeCount == 1
        return blockIfIdle(thread, limit: isFirst ? Self.longestRounds.first : Self.longestRounds.later)
    }

    private func reportComputation(of thread: TracedThread) {
        let length: Int = Self.computation.pause + longestLateness / Time.microsecond * Time.microsecond
        var pause: Preemption = Preemption(program: thread.process.program, delay: length)
        (pause.process, pause.thread) = (thread.process.number, thread.number)
        (pause.calls, pause.address, pause.hits) = (thread.callCount, thread[.rip], Self.pauseHits)
        (watch.isOverdue, watch.mayReport, thread.callsAtInterruption) = (false, false, thread.callCount)
        events.append(.threads(.computes(pause)))
    }

    // MARK: Rounds that change nothing

    private func blockIfIdle(_ thread: TracedThread, limit: Int) -> StepResult {
        var (round, operands): ([UInt64], [Int]) = ([], [])
        var last: MemoryOperand?
        var result: StepResult = step(thread) { code in
            if let last { operands.append(last.address(before: thread[.rip])) }
            guard round.first != thread.registerDigest, round.count < limit else { return false }
            round.append(thread.registerDigest)
            last = MemoryOperand(code, register: thread.register)
            return true
        }
        guard result == .done, round.first == thread.registerDigest else { return result == .done ? .refused : result }
        func memory() -> [[UInt8]] { operands.map { thread.read($0, 8) } + [thread.vectorRegisters] }
        let before: [[UInt8]] = memory()
        result = follow(round, in: thread)
        guard result == .done, memory() == before else { return result == .done ? .refused : result }
        // The thread must block at the same instruction, wherever it was found.
        let first: Int = round.indices.min { round[$0] < round[$1] } ?? 0
        result = follow(round[..<first], in: thread)
        if result == .done { block(thread, in: Array(round[first...] + round[..<first])) }
        return result
    }

    /// Executes instructions as long as the registers have these digests; `refused` means that one differs.
    private func follow(_ digests: some Collection<UInt64>, in thread: TracedThread) -> StepResult {
        var rest = digests[...]
        let result: StepResult = step(thread) { _ in rest.first == thread.registerDigest && rest.popFirst() != nil }
        return result == .done && !rest.isEmpty ? .refused : result
    }

    private func block(_ thread: TracedThread, in round: [UInt64]) {
        (thread.call, thread.idleRound, thread.wait) = (PendingCall(number: nil), round, .memory)
        if !mayBeReleased(thread) { events.append(.threads(.hangs("\(thread.title) is in an endless loop"))) }
    }

    /// Lets a thread that has blocked in a loop make one more round; with `done`, it has blocked again.
    func repeatIdleRound(of thread: TracedThread) -> StepResult {
        let round: [UInt64] = thread.idleRound
        thread.idleRound = []
        let result: StepResult = follow(round, in: thread)
        guard result == .done else { return result }
        guard thread.registerDigest == round.first, mayBeReleased(thread) || outlivesHangs else { return .refused }
        block(thread, in: round)
        return .done
    }

    // MARK: Time slices

    private func beginSlices(of thread: TracedThread) -> StepResult {
        // The lowest address of the outermost function is the same wherever real time has found the thread.
        var (outermost, count): ((stack: Int, code: Int), Int) = ((thread[.rsp], -thread[.rip]), 0)
        let result: StepResult = step(thread) { _ in
            if (thread[.rsp], -thread[.rip]) > outermost { outermost = (thread[.rsp], -thread[.rip]) }
            count += 1
            return count < Self.longestRounds.later
        }
        if case .stopped = result { return result }
        var slices: Preemption = Preemption(program: thread.process.program, delay: nil)
        (slices.process, slices.address, slices.hits) = (thread.process.number, -outermost.code, Self.sliceRounds)
        thread.process.plans.insert(Plan(slices), at: 0)
        events.append(.threads(.loops(slices)))
        reportLeak("computes in a loop until real time ends its turn", by: thread)
        endSlice(of: thread)
        return .done
    }

    /// The pauses grow with the age of the loop, so that it reaches the end of any wait in a few hundred slices.
    func endSlice(of thread: TracedThread) {
        let age: Int = now - thread.lastCallTime
        guard age < Self.longestLoop else { return giveUp(thread, isRunning: true) }
        thread.callsAtInterruption = thread.callCount
        thread.lateUntil = now + 10 * Time.microsecond + age / 16
    }
}
