import MeshCore

extension BasicRun {
    /// Returns the scenario of a finished run, made longer by as much as its last disturbance came after `planned`.
    ///
    /// A branch can have a later fault than the run that it starts from, which leaves its eventual properties too
    /// little fault-free time to be decided.
    ///
    /// - Returns: `nil` if a longer run would not help.
    func scenario(lengthenedForDisturbanceAfter planned: Instant) -> Scenario? {
        guard unknownReason == nil, lastDisturbance > planned else { return nil }
        var longer = scenario
        // The second covers a fault that was still active at the end.
        longer.duration = .fixed(end - Instant.zero + (lastDisturbance - planned) + .seconds(1))
        return longer
    }
}
