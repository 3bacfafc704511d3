import HistoryCheckers
import MeshCore

/// When the faults of a run could keep an answer from a client, which a wrong clock alone cannot.
struct FaultPeriods: Sendable {
    /// In order, each start of a fault and each end of all faults.
    private var changes: [(time: Instant, isActive: Bool)] = []
    private var latestStart: Instant?
    /// The last crash or pause of a node, and the last crash.
    private(set) var interruption: (text: String, time: Instant)?
    private(set) var crash: (text: String, time: Instant)?

    var isActive: Bool { latestStart != nil }
    var lastChange: Instant { changes.last?.time ?? .zero }
    /// When the last fault ended; `nil` if one is active.
    var calmSince: Instant? { isActive ? nil : lastChange }

    /// - Parameter start: The start of the latest fault, if any is active.
    mutating func note(latestStart start: Instant?, at now: Instant) {
        guard start != latestStart else { return }
        latestStart = start
        changes.append((now, isActive))
    }

    mutating func noteInterruption(_ text: String, isCrash: Bool, at now: Instant) {
        interruption = (text, now)
        if isCrash { crash = interruption }
        changes.append((now, isActive))
    }

    /// Returns when the faults last changed, if they may have affected an operation of this period.
    func disturbance(from start: Instant, to end: Instant) -> Instant? {
        guard let change = changes.last(where: { $0.time <= end }) else { return nil }
        return change.isActive || start < change.time + ServiceLedger.faultDelay ? change.time : nil
    }
}
