/// A row of a protocol's table of faults: how many scenarios have it, when it strikes, and what it does.
///
/// A label names a random choice, as in ``SeededChooser``. Times are in milliseconds.
package struct FaultRule {
    package enum Schedule {
        /// From the start of the faults until their end.
        case throughout
        /// Once; without a length, until everything heals.
        case at(Int64, for: String? = nil)
        /// From some time in the first half of the faults, for this percentage of the rest.
        case absence(percent: Int64)
        case every(String, for: String)
        /// At intervals and for lengths of the seed's choice, which has this label.
        case recurring(String)
        /// The same for an action that has no length.
        case repeated(String)
        /// The same for a nemesis, which chooses new victims each time.
        case chaos(String)
        /// After each such event, with a delay and perhaps a length.
        case whenever(String, after: String, for: String? = nil)
    }

    /// The label of the choice whether a scenario has this fault.
    let label: String
    /// The percentage of the scenarios that have it.
    let share: UInt64
    let schedule: Schedule
    let action: String

    package init(_ label: String, _ share: UInt64, _ schedule: Schedule, _ action: String) {
        self.label = label
        self.share = share
        self.schedule = schedule
        self.action = action
    }

    /// A fault that every scenario has.
    package init(_ schedule: Schedule, _ action: String) { self.init("", 100, schedule, action) }
}
