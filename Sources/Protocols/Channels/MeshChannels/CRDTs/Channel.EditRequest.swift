extension Channel {
    /// A request to edit one stream of the channel.
    public struct EditRequest: Hashable, Sendable, FieldListable, WireCodable, CustomStringConvertible {
        public var stream: Bytes
        public var edit: Edit
        /// What the writer had seen, if that may be less than the node has; it is not encoded.
        package var basis: WriteBasis?

        public init(_ stream: Bytes, _ edit: Edit) {
            self.stream = stream
            self.edit = edit
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(stream, edit) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.stream = try reader.bytes(limit: Frame.byteLimit)
            self.edit = try Edit(from: &reader)
        }

        public var description: String { "\(stream) \(edit)" }
    }
}
