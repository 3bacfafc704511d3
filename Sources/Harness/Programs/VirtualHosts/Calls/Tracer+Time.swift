extension Tracer {
    /// Handles clocks and sleeps, and passes timers on.
    func emulateTimeCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .clock_gettime, .gettimeofday, .time: return readClock(call, thread)
        case .clock_getres: return .result(thread.write([UInt8](time: 1), at: thread[.buffer]))
        case .nanosleep, .clock_nanosleep: return sleep(thread)
        case _: return emulateTimerCall(call, thread)
        }
    }

    private func readClock(_ call: SystemCall, _ thread: TracedThread) -> Outcome {
        thread.idleCalls += 1
        if call == .time {
            thread.write([UInt8](words: [clock.date / Time.second]), at: thread[.buffer])
            return .result(clock.date / Time.second)
        }
        if call == .gettimeofday {
            thread.write([UInt8](zeros: 8), at: thread[.otherBuffer])
            return .result(thread.write([UInt8](time: clock.date, unit: Time.microsecond), at: thread[.buffer]))
        }
        let id = thread[.clock].int32
        guard id <= ClockID.atomicDate else { return .result(Errno.invalid) }
        let elapsed = ClockPage.countsProcessorTime(id) ? thread.process.processorTime : clock.uptime
        return .result(thread.write([UInt8](time: ClockPage.tellsDate(id) ? clock.date : elapsed), at: thread[.buffer]))
    }

    private func sleep(_ thread: TracedThread) -> Outcome {
        let (id, isAbsolute) = (thread[.clock].int32, thread[.flags].has(ClockID.isAbsolute))
        guard !thread.call.isRetry else {
            if thread.call.isPolling { thread.idleCalls += 1 }
            return block(thread, .nothing, until: nil, timeoutResult: 0)
        }
        guard var time = thread.timeout else { return .result(Errno.invalid) }
        // A thread that keeps sleeping for less than the timer slack is polling, which may as well take a millisecond.
        if !isAbsolute, time < Self.timerSlack {
            if thread.idleCalls > 0 { time += Time.millisecond }
            thread.call.isPolling = true
            thread.idleCalls += 1
        }
        return block(
            thread, .nothing, until: isAbsolute ? clock.deadline(at: time, of: id) : deadline(after: time),
            timeoutResult: 0)
    }

    /// Tells an interrupted sleep or `select` how much of its timeout is left.
    func writeRemainingTime(of thread: TracedThread) {
        guard let deadline = thread.call.deadline else { return }
        let remaining = max(clock.time(of: deadline) - now, 0)
        switch thread.call.number {
        case .nanosleep?, .clock_nanosleep?:
            if !thread[.flags].has(ClockID.isAbsolute) {
                thread.write([UInt8](time: remaining), at: thread[.remaining])
            }
        case .select?: thread.write([UInt8](time: remaining, unit: Time.microsecond), at: thread[.timeout])
        case .pselect6?: thread.write([UInt8](time: remaining), at: thread[.timeout])
        case _: break
        }
    }
}
