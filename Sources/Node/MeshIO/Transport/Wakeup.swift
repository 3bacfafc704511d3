import CLinux
import Glibc
import MeshCore

/// Wakes an event loop from any thread, by means of an `eventfd`.
///
/// The loop polls the descriptor together with its sockets. Several signals before the next poll count as one.
public final class Wakeup: Sendable {
    /// The descriptor to poll for reading.
    package let descriptor: Int32

    public init() {
        descriptor = eventfd(0, O_NONBLOCK | O_CLOEXEC)
        invariant(descriptor >= 0, "a process has a descriptor left for a wakeup")
    }

    /// Wakes the loop, immediately or when it next waits.
    public func signal() {
        // A counter at its limit already wakes the loop.
        _ = eventfd_write(descriptor, 1)
    }

    /// Blocks until a signal arrives or `deadline` passes, for loops without sockets.
    func wait(until deadline: Instant?) {
        var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        let remaining = deadline.map { ($0 - SystemClock.now.elapsed).nanoseconds }
        // Rounded up, so that the deadline has passed afterwards.
        let milliseconds = remaining.map { Int32(clamping: $0 <= 0 ? 0 : ($0 - 1) / 1_000_000 + 1) }
        let status = unsafe poll(&waiting, 1, milliseconds ?? -1)
        if status > 0 { reset() }
    }

    /// Clears a pending signal.
    func reset() {
        var count: eventfd_t = 0
        _ = unsafe eventfd_read(descriptor, &count)
    }

    deinit { close(descriptor) }
}
