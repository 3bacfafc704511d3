public import MeshCore

/// A node's local clock, which can be skewed, drift and jump.
///
/// Machines receive local time as `now`. Timers measure elapsed local time: a drifting clock stretches them, and a jump
/// does not affect running ones.
public struct NodeClock: Hashable, Sendable {
    /// The local time of every node at the start of a simulation: 1.6e9 s after 1970, so that no skew makes it
    /// negative.
    public static var epoch: Int64 { 1_600_000_000_000_000_000 }

    /// The clock's rate above virtual time, in parts per million; negative when it is slow.
    public private(set) var driftPartsPerMillion: Int64 = 0
    /// The sum of all jumps.
    @usableFromInline package private(set) var offset: Interval = .zero
    private var virtualBase: Int64 = 0
    private var localBase: Int64 = NodeClock.epoch

    public init() {}

    /// The reading of the clock at a virtual time.
    public func local(at virtual: Instant) -> Instant {
        let elapsed = virtual.nanoseconds &- virtualBase
        if driftPartsPerMillion == 0 { return Instant(nanoseconds: localBase &+ elapsed) }
        let gained = elapsed / 1_000_000 * driftPartsPerMillion + elapsed % 1_000_000 * driftPartsPerMillion / 1_000_000
        return Instant(nanoseconds: localBase &+ elapsed &+ gained)
    }

    /// The virtual time in which this clock advances by `interval`; never negative.
    public func virtualLength(of interval: Interval) -> Interval {
        let length = interval.nanoseconds
        if length <= 0 { return .zero }
        if driftPartsPerMillion == 0 { return interval }
        let rate = 1_000_000 + driftPartsPerMillion
        // The operators of `Interval` saturate, which a very long timer on a slow clock needs.
        let whole = Interval(nanoseconds: length / rate) * 1_000_000
        return whole + Interval(nanoseconds: length % rate * 1_000_000 / rate)
    }

    /// Moves the clock by an offset, forward or backward.
    public mutating func jump(by offset: Interval, at virtual: Instant) {
        rebase(at: virtual)
        localBase = (Instant(nanoseconds: localBase) + offset).nanoseconds
        self.offset = self.offset + offset
    }

    /// Changes the clock's drift: positive is fast, negative slow.
    ///
    /// - Parameter partsPerMillion: Clamped to -900,000...10,000,000, since a clock never runs backwards by drifting.
    public mutating func drift(by partsPerMillion: Int64, at virtual: Instant) {
        rebase(at: virtual)
        driftPartsPerMillion = partsPerMillion < -900_000 ? -900_000 : min(partsPerMillion, 10_000_000)
    }

    private mutating func rebase(at virtual: Instant) {
        localBase = local(at: virtual).nanoseconds
        virtualBase = virtual.nanoseconds
    }
}
