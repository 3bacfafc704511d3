package import MeshCore

extension ChannelHostMachine {
    /// The durable states of all channels that have stored anything.
    package struct Stable: StableState {
        /// A durable change of one channel.
        package struct Record: Traceable, FieldListable, WireCodable {
            package let channel: Bytes
            package let record: Channel.Stable.Record

            package init(channel: Bytes, record: Channel.Stable.Record) {
                (self.channel, self.record) = (channel, record)
            }

            package func list<Sink: FieldSink>(into sink: inout Sink) {
                // With `fields`, Embedded Swift takes the nested calls for an endless specialisation.
                sink.field(channel)
                sink.field(record)
            }

            package init(from reader: inout WireReader) throws(WireError) {
                channel = try reader.bytes(limit: Channel.Address.qualifiedLimit)
                record = try Channel.Stable.Record(from: &reader)
            }

            package var description: String { "\(channel.description): \(record.description)" }
        }

        package private(set) var channels: SortedMap<Bytes, Channel.Stable> = SortedMap()

        package init() {}

        package mutating func apply(_ record: consuming Record) {
            channels[record.channel, default: Channel.Stable()].apply(record.record)
        }

        package var records: [Record] {
            channels.flatMap { entry in entry.value.records.map { Record(channel: entry.key, record: $0) } }
        }
    }
}
