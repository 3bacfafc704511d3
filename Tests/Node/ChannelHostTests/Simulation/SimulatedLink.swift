import MeshCore

/// One end of a link, which delivers frames in order until it breaks, as a real node's connections do.
struct SimulatedLink: Sendable {
    /// Some frames of a link, and an acknowledgement.
    struct Packet: NetworkMessage, FieldListable {
        /// The session of the sender's end, and that of the receiver's as far as the sender knows it.
        fileprivate let session: UInt64
        fileprivate let echo: UInt64
        fileprivate let receivedCount: Int
        /// The number of frames before these.
        fileprivate let offset: Int
        fileprivate let frames: [Bytes]

        static var kinds: [StaticString] { ["frames"] }

        var byteCount: Int { frames.reduce(64) { $0 + $1.count } }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.tag(0, session, echo, receivedCount, offset)
            sink.field(frames)
        }
    }

    /// The time between heartbeats, which also repeat the frames that are not acknowledged.
    static var interval: Interval { .milliseconds(200) }
    /// The silence after which a link breaks; short, so that the partitions of a scenario reach it.
    private static var timeout: Interval { .seconds(1) }

    /// The sessions of both ends; a later one has a higher number.
    private var session: UInt64
    private var peerSession: UInt64 = 0
    private(set) var isUp: Bool = false
    private var lastHeard: Instant = .zero
    private var receivedCount: Int = 0
    private var acknowledgedCount: Int = 0
    private var unacknowledged: [Bytes] = []
    /// The number of the last frames that were never sent.
    private var unsentCount: Int = 0

    /// - Parameter time: The time of the simulation, which never runs backwards.
    init(at time: Instant) { session = UInt64(time.nanoseconds) + 1 }

    mutating func send(_ frame: [UInt8]) {
        guard isUp else { return }
        unacknowledged.append(Bytes(frame))
        unsentCount += 1
    }

    /// Returns the new frames, or for a heartbeat all that are not acknowledged; `nil` if there is nothing to send.
    mutating func takePacket(isHeartbeat: Bool) -> Packet? {
        guard isHeartbeat || unsentCount > 0 else { return nil }
        let skipped = isHeartbeat ? 0 : unacknowledged.count - unsentCount
        unsentCount = 0
        return Packet(
            session: session, echo: peerSession, receivedCount: receivedCount, offset: acknowledgedCount + skipped,
            frames: Array(unacknowledged[skipped...]))
    }

    /// Breaks the link if the peer is silent, and returns whether it did.
    mutating func expire(at time: Instant) -> Bool {
        guard isUp, time - lastHeard > Self.timeout else { return false }
        self = SimulatedLink(at: time)
        return true
    }

    /// Returns the frames that are next, and whether the link has just broken or opened, perhaps both.
    mutating func receive(_ packet: Packet, at time: Instant) -> (frames: [Bytes], hasChanged: Bool) {
        guard packet.session >= peerSession else { return ([], false) }
        var hasChanged = false
        if packet.session > peerSession {
            (hasChanged, isUp, peerSession) = (isUp, false, packet.session)
            (receivedCount, acknowledgedCount, unacknowledged, unsentCount) = (0, 0, [], 0)
        }
        guard packet.echo == session else { return ([], hasChanged) }
        (hasChanged, isUp, lastHeard) = (hasChanged || !isUp, true, time)
        if packet.receivedCount > acknowledgedCount {
            unacknowledged.removeFirst(packet.receivedCount - acknowledgedCount)
            acknowledgedCount = packet.receivedCount
        }
        guard packet.offset <= receivedCount else { return ([], hasChanged) }
        let frames = Array(packet.frames.dropFirst(receivedCount - packet.offset))
        receivedCount += frames.count
        return (frames, hasChanged)
    }
}
