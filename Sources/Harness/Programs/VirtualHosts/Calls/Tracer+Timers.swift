/// A timer that sends a signal or makes a `timerfd` readable.
final class VirtualTimer: Waiter {
    /// A time of its process, if it counts processor time.
    fileprivate(set) var deadline: Deadline?
    var ticket: Int = 0
    var interval: Int = 0
    let clock: Int
    var file: TimerFile?
    var process: TracedProcess?
    /// The number from `timer_create`; `nil` for those of `setitimer` and of files.
    var id: Int?
    /// 0 for none.
    var signal: Int = Signal.alarm
    var value: Int = 0
    var threadID: Int?

    init(clock: Int) { self.clock = clock }

    var countsProcessorTime: Bool { ClockPage.countsProcessorTime(clock) }
}

/// The timers of programs; those of processor time count that of their whole process.
extension Tracer {
    func emulateTimerCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .alarm:
            let timer = intervalTimer(Signal.alarm, of: thread.process)
            let remaining = remainingTime(of: timer)
            timer.interval = 0
            set(thread[.seconds] == 0 ? nil : .time(now + thread[.seconds].int32 * Time.second), of: timer)
            return .result(remaining == 0 ? 0 : max((remaining + Time.second / 2) / Time.second, 1))
        case .getitimer, .setitimer:
            let (kind, signals) = (thread[.kind].int32, [Signal.alarm, Signal.virtualAlarm, Signal.profile])
            guard signals.indices.contains(kind) else { return .result(Errno.invalid) }
            return exchange(intervalTimer(signals[kind], of: thread.process), unit: Time.microsecond, thread)
        case .timer_create: return createTimer(thread)
        case .timerfd_create:
            let (timer, file) = (VirtualTimer(clock: thread[.clock].int32), TimerFile())
            timer.file = file
            timers.append(timer)
            return .result(open(file, in: thread, flags: thread[.flags]))
        case .timer_settime, .timer_gettime, .timer_getoverrun, .timer_delete:
            let timer = timers.first { $0.process === thread.process && $0.id == thread[.identifier].int32 }
            guard let timer else { return .result(Errno.invalid) }
            if call == .timer_delete { removeTimers { $0 === timer } }
            return exchange(timer, thread)
        case .timerfd_settime, .timerfd_gettime:
            guard let (file, descriptor) = virtualFile(thread), let timer = timers.first(where: { $0.file === file })
            else { return .pass }
            if call == .timerfd_settime {
                timer.file?.expirations = 0
                file.lower(through: descriptor)
            }
            return exchange(timer, thread)
        case _: return nil
        }
    }

    private func intervalTimer(_ signal: Int, of process: TracedProcess) -> VirtualTimer {
        if let timer = timers.first(where: { $0.process === process && $0.id == nil && $0.signal == signal }) {
            return timer
        }
        let timer = VirtualTimer(clock: signal == Signal.alarm ? ClockID.monotonic : ClockID.process)
        (timer.process, timer.signal) = (process, signal)
        timers.append(timer)
        return timer
    }

    private func createTimer(_ thread: TracedThread) -> Outcome {
        let (timer, id) = (VirtualTimer(clock: thread[.clock].int32), thread.process.timerCount)
        thread.process.timerCount += 1
        (timer.process, timer.id, timer.value) = (thread.process, id, id)
        if thread[.event] != 0 {
            let event = thread.read(thread[.event], 20)
            let (notification, withoutSignal, toThread) = (event.field(at: 12, size: 4), 1, 4)
            timer.value = event.field(at: 0)
            timer.signal = notification == withoutSignal ? 0 : event.field(at: 8, size: 4)
            timer.threadID = notification.has(toThread) ? event.field(at: 16, size: 4) : nil
        }
        timers.append(timer)
        return .result(thread.write([UInt8](id, size: 4), at: thread[.buffer]))
    }

    private func set(_ deadline: Deadline?, of timer: VirtualTimer) {
        timer.deadline = deadline
        guard timer.countsProcessorTime else { return timerDeadlines.set(deadline, of: timer) }
        processorTimers.removeAll { $0 === timer }
        if deadline != nil { processorTimers.append(timer) }
    }

    private func present(for timer: VirtualTimer) -> Int {
        timer.countsProcessorTime ? timer.process?.processorTime ?? 0 : now
    }

    private func takeDueTimer() -> VirtualTimer? {
        timerDeadlines.takeDue(at: now, epoch: clock.epoch)
            ?? processorTimers.first { timer in timer.deadline.map(clock.time) ?? .max <= present(for: timer) }
    }

    func removeTimers(where isGone: (VirtualTimer) -> Bool) {
        for timer in timers where isGone(timer) { set(nil, of: timer) }
        timers.removeAll(where: isGone)
    }

    /// Returns the interval and the remaining time of a timer, and sets them, as far as the call asks for either.
    private func exchange(_ timer: VirtualTimer, unit: Int = 1, _ thread: TracedThread) -> Outcome {
        let (new, old) = (thread[.newSetting], thread[.oldSetting])
        let setting = thread.read(new, 2 * Time.byteCount)
        if old != 0 {
            thread.write([timer.interval, remainingTime(of: timer)].flatMap { [UInt8](time: $0, unit: unit) }, at: old)
        }
        guard new != 0 else { return .result(0) }
        guard let interval = setting.time(unit: unit), let time = setting.time(at: Time.byteCount, unit: unit) else {
            return .result(Errno.invalid)
        }
        timer.interval = interval
        let isAbsolute = thread[.flags].has(ClockID.isAbsolute)
        let absolute = timer.countsProcessorTime ? .time(time) : clock.deadline(at: time, of: timer.clock)
        set(time == 0 ? nil : isAbsolute ? absolute : .time(present(for: timer) + time), of: timer)
        return .result(0)
    }

    private func remainingTime(of timer: VirtualTimer) -> Int {
        timer.deadline.map { max(clock.time(of: $0) - present(for: timer), Time.microsecond) } ?? 0
    }

    func fireTimers() {
        while let timer = takeDueTimer() {
            guard let time = timer.deadline.map({ clock.time(of: $0) }) else { continue }
            let count = timer.interval > 0 ? 1 + (present(for: timer) - time) / timer.interval : 1
            set(timer.interval > 0 ? .time(time + count * timer.interval) : nil, of: timer)
            timer.file?.expirations += count
            timer.file?.raise()
            mayHaveChangedFiles = true
            guard let process = timer.process, timer.signal != 0 else { continue }
            let fromTimer = -2
            let information =
                [timer.signal, fromTimer & 0xffff_ffff, timer.id ?? 0, timer.value] + (4..<16).map { _ in 0 }
            if let thread = timer.threadID.flatMap({ threadsByID[$0] }), thread.process === process {
                system(.rt_tgsigqueueinfo, process.id, thread.id, timer.signal, information)
                alert(thread)
            } else {
                system(.rt_sigqueueinfo, process.id, timer.signal, information)
                noteSignals(of: process)
            }
        }
    }
}
