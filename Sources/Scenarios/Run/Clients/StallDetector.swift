package import MeshCore

/// Detects a store that has stopped serving its clients, whose history is linearizable for lack of answers.
///
/// A fault excuses missing answers only until the store has been seen to work in spite of it.
package struct StallDetector: Sendable {
    /// The requests of one sort.
    private struct Requests: Sendable {
        var count: Int64 = 0
        var successCount: Int64 = 0
        var countAtSuccess: Int64 = 0
        /// When the latest request that has succeeded was made.
        var lastServed: Instant = .zero
        /// The requests since the last success that no fault excuses.
        var misses: (count: Int64, first: Instant, last: Instant)?
        /// The longest that misses have lasted before a success.
        var longestPause: Interval = .zero

        mutating func add(at time: Instant, isExcused: Bool) {
            count += 1
            if !isExcused { misses = ((misses?.count ?? 0) + 1, misses?.first ?? time, time) }
        }

        mutating func succeed(madeAt start: Instant, at time: Instant) {
            if let misses { longestPause = max(longestPause, time - misses.first) }
            (misses, countAtSuccess, lastServed) = (nil, count, max(lastServed, start))
            successCount += 1
        }

        /// As in the check of any history, ten successes are missing at the earlier rate, or ten requests and half of
        /// all.
        var hasStalled: Bool {
            guard let misses, successCount > 0, misses.last - misses.first > max(longestPause, ClientOutage.minimum)
            else { return false }
            return misses.count * successCount >= 10 * countAtSuccess || misses.count >= max(countAtSuccess, 10)
        }
    }

    /// How long a fault may take to show, since leases and leaders outlast its start; a cluster gets as long to start.
    package static var faultDelay: Interval { ClientOutage.minimum }

    private var all: Requests = Requests()
    private var reads: Requests = Requests()
    private var writes: Requests = Requests()
    /// For how long clients have been too busy for their operations since the last success, not counting faults.
    private var silence: Interval = .zero
    private var lastSkipped: Instant?

    /// Returns whether both reads and writes have succeeded since a fault had time to show.
    func hasWorked(sinceFaultAt start: Instant) -> Bool {
        min(reads.lastServed, writes.lastServed) >= start + Self.faultDelay
    }

    /// Notes that an operation is due while all of its clients wait.
    mutating func didSkip(at time: Instant, isExcused: Bool) {
        if !isExcused, let lastSkipped { silence = silence + (time - lastSkipped) }
        lastSkipped = isExcused ? nil : time
    }

    mutating func didRequest(isWrite: Bool, at time: Instant, isExcused: Bool) {
        all.add(at: time, isExcused: isExcused)
        if isWrite { writes.add(at: time, isExcused: isExcused) } else { reads.add(at: time, isExcused: isExcused) }
    }

    mutating func didSucceed(isWrite: Bool, madeAt start: Instant, at time: Instant) {
        all.succeed(madeAt: start, at: time)
        if isWrite { writes.succeed(madeAt: start, at: time) } else { reads.succeed(madeAt: start, at: time) }
        (silence, lastSkipped) = (.zero, nil)
    }

    /// Describes a stall that lasts until now.
    var description: String? {
        // Clients that wait or retry make few requests. Two timeouts in a row may still be due to lost messages.
        let isSilent: Bool = silence > max(all.longestPause * 2, ClientTracker.requestTimeout * 3)
        if isSilent || all.hasStalled { return "no operation succeeded after \(all.lastServed)" }
        if writes.hasStalled { return "no write succeeded after \(writes.lastServed)" }
        return reads.hasStalled ? "no read succeeded after \(reads.lastServed)" : nil
    }
}
