package import MeshCore

/// What two hosts of channels exchange: the decoded content of a ``ChannelEnvelope`` or a ``ChannelProbe``.
package enum ChannelPacket: NetworkMessage, FieldListable, WireCodable {
    case message(channel: Bytes, Channel.Message)
    case probe(ChannelProbe)

    /// Decodes the body of a link's frame; `nil` if it is malformed, or belongs to another user of such frames.
    package init?(content: [UInt8]) {
        if let probe = ChannelProbe.decoded(content) {
            self = .probe(probe)
        } else if let decoded = ChannelEnvelope.decoded(content) {
            self = .message(channel: decoded.channel, decoded.message)
        } else {
            return nil
        }
    }

    package var channel: Bytes {
        switch self {
        case .message(let channel, _): channel
        case .probe(let probe): probe.channel
        }
    }

    /// The body of a link's frame.
    package var content: [UInt8] {
        switch self {
        case .message(let channel, let message): ChannelEnvelope.content(message, of: channel)
        case .probe(let probe): probe.content
        }
    }

    /// Lists the content with its length, because a probe does not show where it ends.
    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.bytes(Bytes(content)) }

    package init(from reader: inout WireReader) throws(WireError) {
        guard let packet = ChannelPacket(content: try reader.bytes(limit: Frame.byteLimit).storage) else {
            throw .invalid("neither an envelope nor a probe")
        }
        self = packet
    }

    package var kind: MessageKind { MessageKind(0) }

    package var description: String {
        switch self {
        case .message(let channel, let message): "\(channel.description): \(message.description)"
        case .probe(let probe): "\(probe.channel.description): \(probe.kind == .question ? "probe" : "probe reply")"
        }
    }
}
