import MeshCore

/// Limits the rate of a peer's traffic, across all of its links.
///
/// It stores one theoretical arrival time, which may be up to a second in the future.
///
/// Source: the generic cell rate algorithm, ITU-T I.371.
struct PeerRateLimiter {
    private static let burst = Interval.seconds(1)
    private var theoreticalArrival = Instant.zero

    /// Charges received data against the byte rate or the message rate, whichever it uses more of.
    mutating func add(bytes: Int, messages: Int, _ limits: TCPTransport.Limits, at now: Instant) {
        let byBytes = Double(bytes) / Double(max(1, limits.bytesPerSecond))
        let byMessages = Double(messages) / Double(max(1, limits.messagesPerSecond))
        theoreticalArrival = max(theoreticalArrival, now) + .nanoseconds(Int64(max(byBytes, byMessages) * 1e9))
    }

    /// How long to wait before reading from the peer again; `nil` if it is within its limit.
    func pause(at now: Instant) -> Interval? {
        let excess = theoreticalArrival - now - Self.burst
        // Very short pauses would cost more than they save.
        return excess > .zero ? max(excess, .milliseconds(5)) : nil
    }
}
