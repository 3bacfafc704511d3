/// Separates the body of a message from the bytes that follow it, and removes the chunked transfer coding.
///
/// The result does not depend on how the input was split into reads. Chunk extensions and trailers are checked and
/// discarded.
///
/// Source: RFC 9112, 6.3 and 7.1.
package struct BodyReader: Sendable {
    /// The maximum size of a line that starts a chunk or is a trailer.
    private static let lineLimit: Int = 4 << 10
    /// The maximum size of all extensions and trailers of a body.
    private static let metadataLimit: Int = 64 << 10

    private enum Part {
        case size, data, dataEnd, trailer, end
    }

    private let isChunked: Bool
    private let limit: Int
    private var part: Part
    /// The bytes that the current chunk, or the body, still lacks.
    private var remaining: Int
    private var chunkByteCount: Int = 0
    private var metadataByteCount: Int = 0

    /// Whether the whole body has been read.
    package var isComplete: Bool { part == .end }

    /// Creates a reader for a body of a known length, or in chunks if `length` is `nil`.
    package init(length: Int?, limit: Int) throws(RequestError) {
        remaining = length ?? 0
        guard remaining <= limit else { throw .body(over: limit) }
        self.limit = limit
        isChunked = length == nil
        part = isChunked ? .size : remaining == 0 ? .end : .data
    }

    /// The length of a request's body, or `nil` if it is in chunks.
    ///
    /// - Throws: If a proxy could disagree about where the body ends.
    package static func length(of head: RequestHead) throws(RequestError) -> Int? {
        guard head.hasTransferEncoding else { return head.bodyLength }
        guard !head.isVersion10 else { throw RequestError("HTTP/1.0 has no Transfer-Encoding") }
        guard head.contentLength == nil else {
            throw RequestError("the request has both Content-Length and Transfer-Encoding")
        }
        guard head.codings.endsWithChunked else { throw RequestError("the last transfer coding is not chunked") }
        guard head.codings.count == 1 else { throw RequestError(status: 501, "the only transfer coding is chunked") }
        return nil
    }

    /// Consumes input up to the end of the body, and passes the content on.
    package mutating func read(
        from input: inout ArraySlice<UInt8>, content: (ArraySlice<UInt8>) -> Void
    ) throws(RequestError) {
        while !input.isEmpty {
            switch part {
            case .end: return
            case .data:
                let count = min(remaining, input.count)
                content(input.prefix(count))
                input.removeFirst(count)
                remaining -= count
                if remaining == 0 { part = isChunked ? .dataEnd : .end }
            case .dataEnd:
                guard "\r\n".utf8.starts(with: input.prefix(2)) else {
                    throw RequestError("a chunk is longer than its size")
                }
                guard input.count >= 2 else { return }
                input.removeFirst(2)
                part = .size
            case .size:
                guard let line = try Self.takeLine(from: &input) else { return }
                try readSize(line)
            case .trailer:
                guard let line = try Self.takeLine(from: &input) else { return }
                try readTrailer(line)
            }
        }
    }

    /// Removes a line; unlike in a head, a bare line feed is an error, because proxies disagree about its meaning.
    private static func takeLine(from input: inout ArraySlice<UInt8>) throws(RequestError) -> ArraySlice<UInt8>? {
        guard let end = input.prefix(lineLimit).firstIndex(of: UInt8(ascii: "\n")) else {
            guard input.count < lineLimit else { throw RequestError("a line between chunks is too long") }
            return nil
        }
        var line = input[..<end]
        guard line.popLast() == UInt8(ascii: "\r"), line.allSatisfy({ $0 >= 0x20 || $0 == UInt8(ascii: "\t") }) else {
            throw RequestError("a line between chunks has a control character, or does not end with CRLF")
        }
        input = input[(end + 1)...]
        return line
    }

    private mutating func readSize(_ line: ArraySlice<UInt8>) throws(RequestError) {
        var (size, rest) = (0, line)
        while let digit = rest.first.flatMap(PercentEncoding.digit) {
            size = size < Int.max >> 4 ? size << 4 | Int(digit) : .max
            rest.removeFirst()
        }
        let next = rest.first { $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\t") }
        guard rest.count < line.count, next == nil || next == UInt8(ascii: ";") else {
            throw RequestError("the size of a chunk is not a hexadecimal number")
        }
        guard size <= limit - chunkByteCount else { throw .body(over: limit) }
        // Some clients pad sizes to eight digits.
        try addMetadata(max(0, line.count - 8))
        chunkByteCount += size
        remaining = size
        part = size == 0 ? .trailer : .data
    }

    private mutating func readTrailer(_ line: ArraySlice<UInt8>) throws(RequestError) {
        guard !line.isEmpty else { return part = .end }
        let text = line.span
        guard let field = text.field(0..<text.count), text.isToken(field.name) else {
            throw RequestError("a trailer is not written as NAME: VALUE")
        }
        try addMetadata(line.count)
    }

    private mutating func addMetadata(_ count: Int) throws(RequestError) {
        metadataByteCount += count
        guard metadataByteCount <= Self.metadataLimit else {
            throw RequestError(status: 431, "the chunk extensions and trailers are too long")
        }
    }
}
