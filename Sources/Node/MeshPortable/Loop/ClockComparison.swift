package import MeshCore

/// Compares a node's wall clock with those of its peers, so that no single clock decides what time it is.
///
/// A peer's clock is kept as its offset from this node's monotonic clock, so it stays valid when the wall clock jumps.
/// The median outvotes a minority of wrong clocks, as in Marzullo's algorithm.
package struct ClockComparison: Sendable {
    /// The result for one reading of the node's clock.
    package struct Verdict: Equatable, Sendable {
        /// What to add to the clock; zero unless a majority of the clocks lies on one side of it.
        package var correction: Interval = .zero
        /// What to add for the latest time that a majority has reached, which is earlier only in a tie.
        package var cautiousCorrection: Interval = .zero
        /// How far the clock is ahead of the others, if no majority is within the ``tolerance`` of it.
        package var error: Interval?
        /// Whether any other clock is known.
        package var isCompared: Bool = false
        /// When the node's clock has last jumped, on the monotonic one.
        fileprivate var jumpTime: Instant?

        /// Whether data may be erased for its age; a node without peers gives a jump an hour to be undone.
        package func confirmsDate(isAlone: Bool, at now: Instant) -> Bool {
            isCompared || isAlone && jumpTime.map { now - $0 > .seconds(3_600) } != false
        }

        package init() {}
    }

    /// Half of what the gossip state tolerates between two nodes.
    package static var tolerance: Interval { HybridLogicalClock.defaultDriftLimit / 2 }
    /// Smaller differences are left alone, so that the time does not jitter.
    private static var resolution: Interval { .seconds(1) }

    private var offsets: SortedMap<NodeID, ClosedRange<Interval>> = SortedMap()
    /// The peers that have not been heard since this node's clock jumped, and whose clocks may have jumped too.
    private var outdated: SortedSet<NodeID> = []
    private var ownOffset: Interval?
    /// The node's own clock before the jump, which counts as one more until all of those are heard.
    private var formerOffset: Interval = .zero
    private var jumpTime: Instant?
    private var cached: Verdict?

    package init() {}

    /// Records that a peer's clock showed a time at some moment since an instant of this node's monotonic clock.
    package mutating func note(_ wall: Instant, of peer: NodeID, since start: Instant, at now: ClockReading) {
        _ = verdict(at: now)
        // The bounds keep a peer from overflowing the arithmetic.
        let time: Instant = min(max(wall, .zero), Instant(nanoseconds: 1 << 62))
        let range: ClosedRange<Interval> = (time - max(start, now.elapsed))...(time - start)
        (offsets[peer], cached) = (range, nil)
        outdated.remove(peer)
        guard Self.isSmall(Self.distance(from: now.wall - now.elapsed, to: range), Self.tolerance) else { return }
        for node in outdated { forget(node) }
    }

    /// Keeps the clock of a peer that is gone only if it was right, because its correction would go unnoticed.
    package mutating func noteClosedLink(with peer: NodeID, at now: ClockReading) {
        guard let range = offsets[peer] else { return }
        let agreed: Interval = now.wall - now.elapsed + verdict(at: now).correction
        if !Self.isSmall(Self.distance(from: agreed, to: range), Self.resolution) { forget(peer) }
    }

    package mutating func forget(_ peer: NodeID) {
        (offsets[peer], cached) = (nil, nil)
        outdated.remove(peer)
    }

    /// - Complexity: O(1), unless a clock has changed.
    package mutating func verdict(at now: ClockReading) -> Verdict {
        let offset: Interval = now.wall - now.elapsed
        let change: Interval = offset - (ownOffset ?? offset)
        if let cached, Self.isSmall(change, Self.resolution / 10) { return cached }
        if !Self.isSmall(change, Self.tolerance) {
            if outdated.isEmpty { formerOffset = offset - change }
            (outdated, jumpTime) = (SortedSet(offsets.keys), now.elapsed)
        }
        let own: [Interval] = outdated.isEmpty ? [.zero] : [.zero, formerOffset - offset]
        let leads: [Interval] = (offsets.values.map { Self.distance(from: offset, to: $0) } + own).sorted()
        let (low, high): (Interval, Interval) = (leads[(leads.count - 1) / 2], leads[leads.count / 2])
        var verdict: Verdict = Verdict()
        (verdict.isCompared, verdict.jumpTime) = (!offsets.isEmpty, jumpTime)
        if !Self.isSmall(low, Self.resolution) { verdict.cautiousCorrection = low }
        let nearest: Interval = min(max(.zero, low), high)
        if !Self.isSmall(nearest, Self.resolution) { verdict.correction = nearest }
        let far: [Interval] = leads.filter { !Self.isSmall($0, Self.tolerance) }
        if far.count * 2 >= leads.count, outdated.count < offsets.count { verdict.error = .zero - far[far.count / 2] }
        (ownOffset, cached) = (offset, verdict)
        return verdict
    }

    private static func distance(from offset: Interval, to range: ClosedRange<Interval>) -> Interval {
        min(max(offset, range.lowerBound), range.upperBound) - offset
    }

    private static func isSmall(_ interval: Interval, _ limit: Interval) -> Bool {
        interval <= limit && .zero - limit <= interval
    }
}
