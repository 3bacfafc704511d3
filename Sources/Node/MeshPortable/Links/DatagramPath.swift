package import MeshCore

/// Finds out whether datagrams get through to a linked peer.
///
/// The content of each datagram is one byte of flags, optionally followed by a message. One without is a *probe*.
package struct DatagramPath: Sendable {
    /// The flag that the sender receives the other side's datagrams.
    private static var hasReceivedFlag: UInt8 { 1 }

    package private(set) var lastReceived: Instant?
    /// Whether the peer receives this node's datagrams.
    package private(set) var isUsable: Bool = false
    package private(set) var nextProbe: Instant = .zero

    package init() {}

    /// The first byte of the next datagram.
    package var flags: UInt8 { lastReceived == nil ? 0 : Self.hasReceivedFlag }

    /// Notes an authentic datagram, and returns whether to reply with a probe.
    package mutating func receive(flags: UInt8, isProbe: Bool, at now: Instant) -> Bool {
        let isFirst = exchange(&lastReceived, with: now) == nil
        let wasUsable = exchange(&isUsable, with: flags & Self.hasReceivedFlag != 0)
        // After three datagrams both sides know that they get through.
        return isFirst || isProbe && isUsable && !wasUsable
    }

    /// Gives up a silent path, and returns whether a probe is due.
    package mutating func check(_ limits: some LinkLimits, at now: Instant) -> Bool {
        if let last = lastReceived, now - last >= limits.idleTimeout { (lastReceived, isUsable) = (nil, false) }
        guard nextProbe <= now else { return false }
        // The first probe leaves when the link opens.
        return exchange(&nextProbe, with: now + limits.heartbeat) > .zero
    }
}
