package import MeshCore
package import MeshHTTP
import MeshRuntime

/// The decoded method, target and body of a request.
package struct HTTPRequest: Sendable {
    /// The maximum size of the request line and headers, 1 MiB.
    ///
    /// It is this large because a compare-and-swap sends the expected value, percent-encoded, in the query.
    static let headByteLimit: Int = 1 << 20
    /// The maximum size of a body, which is that of a value, 8 MiB.
    static let bodyByteLimit: Int = KeyValueStore.longValueByteLimit
    /// The maximum number of query parameters.
    private static let parameterLimit: Int = 32
    /// The maximum number of segments in a path; a key of 1 KiB has at most half as many.
    private static let segmentLimit: Int = 1_024

    /// The method; `GET` for a `HEAD` request.
    package let method: String
    /// The decoded segments of the path.
    package var path: [[UInt8]] = []
    /// The decoded path after its first segment, because a key may contain slashes.
    package private(set) var key: [UInt8] = []
    /// The decoded query parameters; the value is `nil` if there is no `=`.
    private(set) var query: [(name: String, value: [UInt8]?)] = []
    package var body: [UInt8] = []

    /// Decodes a target, which consists of a path and a query.
    init(method: String, target: ArraySlice<UInt8>) throws(RequestError) {
        self.method = method == "HEAD" ? "GET" : method
        let end = target.firstIndex(of: UInt8(ascii: "?")) ?? target.endIndex
        var rest = target[..<end]
        let slash = rest.drop { $0 == UInt8(ascii: "/") }.firstIndex(of: UInt8(ascii: "/"))
        if let slash { key = PercentEncoding.decoded(rest[(slash + 1)...]) }
        path.reserveCapacity(2)
        while let part = Self.takePart(from: &rest, "/") {
            guard path.count < Self.segmentLimit else { throw RequestError(status: 414, "the path is too long") }
            // Most keys have no slash.
            path.append(part.startIndex - 1 == slash && part.endIndex == end ? key : PercentEncoding.decoded(part))
        }
        rest = target[end...].dropFirst()
        while let part = Self.takePart(from: &rest, "&") {
            guard query.count < Self.parameterLimit else { throw RequestError("the query has too many parameters") }
            let (name, value) = Self.field(part)
            query.append((String(decoding: name, as: UTF8.self), value))
        }
    }

    /// Whether the query has a parameter.
    package func has(_ name: String) -> Bool { query.contains { $0.name == name } }

    /// The value of a parameter.
    package func value(_ name: String) -> [UInt8]? { query.first { $0.name == name }?.value }

    /// The value of a parameter as text.
    package func text(_ name: String) -> String? { value(name).map { String(decoding: $0, as: UTF8.self) } }

    /// The value of a numeric parameter.
    package func number(_ name: String, in range: ClosedRange<Int>) throws(RequestError) -> Int? {
        guard let text = text(name) else { return nil }
        guard let number = Int(text), range.contains(number) else {
            let end = range.upperBound == .max ? "up" : "to \(range.upperBound)"
            throw RequestError("\(name) must be a number from \(range.lowerBound) \(end)")
        }
        return number
    }

    /// The node that a segment of the path names.
    package func node(at index: Int) throws(RequestError) -> NodeID {
        guard let node = NodeID(text: String(decoding: path[index], as: UTF8.self)) else {
            throw RequestError("write the node as n7")
        }
        return node
    }

    /// The decoded names and values of a body such as `a=1&b`.
    ///
    /// - Parameter limit: The maximum number of fields, each of which takes far more memory than its bytes.
    package static func fields(
        _ text: ArraySlice<UInt8>, limit: Int
    ) throws(RequestError) -> [(name: [UInt8], value: [UInt8]?)] {
        // JSON would otherwise count as the name of a key to delete.
        if let first = text.first(where: { $0 > 0x20 }), let last = text.last(where: { $0 > 0x20 }),
            ["{}", "[]"].contains(String(decoding: [first, last], as: UTF8.self))
        {
            throw RequestError("write the body as a=1&b=2, not as JSON; percent-encode a bracket that starts a key")
        }
        var (rest, count) = (text, 0)
        while takePart(from: &rest, "&") != nil {
            count += 1
            guard count <= limit else { throw RequestError(status: 413, "the body has over \(limit) fields") }
        }
        let fields = text.split(separator: UInt8(ascii: "&")).map(field)
        guard !fields.contains(where: { $0.name.isEmpty }) else {
            throw RequestError("the body has an empty key; write it as a=1&b=2, and a & in a value as %26")
        }
        return fields
    }

    private static func field(_ pair: ArraySlice<UInt8>) -> (name: [UInt8], value: [UInt8]?) {
        guard let sign = pair.firstIndex(of: UInt8(ascii: "=")) else { return (PercentEncoding.decoded(pair), nil) }
        return (PercentEncoding.decoded(pair[..<sign]), PercentEncoding.decoded(pair[(sign + 1)...]))
    }

    /// Removes and returns the next non-empty part between separators.
    private static func takePart(from text: inout ArraySlice<UInt8>, _ delimiter: Unicode.Scalar) -> ArraySlice<UInt8>?
    {
        let separator = UInt8(ascii: delimiter)
        var start = text.startIndex
        while start < text.endIndex, text[start] == separator { start += 1 }
        var end = start
        while end < text.endIndex, text[end] != separator { end += 1 }
        defer { text = text[end...] }
        return start < end ? text[start..<end] : nil
    }
}
