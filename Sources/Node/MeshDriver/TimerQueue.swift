public import MeshCore

/// The pending timers of one machine, stored as a short unsorted list.
///
/// Timers with the same deadline expire in the order in which they were set.
@usableFromInline
struct TimerQueue<Timer: Hashable & Sendable>: Sendable {
    @usableFromInline
    struct Entry: Sendable {
        @usableFromInline var timer: Timer
        @usableFromInline var instant: Instant
        @usableFromInline var sequence: UInt64

        @inlinable
        init(timer: Timer, instant: Instant, sequence: UInt64) {
            self.timer = timer
            self.instant = instant
            self.sequence = sequence
        }
    }

    @usableFromInline var entries: [Entry] = []
    @usableFromInline var sequence: UInt64 = 0

    @inlinable
    init() {}

    @inlinable
    var count: Int { entries.count }

    /// The earliest deadline.
    ///
    /// - Complexity: O(timers that are set).
    @inlinable
    var next: Instant? { entries.min { $0.instant < $1.instant }?.instant }

    /// Sets a timer, replacing one of the same name.
    ///
    /// - Complexity: O(timers that are set).
    @inlinable
    mutating func set(_ timer: Timer, at instant: Instant) {
        cancel(timer)
        sequence += 1
        entries.append(Entry(timer: timer, instant: instant, sequence: sequence))
    }

    @inlinable
    mutating func cancel(_ timer: Timer) { entries.removeAll { $0.timer == timer } }

    /// The number of expired timers.
    @inlinable
    func dueCount(at now: Instant) -> Int { entries.count { $0.instant <= now } }

    /// Removes and returns the timer that expired first.
    @inlinable
    mutating func takeDue(at now: Instant) -> Timer? {
        var first: Int?
        for index in entries.indices where entries[index].instant <= now {
            guard let best = first else {
                first = index
                continue
            }
            let (left, right) = (entries[index], entries[best])
            if (left.instant, left.sequence) < (right.instant, right.sequence) { first = index }
        }
        return first.map { entries.remove(at: $0).timer }
    }
}
