import Dispatch
import Glibc
import Synchronization

/// Runs the tasks of crashed nodes to completion so that their memory is freed.
///
/// This happens on a separate thread because a task may never finish:
/// `while true { try? await Task.sleep(for: .seconds(1)) }` ignores cancellation. Such a task permanently blocks the
/// thread, which is then replaced. After 8 lost threads, crashed nodes are leaked.
enum TaskReaper {
    private static let queue = Mutex(makeQueue())
    /// The number of nodes waiting to be reaped.
    private static let waiting = Atomic<Int>(0)
    private static let lostThreads = Atomic<Int>(0)

    private static func makeQueue() -> DispatchQueue { DispatchQueue(label: "crashed nodes") }

    static func reap(_ body: @escaping @Sendable () -> Void) {
        guard lostThreads.load(ordering: .relaxed) < 8 else { return }
        waiting.add(1, ordering: .relaxed)
        let queue = queue.withLock { $0 }
        queue.async {
            body()
            waiting.subtract(1, ordering: .relaxed)
        }
        // Apply backpressure, so that a campaign cannot create nodes faster than they are freed.
        while waiting.load(ordering: .relaxed) > 1_000 { usleep(100) }
    }

    /// Switches to a new thread, leaking the nodes that were queued on the old one.
    static func replaceThread() {
        lostThreads.add(1, ordering: .relaxed)
        queue.withLock { $0 = makeQueue() }
        waiting.store(0, ordering: .relaxed)
    }
}
