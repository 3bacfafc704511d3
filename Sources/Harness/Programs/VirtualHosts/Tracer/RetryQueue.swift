/// The threads whose wait another thread can end without a stop, as by closing a locked file.
///
/// Each must try again after every step of another thread or of the network. They take turns, so that a step costs
/// at most one attempt: one tries after a step, and one in each tick while any has missed a step.
final class RetryQueue {
    /// The shortest tick of Linux's scheduler.
    private static let tick: Int = Time.millisecond

    private var waiters: [(thread: TracedThread, seenStep: Int)] = []
    private var step: Int = 0
    private var lastTurn: Int = 0
    private weak var lastWoken: TracedThread?

    /// When the next thread tries, unless a step comes first.
    var deadline: Int { waiters.first?.seenStep ?? step < step ? lastTurn + Self.tick : .max }

    /// - Parameter hasTried: Whether its attempt has just failed; otherwise it has the next turn.
    func add(_ thread: TracedThread, hasTried: Bool) {
        if hasTried { waiters.append((thread, step)) } else { waiters.insert((thread, step - 1), at: 0) }
    }

    func remove(_ thread: TracedThread) {
        if let index = waiters.firstIndex(where: { $0.thread === thread }) { waiters.remove(at: index) }
    }

    func noteStep(at now: Int) {
        step += 1
        guard !waiters.isEmpty else { return }
        let isTrying: Bool = lastWoken.map { $0.wait == nil && $0.call.isRetry } ?? false
        if !isTrying { wakeFirst(at: now) }
    }

    func wakeFirst(at now: Int) {
        (lastTurn, lastWoken) = (now, waiters.first?.thread)
        lastWoken?.wait = nil
    }
}
