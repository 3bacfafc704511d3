package import MeshCore

extension ChannelHostMachine {
    /// A timer of one channel.
    package struct Timer: Hashable, Traceable, FieldListable, WireCodable {
        let channel: Bytes
        /// The timer of the channel's machine; `nil` for that of its ``ReconciliationGate``.
        let kind: Channel.Timer?

        init(_ channel: Bytes, _ kind: Channel.Timer?) { (self.channel, self.kind) = (channel, kind) }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(channel, kind != nil)
            if let kind { sink.field(kind) }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            channel = try reader.bytes(limit: Channel.Address.qualifiedLimit)
            kind = try reader.flag() ? try Channel.Timer(from: &reader) : nil
        }

        package var description: String { "\(channel.description): \(kind?.description ?? "gate")" }
    }
}
