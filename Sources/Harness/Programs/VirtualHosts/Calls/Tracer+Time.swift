/// A timer that sends a signal or makes a `timerfd` readable.
final class VirtualTimer {
    var deadline: Deadline?
    var interval: Int = 0
    let clock: Int
    var file: TimerFile?
    var process: TracedProcess?
    /// The number from `timer_create`; `nil` for the timer of `alarm`, or of a file.
    var id: Int?
    /// 0 for none.
    var signal: Int = Signal.alarm
    var value: Int = 0
    var threadID: Int?

    init(clock: Int) { self.clock = clock }
}

extension Tracer {
    /// Handles clocks, sleeps and timers.
    func emulateTimeCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .clock_gettime, .gettimeofday, .time: return readClock(call, thread)
        case .clock_getres: return .result(thread.write([UInt8](time: 1), at: thread[1]))
        case .nanosleep: return sleep(thread, clock: 1, isAbsolute: false, length: thread[0])
        case .clock_nanosleep:
            return sleep(thread, clock: thread[0].int32, isAbsolute: thread[1].has(1), length: thread[2])
        case .alarm:
            let timer = alarmTimer(of: thread.process)
            let remaining = remainingTime(of: timer)
            (timer.deadline, timer.interval) = (thread[0] == 0 ? nil : .time(now + thread[0].int32 * Time.second), 0)
            return .result(remaining == 0 ? 0 : max((remaining + Time.second / 2) / Time.second, 1))
        case .getitimer, .setitimer:
            guard (0...2).contains(thread[0].int32) else { return .result(Errno.invalid) }
            let timer = thread[0].int32 == 0 ? alarmTimer(of: thread.process) : VirtualTimer(clock: 2)
            let (new, old) = call == .setitimer ? (thread[1], thread[2]) : (0, thread[1])
            return exchange(timer, new: new, old: old, isAbsolute: false, unit: Time.microsecond, thread)
        case .timer_create: return createTimer(thread)
        case .timerfd_create:
            let (timer, file) = (VirtualTimer(clock: thread[0].int32), TimerFile())
            timer.file = file
            timers.append(timer)
            return .result(open(file, in: thread, flags: thread[1]))
        case .timer_settime, .timer_gettime, .timer_getoverrun, .timer_delete:
            let timer = timers.first { $0.process === thread.process && $0.id == thread[0].int32 }
            guard let timer else { return .result(Errno.invalid) }
            if call == .timer_delete { timers.removeAll { $0 === timer } }
            return call == .timer_settime || call == .timer_gettime
                ? use(timer, sets: call == .timer_settime, thread) : .result(0)
        case .timerfd_settime, .timerfd_gettime:
            guard let (file, descriptor) = virtualFile(thread, 0), let timer = timers.first(where: { $0.file === file })
            else { return .pass }
            if call == .timerfd_settime {
                timer.file?.expirations = 0
                file.lower(through: descriptor)
            }
            return use(timer, sets: call == .timerfd_settime, thread)
        case _: return nil
        }
    }

    private func readClock(_ call: SystemCall, _ thread: TracedThread) -> Outcome {
        thread.idleCalls += 1
        if call == .time {
            thread.write([UInt8](words: [clock.date / Time.second]), at: thread[0])
            return .result(clock.date / Time.second)
        }
        if call == .gettimeofday {
            thread.write([UInt8](zeros: 8), at: thread[1])
            return .result(thread.write([UInt8](time: clock.date, unit: Time.microsecond), at: thread[0]))
        }
        let id = thread[0].int32
        guard id < 12 else { return .result(Errno.invalid) }
        let elapsed = ClockPage.countsProcessorTime(id) ? thread.process.processorTime : clock.uptime
        return .result(thread.write([UInt8](time: ClockPage.tellsDate(id) ? clock.date : elapsed), at: thread[1]))
    }

    private func sleep(_ thread: TracedThread, clock id: Int, isAbsolute: Bool, length: Int) -> Outcome {
        guard !thread.call.isRetry else {
            if thread.call.isPolling { thread.idleCalls += 1 }
            return block(thread, .nothing, until: nil, timeoutResult: 0)
        }
        guard var time = thread.read(length, 16).time() else { return .result(Errno.invalid) }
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
        case .nanosleep?: thread.write([UInt8](time: remaining), at: thread[1])
        case .clock_nanosleep? where !thread[1].has(1): thread.write([UInt8](time: remaining), at: thread[3])
        case .select?: thread.write([UInt8](time: remaining, unit: Time.microsecond), at: thread[4])
        case .pselect6?: thread.write([UInt8](time: remaining), at: thread[4])
        case _: break
        }
    }

    // MARK: Timers

    private func alarmTimer(of process: TracedProcess) -> VirtualTimer {
        if let timer = timers.first(where: { $0.process === process && $0.id == nil }) { return timer }
        let timer = VirtualTimer(clock: 1)
        timer.process = process
        timers.append(timer)
        return timer
    }

    private func createTimer(_ thread: TracedThread) -> Outcome {
        let (timer, id) = (VirtualTimer(clock: thread[0].int32), thread.process.timerCount)
        thread.process.timerCount += 1
        (timer.process, timer.id, timer.value) = (thread.process, id, id)
        if thread[1] != 0 {
            let event = thread.read(thread[1], 20)
            let (notification, withoutSignal, toThread) = (event.field(at: 12, size: 4), 1, 4)
            timer.value = event.field(at: 0)
            timer.signal = notification == withoutSignal ? 0 : event.field(at: 8, size: 4)
            timer.threadID = notification.has(toThread) ? event.field(at: 16, size: 4) : nil
        }
        timers.append(timer)
        return .result(thread.write([UInt8](id, size: 4), at: thread[2]))
    }

    private func use(_ timer: VirtualTimer, sets: Bool, _ thread: TracedThread) -> Outcome {
        let (new, old) = sets ? (thread[2], thread[3]) : (0, thread[1])
        return exchange(timer, new: new, old: old, isAbsolute: thread[1].has(1), unit: 1, thread)
    }

    /// Writes the interval and the remaining time of a timer to one address, and sets them from another.
    private func exchange(
        _ timer: VirtualTimer, new: Int, old: Int, isAbsolute: Bool, unit: Int, _ thread: TracedThread
    ) -> Outcome {
        let setting = thread.read(new, 32)
        if old != 0 {
            thread.write([timer.interval, remainingTime(of: timer)].flatMap { [UInt8](time: $0, unit: unit) }, at: old)
        }
        guard new != 0 else { return .result(0) }
        guard let interval = setting.time(unit: unit), let time = setting.time(at: 16, unit: unit) else {
            return .result(Errno.invalid)
        }
        timer.interval = interval
        timer.deadline = isAbsolute ? clock.deadline(at: time, of: timer.clock) : .time(now + time)
        if time == 0 || ClockPage.countsProcessorTime(timer.clock) { timer.deadline = nil }
        if time != 0, timer.deadline == nil { reportLeak("sets a timer of processor time", by: thread) }
        return .result(0)
    }

    private func remainingTime(of timer: VirtualTimer) -> Int {
        timer.deadline.map { max(clock.time(of: $0) - now, Time.microsecond) } ?? 0
    }

    func fireTimers() {
        for timer in timers {
            guard let time = timer.deadline.map({ clock.time(of: $0) }), time <= now else { continue }
            let count = timer.interval > 0 ? 1 + (now - time) / timer.interval : 1
            timer.deadline = timer.interval > 0 ? .time(time + count * timer.interval) : nil
            timer.file?.expirations += count
            timer.file?.raise()
            mayHaveChangedFiles = true
            guard let process = timer.process, timer.signal != 0 else { continue }
            let fromTimer = -2
            let information =
                [timer.signal, fromTimer & 0xffff_ffff, timer.id ?? 0, timer.value] + (4..<16).map { _ in 0 }
            if let thread = process.threads.first(where: { $0.id == timer.threadID }) {
                system(.rt_tgsigqueueinfo, process.id, thread.id, timer.signal, information)
                alert(thread)
            } else {
                system(.rt_sigqueueinfo, process.id, timer.signal, information)
                noteSignals()
            }
        }
    }
}
