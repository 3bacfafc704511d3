import Glibc
import MeshCore
import MeshHTTP

/// The server's side of one control API connection.
///
/// It starts a request only after the socket has taken the previous response. Pipelined requests thus take effect in
/// order (RFC 9112, 9.3.2), and a client that does not read holds one response at most.
final class ControlConnection {
    /// The time for which input is discarded after the last response.
    private static let lingerTime: Interval = .seconds(5)
    /// The number of steps after which other connections get their turn.
    private static let stepLimit: Int = 16

    private enum Phase {
        case reading
        /// The route has not replied yet.
        case serving(requestByteCount: Int)
        case streaming(any BodySource, isChunked: Bool)
        /// The output holds the end of the last response.
        case closing
        /// Closing with unread input would reset the connection, and could destroy the response (RFC 9112, 9.6).
        case lingering
        case closed
    }

    let descriptor: Int32
    let pool: ClientPool
    /// The events for which the descriptor is registered with the poller.
    var polledEvents: (forReading: Bool, forWriting: Bool) = (true, false)
    /// Identifies the request in progress among those of all connections; 0 before the first.
    var requestNumber: UInt64 = 0
    /// When bytes last moved, or the current head, body, response or pause began.
    private(set) var lastProgress: Instant
    /// Whether the stream waits for other clients to release memory.
    private(set) var awaitsMemory: Bool = false
    private var phase: Phase = .reading
    private var reader: RequestReader = RequestReader()
    private var output: [UInt8] = []
    private var writtenCount: Int = 0
    private var hasInputEnded: Bool = false
    private var hasMoreSteps: Bool = false
    /// When the current head, body, response or pause began, and the bytes that have moved since.
    private var transfer: (start: Instant, byteCount: Int)
    private var usage: ClientPool.Usage = ClientPool.Usage()
    private var now: Instant

    init(_ descriptor: Int32, in pool: ClientPool, at now: Instant) {
        self.descriptor = descriptor
        self.pool = pool
        self.now = now
        lastProgress = now
        transfer = (now, 0)
        pool.connectionCount += 1
    }

    var wantedEvents: (forReading: Bool, forWriting: Bool) { (wantsToRead, !output.isEmpty || hasMoreSteps) }
    var isClosed: Bool { if case .closed = phase { true } else { false } }
    /// Whether the node is working for the client, as opposed to waiting for it.
    var hasRequestInProgress: Bool { usage.requests > 0 }
    /// Whether the client still expects a response that will end.
    var isWaiting: Bool {
        if case .streaming(let source, _) = phase, source.isEndless { return !output.isEmpty }
        return hasRequestInProgress || !output.isEmpty
    }
    var acceptsChunks: Bool { reader.acceptsChunks }

    private var wantsToRead: Bool {
        guard !hasInputEnded else { return false }
        if case .reading = phase, output.isEmpty, !hasMoreSteps { return true }
        return reader.framer.byteCount < 16 << 10
    }

    /// Reads the available input.
    ///
    /// - Parameter buffer: A scratch buffer shared by all clients.
    func read(by buffer: inout [UInt8], at now: Instant) {
        guard wantsToRead else { return }
        self.now = now
        let state = Sockets.read(descriptor, by: &buffer) { bytes in
            switch phase {
            case .closing, .lingering, .closed: break
            case .streaming(let source, _) where source.isEndless: break
            case .reading, .serving, .streaming:
                reader.framer.append(bytes)
                if output.isEmpty { noteProgress(bytes.count) }
            }
            return false
        }
        if case .failed = state { return close() }
        if state == .closed { hasInputEnded = true }
    }

    /// Writes output, starts requests and takes from a stream, as far as possible without blocking.
    func advance(at now: Instant, start: (HTTPRequest, Route) -> Void) {
        self.now = now
        var stepCount = 0
        while stepCount < Self.stepLimit, flush(), step(start) { stepCount += 1 }
        hasMoreSteps = stepCount == Self.stepLimit
        updateUsage()
    }

