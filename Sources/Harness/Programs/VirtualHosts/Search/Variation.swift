/// What a run depends on besides its seed and its files.
package struct Variation: Equatable, Sendable {
    package var processorCount: Int = 1
    /// The date at time 0, in nanoseconds since 1970.
    package var date: Int
    package var preemptions: [Preemption] = []
    package var counters: [Counter] = []
    /// See ``RecordedHost/isSettled``.
    package var isSettled: Bool = false

    package init(date: Int) { self.date = date }
}
