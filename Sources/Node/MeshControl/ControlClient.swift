import Glibc
package import MeshCore
import MeshHTTP
package import MeshRuntime

/// A blocking client of a node's control API that sends one request at a time.
package struct ControlClient: ~Copyable {
    private let descriptor: Int32
    private let folder: String
    /// The timeout that the caller chose, which also applies between the lines of a stream.
    private let timeout: Interval?
    private var input: ArraySlice<UInt8> = []
    /// The response to a write that the node refused before it was complete.
    private var earlyRefusal: Response?
    private var buffer: [UInt8] = [UInt8](repeating: 0, count: 64 << 10)

    package struct Response: Sendable {
        package var status: Int
        package var body: [UInt8]

        /// The error message in the body.
        package var reason: String {
            (try? JSON(parsing: body))?["error"]?.string ?? "the node answered with status \(status)"
        }
    }

    /// A request that got no complete response, or a stream that the node refused.
    package struct Failure: Error, CustomStringConvertible {
        /// The status with which the node refused; `nil` if the connection failed.
        package let status: Int?
        package let reason: String
        /// The body of the node's refusal.
        package var body: [UInt8] = []

        package var description: String { reason }
    }

    private struct Head {
        let status: Int
        /// `nil` if the body ends with the connection.
        let body: BodyReader?
    }

    private static let defaultTimeout: Interval = .seconds(30)

    /// Connects to the node that runs in `folder`.
    ///
    /// - Parameter timeout: How long a single read or write may block; by default 30 s, and forever within a stream.
    package init(folder: String, timeout: Interval? = nil) throws(FileError) {
        let socketPath = "\(folder)/\(ControlListener.socketName)"
        self.folder = folder
        self.timeout = timeout
        descriptor = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw FileError(errno, at: socketPath) }
        // A frozen node accepts no connections: once its backlog is full, even `connect` blocks.
        setTimeout(timeout ?? Self.defaultTimeout)
        let number = try unsafe UnixAddress.withAddress(in: folder) { [descriptor] address, length in
            unsafe connect(descriptor, address, length) == 0 ? 0 : errno
        }
        // A killed node leaves its socket behind, without a listener.
        guard number == 0 else { throw FileError(number == ECONNREFUSED ? ENOENT : number, at: socketPath) }
    }

    deinit { close(descriptor) }

    /// Sends a request and waits for the response.
    ///
    /// - Throws: A ``Failure`` that says whether the request may have taken effect.
    package mutating func request(_ method: String, _ path: String, _ body: [UInt8] = []) throws -> Response {
        guard body.count <= HTTPRequest.bodyByteLimit else { return Self.tooLarge(body.count) }
        return try exchange(method, path, body)
    }

    /// Sends a request of any size that changes something, without waiting for ``finishWrite()``.
    package mutating func beginWrite(_ method: String, _ path: String, _ body: [UInt8]) throws {
        earlyRefusal = try send(method, path, body)
    }

    /// Returns the response to ``beginWrite(_:_:_:)``.
    package mutating func finishWrite() throws -> Response {
        if let refusal = earlyRefusal.take() { return refusal }
        do { return try readResponse(try readHead()) } catch let failure as Failure {
            throw Failure(
                status: nil, reason: "\(failure.reason); the outcome is unknown: the request may still take effect")
        }
    }

    /// Stores a value if the key has the expected one.
    package mutating func swap(_ key: Bytes, from expected: [UInt8], to value: [UInt8]) throws -> Response {
        let largest = max(expected.count, value.count)
        guard largest <= HTTPRequest.bodyByteLimit else { return Self.tooLarge(largest) }
        let path = Self.path("store", key)
        return try exchange("POST", "\(path)?expected-length=\(expected.count)", expected + value)
    }

    /// Sends a `GET`, and passes the body on as it arrives.
    ///
    /// - Throws: A ``Failure`` if the node refuses, or if the body is incomplete.
    package mutating func download(_ path: String, _ content: (ArraySlice<UInt8>) throws -> Void) throws {
        try receive(path) { bytes in
            try content(bytes)
            return true
        }
    }

    /// Sends a request whose response is a stream of lines.
    ///
    /// - Parameter line: Called for each line; returns `false` to end the stream.
    /// - Throws: A ``Failure`` if the node refuses, or if the stream ends with an error.
    package mutating func streamLines(_ path: String, _ line: ([UInt8]) -> Bool) throws {
        var text: [UInt8] = []
        try receive(path) { bytes in
            var rest = bytes
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                text += rest[..<end]
                rest = rest[(end + 1)...]
                guard !text.starts(with: #"{"error":"#.utf8) else {
                    throw Failure(status: 500, reason: Response(status: 500, body: text).reason)
                }
                guard line(Swift.exchange(&text, with: [])) else { return false }
            }
            text += rest
            return true
        }
        guard text.isEmpty else { throw Failure(status: nil, reason: "\(folder): the stream ended within a line") }
    }

    /// Percent-encodes bytes for a path or a query.
    package static func encoded(_ bytes: Bytes) -> String { PercentEncoding.encoded(bytes.slice) }

    /// The path of a key, such as `/store/colour`.
    package static func path(_ resource: String, _ key: Bytes) -> String {
        "/\(resource)/\(PercentEncoding.encoded(key.slice))"
    }

    private static func tooLarge(_ count: Int) -> Response {
        let body = HTTPResponse(413, "\(count) bytes are over the limit of \(HTTPRequest.bodyByteLimit)").body
        return Response(status: 413, body: body)
    }
}

