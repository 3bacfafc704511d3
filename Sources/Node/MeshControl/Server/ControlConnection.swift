import Glibc
import MeshCore
import MeshHTTP
import MeshRuntime

/// One connection of the control API: the socket of a `ServerConnection`, its streams, and its share of the limits.
final class ControlConnection {
    /// The number of steps after which other connections get their turn.
    private static let stepLimit: Int = 16

    private enum Work {
        /// The route has not replied yet.
        case request(byteCount: Int)
        case stream(any BodySource, isChunked: Bool)
    }

    let descriptor: Int32
    let pool: ClientPool
    /// The events for which the descriptor is registered with the poller.
    var polledEvents: (forReading: Bool, forWriting: Bool) = (true, false)
    /// Identifies the request in progress among those of all connections; 0 before the first.
    var requestNumber: UInt64 = 0
    /// Whether the stream waits for other clients to release memory.
    private(set) var awaitsMemory: Bool = false
    private(set) var isClosed: Bool = false
    private var http: ServerConnection
    private var work: Work?
    private var reader: RequestReader = RequestReader()
    private var output: [UInt8] = []
    private var writtenCount: Int = 0
    private var hasMoreSteps: Bool = false
    private var usage: ClientPool.Usage = ClientPool.Usage()

    init(_ descriptor: Int32, in pool: ClientPool, at now: Instant) {
        self.descriptor = descriptor
        self.pool = pool
        // A command connects before it reads standard input.
        let (limits, isOwner) = (pool.limits, pool.listener.access == .owner)
        let timeouts = ServerConnection.Timeouts(
            head: limits.headTime, stall: limits.stallTime, idle: isOwner ? nil : limits.stallTime,
            minimumRate: ClientLimits.minimumRate)
        http = ServerConnection(timeouts, at: now)
        pool.connectionCount += 1
    }

    var wantedEvents: (forReading: Bool, forWriting: Bool) { (wantsToRead, !output.isEmpty || hasMoreSteps) }
    var lastProgress: Instant { http.lastProgress }
    /// Whether the node is working for the client, as opposed to waiting for it.
    var hasRequestInProgress: Bool { usage.requests > 0 }
    /// Whether the client still expects a response that will end.
    var isWaiting: Bool { !output.isEmpty || hasRequestInProgress && !hasEndlessStream }

    private var wantsToRead: Bool { !isClosed && http.wantsToRead(isBusy: !output.isEmpty || hasMoreSteps) }
    private var hasEndlessStream: Bool { if case .stream(let source, _) = work { source.isEndless } else { false } }

    /// Reads the available input.
    ///
    /// - Parameter buffer: A scratch buffer shared by all clients.
    func read(by buffer: inout [UInt8], at now: Instant) {
        guard wantsToRead else { return }
        http.now = now
        let state = Sockets.read(descriptor, by: &buffer) { bytes in
            if !hasEndlessStream { http.receive(bytes, isSending: !output.isEmpty) }
            return false
        }
        if case .failed = state { return close() }
        if state == .closed { http.hasInputEnded = true }
    }

    /// Writes output, starts requests and takes from a stream, as far as possible without blocking.
    func advance(at now: Instant, start: (HTTPRequest, Route) -> Void) {
        http.now = now
        var stepCount = 0
        while stepCount < Self.stepLimit, flush(), step(start) { stepCount += 1 }
        hasMoreSteps = stepCount == Self.stepLimit
        updateUsage()
    }

    /// Accepts the response to the request in progress.
    func respond(_ response: HTTPResponse, at now: Instant) {
        http.now = now
        guard case .request = work else { return response.source?.cancel() ?? () }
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
        http.now = now
        guard isOverdue(at: now) else { return }
        if let error = http.timeOut(isSending: !output.isEmpty) {
            pool.report(.timeout, error.reason)
            return send(HTTPResponse(error: error))
        }
        if !output.isEmpty {
            pool.report(.timeout, "closed a connection whose client did not read its response in time")
        }
        close()
    }

    /// Completes an endless response whose lines have all been sent, so that the client can tell a stop from a crash.
    func endStream() {
        guard case .stream(let source, let isChunked) = work, source.isEndless else { return }
        write([], isChunked: isChunked)
        endWork(keepingAlive: false)
        _ = flush()
    }

    /// Releases everything but the descriptor.
    func close() {
        guard !isClosed else { return }
        endWork(keepingAlive: false)
        isClosed = true
        output = []
        pool.connectionCount -= 1
        updateUsage()
    }

