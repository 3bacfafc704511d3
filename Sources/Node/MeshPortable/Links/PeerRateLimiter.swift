package import MeshCore

/// Limits the rate of a peer's traffic, across all of its links.
///
/// It stores one theoretical arrival time, which may be up to a second in the future.
///
/// Source: the generic cell rate algorithm, ITU-T I.371.
package struct PeerRateLimiter: Sendable {
    private let bytesPerSecond: Int64
    private let messagesPerSecond: Int64
    private var theoreticalArrival: Instant = .zero

    package init(bytesPerSecond: Int, messagesPerSecond: Int) {
        self.bytesPerSecond = Int64(max(1, bytesPerSecond))
        self.messagesPerSecond = Int64(max(1, messagesPerSecond))
    }

    /// Charges received data against the byte rate or the message rate, whichever it uses more of.
    ///
    /// - Returns: How long to wait before reading from the peer again; `nil` if it is within its limit.
    package mutating func charge(bytes: Int, messages: Int, at now: Instant) -> Interval? {
        let second = Interval.seconds(1)
        let cost = max(second * Int64(bytes) / bytesPerSecond, second * Int64(messages) / messagesPerSecond)
        theoreticalArrival = max(theoreticalArrival, now) + cost
        let excess = theoreticalArrival - now - second
        // Very short pauses would cost more than they save.
        return excess > .zero ? max(excess, .milliseconds(5)) : nil
    }
}
