/// A preemption that has yet to take place.
struct Plan {
    let preemption: Preemption
    var remainingHits: Int
    /// Whether the tracer has chosen it; see ``HostConditions/preempts``.
    var isRandom: Bool = false

    init(_ preemption: Preemption) { (self.preemption, remainingHits) = (preemption, preemption.hits) }

    func applies(to thread: TracedThread) -> Bool {
        let calls: Int = thread.callCount - (thread.hasPendingCall ? 1 : 0)
        return preemption.thread ?? thread.number == thread.number && calls >= preemption.calls
            && (preemption.sends == 0 || preemption.sends == thread.lastSend)
    }
}

/// Taking the processor from a thread: after a call, or at a breakpoint in a debug register.
///
/// A plan that does not take place changes nothing about a run, so shrinking can drop it without a trial.
extension Tracer {
    /// A random plan follows one in so many calls, which adds about a third to their cost.
    private static let randomPlanRarity: Int = 48
    /// A server with few requests gets one after this time, which is long enough for most delays to end.
    private static let randomPlanPeriod: Int = 5 * Time.millisecond
    /// Shorter waits are mostly those of a runtime, such as Go's monitor and Python's lock.
    private static let longestHeartbeat: Int = 11 * Time.millisecond

    /// Gives a process that has begun, or runs another program, its number and its plans.
    func didName(_ process: TracedProcess) {
        process.program = Preemption.programName(process.name)
        programCounts[process.program, default: 0] += 1
        (process.number, process.code) = (programCounts[process.program] ?? 1, CodeMap())
        process.plans = preemptions.filter { $0.concerns(process) }.map(Plan.init)
        process.patched = PatchedMemory()
        (process.patches, process.survey) = (
            Patches(awaited: counters.filter { $0.program == process.program }), Survey()
        )
        (process.threadCount, process.sendCount) = (process.threads.count, 0)
        for thread in process.threads {
            (thread.number, thread.callCount, thread.lastSend, thread.breakpoints) = (1, 0, 0, [])
        }
    }

    func add(_ preemption: Preemption) {
        preemptions.append(preemption)
        for process in processes where preemption.concerns(process) { process.plans.append(Plan(preemption)) }
    }

    /// Returns whether the thread is late now.
    func delayIfDue(_ thread: TracedThread) -> Bool {
        let due: Int? = thread.process.plans.firstIndex { $0.preemption.address == nil && $0.applies(to: thread) }
        guard let due else { return false }
        delay(thread, by: thread.process.plans.remove(at: due).preemption)
        return true
    }

    private func delay(_ thread: TracedThread, by preemption: Preemption) {
        thread.lateUntil = now + preemption.delay
        if thread.lateUntil > lateness.end { lateness = (thread.lateUntil, Self.longestHeartbeat) }
        events.append(.threads(.preempted(preemption, thread.report(at: now))))
        if preemption == settings.haltingPreemption { isHalted = true }
    }

    /// Reports a wait that has timed out while another thread is preempted, unless a longer one has.
    func noteTimeout(of thread: TracedThread) {
        guard case let length = now - thread.lastCallTime, length > lateness.timeout else { return }
        lateness.timeout = length
        events.append(.threads(.timedOut(Timeout(title: thread.title, length: length, excess: lateness.end - now))))
    }

    /// Sets the debug registers of a thread that is about to run.
    func setBreakpoints(of thread: TracedThread) {
        var addresses: [Int] = []
        for plan in thread.process.plans where addresses.count < Preemption.addressLimit && plan.applies(to: thread) {
            if let address = plan.preemption.address, !addresses.contains(address) { addresses.append(address) }
        }
        if let counter = thread.process.patches.awaited.last, !addresses.contains(counter.address) {
            addresses = addresses.prefix(Preemption.addressLimit - 1) + [counter.address]
        }
        set(breakpoints: addresses, of: thread)
    }

    func set(breakpoints addresses: [Int], of thread: TracedThread) {
        guard addresses != thread.breakpoints else { return }
        let (firstRegister, control) = (848, 848 + 7 * 8)
        var (enabled, result) = (0, 0)
        for (index, address) in addresses.enumerated() {
            if !thread.breakpoints.dropFirst(index).starts(with: [address]) {
                result = min(result, system(.ptrace, Trace.pokeUser, thread.id, firstRegister + 8 * index, address))
            }
            enabled |= 1 << (2 * index)
        }
        if addresses.count != thread.breakpoints.count {
            result = min(result, system(.ptrace, Trace.pokeUser, thread.id, control, enabled))
        }
        thread.breakpoints = addresses
        guard result < 0, result != Errno.noProcess else { return }
        reportLeak("cannot be preempted between calls, for lack of debug registers", by: thread)
    }

