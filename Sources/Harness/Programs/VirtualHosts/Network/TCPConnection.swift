import MeshCore

/// One end of a TCP connection, as a value without I/O.
///
/// It has what programs can notice: the handshake, retransmission with Linux's timeouts, flow control, keepalive and
/// resets. It has no congestion control.
package struct TCPConnection {
    package enum State {
        case connecting, accepting, established, closed
    }

    package struct KeepAlive {
        var idle: Int
        var interval: Int
        var count: Int
    }

    /// The size of each buffer, near Linux's default for a connection that has been used for a while.
    package static let bufferSize: Int = 1 << 18
    /// Larger than a real segment, so that a transfer takes fewer events.
    private static let segmentSize: Int = 1 << 14
    /// With less than two segments, each round would wait for a delayed acknowledgement.
    static let bufferSizes: ClosedRange<Int> = 2 * segmentSize...bufferSize
    /// The defaults of Linux: the delay of an acknowledgement, the bounds of the retransmission timeout, and the
    /// numbers of retransmissions of a SYN and of data.
    private static let acknowledgementDelay: Int = 40 * Time.millisecond
    private static let timeouts: ClosedRange<Int> = 200 * Time.millisecond...120 * Time.second
    private static let retryLimits: (opening: Int, established: Int) = (6, 15)

    package private(set) var state: State
    /// Why the connection closed, as an ``Errno``; `nil` if both sides closed it.
    package private(set) var error: Int?
    /// The packets to send, which the caller removes.
    package var packets: [Packet] = []
    /// The bytes that have arrived in order, which the caller removes.
    package var inbound: [UInt8] = []
    package private(set) var isClosing: Bool = false
    package private(set) var hasPeerClosed: Bool = false
    /// Whether it has sent its end before it got the peer's, and has seen both through: then `TIME_WAIT` follows.
    package private(set) var mustLinger: Bool = false
    private var hasClosedFirst: Bool = false
    var keepAlive: KeepAlive?
    /// For how long data may stay unacknowledged, if the program has set that.
    var userTimeout: Int?
    var sendBufferSize: Int = bufferSize
    var receiveBufferSize: Int

    /// An empty packet to the peer.
    let header: Packet
    /// The bytes from `acknowledged` on; the end of the stream takes one position after them.
    private var outbound: [UInt8] = []
    private var acknowledged: Int = 0
    private var sent: Int = 0
    private var windowEnd: Int = 0
    /// What had been sent at the last timeout; each acknowledgement before it shows the next gap.
    private var recoveryEnd: Int = 0
    private var received: Int = 0
    private var early: [Packet] = []
    private var announcedWindowEnd: Int = 0

    private var retransmitAt: Int?
    private var acknowledgeAt: Int?
    private var retries: Int = 0
    private var probes: Int = 0
    private var waitingSince: Int = 0
    private var lastHeard: Int
    private var roundTrip: Int = 0
    private var timed: (end: Int, time: Int)?

    /// Opens a connection by sending a SYN, or by answering one.
    package init(
        from local: Endpoint, to remote: Endpoint, number: Int, isAccepting: Bool, receiveBufferSize: Int = bufferSize,
        at now: Int
    ) {
        self.receiveBufferSize = receiveBufferSize
        header = Packet(kind: .ack, source: local, destination: remote, connection: number)
        state = isAccepting ? .accepting : .connecting
        lastHeard = now
        send(isAccepting ? .synAck : .syn)
        (retransmitAt, waitingSince, timed) = (now + timeout, now, (0, now))
    }

    /// How many more bytes ``write(_:)`` takes.
    package var room: Int { state == .established && !isClosing ? max(sendBufferSize - outbound.count, 0) : 0 }

    var unacknowledgedCount: Int { outbound.count }

    package mutating func write(_ bytes: [UInt8]) { outbound += bytes }
    package mutating func close() { isClosing = true }

    /// Sends what can be sent, and then resets the connection.
    package mutating func abort(at now: Int) {
        transmit(at: now)
        if state != .connecting, state != .closed { send(.reset) }
        end(Errno.reset)
        inbound = []
    }

    private mutating func end(_ error: Int?) {
        guard state != .closed else { return }
        (state, self.error) = (.closed, error)
        (retransmitAt, acknowledgeAt, outbound, early) = (nil, nil, [], [])
    }

    // MARK: Receiving

    package mutating func receive(_ packet: Packet, at now: Int) {
        guard state != .closed else { return }
        (lastHeard, probes) = (now, 0)
        switch packet.kind {
        case .reset: return end(state == .connecting ? Errno.refused : hasPeerClosed ? nil : Errno.reset)
        case .syn: return state == .accepting ? send(.synAck) : ()
        case .datagram, .unreachable: return
        case .synAck, .probe: acknowledgeAt = now
        case .data, .ack, .fin: break
        }
        if state != .established {
            (state, retransmitAt, retries) = (.established, nil, 0)
            measureRoundTrip(at: now)
        }
        windowEnd = max(windowEnd, packet.acknowledged + packet.window)
        if packet.acknowledged > acknowledged { advance(to: packet.acknowledged, at: now) }
        // A peer that answers while its window is closed is alive, although a user's timeout still ends the wait.
        if sent == acknowledged { retries = min(retries, Self.retryLimits.opening) }
        if packet.kind == .data || packet.kind == .fin { accept(packet, at: now) }
    }

    private mutating func advance(to position: Int, at now: Int) {
        outbound.removeFirst(min(position - acknowledged, outbound.count))
        (acknowledged, retries, retransmitAt) = (position, 0, nil)
        measureRoundTrip(at: now)
        if acknowledged < recoveryEnd { retransmit() }
    }

    private mutating func measureRoundTrip(at now: Int) {
        guard let (end, time) = timed, acknowledged >= end else { return }
        roundTrip = roundTrip == 0 ? now - time : (7 * roundTrip + now - time) / 8
        timed = nil
    }

    private mutating func accept(_ packet: Packet, at now: Int) {
        let isPlain = packet.sequence == received && early.isEmpty && packet.kind == .data
        let isSmall = packet.payload.count < Self.segmentSize
        acknowledgeAt = isPlain && isSmall ? acknowledgeAt ?? now + Self.acknowledgementDelay : now
        early.append(packet)
        while let index = early.firstIndex(where: { $0.sequence <= received }) {
            let next = early.remove(at: index)
            let end = next.sequence + next.payload.count
            guard end >= received, !hasPeerClosed else { continue }
            inbound += next.payload.slice.dropFirst(received - next.sequence)
            hasPeerClosed = next.kind == .fin
            received = hasPeerClosed ? end + 1 : end
        }
    }

    // MARK: Sending

    /// Sends new data and due acknowledgements; call it after every other change.
    package mutating func transmit(at now: Int) {
        guard state == .established else { return }
        while !hasSentEnd {
            let unsent = acknowledged + outbound.count - sent
            let count = max(min(unsent, Self.segmentSize, windowEnd - sent), 0)
            let isLast = isClosing && count == unsent
            guard count > 0 || isLast else { break }
            if sent == acknowledged { (retransmitAt, retries) = (nil, 0) }
            send(isLast ? .fin : .data, at: sent, count: count)
            (sent, hasSentEnd) = (sent + count + (isLast ? 1 : 0), isLast)
            (timed, hasClosedFirst) = (timed ?? (sent, now), isLast && !hasPeerClosed)
        }
        if retransmitAt == nil, sent > acknowledged || !outbound.isEmpty {
            (retransmitAt, waitingSince) = (now + timeout, now)
        }
        let hasOpened = received + receiveBufferSize - inbound.count - announcedWindowEnd >= receiveBufferSize / 2
        if hasOpened || acknowledgeAt ?? .max <= now { send(.ack) }
        guard hasSentEnd, acknowledged == sent, hasPeerClosed else { return }
        mustLinger = hasClosedFirst
        end(nil)
    }

    private var hasSentEnd: Bool = false

    private mutating func retransmit() {
        let count = min(sent - acknowledged, outbound.count, Self.segmentSize)
        send(hasSentEnd && count == outbound.count ? .fin : .data, at: acknowledged, count: count)
        timed = nil
    }

    private mutating func send(_ kind: Packet.Kind, at position: Int? = nil, count: Int = 0) {
        var packet = header
        (packet.kind, packet.sequence) = (kind, position ?? sent)
        (packet.acknowledged, packet.window) = (received, max(receiveBufferSize - inbound.count, 0))
        if let position { packet.payload = Bytes(Array(outbound.dropFirst(position - acknowledged).prefix(count))) }
        (announcedWindowEnd, acknowledgeAt) = (received + packet.window, nil)
        packets.append(packet)
    }

    // MARK: Timers

    private var timeout: Int {
        let base = state == .established ? Self.timeouts.lowerBound + 2 * roundTrip : Time.second
        return min(base << retries, Self.timeouts.upperBound)
    }

    private var probeTime: Int? {
        guard state == .established, retransmitAt == nil, let keepAlive else { return nil }
        return lastHeard + keepAlive.idle + probes * keepAlive.interval
    }

    private var giveUpTime: Int? { retransmitAt == nil ? nil : userTimeout.map { waitingSince + $0 } }

    /// When ``expire(at:)`` must be called.
    package var deadline: Int {
        min(retransmitAt ?? .max, acknowledgeAt ?? .max, probeTime ?? .max, giveUpTime ?? .max)
    }

    package mutating func expire(at now: Int) {
        if giveUpTime ?? .max <= now { return end(Errno.timedOut) }
        if probeTime ?? .max <= now {
            let isOver = userTimeout.map { probes > 0 && now >= lastHeard + $0 } ?? (probes >= keepAlive?.count ?? 0)
            guard !isOver else { return end(Errno.timedOut) }
            probes += 1
            send(.probe)
        }
        guard retransmitAt ?? .max <= now else { return }
        guard retries < (state == .established ? Self.retryLimits.established : Self.retryLimits.opening) else {
            return end(Errno.timedOut)
        }
        retries += 1
        (retransmitAt, recoveryEnd, timed) = (now + timeout, sent, nil)
        switch state {
        case .connecting: send(.syn)
        case .accepting: send(.synAck)
        case .established, .closed: if sent > acknowledged { retransmit() } else { send(.probe) }
        }
    }
}