    /// Accepts the response to the request in progress.
    func respond(_ response: HTTPResponse, at now: Instant) {
        self.now = now
        guard case .serving = phase else { return response.source?.cancel() ?? () }
        guard response.source == nil || pool.streamCount < pool.limits.streams else {
            response.source?.cancel()
            return overload(.streams, "the limit of \(pool.limits.streams) streamed responses is reached")
        }
        send(response)
        updateUsage()
    }

    func isOverdue(at now: Instant) -> Bool { deadline.map { $0 <= now } ?? false }

    /// Ends the connection if the client has been too slow.
    func expire(at now: Instant) {
        self.now = now
        guard isOverdue(at: now) else { return }
        if !output.isEmpty {
            pool.report(.timeout, "closed a connection whose client did not read its response in time")
        } else if case .reading = phase, reader.framer.isInHead || reader.framer.isInBody, !reader.framer.isSkipping {
            let reason = "the \(reader.framer.isInHead ? "head" : "body") of a request did not arrive in time"
            pool.report(.timeout, reason)
            reader.framer.format.keepsAlive = false
            return send(HTTPResponse(408, reason))
        }
        close()
    }

    /// Completes an endless response whose lines have all been sent, so that the client can tell a stop from a crash.
    func endStream() {
        guard case .streaming(let source, let isChunked) = phase, source.isEndless else { return }
        write([], isChunked: isChunked)
        enter(.closing)
        _ = flush()
    }

    /// Releases everything but the descriptor.
    func close() {
        guard !isClosed else { return }
        enter(.closed)
        output = []
        pool.connectionCount -= 1
        updateUsage()
    }

    private var deadline: Instant? {
        let (limits, isOwner) = (pool.limits, pool.listener.access == .owner)
        let allowance = Interval.seconds(Int64(transfer.byteCount / ClientLimits.minimumRate))
        let transferEnd = min(lastProgress, transfer.start + allowance) + limits.stallTime
        switch phase {
        case .serving, .closed: return nil
        case .lingering: return transfer.start + Self.lingerTime
        case .streaming:
            // The operator may pipe a stream into a pager.
            return output.isEmpty || isOwner && !pool.memory.isExceeded ? nil : lastProgress + limits.stallTime
        case .closing: return transferEnd
        case .reading:
            if !output.isEmpty || reader.framer.isInBody { return transferEnd }
            if reader.framer.isInHead { return transfer.start + limits.headTime }
            // A command connects before it reads standard input.
            return isOwner ? nil : transfer.start + (requestNumber == 0 ? limits.stallTime : limits.idleTime)
        }
    }

    private func beginTransfer() { (transfer, lastProgress) = ((now, 0), now) }

    private func noteProgress(_ byteCount: Int) {
        transfer.byteCount += byteCount
        lastProgress = now
    }

    private func enter(_ next: Phase) {
        if case .streaming(let source, _) = phase { source.cancel() }
        phase = next
        awaitsMemory = false
        switch next {
        case .closing, .closed: reader = RequestReader()
        case .reading, .serving, .streaming, .lingering: break
        }
    }

    private func updateUsage() {
        var new = ClientPool.Usage(bytes: reader.framer.byteCount + output.count)
        if case .serving(let byteCount) = phase { (new.bytes, new.requests) = (new.bytes + byteCount, 1) }
        if case .streaming = phase { (new.requests, new.streams) = (1, 1) }
        pool.replace(usage, with: new)
        usage = new
    }
}

// MARK: - Steps

extension ControlConnection {
    /// Sends as much output as the socket accepts, and returns whether that was all.
    private func flush() -> Bool {
        guard !output.isEmpty else { return true }
        let before = writtenCount
        guard Sockets.write(output, from: &writtenCount, to: descriptor) == .open else {
            close()
            return false
        }
        if writtenCount > before { noteProgress(writtenCount - before) }
        guard writtenCount == output.count else { return false }
        output.removeAll(keepingCapacity: output.capacity <= 16 << 10)
        writtenCount = 0
        beginTransfer()
        return true
    }

