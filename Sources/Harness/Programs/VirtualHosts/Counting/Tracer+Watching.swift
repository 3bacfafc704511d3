/// The real processor time for which a host's programs have computed without a fair share of virtual time.
struct Backlog {
    /// How many times as long as in virtual time a computation may really take.
    static let tolerance: Int = 8

    /// Since the last call of any thread, and in all.
    var sinceCall: Int = 0
    var total: Int = 0
    /// The time of the ticks since the last look.
    var countedTime: Int = 0
    /// The time that busy waiting has added since then, which stands for no computation.
    var skippedTime: Int = 0
    /// The host's calls and time at the last look.
    var lastLook: Mark?
}

/// Finding the loops that need a counter, which is all that real time decides.
///
/// Looking at a thread changes nothing about a run, and a counter takes effect at the start of a step. Only a loop
/// without calls cannot wait for that: it gets its counter at once, and ``RecordedHost`` takes the step again.
extension Tracer {
    /// The backlogs at which a survey begins; most programs stay below both, and so never depend on real time.
    ///
    /// A scenario starts its servers in every seed, and those take up to a second.
    private var limits: (sinceCall: Int, total: Int) {
        (80 * Time.millisecond, settings.isInteractive ? 250 * Time.millisecond : Time.second)
    }
    /// The stretches after which a survey has failed.
    private static let longestSurvey: Int = 32
    /// For one program; beyond the first, only loops without calls get counters.
    private static let counterLimits: (usual: Int, all: Int) = (6, 32)
    /// Two periods of the tracer's timer; more has not been used by the thread that is running.
    private static let longestLook: Int = 40 * Time.millisecond

    /// Called when the tracer's timer finds a thread running; returns whether to stop it for a look.
    func watchRunning(_ thread: TracedThread, mayInterrupt: Bool) -> Bool {
        let used: Int = takeUserTime(of: thread.process)
        let last: Mark = backlog.lastLook ?? Mark(calls: -1, time: now)
        let passed: Int = max(now - last.time - backlog.skippedTime, backlog.countedTime)
        let excess: Int = used - Backlog.tolerance * conditions.limitFactor * min(passed, Time.second)
        backlog.sinceCall = last.calls == callCount ? max(backlog.sinceCall + excess, 0) : 0
        // No test waits for its compiler, unless that is in a loop.
        let isExempt: Bool = Profile.tools.contains(thread.process.program[...]) && !isInLoop
        backlog.total = max(backlog.total + excess - (isExempt ? used : 0), 0)
        (backlog.countedTime, backlog.skippedTime) = (0, 0)
        backlog.lastLook = Mark(calls: callCount, time: now)
        if !hasComputed, 2 * backlog.sinceCall >= limits.sinceCall || 2 * backlog.total >= limits.total {
            hasComputed = true
            events.append(.threads(.computes))
        }
        if used == 0 { checkBlocked(thread) } else { blockedSince = nil }
        // A call that blocks for real would start again after each look, and never reach the limit.
        return mayInterrupt && (settings.takesSamples || needsSurvey(thread)) && thread.isRunning
    }

    private var isInLoop: Bool { backlog.sinceCall >= limits.sinceCall * conditions.limitFactor }

    private func needsSurvey(_ thread: TracedThread) -> Bool {
        guard thread.process.spentTime >= thread.process.nextSurvey else { return false }
        return isInLoop
            || backlog.total >= limits.total * conditions.limitFactor
                && counterCount(of: thread) < Self.counterLimits.usual
                && hasCompany(thread, within: backlog.total)
    }

    private func counterCount(of thread: TracedThread) -> Int {
        counters.count { $0.program == thread.process.program }
    }

    private func takeUserTime(of process: TracedProcess) -> Int {
        let userClock: Int = ~process.id << 3 | 1
        let time: Int = Self.realTime(of: userClock)
        let used: Int = min(max(time - process.userTime, 0), Self.longestLook)
        (process.userTime, process.spentTime) = (time, process.spentTime + used)
        return used
    }

    private static func realTime(of clock: Int) -> Int {
        let time: Buffer = Buffer(count: Time.byteCount)
        return system(.clock_gettime, clock, time) == 0 ? time[0] * Time.second + time[1] : 0
    }

    private func checkBlocked(_ thread: TracedThread) {
        let time: Int = Self.realTime(of: ClockID.monotonic)
        guard let start = blockedSince, time - start > Time.second / 4 else {
            return blockedSince = blockedSince ?? time
        }
        guard !thread.isRunning else { return blockedSince = nil }
        guard time - start >= settings.spinLimit * Time.second else { return }
        fail("\(thread.title) was blocked in a call that is not simulated for \(settings.spinLimit)s of real time")
        thread.isAlive = false
    }

    /// Looks at a thread that ``watchRunning(_:mayInterrupt:)`` has stopped.
    func examine(_ thread: TracedThread) -> StepResult {
        let process: TracedProcess = thread.process
        guard !thread.isInCall, !thread.isReadingClock else { return .refused }
        if settings.takesSamples, !process.patches.isInStub(thread[.rip]),
            case .stopped(let status) = sampleRunning(thread)
        {
            return .stopped(status)
        }
        guard needsSurvey(thread) else { return .refused }
        var addresses: [Int] = []
        let result: StepResult = step(thread) { _ in
            addresses.append(thread[.rip])
            return addresses.count < Survey.stretchLength
        }
        // The steps are not the program's time.
        process.spentTime -= takeUserTime(of: process)
        process.nextSurvey = process.spentTime + Self.longestLook / 4
        process.survey.add(addresses, of: process)
        if case .stopped = result { return result }
        return conclude(surveyOf: thread)
    }

    private func conclude(surveyOf thread: TracedThread) -> StepResult {
        let process: TracedProcess = thread.process
        if counterCount(of: thread) < Self.counterLimits.all,
            let counter = process.survey.counter(for: thread, among: counters)
        {
            events.append(.threads(.needsCounter(counter, isUrgent: isInLoop)))
            guard isInLoop else {
                (backlog, process.survey) = (Backlog(), Survey())
                return .refused
            }
            add(counter)
            armCounters(of: thread)
        } else if process.survey.isCounted(in: thread), process.survey.stretchCount > 3 {
            (backlog, process.survey) = (Backlog(), Survey())
        } else if process.survey.stretchCount >= Self.longestSurvey {
            process.nextSurvey = process.spentTime + Time.second
            guard hasCompany(thread, within: backlog.total) || backlog.total >= settings.spinLimit * Time.second else {
                return .refused
            }
            fail(
                "the time for which \(thread.title) computes cannot be counted: its loop has no room for a counter"
            )
            return .done
        }
        return .refused
    }
}

extension TracedThread {
    fileprivate var isRunning: Bool {
        let fields: [String] = ProcFiles.statusFields(Path("/proc/\(id)/task/\(id)/stat").content)
        return fields.count > 2 && ["R", "D"].contains(fields[2])
    }
}
