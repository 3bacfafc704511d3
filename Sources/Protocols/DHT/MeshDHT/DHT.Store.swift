package import MeshCore
package import MeshCryptography

extension DHT {
    /// A replica's promise to acknowledge no compare-and-swap with a lower sequence number.
    package struct Reservation: Sendable {
        package var sequence: UInt64
        /// The writer and its request, by which a retransmission is recognised.
        var writer: NodeID
        var call: UInt64
        /// When every write that the reservation excludes has timed out.
        var expires: Instant
    }

    /// One durable change of a ``Store``.
    package indirect enum Change: Traceable, FieldListable, WireCodable {
        case hold(Hash256, Record)
        case drop(Hash256)
        case reserve(Hash256, Reservation)
        case release(Hash256)
        /// Later changes were lost when the log was damaged.
        case amnesia

        package static var kinds: [StaticString] { ["hold", "drop", "reserve", "release", "amnesia"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .hold(let location, let record): sink.tag(0, location, record)
            case .drop(let location): sink.tag(1, location)
            case .reserve(let location, let reservation):
                sink.tag(2, location)
                sink.fields(reservation.sequence, reservation.writer, reservation.call, reservation.expires)
            case .release(let location): sink.tag(3, location)
            case .amnesia: sink.tag(4)
            }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            let tag = try reader.byte()
            let location = tag < 4 ? try Hash256(from: &reader) : .zero
            switch tag {
            case 0: self = .hold(location, try Record(from: &reader))
            case 1: self = .drop(location)
            case 2:
                let reservation = Reservation(
                    sequence: try reader.number(), writer: try reader.node(), call: try reader.number(),
                    expires: try Instant(from: &reader))
                self = .reserve(location, reservation)
            case 3: self = .release(location)
            case 4: self = .amnesia
            default: throw .unknownTag(UInt64(tag))
            }
        }
    }

    /// The verified records and the reservations that a node holds, by location.
    package struct Store: StableState {
        /// The records, split by the last byte of their locations so that an insertion moves few of them.
        private var shards: SortedMap<UInt64, SortedMap<Hash256, DHT.Record>> = SortedMap()
        package private(set) var reservations: SortedMap<Hash256, Reservation> = SortedMap()
        /// The bytes held for each origin, by its id.
        package private(set) var usage: SortedMap<Hash256, Int> = SortedMap()
        package private(set) var count: Int = 0
        package private(set) var byteCount: Int = 0

        /// Whether the log was damaged.
        ///
        /// The node continues, because republication restores its records.
        package private(set) var hasLostRecords: Bool = false

        package init() {}

        package static var amnesia: Change? { .amnesia }

        package subscript(location: Hash256) -> DHT.Record? { shards[location.word3 & 0xff]?[location] }

        /// The locations of all records.
        package var locations: [Hash256] { shards.values.flatMap { $0.keys } }

        /// Calls a function with every record.
        package func visit(_ body: (Hash256, DHT.Record) -> Void) {
            for shard in shards.values {
                for (location, record) in shard { body(location, record) }
            }
        }

        package var records: [Change] {
            var changes: [Change] = hasLostRecords ? [.amnesia] : []
            visit { changes.append(.hold($0, $1)) }
            for (location, reservation) in reservations { changes.append(.reserve(location, reservation)) }
            return changes
        }

        package mutating func apply(_ change: consuming Change) {
            switch change {
            case .hold(let location, let record):
                replace(at: location, with: record)
                if let reserved = reservations[location], reserved.sequence <= record.sequence {
                    reservations[location] = nil
                }
            case .drop(let location): replace(at: location, with: nil)
            case .reserve(let location, let reservation): reservations[location] = reservation
            case .release(let location): reservations[location] = nil
            case .amnesia: hasLostRecords = true
            }
        }

        private mutating func replace(at location: Hash256, with record: DHT.Record?) {
            if let old = self[location] { account(old, -1) }
            if let record { account(record, 1) }
            shards[location.word3 & 0xff, default: SortedMap()][location] = record
        }

        private mutating func account(_ record: DHT.Record, _ sign: Int) {
            let used = (usage[record.origin.id] ?? 0) + sign * record.byteCount
            usage[record.origin.id] = used > 0 ? used : nil
            count += sign
            byteCount += sign * record.byteCount
        }
    }
}
