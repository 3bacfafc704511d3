import CLinux
import Glibc
import MeshCore

/// A wrapper around `epoll`, in which each descriptor is registered with a tag that identifies it.
@safe package struct Poller: ~Copyable {
    private let descriptor: Int32
    private var ready = unsafe [epoll_event](repeating: epoll_event(), count: 256)

    /// The events of a descriptor.
    package struct Readiness {
        package var tag: UInt64
        /// Whether the descriptor is writable.
        var isWritable: Bool
        /// Whether the descriptor is readable, which includes end of file and errors.
        package var isReadable: Bool
    }

    package init() {
        descriptor = epoll_create1(Int32(EPOLL_CLOEXEC))
        invariant(descriptor >= 0, "a process has a descriptor left for epoll")
    }

    deinit { _ = close(descriptor) }

    /// Registers a descriptor for reading, and optionally for writing.
    package func add(_ target: Int32, tag: UInt64, forWriting: Bool = false) {
        control(EPOLL_CTL_ADD, target, tag, forWriting)
    }

    /// Registers a wakeup as edge-triggered, which saves the system call that would reset it after each signal.
    package func add(_ wakeup: Wakeup, tag: UInt64) {
        var event = unsafe epoll_event()
        unsafe event.events = EPOLLIN.rawValue | EPOLLET.rawValue
        unsafe event.data.u64 = tag
        _ = unsafe epoll_ctl(descriptor, EPOLL_CTL_ADD, wakeup.descriptor, &event)
    }

    /// Changes the events of interest; errors are always reported.
    package func change(_ target: Int32, tag: UInt64, forReading: Bool = true, forWriting: Bool) {
        control(EPOLL_CTL_MOD, target, tag, forWriting, forReading: forReading)
    }

    /// Changes the events of interest; with none, the descriptor is removed, so that not even a hang-up is reported.
    package func change(
        _ target: Int32, tag: UInt64, from old: (forReading: Bool, forWriting: Bool),
        to new: (forReading: Bool, forWriting: Bool)
    ) {
        guard old != new else { return }
        guard new.forReading || new.forWriting else { return remove(target) }
        let operation = old.forReading || old.forWriting ? EPOLL_CTL_MOD : EPOLL_CTL_ADD
        control(operation, target, tag, new.forWriting, forReading: new.forReading)
    }

    package func remove(_ target: Int32) { control(EPOLL_CTL_DEL, target, 0, false) }

    private func control(
        _ operation: Int32, _ target: Int32, _ tag: UInt64, _ forWriting: Bool, forReading: Bool = true
    ) {
        var event = unsafe epoll_event()
        unsafe event.events = (forReading ? EPOLLIN.rawValue : 0) | (forWriting ? EPOLLOUT.rawValue : 0)
        unsafe event.data.u64 = tag
        _ = unsafe epoll_ctl(descriptor, operation, target, &event)
    }

    /// Waits up to `time` for events, and returns the number of ready descriptors.
    package mutating func wait(_ time: Interval) -> Int {
        // Round up; otherwise the loop would spin for the last fraction of a millisecond.
        let milliseconds = min(max(0, (time.nanoseconds / 1_000 + 999) / 1_000), 60_000)
        return max(0, unsafe Int(epoll_wait(descriptor, &ready, Int32(ready.count), Int32(milliseconds))))
    }

    /// The events of a descriptor in the last wait.
    package subscript(index: Int) -> Readiness {
        let (events, tag) = unsafe (ready[index].events, ready[index].data.u64)
        return Readiness(
            tag: tag, isWritable: events & EPOLLOUT.rawValue != 0, isReadable: events & ~EPOLLOUT.rawValue != 0)
    }
}
