import Foundation
import MeshCore
import MeshRuntime

/// A TCP client that sends arbitrary bytes, and parses responses independently of the product.
final class RawClient {
    struct Response {
        var status: Int
        /// The headers, by their names in lower case.
        var fields: [String: String]
        var body: String
    }

    struct TimedOut: Error {}

    private let descriptor: Int32
    private var input: [UInt8] = []
    private var hasEnded: Bool = false

    init(_ address: Address) throws {
        guard let descriptor = Sockets.connect(to: address) else { throw TimedOut() }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// The text of a request with a `Host` on loopback, and with the length of its body if it has one.
    static func request(_ line: String, _ fields: [String] = [], body: String = "") -> String {
        let host = fields.contains { $0.hasPrefix("Host:") } ? [] : ["Host: localhost"]
        let length = body.isEmpty ? [] : ["Content-Length: \(body.utf8.count)"]
        return (["\(line) HTTP/1.1"] + host + fields + length + ["", body]).joined(separator: "\r\n")
    }

    func send(_ text: String) async throws { try await send(Array(text.utf8)) }

    /// Sends bytes, or as many as the server accepts before it closes the connection.
    func send(_ bytes: [UInt8]) async throws {
        var sent = 0
        try await Self.poll { Sockets.write(bytes, from: &sent, to: descriptor) != .open || sent == bytes.count }
    }

    func ask(_ line: String, _ fields: [String] = [], body: String = "") async throws -> Response {
        try await send(Self.request(line, fields, body: body))
        return try await response(hasBody: !line.hasPrefix("HEAD"))
    }

    /// The next response; its body is empty unless it has a `Content-Length`.
    func response(hasBody: Bool = true) async throws -> Response {
        let end = Array("\r\n\r\n".utf8)
        try await read { input.firstRange(of: end) != nil }
        guard let range = input.firstRange(of: end) else { return Response(status: 0, fields: [:], body: "") }
        let lines = String(decoding: input[..<range.lowerBound], as: UTF8.self).components(separatedBy: "\r\n")
        input.removeFirst(range.upperBound)
        var response = Response(status: Int(lines[0].dropFirst(9).prefix(3)) ?? -1, fields: [:], body: "")
        for line in lines.dropFirst() {
            let name = line.prefix { $0 != ":" }
            response.fields[name.lowercased()] = String(line.dropFirst(name.count + 2))
        }
        let length = hasBody ? response.fields["content-length"].flatMap { Int($0) } ?? 0 : 0
        try await read { input.count >= length }
        response.body = String(decoding: input.prefix(length), as: UTF8.self)
        input = Array(input.dropFirst(length))
        return response
    }

    /// Everything that arrives until the server closes the connection.
    func rest() async throws -> String {
        try await read { false }
        defer { input = [] }
        return String(decoding: input, as: UTF8.self)
    }

    /// What has arrived and is not part of a returned response.
    func available() -> String {
        _ = Sockets.read(descriptor, into: &input)
        return String(decoding: input, as: UTF8.self)
    }

    /// Tells the server that nothing more will be sent.
    func finish() { shutdown(descriptor, Int32(SHUT_WR)) }

    /// Waits for a condition, for up to a minute.
    static func poll(until isDone: () async throws -> Bool) async throws {
        let end = ContinuousClock.now + .seconds(60)
        while try await !isDone() {
            guard ContinuousClock.now < end else { throw TimedOut() }
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    private func read(until isEnough: () -> Bool) async throws {
        try await Self.poll {
            if !hasEnded, !isEnough() { hasEnded = Sockets.read(descriptor, into: &input) != .open }
            return hasEnded || isEnough()
        }
    }
}
