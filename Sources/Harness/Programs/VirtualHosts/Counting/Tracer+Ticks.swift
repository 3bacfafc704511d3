import MeshCore

/// How a thread's passes of counters become virtual time.
struct Meter {
    /// The passes until its next tick, and the time that they stand for.
    var passes: Int = 4_096
    var length: Int = 10 * Time.microsecond
    /// The instructions from one pass to the next, and for how much more time that figure serves.
    var instructions: Int = 1
    var validity: Int = 0
    /// The time that it has computed since its last call.
    var sinceCall: Int = 0
    /// When that has reached ``HostSettings/spinLimit``.
    var overrun: Int?
}

/// Charging time for computations.
///
/// All counters of a process count down one number. At 0 the thread *ticks*: it is late by the time of those passes,
/// and the others run meanwhile, as on processors of their own. Single steps tell how many instructions a pass takes.
/// Nothing here depends on real time.
extension Tracer {
    /// Few real processors are faster, so counting does not make a test miss a deadline that it meets natively.
    private static let instructionsPerNanosecond: Int = 8
    /// Short ticks hand a spin lock over soon, and long ones make their stops cheap.
    private static let tickLengths: (shortest: Int, longest: Int) = (125 * Time.microsecond, Time.millisecond)
    /// The most steps and passes of a measurement; a rarer counter charges too little, never too much.
    static let longestPass: Int = 256
    private static let measuredPasses: Int = 4
    /// The time that passes for each step before the next measurement, which keeps their cost at a few percent.
    private static let timePerStep: Int = 500 * Time.microsecond
    /// For how long the others get to end a loop that has reached the spin limit: the default timeout of `go test`.
    private static let releaseTime: Int = 600 * Time.second

    /// Ends the turn of a thread that has used up its passes.
    func tick(_ thread: TracedThread, weight: Int) -> StepResult {
        let length: Int = thread.meter.length
        thread.meter.sinceCall += length
        (thread.meter.validity, thread.idleCalls) = (thread.meter.validity - length, 0)
        thread.process.processorTime += length
        thread.process.countedTime += length
        backlog.countedTime += length
        thread.lateUntil = max(thread.lateUntil, now + length)
        digest.mix(thread.lateUntil)
        let result: StepResult = thread.meter.validity > 0 ? .done : measurePass(of: thread)
        let next: Int = min(max(thread.meter.sinceCall / 4, Self.tickLengths.shortest), Self.tickLengths.longest)
        thread.meter.length = next
        clock.passes = max(next * Self.instructionsPerNanosecond / (thread.meter.instructions * weight), 2)
        mayHang = thread.meter.sinceCall >= Time.second && !hasCompany(thread, within: .max)
        if thread.isAlive, thread.meter.sinceCall >= settings.spinLimit * Time.second { slowDown(thread) }
        return result
    }

    private func measurePass(of thread: TracedThread) -> StepResult {
        clock.passes = .max
        var steps: Int = 0
        let result: StepResult = step(thread) { _ in
            if !thread.process.patches.isOverhead(thread[.rip]) { steps += 1 }
            return steps < Self.longestPass && .max - clock.passes <= Self.measuredPasses
        }
        let passes: Int = .max - clock.passes
        let instructions: Int = max(steps / max(min(passes, Self.measuredPasses), 1), 1)
        // The nearest power of two seldom changes with a detail, such as one more file in a listed folder.
        thread.meter.instructions = 1 << (Int.bitWidth - 1 - (instructions * 4 / 3).leadingZeroBitCount)
        let cost: Int = min((thread.meter.instructions + 4) * Self.measuredPasses, Self.longestPass)
        thread.meter.validity = cost * Self.timePerStep
        return result == .refused ? .done : result
    }

    /// Gives a thread ever fewer turns, so that it reaches the end of any other's wait in a few hundred.
    private func slowDown(_ thread: TracedThread) {
        let start: Int = thread.meter.overrun ?? now
        thread.meter.overrun = start
        thread.lateUntil += (now - start) / 16
        guard now - start >= Self.releaseTime || !hasCompany(thread, within: .max) else { return }
        thread.lateUntil = Time.never
        events.append(.threads(.endless(thread.report(at: now))))
    }

    /// Whether anything else would happen on the host if a thread took this time.
    func hasCompany(_ thread: TracedThread, within time: Int) -> Bool {
        let lateUntil: Int = thread.lateUntil
        thread.lateUntil = 0
        defer { thread.lateUntil = lateUntil }
        return queues.unblocked.contains { $0 !== thread && canRun($0) } || nextDeadline.map { $0 - now < time } == true
    }
}
