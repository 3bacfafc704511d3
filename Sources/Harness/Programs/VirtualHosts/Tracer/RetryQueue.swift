/// The threads whose wait another thread can end without a stop, as by closing a locked file.
///
/// Each must try again after every step of another thread or of the network. They take turns, so that a step costs
/// at most one attempt: one tries after a step, and one in each tick while any has missed a step.
final class RetryQueue {
    /// The shortest tick of Linux's scheduler.
    private static let tick: Int = Time.millisecond

    private struct Waiter {
        let thread: TracedThread
        let seenStep: Int
        var previous: Int?
        var next: Int?
    }

    /// A linked list, by the ``TracedThread/serial`` of each.
    private var waiters: [Int: Waiter] = [:]
    private var first: Int?
    private var last: Int?
    private var step: Int = 0
    private var lastTurn: Int = 0
    private weak var lastWoken: TracedThread?

    /// When the next thread tries, unless a step comes first.
    var deadline: Int { first.flatMap { waiters[$0]?.seenStep } ?? step < step ? lastTurn + Self.tick : .max }

    /// - Parameter hasTried: Whether its attempt has just failed; otherwise it has the next turn.
    func add(_ thread: TracedThread, hasTried: Bool) {
        let (previous, next): (Int?, Int?) = hasTried ? (last, nil) : (nil, first)
        waiters[thread.serial] = Waiter(thread: thread, seenStep: hasTried ? step : step - 1)
        link(previous, to: thread.serial)
        link(thread.serial, to: next)
    }

    func remove(_ thread: TracedThread) {
        if let waiter = waiters.removeValue(forKey: thread.serial) { link(waiter.previous, to: waiter.next) }
    }

    private func link(_ previous: Int?, to next: Int?) {
        if let previous { waiters[previous]?.next = next } else { first = next }
        if let next { waiters[next]?.previous = previous } else { last = previous }
    }

    func noteStep(at now: Int) {
        step += 1
        guard !waiters.isEmpty else { return }
        let isTrying: Bool = lastWoken.map { $0.wait == nil && $0.call.isRetry } ?? false
        if !isTrying { wakeFirst(at: now) }
    }

    func wakeFirst(at now: Int) {
        (lastTurn, lastWoken) = (now, first.flatMap { waiters[$0]?.thread })
        lastWoken?.wait = nil
    }
}
