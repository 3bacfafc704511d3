package import MeshCore

/// Finds the broadcasts that a node has missed, by comparing their number with the count of their sender.
///
/// Ids cannot tell: direct messages use them too, and no later id shows that the last ones are lost.
package struct BroadcastTally: Sendable {
    /// How many broadcasts a node has sent since its start, and the number in the id of the last.
    package struct Count: Equatable, Sendable {
        var run: UInt64
        var total: UInt64 = 0
        var last: UInt64 = 0
    }

    private struct Sender: Sendable {
        /// The count up to which every broadcast has arrived or has been reported.
        var settled: Count
        /// The numbers of the broadcasts that have arrived since.
        var arrived: [UInt64] = []
        /// The count that is compared next and when, and the latest one.
        var awaited: (count: Count, time: Instant)?
        var latest: Count
    }

    /// The time without an arrival after which a repair counts as over.
    private static var gapTimeout: Interval { .seconds(3) }
    /// A sender is forgotten after so many broadcasts without a count, which needs a link.
    private static var arrivalLimit: Int { 1 << 20 }
    /// How often a new count is sent, because an overlay may drop it.
    private static var repeatCount: Int { 3 }

    package private(set) var own: Count
    private var senders: SortedMap<NodeID, Sender> = SortedMap()
    private var repeatsLeft: Int = 0
    private var sendTime: Instant = .zero
    private var comparisonTime: Instant?

    /// - Parameter run: A random number.
    package init(run: UInt64) { own = Count(run: run) }

    package var nextDeadline: Instant? {
        repeatsLeft > 0 ? min(sendTime, comparisonTime ?? sendTime) : comparisonTime
    }

    package mutating func noteSent(_ id: Broadcast.MessageID) {
        // The machine numbers its messages anew when it restarts in place.
        if own.total > 0, !Self.isSameRun(id.number, own.last) { own = Count(run: own.run &+ 1) }
        (own.total, own.last, repeatsLeft) = (own.total + 1, id.number, Self.repeatCount)
    }

    /// Returns the count if it is time to send it to all peers; a new link gets ``own`` at once.
    package mutating func takeDueCount(peerCount: Int, at now: Instant) -> Count? {
        guard repeatsLeft > 0, sendTime <= now else { return nil }
        (repeatsLeft, sendTime) = (repeatsLeft - 1, now + max(.seconds(1), .milliseconds(50) * Int64(peerCount)))
        return own
    }

    package mutating func noteArrival(_ id: Broadcast.MessageID, at now: Instant) {
        guard let count = senders[id.origin]?.arrived.count else { return }
        guard count < Self.arrivalLimit else { return forget(id.origin) }
        senders[id.origin]?.arrived.append(id.number)
        guard let awaited = senders[id.origin]?.awaited, Self.includes(awaited.count, id.number) else { return }
        senders[id.origin]?.awaited?.time = now + Self.gapTimeout
    }

    package mutating func forget(_ node: NodeID) { senders[node] = nil }

    package mutating func receive(_ count: Count, from node: NodeID, at now: Instant) {
        // What a node has sent before the first contact was not meant for this one.
        var sender: Sender = senders.removeValue(forKey: node) ?? Sender(settled: count, latest: count)
        sender.latest = count
        if sender.awaited == nil, count != sender.settled { sender.awaited = (count, now + Self.gapTimeout) }
        if let time = sender.awaited?.time { comparisonTime = min(comparisonTime ?? time, time) }
        senders[node] = sender
    }

    /// Returns the senders of which further broadcasts are now known to be missing, each with their number.
    package mutating func takeGaps(at now: Instant) -> [(sender: NodeID, count: Int)] {
        guard let due = comparisonTime, due <= now else { return [] }
        var gaps: [(sender: NodeID, count: Int)] = []
        for (node, old) in senders {
            guard let (count, time) = old.awaited, time <= now else { continue }
            let base: Count = old.settled.run == count.run ? old.settled : Count(run: count.run)
            let arrived: Int = old.arrived.count { Self.includes(count, $0) && !Self.includes(base, $0) }
            let missing: Int = Int(clamping: count.total - min(count.total, base.total)) - arrived
            if missing > 0 { gaps.append((node, missing)) }
            senders[node] = Sender(
                settled: count,
                arrived: old.arrived.filter { !Self.includes(count, $0) && !Self.includes(old.settled, $0) },
                awaited: old.latest == count ? nil : (old.latest, now + Self.gapTimeout), latest: old.latest)
        }
        comparisonTime = senders.values.compactMap { $0.awaited?.time }.min()
        return gaps
    }

    private static func includes(_ count: Count, _ number: UInt64) -> Bool {
        count.total > 0 && isSameRun(number, count.last) && number <= count.last
    }

    /// The lowest 24 bits of a number count the messages of one start.
    private static func isSameRun(_ one: UInt64, _ other: UInt64) -> Bool { one >> 24 == other >> 24 }
}
