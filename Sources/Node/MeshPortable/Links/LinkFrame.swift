package import MeshCore

/// The framing inside a TLS session: a four-byte little-endian length, a one-byte kind, and a body.
package enum LinkFrame {
    package enum Kind: UInt8, Sendable {
        /// The first frame in each direction.
        case hello = 1
        case message
        /// A keepalive request and its reply.
        case ping, pong
        /// The last frame, with the reason for closing the link.
        case goodbye
        /// Newly trusted and revoked keys.
        case trustUpdates
        /// A message of a custom protocol.
        case custom
        /// A notice that another process presented the receiver's key from a copy of its folder.
        ///
        /// It is sent only to peers whose hello lists their incarnations.
        case copied
        /// Signed admissions and revocations; sent only to peers whose hello says that they read them.
        case certificates
        /// A report on the sender's log; sent only to peers whose hello says that they check their log.
        case logReport
        /// A message of the overlay; sent only to peers whose hello says that they run one.
        case overlay
    }

    /// The size of the header; the length of a frame includes the kind.
    package static let headerBytes = 5
    /// The maximum size of a frame other than a message: 64 ``TrustUpdate`` entries with the longest hosts.
    package static let controlLimit = 20 << 10

    /// Appends a frame whose body is written by `body`.
    package static func append(_ kind: Kind, to buffer: inout [UInt8], _ body: (inout WireWriter) -> Void = { _ in }) {
        let start = buffer.count
        var taken: [UInt8] = []
        swap(&taken, &buffer)
        var writer = WireWriter(appendingTo: consume taken)
        writer.fixed32(0)
        writer.byte(kind.rawValue)
        body(&writer)
        buffer = writer.take()
        let length = UInt32(buffer.count - start - 4)
        for index in 0..<4 { buffer[start + index] = UInt8(truncatingIfNeeded: length >> UInt32(index * 8)) }
    }

    /// Parses a header into the kind and the length of the body; `nil` for an unknown kind.
    package static func header(_ bytes: [UInt8]) -> (kind: Kind, length: Int)? {
        let length = (0..<4).reduce(0 as UInt32) { $0 | UInt32(bytes[$1]) << UInt32($1 * 8) }
        guard length > 0, let kind = Kind(rawValue: bytes[4]) else { return nil }
        return (kind: kind, length: Int(clamping: length) - 1)
    }

    /// Appends a message to a link's frames, without an intermediate copy.
    package static func append(_ message: MeshNode.Message, to buffer: inout [UInt8]) {
        append(.message, to: &buffer) { write(message, into: &$0) }
    }

    /// Appends a message to a datagram's content.
    package static func appendContent(_ message: MeshNode.Message, to buffer: inout [UInt8]) {
        var taken: [UInt8] = []
        swap(&taken, &buffer)
        var writer = WireWriter(appendingTo: consume taken)
        write(message, into: &writer)
        buffer = writer.take()
    }

    /// Writes the version and the message, as ``Frame`` does.
    ///
    /// The checksum is omitted: links and datagrams are authenticated, and it would take a third of the time for a
    /// large message.
    private static func write(_ message: MeshNode.Message, into writer: inout WireWriter) {
        writer.byte(Frame.version)
        message.encode(into: &writer)
    }

    /// Reads a message, which may share the array's memory and keep it alive.
    package static func message(_ bytes: [UInt8]) throws(WireError) -> MeshNode.Message {
        var reader = WireReader(bytes)
        let version = try reader.byte()
        guard version == Frame.version else { throw .unknownVersion(version) }
        let message = try MeshNode.Message(from: &reader)
        try reader.finish()
        return message
    }
}
