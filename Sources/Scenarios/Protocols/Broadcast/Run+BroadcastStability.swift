import MeshCore
import Simulator

/// Checks the latency and the redundancy of broadcasts while no fault is active.
///
/// Messages are grouped into windows of about a second. A period violates the property if most of its windows exceed a
/// bound, so a single repair does not. Whether a message reaches every node is left to `broadcast-reaches-all`.
extension Run {
    /// The windows with messages that are skipped after a fault or a change of the overlay, while the tree settles.
    private static var settlingWindows: Int { 3 }
    /// The windows that a period needs for a verdict.
    private static var requiredWindows: Int { 8 }

    /// What was measured for one message, or summed over the messages of a window.
    private struct BroadcastTally {
        /// The index of the first message.
        var first: Int
        var messages: Int64 = 0
        /// The messages that reached a node later than the links explain.
        var late: Int64 = 0
        /// The messages that were still moving along the tree when the graft timeout could expire.
        var slow: Int64 = 0
        var deliveries: Int64 = 0
        var copies: Int64 = 0
        var longestDelay: Interval = .zero
    }

    func checkBroadcastStability() -> StabilityResult {
        let bounds = broadcastBounds
        if let reason = bounds.obstacle { return .untested(reason) }
        let tallies = broadcastTallies(bounds)
        var reason = UntestedReason(
            "messages were not delivered for \(bounds.window * Int64(Self.settlingWindows + Self.requiredWindows)) "
                + "without a fault or a change of the overlay",
            "let \"workload broadcast\" run for longer after the last fault")
        var isTested = false
        for period in steadyPeriodsSoFar where period.isFaultFree {
            let windows = broadcastWindows(in: period, tallies, length: bounds.window)
            guard windows.count >= Self.requiredWindows else { continue }
            // Such messages are requested although nothing is wrong, which also changes the tree for the others.
            guard windows.count(where: { $0.slow > 0 }) * 4 <= windows.count else {
                reason = UntestedReason(
                    "messages need about as long as the graft timeout to cross the tree",
                    "raise \"plumtree graft\", or lower the latency or the load")
                continue
            }
            if let violation = broadcastViolation(in: windows, bounds) { return .broken(violation) }
            isTested = true
        }
        return isTested ? .holds : .untested(reason)
    }

    private func broadcastViolation(in windows: [BroadcastTally], _ bounds: BroadcastBounds) -> Violation? {
        let late = windows.filter { $0.late * 2 > $0.messages }
        if late.count * 2 > windows.count {
            return Violation(
                StabilityProperties.broadcast,
                "without a fault, \(windows.reduce(0) { $0 + $1.late }) of \(windows.reduce(0) { $0 + $1.messages }) "
                    + "messages reached a node late, after up to \(late.reduce(.zero) { max($0, $1.longestDelay) }); "
                    + "a hop takes at most \(bounds.hop)",
                evidence: [checkers.broadcast.sendEvidence(late[0].first)])
        }
        let redundant = windows.filter { $0.copies > bounds.copies(messages: $0.messages, deliveries: $0.deliveries) }
        guard redundant.count * 2 > windows.count else { return nil }
        return Violation(
            StabilityProperties.broadcast,
            "without a fault, \(windows.reduce(0) { $0 + $1.copies }) copies arrived for "
                + "\(windows.reduce(0) { $0 + $1.deliveries }) deliveries",
            evidence: [checkers.broadcast.sendEvidence(redundant[0].first)])
    }

    /// Returns a tally for each message.
    private func broadcastTallies(_ bounds: BroadcastBounds) -> [BroadcastTally] {
        let messages = checkers.broadcast.messages
        var tallies = messages.indices.map { BroadcastTally(first: $0, messages: 1, copies: messages[$0].steadyCopies) }
        for delivery in checkers.broadcast.steadyDeliveries {
            let index = Int(delivery.message)
            tallies[index].deliveries += 1
            tallies[index].longestDelay = max(tallies[index].longestDelay, delivery.delay)
            if delivery.delay > bounds.hop * Int64(delivery.hops) { tallies[index].late = 1 }
            guard let timeout = bounds.graftTimeout else { continue }
            if delivery.delay >= timeout {
                tallies[index].late = 1
            } else if delivery.delay + bounds.hop >= timeout {
                tallies[index].slow = 1
            }
        }
        return tallies
    }

    /// Sums the tallies of a period's messages by window, omitting the windows in which the tree settles.
    private func broadcastWindows(in period: SteadyPeriod, _ tallies: [BroadcastTally], length: Interval)
        -> [BroadcastTally]
    {
        guard period.length >= length * Int64(Self.requiredWindows) else { return [] }
        let messages = checkers.broadcast.messages
        // Messages from before the period may still fill the links.
        var start = period.start
        for record in messages where record.time < period.start && record.lastCopy <= period.end {
            start = max(start, record.lastCopy)
        }
        var windows: [BroadcastTally] = []
        var epoch: UInt32?
        var windowCount = 0
        var windowEnd = start
        for (record, tally) in zip(messages, tallies)
        where record.time >= start && record.time + tally.longestDelay < period.end && tally.deliveries > 0 {
            if record.epoch != epoch { (epoch, windowCount, windowEnd) = (record.epoch, 0, record.time) }
            if record.time >= windowEnd {
                windowCount += 1
                windowEnd = record.time + length
                if windowCount > Self.settlingWindows { windows.append(BroadcastTally(first: tally.first)) }
            }
            guard windowCount > Self.settlingWindows else { continue }
            let last = windows.count - 1
            windows[last].messages += 1
            windows[last].late += tally.late
            windows[last].slow += tally.slow
            windows[last].deliveries += tally.deliveries
            windows[last].copies += tally.copies
            windows[last].longestDelay = max(windows[last].longestDelay, tally.longestDelay)
        }
        return windows
    }
}
