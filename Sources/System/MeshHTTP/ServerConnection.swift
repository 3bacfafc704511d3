package import MeshCore

/// The server's side of an HTTP/1.1 connection, without I/O: when it reads and ends, and how long a client may take.
///
/// It starts a request only after the socket has taken the previous response. Pipelined requests thus take effect in
/// order (RFC 9112, 9.3.2), and a client that does not read holds one response at most.
package struct ServerConnection {
    /// How long a client may take.
    package struct Timeouts {
        /// The time from the first byte of a head to its last.
        package var head: Interval
        /// The time for which a body or a response may make no progress.
        package var stall: Interval
        /// The time before the next request; `nil` for no limit.
        package var idle: Interval?
        /// The bytes per second that a body or a response must average once ``stall`` has passed.
        package var minimumRate: Int

        package init(head: Interval, stall: Interval, idle: Interval?, minimumRate: Int) {
            (self.head, self.stall, self.idle, self.minimumRate) = (head, stall, idle, minimumRate)
        }
    }

    package enum Phase {
        case reading
        /// A response has yet to be completed, or another protocol has taken the connection over.
        case serving
        /// The end of the last response is being sent.
        case closing
        /// Closing with unread input would reset the connection, and could destroy the response (RFC 9112, 9.6).
        case lingering
    }

    /// What the owner of the socket does once that has taken all output.
    package enum Action {
        case readRequest
        case wait
        /// Ends the output, and keeps reading.
        case shutDown
        case close
    }

    /// The time for which input is discarded after the last response.
    private static let lingerTime: Interval = .seconds(5)
    /// The most input that is read ahead of the request in progress.
    private static let pipelineByteLimit: Int = 16 << 10

    package var timeouts: Timeouts
    package var framer: RequestFramer = RequestFramer()
    package var now: Instant
    /// Whether the client has closed its side, which cancels no request (RFC 9112, 9.6).
    package var hasInputEnded: Bool = false
    package private(set) var phase: Phase = .reading
    /// When bytes last moved, or the current head, body, response or pause began.
    package private(set) var lastProgress: Instant
    /// When the current head, body, response or pause began, and the bytes that have moved since.
    private var transfer: (start: Instant, byteCount: Int)

    package init(_ timeouts: Timeouts, at now: Instant) {
        (self.timeouts, self.now, lastProgress, transfer) = (timeouts, now, now, (now, 0))
    }

    package var isEnding: Bool { phase == .closing || phase == .lingering }

    /// - Parameter isBusy: Whether output or a complete request waits.
    package func wantsToRead(isBusy: Bool) -> Bool {
        !hasInputEnded && (phase == .reading && !isBusy || framer.byteCount < Self.pipelineByteLimit)
    }

    package mutating func receive(_ bytes: ArraySlice<UInt8>, isSending: Bool) {
        guard !isEnding else { return }
        framer.append(bytes)
        if !isSending { noteProgress(bytes.count) }
    }

    /// Notes that the socket has taken some output.
    package mutating func noteSent(_ byteCount: Int, isAll: Bool) {
        if byteCount > 0 { isAll ? beginTransfer() : noteProgress(byteCount) }
    }

    package mutating func nextAction() -> Action {
        switch phase {
        case .reading: return .readRequest
        case .serving: return .wait
        case .lingering: return hasInputEnded ? .close : .wait
        case .closing:
            phase = .lingering
            beginTransfer()
            return .shutDown
        }
    }

    /// Lets the server take from the framer; it returns `nil` if it needs more input.
    package mutating func read<Event>(_ next: (inout RequestFramer) -> Event?) -> Event? {
        let before = (framer.isInHead, framer.isInBody)
        let event = next(&framer)
        if before != (framer.isInHead, framer.isInBody) { beginTransfer() }
        if event == nil, hasInputEnded { (phase, framer) = (.lingering, RequestFramer()) }
        return event
    }

    /// Holds further requests back until ``endResponse()``.
    package mutating func beginServing() {
        phase = .serving
        beginTransfer()
    }

    /// Notes that the whole response is in the output.
    package mutating func endResponse() {
        guard framer.format.keepsAlive else { return end() }
        phase = .reading
        beginTransfer()
    }

    /// Ends the connection after the output that waits.
    package mutating func end() {
        guard !isEnding else { return }
        (phase, framer) = (.closing, RequestFramer())
        beginTransfer()
    }

    /// Returns when the client has been too slow; `nil` while the server is at work.
    package func deadline(isSending: Bool) -> Instant? {
        let allowance = Interval.seconds(Int64(transfer.byteCount / timeouts.minimumRate))
        let transferEnd = min(lastProgress, transfer.start + allowance) + timeouts.stall
        switch phase {
        case .serving: return nil
        case .lingering: return transfer.start + Self.lingerTime
        case .closing: return transferEnd
        case .reading:
            if isSending || framer.isInBody { return transferEnd }
            return framer.isInHead ? transfer.start + timeouts.head : timeouts.idle.map { transfer.start + $0 }
        }
    }

    /// Returns the last response for a client that has missed its deadline, unless the connection just closes.
    package mutating func timeOut(isSending: Bool) -> RequestError? {
        guard !isSending, phase == .reading, framer.isInHead || framer.isInBody, !framer.isSkipping else { return nil }
        framer.format.keepsAlive = false
        let part = framer.isInHead ? "head" : "body"
        return RequestError(status: 408, "the \(part) of a request did not arrive in time")
    }

    private mutating func beginTransfer() { (transfer, lastProgress) = ((now, 0), now) }

    private mutating func noteProgress(_ byteCount: Int) {
        transfer.byteCount += byteCount
        lastProgress = now
    }
}
