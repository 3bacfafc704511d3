import Glibc

/// The clocks of this process, in seconds.
enum Clocks {
    /// The time since the system booted.
    static var now: Double { read(CLOCK_MONOTONIC) }
    /// The processor time of the calling thread.
    static var processorTime: Double { read(CLOCK_THREAD_CPUTIME_ID) }
    static var unixTime: UInt64 { UInt64(max(0, read(CLOCK_REALTIME))) }

    private static func read(_ clock: clockid_t) -> Double {
        var time = timespec()
        _ = unsafe clock_gettime(clock, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}
