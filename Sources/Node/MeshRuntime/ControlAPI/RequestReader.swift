import MeshHTTP

/// Turns the bytes of a connection into admitted requests and refusals, one at a time.
struct RequestReader {
    enum Event {
        case request(HTTPRequest, Route)
        case refusal(RequestError)
        /// The client waits for `100 Continue` before it sends the body (RFC 9110, 10.1.1).
        case awaitsContinue
    }

    private enum State {
        case head
        case body(HTTPRequest, Route, BodyReader)
        /// The body of a refused request is being discarded.
        case skipping(BodyReader)
    }

    /// How to write the response to the current request.
    var format: HTTPResponse.Format = HTTPResponse.Format()
    /// Whether the client of the current request can read a body in chunks.
    private(set) var acceptsChunks: Bool = true
    private var state: State = .head
    private var input: ArraySlice<UInt8> = []
    private var body: [UInt8] = []
    /// The number of bytes at the start of the input that are known not to end a head.
    private var scannedCount: Int = 0

    /// The number of buffered bytes.
    var byteCount: Int { input.count + body.count }
    /// The size of the incomplete head or body.
    var incompleteByteCount: Int { scannedCount + body.count }
    var isInHead: Bool { scannedCount > 0 }
    var isInBody: Bool { if case .head = state { false } else { true } }
    /// Whether the current request already has its response.
    var isSkipping: Bool { if case .skipping = state { true } else { false } }

    mutating func append(_ bytes: ArraySlice<UInt8>) {
        if input.isEmpty { input = Array(bytes)[...] } else { input += bytes }
    }

    /// Consumes input until something happens; `nil` if that needs more input.
    mutating func next(admittedBy pool: ClientPool) -> Event? {
        defer {
            // A slice keeps the consumed bytes alive.
            if input.isEmpty {
                input = []
            } else if input.startIndex > ClientLimits.smallByteCount {
                input = Array(input)[...]
            }
        }
        do throws(RequestError) {
            if case .skipping(var reader) = state {
                try reader.read(from: &input) { _ in }
                state = reader.isComplete ? .head : .skipping(reader)
            }
            if case .head = state, let event = try readHead(pool) { return event }
            guard case .body(var request, let route, var reader) = state else { return nil }
            try reader.read(from: &input) { body += $0 }
            guard reader.isComplete else {
                state = .body(request, route, reader)
                return nil
            }
            state = .head
            swap(&request.body, &body)
            return .request(request, route)
        } catch {
            // The start of the next request is unknown.
            format.keepsAlive = false
            return .refusal(error)
        }
    }

    private mutating func readHead(_ pool: ClientPool) throws(RequestError) -> Event? {
        // Empty lines before a request are ignored (RFC 9112, 2.2).
        while input.first == UInt8(ascii: "\r") || input.first == UInt8(ascii: "\n") { input.removeFirst() }
        guard !input.isEmpty else { return nil }
        format = HTTPResponse.Format(isHead: input.starts(with: "HEAD ".utf8))
        let limits = RequestHead.Limits(head: pool.headByteLimit, body: .max)
        guard mayEndHead || input.count > limits.head, let head = try RequestHead.parse(input, limits: limits) else {
            scannedCount = input.count
            return nil
        }
        scannedCount = 0
        input = input[head.bodyStart...]
        // Clients of a Unix socket may give its path as the host, which nothing depends on there.
        let host = pool.listener.access == .owner && head.hasHost ? nil : try head.host()
        let length = try BodyReader.length(of: head)
        format.isVersion10 = head.isVersion10
        format.keepsAlive = head.keepsAlive
        // The commands of earlier releases mistake chunks for an empty body; only they send a length with a GET.
        acceptsChunks = pool.listener.access != .owner || head.method != "GET" || head.contentLength == nil
        do throws(RequestError) {
            let (request, route) = try pool.admit(head, host: host, fields: &format.fields)
            // The commands of earlier releases read any response to `follow` until the connection closes.
            if pool.listener.access == .owner, request.has("follow") { format.keepsAlive = false }
            let reader = try BodyReader(length: length, limit: route.body.byteLimit)
            if reader.isComplete { return .request(request, route) }
            state = .body(request, route, reader)
            return head.expectsContinue && input.isEmpty ? .awaitsContinue : nil
        } catch {
            // A client that waits for `100 Continue` may or may not send its body after a refusal.
            guard let length, length == 0 || !head.expectsContinue,
                let reader = try? BodyReader(length: length, limit: HTTPRequest.bodyByteLimit)
            else { throw error }
            if !reader.isComplete { state = .skipping(reader) }
            return .refusal(error)
        }
    }

    /// Whether the new input may end a head; parsing after every read would take quadratic time.
    private var mayEndHead: Bool {
        guard scannedCount > 0 else { return true }
        for index in (input.startIndex + scannedCount)..<input.endIndex where input[index] == UInt8(ascii: "\n") {
            let before = input[index - 1] == UInt8(ascii: "\r") ? index - 2 : index - 1
            if input[before] == UInt8(ascii: "\n") { return true }
        }
        return false
    }
}
