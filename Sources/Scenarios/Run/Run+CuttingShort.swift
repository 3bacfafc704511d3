import MeshCore
package import Simulator

extension Property {
    /// What the checker of an external program is asked about a run that was cut short, and so has no final reads.
    package static var repliesSoFar: Property { Property("replies-so-far", "no reply so far violates its model") }
}

/// Ends a run early without losing what it has shown.
extension BasicRun {
    /// When a run of processes checks for a stop at the latest, because a busy process causes no event.
    var nextPollTime: Instant? {
        // A busy loop makes some thousands of system calls in this time.
        checkers.nextHostTime.map { max($0, simulation.now) + .milliseconds(10) }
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

    /// Checks the replies that an external program gave before its run was cut short, if these properties cover them.
    func violationOfRepliesSoFar(among properties: [Property]) -> Violation? {
        guard let property = Tested.openKinds?.replyProperty, properties.contains(property) else { return nil }
        return observers.propertyChecker.violation(of: .repliesSoFar, atEndOf: simulation)
    }
}
