package import MeshCore

/// An encoded channel message with its channel name, addressed to or received from a peer.
///
/// Envelopes are sent in application message frames, which nodes without channels ignore.
package struct ChannelEnvelope: Sendable {
    /// The format version in the first byte; envelopes of other versions are ignored.
    private static let version: UInt8 = 2

    package let content: [UInt8]
    package let peer: NodeID

    package init(_ content: [UInt8], _ peer: NodeID) {
        self.content = content
        self.peer = peer
    }

    /// Encodes a message.
    package init(_ message: Channel.Message, of channel: Bytes, to peer: NodeID) {
        self.init(Self.content(message, of: channel), peer)
    }

    static func content(_ message: Channel.Message, of channel: Bytes) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        writer.bytes(channel)
        message.encode(into: &writer)
        return writer.take()
    }

    /// Whether content starts like the envelope of a closed channel, which may make its receiver a member.
    package static func isOfClosedChannel(_ content: [UInt8]) -> Bool {
        content.count > 1 && content[0] == version && Int(content[1]) > Channel.Address.nameLimit
    }

    /// The channel's name in a message or a probe; `nil` in any other content.
    var channel: Bytes? {
        guard content.first == Self.version || ChannelProbe.isProbe(content) else { return nil }
        var reader = WireReader(Bytes(content, in: (content.first == Self.version ? 1 : 2)..<content.count))
        return try? reader.bytes(limit: Channel.Address.qualifiedLimit)
    }

    /// Decodes the channel name and the message, or returns `nil` if the content is not a valid envelope.
    package func decoded() -> (channel: Bytes, message: Channel.Message)? { Self.decoded(content) }

    static func decoded(_ content: [UInt8]) -> (channel: Bytes, message: Channel.Message)? {
        var reader = WireReader(content)
        guard (try? reader.byte()) == Self.version,
            let channel = try? reader.bytes(limit: Channel.Address.qualifiedLimit),
            let message = try? Channel.Message(from: &reader), reader.remaining == 0
        else { return nil }
        return (channel: channel, message: message)
    }
}
