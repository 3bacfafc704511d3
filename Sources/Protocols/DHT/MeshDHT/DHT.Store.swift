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
        /// Each record is well formed, and lies at the location of its key.
        private var held: BTreeMap<RankedHash, DHT.Record> = BTreeMap()
        /// Exactly the records that will lose their value or end, ranked by when.
        private var deadlines: BTreeMap<RankedHash, Bool> = BTreeMap()
        /// Each is above the sequence number of the record at its location.
        package private(set) var reservations: SortedMap<Hash256, Reservation> = SortedMap()
        /// The bytes held for each origin, by its id; they add up to ``byteCount``.
        package private(set) var usage: SortedMap<Hash256, Int> = SortedMap()
        package private(set) var byteCount: Int = 0

        /// Whether the log was damaged.
        ///
        /// The node continues, because republication restores its records.
        package private(set) var hasLostRecords: Bool = false

        package init() {}

        /// - Complexity: O(records).
        package func checkInvariants() {
            var counted: SortedMap<Hash256, Int> = SortedMap()
            var deadlineCount: Int = 0
            visit { location, record in
                invariant(record.header.isWellFormed, "a held record is well formed")
                invariant(record.key.location == location, "a record lies at the location of its key")
                invariant(record.value == nil || !record.isDeletion, "a deletion has no value")
                counted[record.origin.id, default: 0] += record.byteCount
                guard let deadline = Self.deadline(of: record, at: location) else { return }
                invariant(deadlines.contains(deadline), "a record that ends has a deadline")
                deadlineCount += 1
            }
            invariant(deadlineCount == deadlines.count, "each deadline belongs to a held record")
            invariant(counted == usage, "an origin's usage is the size of its records")
            invariant(usage.values.reduce(0, +) == byteCount, "the origins' usage adds up to the total")
            for (location, reservation) in reservations {
                invariant(reservation.sequence > self[location]?.sequence ?? 0, "a reservation is above its record")
            }
        }

        package var count: Int { held.count }

        package static var amnesia: Change? { .amnesia }

        package subscript(location: Hash256) -> DHT.Record? { held[Self.key(of: location)] }

        /// The locations of all records.
        package var locations: [Hash256] { held.map { $0.key.hash } }

        /// Calls a function with every record.
        package func visit(_ body: (Hash256, DHT.Record) -> Void) {
            for (key, record) in held { body(key.hash, record) }
        }

        /// When the next record loses its value or ends.
        var nextDeadline: Instant {
            var earliest = deadlines.makeIterator()
            return earliest.next().map { Instant(nanoseconds: $0.key.rank) } ?? .distantFuture
        }

        /// Calls a function with every record whose deadline has come, in the order of ``locations``.
        func visit(dueAt now: Instant, _ body: (Hash256, DHT.Record) -> Void) {
            var due: BTreeMap<RankedHash, DHT.Record> = BTreeMap()
            for (deadline, _) in deadlines {
                guard deadline.rank <= now.nanoseconds else { break }
                due[Self.key(of: deadline.hash)] = self[deadline.hash]
            }
            for (key, record) in due { body(key.hash, record) }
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

        /// Snapshots and digests list the records by the last byte of their locations first.
        private static func key(of location: Hash256) -> RankedHash {
            RankedHash(location, rank: Int64(location.word3 & 0xff))
        }

        private static func deadline(of record: DHT.Record, at location: Hash256) -> RankedHash? {
            let time: Instant = record.value == nil ? record.retainedUntil : min(record.expires, record.retainedUntil)
            return time == .distantFuture ? nil : RankedHash(location, rank: time.nanoseconds)
        }

        private mutating func replace(at location: Hash256, with record: DHT.Record?) {
            if let old = held.set(record, for: Self.key(of: location)) { account(old, at: location, -1) }
            if let record { account(record, at: location, 1) }
        }

        private mutating func account(_ record: DHT.Record, at location: Hash256, _ sign: Int) {
            if let deadline = Self.deadline(of: record, at: location) { deadlines[deadline] = sign > 0 ? true : nil }
            let used = (usage[record.origin.id] ?? 0) + sign * record.byteCount
            usage[record.origin.id] = used > 0 ? used : nil
            byteCount += sign * record.byteCount
        }
    }
}
