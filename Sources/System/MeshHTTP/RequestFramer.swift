/// Divides the bytes of a server's connection into the heads and bodies of requests.
///
/// After each head, the server says whether to read or to skip the body. After an error, the start of the next request
/// is unknown, so the connection must end.
package struct RequestFramer {
    private enum State {
        case head
        case body(BodyReader)
        case skipping(BodyReader)
    }

    /// The most consumed bytes that stay in memory.
    private static let slack: Int = 64 << 10

    /// How to write the response to the current request.
    package var format: ResponseFormat = ResponseFormat()
    /// The bytes that have not been consumed.
    package private(set) var input: ArraySlice<UInt8> = []
    private var state: State = .head
    private var body: [UInt8] = []
    /// The number of bytes at the start of the input that are known not to end a head.
    private var scannedCount: Int = 0

    package init() {}

    /// The number of buffered bytes.
    package var byteCount: Int { input.count + body.count }
    /// The size of the incomplete head or body.
    package var incompleteByteCount: Int { scannedCount + body.count }
    package var isInHead: Bool { scannedCount > 0 }
    package var isInBody: Bool { if case .head = state { false } else { true } }
    /// Whether the current request already has its response.
    package var isSkipping: Bool { if case .skipping = state { true } else { false } }

    package mutating func append(_ bytes: ArraySlice<UInt8>) {
        if input.isEmpty { input = Array(bytes)[...] } else { input += bytes }
    }

    /// Returns the next head; `nil` if that needs more input, or if a body must be taken first.
    package mutating func takeHead(limit: Int) throws(RequestError) -> RequestHead? {
        defer { releaseConsumedInput() }
        if case .skipping(var reader) = state {
            try reader.read(from: &input) { _ in }
            state = reader.isComplete ? .head : .skipping(reader)
        }
        guard case .head = state else { return nil }
        // Empty lines before a request are ignored (RFC 9112, 2.2).
        while input.first == UInt8(ascii: "\r") || input.first == UInt8(ascii: "\n") { input.removeFirst() }
        guard !input.isEmpty else { return nil }
        format = ResponseFormat(isHead: input.starts(with: "HEAD ".utf8))
        let limits = RequestHead.Limits(head: limit, body: .max)
        guard mayEndHead || input.count > limit, let head = try RequestHead.parse(input, limits: limits) else {
            scannedCount = input.count
            return nil
        }
        scannedCount = 0
        input = input[head.bodyStart...]
        (format.isVersion10, format.keepsAlive) = (head.isVersion10, head.keepsAlive)
        return head
    }

    /// Begins to read the body of the last head.
    package mutating func expectBody(_ reader: BodyReader) { state = .body(reader) }

    /// Begins to discard the body of a refused request, and returns whether its end can be found.
    package mutating func skipBody(of head: RequestHead, limit: Int) -> Bool {
        // A client that waits for `100 Continue` may or may not send its body after a refusal.
        guard let length = try? BodyReader.length(of: head), length == 0 || !head.expectsContinue,
            let reader = try? BodyReader(length: length, limit: limit)
        else { return false }
        if !reader.isComplete { state = .skipping(reader) }
        return true
    }

    /// Returns the expected body once it is complete.
    package mutating func takeBody() throws(RequestError) -> [UInt8]? {
        guard case .body(var reader) = state else { return nil }
        defer { releaseConsumedInput() }
        try reader.read(from: &input) { body += $0 }
        state = reader.isComplete ? .head : .body(reader)
        guard reader.isComplete else { return nil }
        defer { body = [] }
        return body
    }

    private mutating func releaseConsumedInput() {
        // A slice keeps the consumed bytes alive.
        if input.isEmpty {
            input = []
        } else if input.startIndex > Self.slack {
            input = Array(input)[...]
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
