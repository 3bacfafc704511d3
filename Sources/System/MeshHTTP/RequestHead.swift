/// The request line and header fields of an HTTP/1 request.
///
/// The parser checks syntax and size, and does no I/O. Each server decides which methods, targets and hosts it accepts;
/// ``host()`` and ``BodyReader`` apply the remaining rules of the RFC.
///
/// Source: RFC 9112.
package struct RequestHead {
    /// The maximum sizes of a request, in bytes.
    package struct Limits: Sendable {
        /// The limit for the head, including the empty lines before and after it.
        package let head: Int
        /// The limit for `Content-Length`.
        package let body: Int

        /// Creates limits from sizes in bytes.
        package init(head: Int, body: Int) {
            self.head = head
            self.body = body
        }
    }

    /// The method, such as `GET`.
    package private(set) var method = ""
    /// Whether there is a `Transfer-Encoding`, in which case ``bodyLength`` does not delimit the body.
    package private(set) var hasTransferEncoding = false
    /// Whether the client waits for `100 Continue` before it sends the body (RFC 9110, 10.1.1).
    package private(set) var expectsContinue = false
    /// Whether there is an `Expect` other than `100-continue`.
    package private(set) var hasUnknownExpectation: Bool = false
    /// Whether the version is HTTP/1.0, which has neither chunks nor interim responses.
    package private(set) var isVersion10: Bool = false
    /// The value of `Content-Length`.
    package private(set) var contentLength: Int?
    /// The name of a field that makes a write conditional or partial, such as `If-Match`.
    package private(set) var conditionalField: String?
    /// Whether `Content-Encoding` names a coding, such as `gzip`.
    package private(set) var hasContentCoding: Bool = false
    /// The number of transfer codings, and whether the last one is `chunked`.
    private(set) var codings: (count: Int, endsWithChunked: Bool) = (0, false)

    /// The bytes of the head, which share the input's storage; the ranges below are offsets into them.
    private let bytes: ArraySlice<UInt8>
    private var targetRange = 0..<0
    private var fieldsStart = 0
    private var hostRange: Range<Int>?
    private var originRange: Range<Int>?
    private var authorizationRange: Range<Int>?
    private var fetchSiteRange: Range<Int>?
    private var isPersistent = false
    private var asksToClose = false

    /// The index in the input at which the body starts.
    package var bodyStart: Int { bytes.endIndex }
    /// The value of `Content-Length`; 0 if there is none.
    package var bodyLength: Int { contentLength ?? 0 }
    /// Whether the connection stays open for the next request.
    package var keepsAlive: Bool { isPersistent && !asksToClose }
    /// The request target, still percent-encoded.
    package var target: ArraySlice<UInt8> { slice(targetRange) }

    /// The value of `Origin`.
    package var origin: String? { originRange.map { String(decoding: slice($0), as: UTF8.self) } }
    /// The value of `Sec-Fetch-Site`.
    package var fetchSite: String? { fetchSiteRange.map { String(decoding: slice($0), as: UTF8.self) } }
    /// The value of `Authorization`.
    package var authorization: ArraySlice<UInt8>? { authorizationRange.map(slice) }

    /// The path and query of the target; `nil` if it is neither in origin form nor in absolute form.
    ///
    /// In absolute form, which proxies send, the path may be empty.
    package var pathAndQuery: ArraySlice<UInt8>? {
        let target = target
        if target.first == UInt8(ascii: "/") { return target }
        return targetAuthority.map { target[$0.endIndex...] }
    }

    package var hasHost: Bool { hostRange != nil }

    /// The host and port to which the request is addressed; `nil` if an HTTP/1.0 request names none (3.2).
    package func host() throws(RequestError) -> Authority? {
        guard let hostRange else {
            guard isVersion10 else { throw RequestError("the request has no Host header") }
            return try targetAuthority.map(Authority.init)
        }
        let field = try Authority(slice(hostRange))
        // The target takes precedence (3.2.2).
        return try targetAuthority.map(Authority.init) ?? field
    }

    private var targetAuthority: ArraySlice<UInt8>? {
        let text = bytes.span
        guard text[targetRange.lowerBound] != UInt8(ascii: "/") else { return nil }
        for scheme in ["http://", "https://"] where text.matches(targetRange.prefix(scheme.utf8.count), scheme) {
            return target.dropFirst(scheme.utf8.count).prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        }
        return nil
    }

    /// Parses the head at the front of the input; `nil` if it is still incomplete.
    ///
    /// The result does not depend on how the input was split into reads.
    ///
    /// - Complexity: O(size of the head), without allocations.
    package static func parse(_ input: ArraySlice<UInt8>, limits: Limits) throws(RequestError) -> RequestHead? {
        let text = input.span.extracting(first: limits.head)
        guard let range = text.head else {
            guard input.count <= limits.head else { throw RequestError(status: 431, "the head is too long") }
            return nil
        }
        var head = RequestHead(bytes: input[..<(input.startIndex + range.upperBound)])
        var position = range.lowerBound
        try head.readRequestLine(text.takeLine(at: &position) ?? 0..<0, in: text)
        head.fieldsStart = position
        while let line = text.takeLine(at: &position), !line.isEmpty { try head.readField(line, in: text) }
        guard head.bodyLength <= limits.body else { throw .body(over: limits.body) }
        return head
    }

    /// The value of the first field with this name, which must be in lower case.
    package func field(_ name: String) -> String? {
        let text = bytes.span
        var position = fieldsStart
        while let line = text.takeLine(at: &position), let field = text.field(line) {
            if text.matches(field.name, name) { return String(decoding: slice(field.value), as: UTF8.self) }
        }
        return nil
    }

    /// The elements of all fields with this name, which must be in lower case and denote a list (RFC 9110, 5.3).
    package func elements(of name: String) -> [String] {
        let text = bytes.span
        var (position, elements) = (fieldsStart, [String]())
        while let line = text.takeLine(at: &position), var field = text.field(line) {
            while text.matches(field.name, name), let element = text.takeElement(of: &field.value) {
                elements.append(String(decoding: slice(element), as: UTF8.self))
            }
        }
        return elements
    }

    private init(bytes: ArraySlice<UInt8>) { self.bytes = bytes }

    private func slice(_ range: Range<Int>) -> ArraySlice<UInt8> {
        bytes[(bytes.startIndex + range.lowerBound)..<(bytes.startIndex + range.upperBound)]
    }

    private mutating func readRequestLine(_ line: Range<Int>, in text: Span<UInt8>) throws(RequestError) {
        var rest = line
        guard let name = text.takePart(of: &rest, until: " "), let target = text.takePart(of: &rest, until: " "),
            let version = text.takePart(of: &rest, until: " "), text.takePart(of: &rest, until: " ") == nil,
            text.isToken(name), version.count == 8, slice(version).starts(with: "HTTP/1.".utf8),
            let minorVersion = text.number((version.upperBound - 1)..<version.upperBound)
        else { throw RequestError("the first line is not an HTTP/1.1 request") }
        for index in target where text[index] <= 0x20 || text[index] == 0x7f {
            throw RequestError("the target has a control character")
        }
        method = String(decoding: slice(name), as: UTF8.self)
        targetRange = target
        isVersion10 = minorVersion == 0
        isPersistent = !isVersion10
    }

    private mutating func readField(_ line: Range<Int>, in text: Span<UInt8>) throws(RequestError) {
        guard let (name, value) = text.field(line) else { throw RequestError("a header has no colon") }
        // This also rejects a space before the colon (5.1) and a folded line (5.2).
        guard text.isToken(name) else { throw RequestError("a header name is empty or has an invalid character") }
        for index in value where text[index] == 0 || text[index] == UInt8(ascii: "\r") {
            throw RequestError("a header value has a control character")
        }
        if text.matches(name, "content-length") {
            guard let length = text.number(value) else { throw RequestError("Content-Length is not a number") }
            guard contentLength ?? length == length else { throw RequestError("two Content-Length headers differ") }
            contentLength = length
        } else if text.matches(name, "transfer-encoding") {
            hasTransferEncoding = true
            var rest = value
            while let coding = text.takeElement(of: &rest) {
                codings = (codings.count + 1, text.matches(coding, "chunked"))
            }
        } else if text.matches(name, "expect") {
            var rest = value
            while let expectation = text.takeElement(of: &rest) {
                if text.matches(expectation, "100-continue") {
                    expectsContinue = !isVersion10
                } else {
                    hasUnknownExpectation = true
                }
            }
        } else if text.matches(name, "connection") {
            if text.list(value, contains: "close") { asksToClose = true }
            if text.list(value, contains: "keep-alive") { isPersistent = true }
        } else if text.matches(name, "host") {
            try Self.setOnce(&hostRange, to: value, "Host")
        } else if text.matches(name, "origin") {
            try Self.setOnce(&originRange, to: value, "Origin")
        } else if text.matches(name, "authorization") {
            try Self.setOnce(&authorizationRange, to: value, "Authorization")
        } else if text.matches(name, "sec-fetch-site") {
            try Self.setOnce(&fetchSiteRange, to: value, "Sec-Fetch-Site")
        } else if text.matches(name, "content-encoding") {
            if !value.isEmpty, !text.matches(value, "identity") { hasContentCoding = true }
        } else if text.matches(name, "if-match") || text.matches(name, "if-none-match")
            || text.matches(name, "if-unmodified-since") || text.matches(name, "content-range")
        {
            conditionalField = String(decoding: slice(name), as: UTF8.self)
        }
    }

    /// Refuses a repeated field, because a proxy might check one value and the server use the other.
    private static func setOnce(_ field: inout Range<Int>?, to value: Range<Int>, _ name: String) throws(RequestError) {
        guard field == nil else { throw RequestError("the request has two \(name) headers") }
        field = value
    }
}