    /// Counts a hit of a breakpoint; with `done`, the thread's turn is over.
    func didHitBreakpoint(_ thread: TracedThread) -> StepResult {
        let process: TracedProcess = thread.process
        armCounter(atBreakpointOf: thread)
        var due: Int?
        for index in process.plans.indices
        where process.plans[index].preemption.address == thread[.rip] && process.plans[index].applies(to: thread) {
            process.plans[index].remainingHits -= 1
            if process.plans[index].remainingHits <= 0 { due = due ?? index }
        }
        guard let due, !thread.isReadingClock else { return .refused }
        let preemption: Preemption = process.plans.remove(at: due).preemption
        var (remaining, result): (Int, StepResult) = (preemption.steps, .done)
        if remaining > 0 {
            set(breakpoints: [], of: thread)
            result = step(thread) { _ in
                remaining -= 1
                return remaining >= 0
            }
        }
        if thread.isAlive { delay(thread, by: preemption) }
        return result == .refused ? .done : result
    }

    /// Called at each call while ``HostConditions/preempts``; the thread returns to the addresses on its stack.
    func planAtRandom(after thread: TracedThread) {
        guard threads.count > 1,
            preempting.number(below: now < lastPlanTime + Self.randomPlanPeriod ? Self.randomPlanRarity : 2) == 0,
            let address = randomReturnAddress(of: thread)
        else { return }
        let process: TracedProcess = thread.process
        // Python hands its lock over after 5 ms.
        let delay: Int = preempting.magnitude(10, 10_000) * Time.microsecond
        var preemption: Preemption = preempting.breakpoint(at: address, in: process.program, delay)
        (preemption.process, preemption.thread, preemption.calls) = (process.number, thread.number, thread.callCount)
        preemption.hits = preempting.magnitude(1, 4)
        var plan: Plan = Plan(preemption)
        (plan.isRandom, lastPlanTime) = (true, now)
        if process.plans.count(where: \.isRandom) >= Preemption.addressLimit,
            let oldest = process.plans.firstIndex(where: \.isRandom)
        {
            process.plans.remove(at: oldest)
        }
        process.plans.append(plan)
    }

    /// Prefers the program's own code; the stack shows one call of each function, so the calls around it count too.
    private func randomReturnAddress(of thread: TracedThread) -> Int? {
        let all: [Int] = thread.codeAddressesOnStack
        let own: [Int] = all.filter { thread.process.code[$0]?.isLibrary == false }
        guard case let addresses = own.isEmpty || preempting.number(below: 4) == 0 ? all : own, !addresses.isEmpty
        else { return nil }
        let address: Int = addresses[preempting.number(below: addresses.count)]
        // A byte that only looks like a call gives a breakpoint that is never hit.
        let (call, callLength, reach): (UInt8, Int, Int) = (0xe8, 5, 128)
        let code: [UInt8] = thread.read(address - reach, 2 * reach)
        let returns: [Int] = code.indices.filter { code[$0] == call }.map { address - reach + $0 + callLength }
        guard !returns.isEmpty, preempting.number(below: 3) > 0 else { return address }
        return returns[preempting.number(below: returns.count)]
    }

    func dropRandomPlans() { for process in processes { process.plans.removeAll(where: \.isRandom) } }
}

extension Preemption {
    fileprivate func concerns(_ traced: TracedProcess) -> Bool { program == traced.program && process == traced.number }
}

extension RandomStream {
    /// A number between two bounds, each order of magnitude being equally likely.
    mutating func magnitude(_ lowest: Int, _ highest: Int) -> Int {
        guard highest > lowest else { return highest }
        let start: Int = lowest << number(below: Int.bitWidth - ((highest - 1) / lowest).leadingZeroBitCount)
        return min(start + number(below: start + 1), highest)
    }

    /// A preemption at an instruction, or up to 64 later, which is about as far as the next call of a function.
    mutating func breakpoint(at address: Int, in program: String, _ delay: Int) -> Preemption {
        var preemption: Preemption = Preemption(program: program, delay: delay)
        (preemption.address, preemption.steps) = (address, number(below: 2) == 0 ? 0 : magnitude(1, 64))
        return preemption
    }
}
