import Glibc
public import MeshCore

/// The system's wall clock and monotonic clock, as the contract of `StateMachine` requires them.
public enum SystemClock {
    public static var now: ClockReading {
        ClockReading(wall: read(CLOCK_REALTIME), elapsed: read(CLOCK_BOOTTIME))
    }

    /// An identifier of the current boot of the machine.
    ///
    /// Moments from processes with the same identifier are comparable. If the system hides its boot id, every call
    /// returns a different number.
    public static var uptime: UInt64 {
        let file = unsafe open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return .random(in: 1 ... .max) }
        defer { _ = close(file) }
        var text = [UInt8](repeating: 0, count: 36)
        _ = unsafe text.withUnsafeMutableBytes { unsafe Glibc.read(file, $0.baseAddress, $0.count) }
        var digest = Digest()
        digest.mix(Bytes(text))
        // A container may have its own time namespace.
        var space = [CChar](repeating: 0, count: 64)
        _ = unsafe readlink("/proc/self/ns/time", &space, space.count)
        digest.mix(Bytes(space.map { UInt8(bitPattern: $0) }))
        return digest.value
    }

    private static func read(_ clock: clockid_t) -> Instant {
        var time = timespec()
        let status = unsafe clock_gettime(clock, &time)
        invariant(status == 0, "every system this runs on has a wall clock and a clock that counts suspension")
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }
}
