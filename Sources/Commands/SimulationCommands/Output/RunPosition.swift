import MeshCore
import Scenarios

/// The position of a run in virtual time.
struct RunPosition: Sendable, CustomStringConvertible {
    let seed: UInt64
    private let now: Interval
    private let end: Interval
    private let events: UInt64

    init(_ run: any ErasedRun) {
        seed = run.seed
        now = run.now - Instant.zero
        end = run.end - Instant.zero
        events = run.eventCount
    }

    /// Such as `seed 7 at 12.3 s of 60 s, 1,234,567 events`.
    var description: String {
        "seed \(seed) at \(Amount.text(now)) of \(Amount.text(end)), \(Units.grouped(events)) events"
    }

    /// Estimates the remaining time from the elapsed time, such as `, about 40 s left`.
    func remaining(after elapsed: Duration) -> String {
        guard now > .zero, end > now else { return "" }
        let share = Double((end - now).nanoseconds) / Double(now.nanoseconds)
        let seconds = elapsed / .seconds(1) * share
        // Extrapolating from the first moments of a run gives absurd estimates.
        guard seconds < 1e6 else { return "" }
        return ", about \(Amount.text(.seconds(Int64(seconds.rounded(.up))))) left"
    }
}
