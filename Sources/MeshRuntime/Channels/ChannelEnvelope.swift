import MeshCore

/// An encoded channel message with its channel name, addressed to or received from a peer.
///
/// Envelopes are sent in application message frames, which nodes without channels ignore.
package struct ChannelEnvelope: Sendable {
    /// The format version in the first byte; envelopes of other versions are ignored.
    private static let version: UInt8 = 2

    let content: [UInt8]
    let peer: NodeID

    init(_ content: [UInt8], _ peer: NodeID) {
        self.content = content
        self.peer = peer
    }

    /// Encodes a message.
    init(_ message: Channel.Message, of channel: Bytes, to peer: NodeID) {
        var writer = WireWriter()
        writer.byte(Self.version)
        writer.bytes(channel)
        message.encode(into: &writer)
        self.init(writer.take(), peer)
    }

    /// Whether content starts like the envelope of a closed channel, which may make its receiver a member.
    static func isOfClosedChannel(_ content: [UInt8]) -> Bool {
        content.count > 1 && content[0] == version && Int(content[1]) > Channel.Address.nameLimit
    }

    /// Decodes the channel name and the message, or returns `nil` if the content is not a valid envelope.
    func decoded() -> (channel: Bytes, message: Channel.Message)? {
        var reader = WireReader(content)
        guard (try? reader.byte()) == Self.version,
            let channel = try? reader.bytes(limit: ClosedChannelName.qualifiedLimit),
            let message = try? Channel.Message(from: &reader), reader.remaining == 0
        else { return nil }
        return (channel, message)
    }
}
