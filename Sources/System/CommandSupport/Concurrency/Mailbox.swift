import Foundation
import Synchronization

/// Passes values from tasks to a thread that waits for them.
///
/// The receiver blocks instead of suspending, because endless runs can occupy every thread that could resume it.
final class Mailbox<Value: Sendable>: Sendable {
    private let values = Mutex<[Value]>([])
    private let count: DispatchSemaphore = DispatchSemaphore(value: 0)

    func put(_ value: Value) {
        values.withLock { $0.append(value) }
        count.signal()
    }

    /// Removes the oldest value; returns `nil` if none arrives within ``Interruption/pollInterval``.
    func take() -> Value? {
        guard count.wait(timeout: .now() + Interruption.pollInterval) == .success else { return nil }
        return values.withLock { $0.removeFirst() }
    }
}
