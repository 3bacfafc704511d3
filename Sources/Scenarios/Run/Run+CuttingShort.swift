import MeshCore
import Simulator

/// Ends a run early without losing what it has shown.
extension BasicRun {
    /// The virtual time after which a run of processes checks for a stop, because a busy process causes no event.
    ///
    /// A run has at most 100,000 such slices, which take far less time than its processes do.
    var pollSlice: Interval? {
        guard scenario.runsProcesses else { return nil }
        return max(.milliseconds(10), Interval(nanoseconds: end.nanoseconds / 100_000))
    }

    /// Ends the run now and checks its history, so that it is either broken or unknown for the given reason.
    ///
    /// Its scenario gets a budget of events with which a replay ends at the same event.
    ///
    /// - Parameter shouldStop: Ends the search for a linearization.
    package mutating func cutShort(because reason: String, shouldStop: () -> Bool) {
        guard !isFinished else { return }
        scenario.budget.events = Int64(clamping: max(workCount, 1))
        if !searchHistory(shouldStop) { historyResult = .unknown(reason) }
        unknownReason = reason
        finish()
    }
}
