extension Channel {
    /// Decides when a member signs an acknowledgement so that the others can compact.
    ///
    /// Every member receives and verifies every acknowledgement, so one from each member costs as much as a batch from
    /// each. They are therefore signed once per compaction, not once per batch.
    struct AcknowledgementSchedule: Sendable {
        /// The total size of the batches stored since the last acknowledgement.
        private var byteCount: Int = 0
        /// That size in the previous round.
        private var previousByteCount: Int = 0
        /// The time for which those batches have been waiting, in whole rounds.
        private var age: Interval = .zero
        /// Whether the last acknowledgement was due to the size, so that another follows when the burst ends.
        private var isInBurst: Bool = false
        /// Whether an acknowledgement was signed since the last round.
        private(set) var hasSignedInRound: Bool = false
        var isTimerSet: Bool = false

        mutating func add(byteCount count: Int) { byteCount = min(byteCount, Int.max - count) + count }

        var isIdle: Bool { byteCount == 0 }

        mutating func noteRest(of duration: Interval) { if !isIdle { age = age + duration } }

        /// Advances by one round, and returns whether an acknowledgement is due.
        mutating func advance(_ settings: Settings, memberCount: Int, isSmallGroup: Bool) -> Bool {
            let hasPaused = byteCount == previousByteCount
            (previousByteCount, hasSignedInRound) = (byteCount, false)
            guard byteCount > 0 else { return false }
            age = age + settings.interval
            // In a large group, the acknowledgements of all members must stay much smaller than the batches.
            if byteCount > max(settings.compactionThreshold, (memberCount - 8) << 10), settings.compactionThreshold > 0
            {
                isInBurst = true
                return true
            }
            if isInBurst, hasPaused {
                isInBurst = false
                return true
            }
            return isSmallGroup || age * 2 >= settings.compactionDelay || age * 4 >= settings.memberTimeout
        }

        /// Notes that all applied batches are acknowledged.
        mutating func reset() { (byteCount, previousByteCount, age, hasSignedInRound) = (0, 0, .zero, true) }
    }
}
