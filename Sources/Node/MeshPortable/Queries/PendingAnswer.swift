package import MeshCore

/// The side of an exchange that cuts the items of an answer into pages.
package struct PendingAnswer: Sendable {
    /// The most answers in progress on a node, each of which keeps a version of its state in memory.
    package static var limit: Int { 64 }
    /// How long an answer waits for the request for its next page; the asker may be writing to a slow pipe.
    package static var idleTimeout: Interval { .seconds(60) }

    private var next: QueryMessage
    private var buffer: [UInt8] = []
    /// The number of bytes in the buffer that have been sent.
    private var start: Int = 0
    /// The last page, until the next one is requested.
    package private(set) var unacknowledged: QueryMessage?

    package init(id: UInt64) { next = QueryMessage(kind: .page, id: id, page: 0) }

    package mutating func append(_ item: Bytes) {
        buffer.removeFirst(exchange(&start, with: 0))
        buffer += (0..<4).map { UInt8(truncatingIfNeeded: item.count >> (8 * $0)) }
        buffer += item.slice
    }

    /// Returns the next page if it is full; the previous one must have been acknowledged.
    package mutating func takeFullPage() -> QueryMessage? {
        guard buffer.count - start > QueryMessage.pageBytes else { return nil }
        var page: QueryMessage = next
        page.body = Bytes(Array(buffer[start..<(start + QueryMessage.pageBytes)]))
        start += QueryMessage.pageBytes
        next.page += 1
        unacknowledged = page
        return page
    }

    /// Takes a request, and returns the last page if that was lost.
    package mutating func receive(_ request: QueryMessage) -> QueryMessage? {
        if request.page == next.page { unacknowledged = nil }
        return request.page == unacknowledged?.page ? unacknowledged : nil
    }

    /// The page that ends the answer, once all full ones have been acknowledged.
    package var lastPage: QueryMessage {
        QueryMessage(kind: .lastPage, id: next.id, page: next.page, body: Bytes(Array(buffer[start...])))
    }
}
