import MeshCore

/// What correct gossip achieves with given settings, in a cluster of a given size and speed.
struct GossipBounds {
    let settings: Gossip.Settings
    let nodeCount: Int64
    /// The longest time that a message takes, including the disk write that precedes it.
    var hop: Interval
    /// The largest fraction of messages that a link loses, in percent.
    var lossPercent: Int64 = 0
    /// The bandwidth of the slowest link; 0 means no limit.
    var bytesPerSecond: Int64 = 0

    /// The loss above which anti-entropy sessions fail too often for a useful bound.
    static var lossLimit: Int64 { 20 }
    /// The largest number of times that a rumor is pushed to one peer each, in a cluster of 10,000 nodes.
    private static var copyLimit: Int64 { 14 }

    private var depth: Int64 { Int64(clamping: 64 - (nodeCount - 1).leadingZeroBitCount) }

    /// The time for an anti-entropy session to start and finish.
    private var round: Interval { (settings.interval + hop * 4) * (5 + lossPercent) / 5 }

    /// The time in which anti-entropy alone takes every write to every node.
    var longestSpread: Interval {
        let farShare = max(Int64(clamping: settings.farShare.millionths), 1)
        return round * (12 + 4 * depth) * max(250_000 / farShare, 1)
    }

    /// The time in which pushes take most writes to every node; `nil` if the nodes rely on anti-entropy.
    func usualSpread(pushRounds: Int) -> Interval? {
        guard settings.pushesOnSet, lossPercent <= 2 else { return nil }
        return (hop + (pushRounds > 1 ? settings.pushInterval : .zero)) * (depth + 3)
    }

    /// Returns the time to spread this many bytes, at a rate that the message limit and the links can sustain.
    func transferTime(of bytes: Int64) -> Interval {
        let perMessage = max(round, settings.pushInterval * Self.copyLimit / Int64(clamping: settings.fanout))
        let time = perMessage / Int64(clamping: settings.maxMessageBytes) * bytes
        guard bytesPerSecond > 0 else { return time }
        return max(time, Interval.seconds(2 * Self.copyLimit) / bytesPerSecond * bytes)
    }

    /// Returns the time after a disturbance in which a state of this size is repaired and all rumors end.
    func settlingTime(stateBytes: Int64) -> Interval {
        longestSpread + settings.pushInterval * Self.copyLimit + transferTime(of: stateBytes) * 2
    }

    /// Returns the most messages that converged nodes send: one for each session, and an occasional spot check.
    func idleMessages(in length: Interval) -> Int64 {
        nodeCount * (Int64(clamping: settings.comparisons) + 1)
            * (length.nanoseconds / settings.interval.nanoseconds + 2)
    }
}
