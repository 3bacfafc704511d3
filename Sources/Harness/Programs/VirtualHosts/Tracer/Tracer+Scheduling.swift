import MeshCore

/// What the tracer does about a call.
enum Outcome {
    /// The kernel performs the call, which does not block, unless it has done so already.
    case pass
    case result(Int)
    /// The thread blocks, and the call is handled again when it wakes.
    case wait(Wait)
}

/// The turn of a thread.
struct Slice {
    let thread: TracedThread
    /// How many steps are left, each of which is either a call or the code between two calls.
    var steps: Int
    let end: Int
}

extension Tracer {
    /// How far a host may run ahead of the simulation: a quarter of the default latency between hosts.
    private static let lookahead: Int = 250 * Time.microsecond
    /// The time of a call, with the computation before it.
    private static let callTime: Int = 2 * Time.microsecond
    /// For how long a thread may read the clock without stopping.
    private static let clockAllowance: Int = 10 * Time.microsecond
    /// After this many observed calls in a row, one takes time, so that a loop of them lets other threads run.
    private static let observedLimit: Int = 10_000

    /// How late a timeout may end, as in Linux.
    static let timerSlack: Int = 50 * Time.microsecond

    /// Runs threads for a moment, and returns the time at which the host must run again.
    func run(from start: Int) -> Int? {
        var end = start + Self.lookahead
        // After a stop, the step continues as if there had been none, unless the host was paused.
        if stops.isEmpty, let slice = interruptedSlice.take() {
            if now < slice.end { end = slice.end }
            run(Slice(thread: slice.thread, steps: slice.steps, end: end))
        }
        var ready: [TracedThread] = []
        while stops.isEmpty {
            wakeThreads()
            ready.removeAll(keepingCapacity: true)
            for thread in queues.unblocked where canRun(thread) { ready.append(thread) }
            if !ready.isEmpty {
                guard now < end, !isHalted else { return now }
                let preferred =
                    nextServedThread ?? preferredThread.take().flatMap { thread in ready.first { $0 === thread } }
                let thread = preferred ?? ready[scheduling.number(below: ready.count)]
                run(Slice(thread: thread, steps: 1 + scheduling.number(below: 2 * longestSlice), end: end))
            } else {
                busyCalls = 0
                guard let next = nextDeadline else { return nil }
                guard next < end, !isHalted else { return next }
                clock.now = max(now, next)
            }
        }
        return start
    }

    func canRun(_ thread: TracedThread) -> Bool {
        thread.wait == nil && !thread.process.isStopped && thread.lateUntil <= now && thread.inspector == nil
    }

    var nextDeadline: Int? {
        var next = min(
            network.nextDeadline, queues.deadlines.next(epoch: clock.epoch), timerDeadlines.next(epoch: clock.epoch),
            queues.retrying.deadline, setupEnd ?? .max)
        for thread in queues.unblocked where thread.lateUntil > now { next = min(next, thread.lateUntil) }
        return next < Time.never - clock.epoch ? next : nil
    }

    /// Notes that a thread may change memory, or do something else without a stop.
    func noteProgress() { queues.retrying.noteStep(at: now) }

    /// Lets the threads run whose waits have ended.
    private func wakeThreads() {
        fireTimers()
        if setupEnd ?? .max <= now { reportReusedSetup() }
        if network.fireTimers(at: now) {
            mayHaveChangedFiles = true
            queues.retrying.noteStep(at: now)
        }
        while let thread = queues.deadlines.takeDue(at: now, epoch: clock.epoch) {
            if lateness.end > now { noteTimeout(of: thread) }
            thread.wait = nil
        }
        if queues.retrying.deadline <= now { queues.retrying.wakeFirst(at: now) }
        guard mayHaveChangedFiles else { return }
        streams.pumpInput()
        queues.descriptors.wakeReady(changes: files.changes.descriptor, service: serviceFiles)
        mayHaveChangedFiles = false
    }