    /// Does the next thing once the output is empty, and returns whether more may follow at once.
    private func step(_ start: (HTTPRequest, Route) -> Void) -> Bool {
        switch phase {
        case .reading: return readRequest(start)
        case .streaming(let source, let isChunked): return take(from: source, isChunked: isChunked)
        case .closing:
            _ = shutdown(descriptor, Int32(SHUT_WR))
            enter(.lingering)
            beginTransfer()
            return true
        case .lingering: if hasInputEnded { close() }
        case .serving, .closed: break
        }
        return false
    }

    private func readRequest(_ start: (HTTPRequest, Route) -> Void) -> Bool {
        let before = (reader.framer.isInHead, reader.framer.isInBody)
        let event = reader.next(admittedBy: pool)
        if before != (reader.framer.isInHead, reader.framer.isInBody) { beginTransfer() }
        switch event {
        case .awaitsContinue: output += "HTTP/1.1 100 Continue\r\n\r\n".utf8
        case .refusal(let error): send(HTTPResponse(error: error))
        case .request(let request, let route):
            guard route.access == .probe || pool.requestCount - usage.requests < pool.limits.requests else {
                overload(.requests, "the limit of \(pool.limits.requests) requests in progress is reached")
                return true
            }
            enter(.serving(requestByteCount: request.query.reduce(request.body.count) { $0 + ($1.value?.count ?? 0) }))
            start(request, route)
            return false
        case nil:
            guard !hasInputEnded else {
                close()
                return false
            }
            guard reader.framer.incompleteByteCount >= ClientLimits.smallByteCount else { return false }
            updateUsage()
            guard pool.memory.isExceeded else { return false }
            reader.framer.format.keepsAlive = false
            overload(.memory, pool.memoryReason)
        }
        return true
    }

    private func overload(_ incident: ClientPool.Incident, _ reason: String) {
        pool.report(incident, "refused a request: \(reason)")
        send(.overloaded(reason))
    }

    private func send(_ response: HTTPResponse) {
        beginTransfer()
        guard let source = response.source, !reader.framer.format.isHead else {
            response.source?.cancel()
            response.write(to: &output, reader.framer.format)
            return enter(reader.framer.format.keepsAlive ? .reading : .closing)
        }
        // Commands of earlier releases read an endless body as plain lines.
        let isChunked = !reader.framer.format.isVersion10 && (!source.isEndless || reader.acceptsChunks)
        if !isChunked || source.isEndless { reader.framer.format.keepsAlive = false }
        response.write(to: &output, reader.framer.format, isChunked: isChunked)
        if source.isEndless { reader = RequestReader() }
        enter(.streaming(source, isChunked: isChunked))
    }

    private func take(from source: any BodySource, isChunked: Bool) -> Bool {
        guard !source.isEndless || !hasInputEnded else {
            close()
            return false
        }
        // One line may hold a large value, and every follower has its own copy.
        updateUsage()
        awaitsMemory = pool.memory.isExceeded
        guard !awaitsMemory else {
            pool.report(.memory, "paused a stream: \(pool.memoryReason)")
            return false
        }
        switch source.take() {
        case .pending: return false
        case .bytes(let bytes): write(bytes, isChunked: isChunked)
        case .end:
            write([], isChunked: isChunked)
            enter(reader.framer.format.keepsAlive ? .reading : .closing)
        case .failure(let reason):
            if source.isEndless {
                for bytes in [HTTPResponse(500, reason).body, []] { write(bytes, isChunked: isChunked) }
            }
            pool.report(.brokenStream, "a response ended early: \(reason)")
            enter(.closing)
        }
        beginTransfer()
        return true
    }

    /// Adds a part of a body to the output; an empty part ends the body.
    private func write(_ bytes: [UInt8], isChunked: Bool) {
        if isChunked { output += "\(String(bytes.count, radix: 16))\r\n".utf8 }
        output += bytes
        if isChunked { output += "\r\n".utf8 }
    }
}
