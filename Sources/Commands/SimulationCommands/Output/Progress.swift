import Synchronization

/// The progress line of a long task, shown after the first second and only on a terminal.
final class Progress: Sendable {
    private struct State {
        var line: StatusLine = StatusLine()
        var done: UInt64 = 0
        var doneCost: UInt64 = 0
    }

    let label: String
    private let total: UInt64
    private let unit: String
    private let hasBar: Bool
    private let totalCost: UInt64
    private let state = Mutex<State>(State())

    /// - Parameter cost: The total cost of all parts, if they differ in cost; by default each costs 1.
    init(label: String, total: UInt64, unit: String = "seeds", hasBar: Bool = false, cost: UInt64? = nil) {
        self.label = label
        self.total = total
        self.totalCost = cost ?? total
        self.unit = unit
        self.hasBar = hasBar
    }

    func finishOne(cost: UInt64 = 1) {
        state.withLock { state in
            state.done += 1
            state.doneCost += cost
        }
        show("")
    }

    /// Sets the number of finished parts.
    func reach(_ count: UInt64) {
        state.withLock { state in
            state.done = count
            state.doneCost = count
        }
        show("")
    }

    /// Shows the position of a run, and the remaining time if it is the only run.
    func update(_ run: RunPosition) {
        guard total == 1 else { return show("(\(run))") }
        state.withLock { state in state.line.show { "\(label): \(run)\(run.remaining(after: $0))" } }
    }

    private func show(_ detail: String) {
        state.withLock { state in
            let (done, doneCost) = (state.done, state.doneCost)
            state.line.show { elapsed in
                let percent = totalCost == 0 ? 0 : min(doneCost * 100 / totalCost, 100)
                let filled = Int(percent / 5)
                let bar = String(repeating: "#", count: filled) + String(repeating: ".", count: 20 - filled)
                return "\(label): \(hasBar ? "[\(bar)] " : "")\(done) of \(total) \(unit) (\(percent)%), "
                    + "\(elapsed.components.seconds)s \(detail)"
            }
        }
    }

    func clear() { state.withLock { $0.line.clear() } }
}
