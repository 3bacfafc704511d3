// `SchedulingExecutor` is SPI that changes between releases, as do the internals that `CNodeThread.c` relies on.
#if compiler(>=6.3) && compiler(<6.4)
import AsyncPrograms
@_spi(ExperimentalScheduling) import _Concurrency

extension NodeExecutor: SchedulingExecutor {
    /// Schedules the jobs of `Task.sleep` and the standard clocks in virtual time.
    func enqueue<Time: Clock>(
        _ job: consuming ExecutorJob, at instant: Time.Instant, tolerance: Time.Duration?, clock: Time
    ) {
        let job = UnownedJob(job)
        add(job, after: max((clock.now.duration(to: instant) as? Duration)?.nanoseconds ?? 0, 0))
    }

    func enqueue<Time: Clock>(
        _ job: consuming ExecutorJob, after delay: Time.Duration, tolerance: Time.Duration?, clock: Time
    ) {
        let job = UnownedJob(job)
        add(job, after: max((delay as? Duration)?.nanoseconds ?? 0, 0))
    }
}
#else
#error("AsyncSimulation supports only Swift 6.3, because it relies on internals of that version's runtime")
#endif
