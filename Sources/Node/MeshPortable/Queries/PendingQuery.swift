package import MeshCore

/// The side of an exchange that requests the pages of an answer, and joins them to items.
package struct PendingQuery: Sendable {
    /// How often a request is repeated, because the link may not exist yet; a few times within the shortest timeout.
    private static var resendInterval: Interval { .milliseconds(500) }

    private let timeout: Interval
    private var request: QueryMessage
    /// When the current request was first sent; `nil` before that.
    private var requestTime: Instant?
    private var buffer: [UInt8] = []
    /// When ``advance(at:)`` is due.
    package private(set) var deadline: Instant = .zero
    /// Whether the whole answer has arrived; `nil` until the exchange ends.
    package private(set) var isWhole: Bool?

    /// - Parameter timeout: How long to wait for each page.
    package init(_ query: Bytes, id: UInt64, timeout: Interval) {
        self.timeout = timeout
        request = QueryMessage(kind: .request, id: id, page: 0, body: query)
    }

    /// Returns the request to send, if one is due.
    package mutating func advance(at now: Instant) -> QueryMessage? {
        guard isWhole == nil, now >= deadline else { return nil }
        let start: Instant = requestTime ?? now
        guard now < start + timeout else {
            isWhole = false
            return nil
        }
        (requestTime, deadline) = (start, min(now + Self.resendInterval, start + timeout))
        return request
    }

    /// Returns the items that a page completes.
    package mutating func receive(_ page: QueryMessage) -> [Bytes] {
        guard isWhole == nil, page.page == request.page else { return [] }
        buffer += page.body.slice
        var (items, start): ([Bytes], Int) = ([], 0)
        while buffer.count - start >= 4 {
            let count: UInt32 = (0..<4).reduce(0) { $0 | UInt32(buffer[start + $1]) << UInt32(8 * $1) }
            guard count <= Storage.Settings.recordByteLimit else {
                isWhole = false
                return items
            }
            let end: Int = start + 4 + Int(count)
            guard end <= buffer.count else { break }
            items.append(Bytes(Array(buffer[(start + 4)..<end])))
            start = end
        }
        buffer.removeFirst(start)
        if page.kind == .lastPage { isWhole = buffer.isEmpty }
        request = QueryMessage(kind: .request, id: request.id, page: request.page + 1)
        (requestTime, deadline) = (nil, .zero)
        return items
    }
}