    /// Runs a thread until it blocks or its turn ends; another thread can run before and after each call.
    private func run(_ slice: Slice) {
        let (thread, end) = (slice.thread, slice.end)
        var rest = slice
        defer { if !stops.isEmpty { interruptedSlice = rest } }
        mayHaveChangedFiles = true
        while rest.steps > 0, stops.isEmpty {
            guard thread.isAlive, canRun(thread), !isHalted, now < end else { return }
            guard nextServedThread ?? preferredThread ?? thread === thread else { return }
            if !thread.process.plans.isEmpty, delayIfDue(thread) { return }
            if !thread.hasPendingCall {
                resume(thread)
            } else if thread.call.wasExecuted {
                repeatCall(of: thread)
            } else {
                let yields = thread.call.number == .sched_yield
                guard handleCall(of: thread), !yields else { return }
            }
            rest.steps -= 1
        }
    }

    /// Runs a thread until its next stop.
    private func resume(_ thread: TracedThread) {
        clock.limit = now + Self.clockAllowance
        clock.passes = thread.meter.passes
        defer { thread.meter.passes = clock.passes }
        let process: TracedProcess = thread.process
        if !process.patches.awaited.isEmpty { armCounters(of: thread) }
        if !process.plans.isEmpty || !process.patches.awaited.isEmpty || !thread.breakpoints.isEmpty {
            setBreakpoints(of: thread)
        }
        if !thread.repeatsCall { noteProgress() }
        guard let status = nextStop(of: thread) else { return }
        switch status >> 16 {
        case Trace.filterEvent: beginCall(of: thread)
        case Trace.execEvent: didExecute(thread)
        case Trace.forkEvent, Trace.cloneEvent: didClone(thread, isVfork: false)
        case Trace.vforkEvent: didClone(thread, isVfork: true)
        case _: didReceive(signal: status >> 8 & 0xff, in: thread)
        }
    }

    /// Runs a thread through the stops that the program does not notice, and returns the status of its next other one.
    ///
    /// Returns `nil` if it has ended, is preempted or ticks.
    private func nextStop(of thread: TracedThread) -> Int? {
        var (count, last): (Int, StepResult) = (0, .refused)
        while last != .done {
            guard let status = advance(thread, after: last) else { return nil }
            last = .refused
            let isCall = status >> 16 == Trace.filterEvent
            if isCall { thread.loadCall() } else { thread.loadRegisters() }
            if status == Self.interruption {
                last = examine(thread)
            } else if !thread.breakpoints.isEmpty, trap(status, of: thread) == .breakpoint {
                last = didHitBreakpoint(thread)
            } else if !thread.process.patches.isEmpty, let result = didHitCounter(thread, signal: status >> 8) {
                last = result
            } else if status >> 8 == Signal.trap, let result = didHitTrap(thread) {
                last = result
            } else if status >> 8 == Signal.segmentationFault, count < Self.observedLimit, emulateIdentification(thread)
            {
                count += 1
            } else if isCall, thread.isInterrupted {
                // The signal could cut the call short.
                thread.rewindCall()
            } else {
                guard isCall, count < Self.observedLimit, let call = thread.loadedCall, observe(call, thread) else {
                    return status
                }
                count += 1
            }
        }
        return nil
    }

    /// Resumes a thread and waits for it, unless single steps have already led to a stop.
    private func advance(_ thread: TracedThread, after last: StepResult) -> Int? {
        if case .stopped(let status) = last { return status }
        thread.resume(Trace.resume)
        return waitForStop(of: thread, isWatched: true)
    }

