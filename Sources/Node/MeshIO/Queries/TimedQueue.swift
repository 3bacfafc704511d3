package import MeshCore
import Synchronization

/// Values that any thread can post, and that one task awaits until a deadline.
final class TimedQueue<Value: Sendable>: Sendable {
    /// An alarm yields `nil`.
    private let values: AsyncStream<Value?>
    private let continuation: AsyncStream<Value?>.Continuation
    private let alarm: Mutex<(time: Instant, task: Task<Void, Never>)?> = Mutex(nil)

    /// - Parameter limit: The number of values beyond which the oldest are dropped.
    init(limit: Int = .max) {
        (values, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(limit))
    }

    deinit { alarm.withLock { $0?.task }?.cancel() }

    func post(_ value: Value) { continuation.yield(value) }

    /// Returns the next value, or `nil` at the deadline.
    func next(until deadline: Instant?) async throws(MeshError) -> Value? {
        while true {
            if let deadline {
                let now: Instant = SystemClock.now.elapsed
                guard now < deadline else { return nil }
                setAlarm(for: deadline, at: now)
            }
            guard !Task.isCancelled, let element = await values.first(where: { _ in true }) else { throw .cancelled }
            if let element { return element }
            alarm.withLock { $0 = nil }
        }
    }

    /// An earlier alarm stays, because setting one wakes a thread.
    private func setAlarm(for time: Instant, at now: Instant) {
        alarm.withLock { [continuation] alarm in
            if let alarm, now < alarm.time, alarm.time <= time { return }
            alarm?.task.cancel()
            let task = Task {
                guard (try? await Task.sleep(for: .nanoseconds((time - now).nanoseconds))) != nil else { return }
                continuation.yield(nil)
            }
            alarm = (time, task)
        }
    }
}

extension SystemClock {
    package static func wait(until time: Instant) async throws(MeshError) {
        _ = try await TimedQueue<Never>().next(until: time)
    }

    /// Repeats an attempt until it has a result, with the pauses of a ``Backoff``.
    package static func poll<Value>(_ attempt: () async throws(MeshError) -> Value?) async throws(MeshError) -> Value {
        var backoff = Backoff()
        while true {
            if let value = try await attempt() { return value }
            try await wait(until: backoff.next(after: now.elapsed))
        }
    }

    /// Returns the result of some work; `nil` if that fails, or is cancelled because the time is up.
    package static func limit<Value: Sendable>(
        to timeout: Interval, _ work: @escaping @Sendable () async throws -> Value
    ) async -> Value? {
        let deadline: Instant = now.elapsed + timeout
        return await withTaskGroup(of: Value?.self) { group in
            group.addTask { try? await work() }
            group.addTask {
                try? await wait(until: deadline)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }
}
