import MeshCore

/// A message of a channel on its way between two nodes.
///
/// It travels in the frames for messages of the embedding program, which nodes without channels ignore.
package struct ChannelLetter: Sendable {
    /// The first byte; others are of builds with other messages.
    private static let version: UInt8 = 2

    let content: [UInt8]
    let peer: NodeID

    init(_ content: [UInt8], _ peer: NodeID) {
        self.content = content
        self.peer = peer
    }

    /// Packs a message.
    init(_ message: Channel.Message, of channel: Bytes, to peer: NodeID) {
        var writer = WireWriter()
        writer.byte(Self.version)
        writer.bytes(channel)
        message.encode(into: &writer)
        self.init(writer.take(), peer)
    }

    /// Unpacks the channel and the message; `nil` for anything else.
    func opened() -> (channel: Bytes, message: Channel.Message)? {
        var reader = WireReader(content)
        guard (try? reader.byte()) == Self.version, let channel = try? reader.bytes(limit: ChannelHost.nameLimit),
            let message = try? Channel.Message(from: &reader), reader.remaining == 0
        else { return nil }
        return (channel, message)
    }
}
