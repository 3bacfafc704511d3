package import Foundation
import Synchronization

/// The number of SIGINT and SIGTERM signals received.
///
/// A plain signal handler counts them, because a dispatch source needs a thread, and endless runs can occupy all
/// threads.
private let signalCount = Atomic<Int>(0)

/// The monotonic time of the first signal, in milliseconds.
private let firstSignalTime = Atomic<Int>(0)

/// The time at which a thread first noticed a signal.
private let signalTime = Mutex<ContinuousClock.Instant?>(nil)

/// A flag that tells all threads to stop.
package final class StopFlag: Sendable {
    private let state = Atomic<Int>(0)
    private let observesSignals = Atomic<Int>(0)

    package init() {}

    package var isRaised: Bool {
        state.load(ordering: .relaxed) != 0
            || (observesSignals.load(ordering: .relaxed) != 0 && Interruption.hasOccurred)
    }

    package func raise() { state.store(1, ordering: .relaxed) }

    /// Raises the flag on SIGINT or SIGTERM; a later signal terminates the process immediately.
    ///
    /// Signals within 100 ms count as one, because `timeout` sends one to the process and one to its group.
    package func raiseOnSignals() {
        observesSignals.store(1, ordering: .relaxed)
        _ = signalCount.load(ordering: .relaxed)
        _ = firstSignalTime.load(ordering: .relaxed)
        Platform.onTerminationSignal { number in
            var time: timespec = timespec()
            unsafe clock_gettime(CLOCK_MONOTONIC, &time)
            let now: Int = time.tv_sec * 1_000 + time.tv_nsec / 1_000_000 + 1
            let first: Int = firstSignalTime.compareExchange(expected: 0, desired: now, ordering: .relaxed).original
            signalCount.add(1, ordering: .relaxed)
            if first != 0, now - first > 100 { Interruption.exit(128 + number) }
        }
    }
}

/// Ends a subcommand within a second of SIGINT or SIGTERM, even if its work never checks a ``StopFlag``.
package enum Interruption {
    /// Whether a signal has raised the stop flags.
    package static var hasOccurred: Bool { signalCount.load(ordering: .relaxed) != 0 }

    /// The time between two checks by a thread that waits for others.
    package static let pollInterval: TimeInterval = 0.01

    /// The time for writing partial results after a signal; a debug build needs longer for the same results.
    private static let gracePeriod: Duration = DebugBuild.isCurrent ? .seconds(3) : .milliseconds(750)

    /// Whether the time for writing partial results is over.
    static var isOverdue: Bool {
        guard hasOccurred else { return false }
        return signalTime.withLock { time in
            let start = time ?? .now
            time = start
            return .now - start > gracePeriod
        }
    }

    /// Makes signals end the process at once, until a ``StopFlag`` observes them.
    package static func exitOnSignals() {
        // There is no program yet; this allocates the table, which a signal handler must not do.
        ProcessGroups.killAll()
        ProcessGroups.onUnhandledTerminationSignal { Interruption.exit(128 + $0) }
    }

    /// Ends the process if it is still running when the grace period after a signal is over.
    package static func exitWhenOverdue() {
        Thread.detachNewThread {
            while !isOverdue { Thread.sleep(forTimeInterval: pollInterval) }
            exit(ExitStatus.interrupted.rawValue)
        }
    }

    /// Runs work in a task, and abandons it when the grace period after a signal is over.
    ///
    /// - Returns: `nil` if the work was abandoned or not started.
    package static func unlessOverdue<Value: Sendable>(_ work: @escaping @Sendable () -> Value) -> Value? {
        guard !isOverdue else { return nil }
        let results = Mailbox<Value>()
        Task.detached { results.put(work()) }
        while !isOverdue {
            if let result = results.take() { return result }
        }
        return nil
    }

    /// Ends the process and its programs; safe to call from a signal handler.
    fileprivate static func exit(_ status: Int32) -> Never {
        ProcessGroups.killAll()
        let message: StaticString = "\ninterrupted before the end\n"
        _ = unsafe write(STDERR_FILENO, message.utf8Start, message.utf8CodeUnitCount)
        _exit(status)
    }
}
