package import MeshCore

/// The limits of a transport, and the choices of connections that follow from them.
///
/// `TCPTransport.Limits` explains each limit.
package protocol LinkLimits: Sendable {
    var links: Int { get }
    var linkTime: Interval { get }
    var handshakes: Int { get }
    var handshakesPerAddress: Int { get }
    var handshakeTime: Interval { get }
    var heartbeat: Interval { get }
    var idleTimeout: Interval { get }
    var firstRetry: Interval { get }
    var lastRetry: Interval { get }
    var dialDelay: Interval { get }
}

extension LinkLimits {
    /// Whether a node with this many peers links only with those for which it has messages.
    package func linksOnDemand(peerCount: Int) -> Bool { peerCount > links }

    /// How long a connection attempt that is due must wait; `nil` if it may start.
    ///
    /// - Parameter mayEvict: Whether the new link may take the place of another.
    package func dialPause(dialCount: Int, linkCount: Int, mayEvict: Bool) -> Interval? {
        // Too many attempts at once would all time out.
        guard dialCount >= handshakes || linkCount >= links && !mayEvict else { return nil }
        return linkCount < links ? firstRetry : heartbeat
    }

    /// The index of the incoming handshake that must make room for another, and the reason; `nil` if there is room.
    ///
    /// - Parameter sources: The source addresses of the incoming handshakes, oldest first.
    package func handshakeToClose(among sources: [[UInt8]], for source: [UInt8]) -> (index: Int, reason: Refusal)? {
        if sources.count(where: { $0 == source }) >= handshakesPerAddress, let index = sources.firstIndex(of: source) {
            return (index, .busyAddress)
        }
        return sources.count >= handshakes && !sources.isEmpty ? (0, .tooManyHandshakes) : nil
    }

    /// The index of the least recently used link among those that are old enough to be evicted.
    package func linkToEvict(among idle: [(startTime: Instant, lastUse: UInt64)], at now: Instant) -> Int? {
        idle.indices.filter { now - idle[$0].startTime >= linkTime }.min { idle[$0].lastUse < idle[$1].lastUse }
    }
}
