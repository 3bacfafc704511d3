package import MeshCore

/// A request for a page of the answer to a ``PeerQuery``, or that page.
///
/// Each page is sent only on request, so neither side buffers more than a page and an item. The messages share their
/// frames with channel envelopes, and start with a byte that is no envelope version, so the first releases ignore them.
package struct QueryMessage: Sendable {
    /// The direction of a message, and whether it ends the answer.
    package enum Kind: UInt8, Sendable { case request, page, lastPage }

    /// Half of what fits in a frame.
    static var pageBytes: Int { 128 << 10 }
    /// A marker and the format version.
    private static var prefix: [UInt8] { [UInt8(ascii: "B"), 1] }

    package var kind: Kind
    package var id: UInt64
    package var page: UInt64
    /// The query in a request for the first page, or a part of the items, each after its length in 32 bits.
    package var body: Bytes = Bytes()

    /// Whether a frame is meant to be such a message, of any version.
    package static func isMessage(_ content: [UInt8]) -> Bool { content.first == UInt8(ascii: "B") }

    package var encoded: [UInt8] {
        var writer = WireWriter(appendingTo: Self.prefix)
        writer.byte(kind.rawValue)
        writer.number(id)
        writer.number(page)
        writer.block(body)
        return writer.take()
    }

    /// Encodes a list in parts of about a page, each after the same head.
    static func pages<Element>(
        of list: [Element], after head: [UInt8], _ encode: (Element, inout WireWriter) -> Void
    ) -> [Bytes] {
        var pages: [Bytes] = []
        var writer = WireWriter(appendingTo: head)
        for element in list {
            if writer.count >= pageBytes {
                pages.append(Bytes(writer.take()))
                writer = WireWriter(appendingTo: head)
            }
            encode(element, &writer)
        }
        return pages + [Bytes(writer.take())]
    }
}

extension QueryMessage {
    package init?(_ content: [UInt8]) {
        guard content.starts(with: Self.prefix) else { return nil }
        var reader = WireReader(Bytes(content, in: Self.prefix.count..<content.count))
        guard let kind = (try? reader.byte()).flatMap({ Kind(rawValue: $0) }), let id = try? reader.number(),
            let page = try? reader.number()
        else { return nil }
        self.init(kind: kind, id: id, page: page, body: reader.rest())
    }
}
