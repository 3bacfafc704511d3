package import MeshCore
package import MeshPortable

extension Tab {
    /// One durable change of a tab.
    package enum Record: Traceable, FieldListable, WireCodable {
        case channel(ChannelHostMachine.Stable.Record)
        /// An encoded record of the services, which the small build keeps without reading it.
        case service(Bytes)

        package static var kinds: [StaticString] { ["channel", "service"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .channel(let record): sink.tag(0, record)
            case .service(let bytes): sink.tag(1, bytes)
            }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .channel(try ChannelHostMachine.Stable.Record(from: &reader))
            case 1: self = .service(try reader.bytes(limit: .max))
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }

    /// What a tab keeps in its database.
    package struct Stable<Services: TabServices>: StableState {
        var channels: ChannelHostMachine.Stable = ChannelHostMachine.Stable()
        var services: Services.Stable = Services.Stable()

        package init() {}

        package var records: [Tab.Record] {
            channels.records.map { .channel($0) } + services.records.map { .service($0) }
        }

        package mutating func apply(_ record: consuming Tab.Record) {
            switch record {
            case .channel(let record): channels.apply(record)
            case .service(let bytes): services.apply(bytes)
            }
        }
    }
}