    private var deadline: Instant? {
        guard case .stream = work else { return isClosed ? nil : http.deadline(isSending: !output.isEmpty) }
        // The operator may pipe a stream into a pager.
        let mayPause = pool.listener.access == .owner && !pool.memory.isExceeded
        return output.isEmpty || mayPause ? nil : lastProgress + pool.limits.stallTime
    }

    private func endWork(keepingAlive: Bool) {
        if case .stream(let source, _) = work { source.cancel() }
        (work, awaitsMemory) = (nil, false)
        keepingAlive ? http.endResponse() : http.end()
        if http.isEnding { reader = RequestReader() }
    }

    private func updateUsage() {
        var new = ClientPool.Usage(bytes: http.framer.byteCount + output.count)
        if case .request(let byteCount) = work { (new.bytes, new.requests) = (new.bytes + byteCount, 1) }
        if case .stream = work { (new.requests, new.streams) = (1, 1) }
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
        http.noteSent(writtenCount - before, isAll: writtenCount == output.count)
        guard writtenCount == output.count else { return false }
        output.removeAll(keepingCapacity: output.capacity <= 16 << 10)
        writtenCount = 0
        return true
    }

    /// Does the next thing once the output is empty, and returns whether more may follow at once.
    private func step(_ start: (HTTPRequest, Route) -> Void) -> Bool {
        guard !isClosed else { return false }
        if case .stream(let source, let isChunked) = work { return take(from: source, isChunked: isChunked) }
        switch http.nextAction() {
        case .readRequest: return readRequest(start)
        case .shutDown:
            _ = shutdown(descriptor, Int32(SHUT_WR))
            return true
        case .close: close()
        case .wait: break
        }
        return false
    }

    private func readRequest(_ start: (HTTPRequest, Route) -> Void) -> Bool {
        switch http.read({ reader.next(from: &$0, admittedBy: pool) }) {
        case .awaitsContinue: output += "HTTP/1.1 100 Continue\r\n\r\n".utf8
        case .refusal(let error): send(HTTPResponse(error: error))
        case .request(let request, let route):
            guard route.access == .probe || pool.requestCount - usage.requests < pool.limits.requests else {
                overload(.requests, "the limit of \(pool.limits.requests) requests in progress is reached")
                return true
            }
            work = .request(byteCount: request.query.reduce(request.body.count) { $0 + ($1.value?.count ?? 0) })
            http.beginServing()
            if http.timeouts.idle != nil { http.timeouts.idle = pool.limits.idleTime }
            start(request, route)
            return false
        case nil:
            guard !http.isEnding else { return true }
            guard http.framer.incompleteByteCount >= ClientLimits.smallByteCount else { return false }
            updateUsage()
            guard pool.memory.isExceeded else { return false }
            http.framer.format.keepsAlive = false
            overload(.memory, pool.memoryReason)
        }
        return true
    }

    private func overload(_ incident: ClientPool.Incident, _ reason: String) {
        pool.report(incident, "refused a request: \(reason)")
        send(.overloaded(reason))
    }

    private func send(_ response: HTTPResponse) {
        guard let source = response.source, !http.framer.format.isHead else {
            response.source?.cancel()
            response.write(to: &output, http.framer.format)
            return endWork(keepingAlive: true)
        }
        let isChunked = !http.framer.format.isVersion10
        if !isChunked || source.isEndless { http.framer.format.keepsAlive = false }
        response.write(to: &output, http.framer.format, isChunked: isChunked)
        if source.isEndless { http.framer = RequestFramer() }
        work = .stream(source, isChunked: isChunked)
        http.beginServing()
    }

    private func take(from source: any BodySource, isChunked: Bool) -> Bool {
        guard !source.isEndless || !http.hasInputEnded else {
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
            endWork(keepingAlive: true)
        case .failure(let reason):
            if source.isEndless {
                for bytes in [HTTPResponse(500, reason).body, []] { write(bytes, isChunked: isChunked) }
            }
            pool.report(.brokenStream, "a response ended early: \(reason)")
            endWork(keepingAlive: false)
        }
        if work != nil { http.beginServing() }
        return true
    }

    /// Adds a part of a body to the output; an empty part ends the body.
    private func write(_ bytes: [UInt8], isChunked: Bool) {
        if isChunked { output += "\(String(bytes.count, radix: 16))\r\n".utf8 }
        output += bytes
        if isChunked { output += "\r\n".utf8 }
    }
}
