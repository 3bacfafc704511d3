/// Counters of a transport since its start.
public struct TransportCounters: Hashable, Sendable {
    /// Messages passed to a link, and received messages.
    public var sent: UInt64 = 0, received: UInt64 = 0
    /// Bytes written to sockets and read from them.
    public var bytesSent: UInt64 = 0, bytesReceived: UInt64 = 0
    /// Datagrams passed to the system, and received datagrams, including invalid ones.
    public var datagramsSent: UInt64 = 0, datagramsReceived: UInt64 = 0
    /// Messages dropped because their peer had no link.
    public var lostWithoutLink: UInt64 = 0
    /// Messages dropped because their peer's queue was full.
    public var lostToFullQueue: UInt64 = 0
    /// Messages dropped because they exceeded the size limit.
    public var lostTooLong: UInt64 = 0
    /// The number of pauses in reading, because a peer exceeded its rate.
    public var throttles: UInt64 = 0
    /// Attempted connections, and completed TLS handshakes in both directions.
    public var dials: UInt64 = 0, handshakes: UInt64 = 0
    private var refusals = [UInt64](repeating: 0, count: Refusal.allCases.count + 1)

    public init() {}

    /// The number of connections that this node refused or closed for this reason.
    public subscript(refusal: Refusal) -> UInt64 {
        get { refusals[Int(refusal.rawValue)] }
        set { refusals[Int(refusal.rawValue)] = newValue }
    }
}