    private func beginCall(of thread: TracedThread) {
        let number = thread.loadedCall
        if thread.repeatsCall, number == thread.call.number {
            thread.call.wasExecuted = false
        } else {
            thread.call = PendingCall(number: number)
        }
        (thread.hasPendingCall, thread.repeatsCall) = (true, false)
        // Busy waiting gets ever slower, so that it reaches the end of its wait in few calls.
        let doublings = max(min(thread.idleCalls / 4, 9), min(busyCalls / 20_000, 5))
        let time = (Self.callTime << doublings) * conditions.slowdown + settings.addedCallTime
        clock.now += time
        backlog.skippedTime += time - Self.callTime
        thread.process.processorTime += time
        (thread.meter.sinceCall, thread.meter.overrun, mayHang) = (0, nil, false)
        busyCalls += 1
        digest.mix(now)
        digest.mix(thread.id << 16 | thread[.callNumber] & 0xffff)
        (callCount, thread.callCount, thread.lastCallTime) = (callCount + 1, thread.callCount + 1, now)
        if settings.takesSamples { sampleCall(of: thread) }
        if conditions.preempts { planAtRandom(after: thread) }
    }

    /// Returns `false` if a stop has left a part of this step of the thread for later.
    private func handleCall(of thread: TracedThread) -> Bool {
        let access = watchedAccess(of: thread)
        if let access, !begin(access, of: thread) { return false }
        if !servedThreads.isEmpty { servedThreads.removeAll { $0 === thread || !$0.isAlive } }
        let (idleCalls, sends) = (thread.idleCalls, thread.lastSend)
        // The call may close a descriptor or change an argument.
        let call = conditions.reportsCalls ? thread.callText : nil
        let outcome = emulate(thread)
        if thread.idleCalls == idleCalls { thread.idleCalls = 0 }
        guard thread.isAlive else { return true }
        if let call { report(call, outcome, of: thread) }
        if settings.takesSamples, !thread.call.isRetry { sampleTarget(of: thread, sends: sends) }
        switch outcome {
        case .pass:
            // The call is sure not to block only until another thread runs.
            (thread.hasPendingCall, thread.call.descriptor) = (false, nil)
            if let access, stop(after: access) {
                if !thread.call.wasExecuted { _ = execute(thread) }
                return false
            }
            resume(thread)
        case .result(let result):
            if result < 0 { reportIfUnchangeable(result, of: thread) }
            if thread.call.hasTellingResult { digest.mix(result) }
            thread.finishCall(result)
            if let access { stop(after: access) }
        case .wait(let wait):
            thread.call.isRetry = true
            if wait.isInterruptible, interruptIfSignalled(thread) { resume(thread) } else { thread.wait = wait }
        }
        return true
    }

    /// Makes a thread enter a call again that the kernel has answered with "not yet".
    private func repeatCall(of thread: TracedThread) {
        guard !interruptIfSignalled(thread) else { return resume(thread) }
        thread.rewindCall()
        (thread.hasPendingCall, thread.repeatsCall) = (false, true)
    }

    private func report(_ call: String, _ outcome: Outcome, of thread: TracedThread) {
        let result =
            switch outcome {
            case .pass: ""
            case .result(let result): thread.call.hasTellingResult ? " = " + TracedThread.text(ofResult: result) : ""
            case .wait: " waits"
            }
        let state = hexadecimal(digest.value).prefix(6)
        events.append(
            .call("\(thread.process.name)[\(thread.id)] \(call)\(result) at \(now)ns, \(state)"))
    }

    /// Blocks a call, unless its deadline has passed.
    ///
    /// - Parameter deadline: Evaluated when the call first blocks.
    func block(
        _ thread: TracedThread, _ wait: Wait, until deadline: @autoclosure () -> Deadline?, timeoutResult: Int
    ) -> Outcome {
        if !thread.call.isRetry { thread.call.deadline = deadline() }
        guard let deadline = thread.call.deadline, clock.time(of: deadline) <= now else { return .wait(wait) }
        if !thread.call.isRetry { thread.idleCalls += 1 }
        return .result(timeoutResult)
    }

    /// The end of a timeout, with a random part of the slack.
    func deadline(after timeout: Int?) -> Deadline? {
        timeout.map { .time(now + $0 + ($0 == 0 ? 0 : scheduling.number(below: Self.timerSlack))) }
    }
}
