public import MeshCore

/// A node's monotonic clock, which reads virtual time in a simulation.
public struct ProgramClock: Clock {
    private let source: any TimeAndRandomSource

    init(_ source: any TimeAndRandomSource) { self.source = source }

    /// A point in time on one node.
    public struct Instant: InstantProtocol {
        let nanoseconds: Int64

        /// Returns the instant offset by a duration, saturating at about 292 years.
        public func advanced(by duration: Duration) -> Instant {
            let (sum, didOverflow) = nanoseconds.addingReportingOverflow(duration.nanoseconds)
            return Instant(nanoseconds: didOverflow ? .max : sum)
        }

        /// Returns the duration until another instant, which is negative if that instant is earlier.
        public func duration(to other: Instant) -> Duration { .nanoseconds(other.nanoseconds - nanoseconds) }

        public static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }
    }

    public var now: Instant { Instant(nanoseconds: source.elapsed) }

    public var minimumResolution: Duration { .nanoseconds(1) }

    /// Sleeps until an instant; throws `CancellationError` if the task is cancelled.
    public func sleep(until deadline: Instant, tolerance: Duration? = nil) async throws {
        try await source.sleep(until: deadline.nanoseconds)
    }
}

extension ProgramClock {
    /// Runs an operation with a timeout.
    ///
    /// - Returns: The result, or `nil` if the timeout expired first, in which case the operation is cancelled.
    public func within<Value: Sendable>(
        _ limit: Duration, _ operation: @escaping @Sendable () async -> Value?
    ) async -> Value? {
        await withTaskGroup(of: Value?.self) { group in
            group.addTask { await operation() }
            group.addTask {
                try? await sleep(for: limit)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }
}

extension Interval {
    /// The interval as a Swift `Duration`.
    public var duration: Duration { .nanoseconds(nanoseconds) }
}

extension Duration {
    /// The duration in whole nanoseconds, saturating at about 292 years.
    package var nanoseconds: Int64 {
        let (seconds, attoseconds) = components
        let (product, didOverflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        guard !didOverflow else { return seconds < 0 ? .min : .max }
        return (Interval(nanoseconds: product) + Interval(nanoseconds: attoseconds / 1_000_000_000)).nanoseconds
    }
}