// MARK: - Exchanges

extension ControlClient {
    private mutating func exchange(_ method: String, _ path: String, _ body: [UInt8]) throws -> Response {
        guard method != "GET" else {
            if let refusal = try send(method, path, body) { return refusal }
            return try readResponse(try readHead())
        }
        try beginWrite(method, path, body)
        return try finishWrite()
    }

    private mutating func receive(_ path: String, _ content: (ArraySlice<UInt8>) throws -> Bool) throws {
        if let refusal = try send("GET", path, []) { throw Failure(status: refusal.status, reason: refusal.reason) }
        let head = try readHead()
        guard head.status == 200 else {
            let refusal = try readResponse(head)
            throw Failure(status: refusal.status, reason: refusal.reason, body: refusal.body)
        }
        // A stream that follows changes may be quiet for any length of time.
        if timeout == nil, path.split(whereSeparator: "?&".contains).contains("follow") { setTimeout(.seconds(0)) }
        try readBody(head, content)
    }

    /// Sends a request; returns the response if the node refused it before it was complete.
    private mutating func send(_ method: String, _ path: String, _ body: [UInt8]) throws -> Response? {
        let length = method == "GET" && body.isEmpty ? "" : "Content-Length: \(body.count)\r\n"
        let bytes = Array("\(method) \(path) HTTP/1.1\r\nHost: mesh\r\n\(length)\r\n".utf8) + body
        var sent = 0
        let state = Sockets.write(bytes, from: &sent, to: descriptor)
        guard sent < bytes.count else { return nil }
        if state != .open, let head = try? readHead(), let refusal = try? readResponse(head) { return refusal }
        // The node discards an incomplete request, which a later one must not complete.
        _ = shutdown(descriptor, Int32(SHUT_RDWR))
        let cause = state == .open ? timedOut : disconnected
        throw Failure(status: nil, reason: "\(cause.reason); the request had no effect")
    }

    private mutating func readHead() throws -> Head {
        while true {
            guard let end = input.firstRange(of: "\r\n\r\n".utf8) else {
                guard try readMore() else { throw disconnected }
                continue
            }
            let lines = String(decoding: input[..<end.lowerBound], as: UTF8.self).lowercased().split(separator: "\r\n")
            input = input[end.upperBound...]
            let status = lines.first.flatMap { $0.split(separator: " ").dropFirst().first }.flatMap { Int($0) }
            let length = lines.first { $0.hasPrefix("content-length:") }
                .flatMap { Int($0.dropFirst(15).drop { $0 == " " }) }
            let hasEnd = length != nil || lines.contains("transfer-encoding: chunked")
            return Head(status: status ?? 0, body: hasEnd ? try BodyReader(length: length, limit: .max) : nil)
        }
    }

    private mutating func readResponse(_ head: Head) throws -> Response {
        var body: [UInt8] = []
        try readBody(head) { bytes in
            body += bytes
            return true
        }
        return Response(status: head.status, body: body)
    }

    /// Passes the body to `content` until that returns `false`.
    private mutating func readBody(_ head: Head, _ content: (ArraySlice<UInt8>) throws -> Bool) throws {
        guard var reader = head.body else {
            while try content(Swift.exchange(&input, with: [])), try readMore() {}
            return
        }
        while true {
            var parts: [ArraySlice<UInt8>] = []
            try reader.read(from: &input) { parts.append($0) }
            guard try parts.allSatisfy(content), !reader.isComplete else { return }
            guard try readMore() else {
                let advice = "the node was killed, or its log says why it closed the connection"
                throw Failure(status: nil, reason: "\(folder): the node's response is incomplete; \(advice)")
            }
        }
    }

    /// Returns `false` at the end of the connection.
    private mutating func readMore() throws -> Bool {
        var arrived: [UInt8] = []
        let state = Sockets.read(descriptor, by: &buffer) { bytes in
            arrived += bytes
            return false
        }
        if input.isEmpty { input = arrived[...] } else { input += arrived }
        switch state {
        case .open where !arrived.isEmpty: return true
        case .open:
            // A late response would otherwise be taken for that of the next request.
            _ = shutdown(descriptor, Int32(SHUT_RDWR))
            throw timedOut
        case .closed: return false
        case .failed: throw disconnected
        }
    }

    private var timedOut: Failure {
        Failure(status: nil, reason: "\(folder): the node did not answer within \(timeout ?? Self.defaultTimeout)")
    }

    private var disconnected: Failure { Failure(status: nil, reason: "\(folder): the node closed the connection") }

    /// Limits how long a read or a write may block; zero removes the limit.
    private func setTimeout(_ timeout: Interval) {
        var time = timeval(
            tv_sec: Int(timeout.nanoseconds / 1_000_000_000), tv_usec: Int(timeout.nanoseconds / 1_000 % 1_000_000))
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            _ = unsafe setsockopt(descriptor, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
        }
    }
}
