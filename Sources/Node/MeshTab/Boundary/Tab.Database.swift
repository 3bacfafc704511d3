import MeshCore

extension Tab {
    /// The values in the host's database, each of which holds the records of one commit.
    struct Database<Services: TabServices> {
        private static var version: UInt8 { 1 }

        /// The fold of all records that were loaded or passed to the host.
        private(set) var stable: Stable<Services> = Stable()
        private var snapshotByteCount: Int = 0
        /// The size of the values after the first, with an allowance for the time that loading each takes.
        private var laterByteCount: Int = 0

        init() {}

        /// Reads the stored values, and refuses all of them if one is unreadable.
        init(loading values: [Bytes]) throws(Failure) {
            let damaged = Failure("store-damaged", "the stored data cannot be read; it was left as it is")
            for value in values {
                guard value.count >= 5 else { throw damaged }
                guard value[0] == Self.version else {
                    throw Failure("store-newer", "a newer version of the library has stored this room's data")
                }
                var reader = WireReader(value.part(1..<value.count))
                guard (try? reader.fixed32()) == Checksum.crc32c(Array(value.slice.dropFirst(5))) else { throw damaged }
                while reader.remaining > 0 {
                    guard let record = try? Record(from: &reader) else { throw damaged }
                    stable.apply(record)
                }
                note(value, replaces: snapshotByteCount == 0)
            }
            guard Services.isReadable(stable.services) else { throw damaged }
        }

        mutating func apply(_ records: [Record]) {
            for record in records { stable.apply(record) }
        }

        /// Returns the item that stores some records.
        ///
        /// It replaces all values by a snapshot once they are twice its size, or when deleted data must be erased.
        mutating func commit(_ records: [Record], erases: Bool) -> CBOR {
            apply(records)
            let replaces = erases || laterByteCount > max(snapshotByteCount, 256 << 10)
            let value = replaces ? snapshot : Self.value(of: records)
            note(value, replaces: replaces)
            return .item("commit", [.bytes(value), .flag(replaces)])
        }

        /// One value with everything that was loaded or passed to the host.
        var snapshot: Bytes { Self.value(of: stable.records) }

        private static func value(of records: [Record]) -> Bytes {
            var body = WireWriter()
            for record in records { record.encode(into: &body) }
            var header = WireWriter(appendingTo: [version])
            header.fixed32(Checksum.crc32c(body.bytes))
            return Bytes(header.take() + body.take())
        }

        private mutating func note(_ value: Bytes, replaces: Bool) {
            if replaces { snapshotByteCount = value.count }
            laterByteCount = replaces ? 0 : laterByteCount + value.count + 128
        }
    }
}
