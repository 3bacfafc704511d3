extension Channel.Register {
    /// Precedes the value of a write that has a `WriteBasis`; a value without it is an edit.
    struct Header: Sendable {
        /// It is not UTF-8, and so begins no text.
        private static var signature: Bytes { Bytes([0xff, 0x6d, 0x77, 0x72, 0x01]) }
        /// The number of replaced creations that a register remembers: the first and the latest ones, half each.
        private static var spentLimit: Int { 16 }

        var kind: WriteBasis.Kind = .edit
        var isRelative: Bool = false
        /// That of a creation or a conversion.
        var identity: UInt64 = 0
        /// The identities of the creations that this write and its predecessors have replaced.
        private(set) var spent: [UInt64] = []
        /// The entries that had lost before this write, and which it leaves in the register as conflicts.
        var beaten: [UInt64] = []

        var hasIdentity: Bool { kind == .creation || kind == .conversion }
        var hasValue: Bool { kind != .dismissal && kind != .deletion }

        static func isPresent(in stored: Bytes) -> Bool {
            !stored.isEmpty && stored[0] == 0xff && stored.hasPrefix(signature)
        }

        /// Divides what an entry stores into its header and its value.
        static func split(_ stored: Bytes) -> (header: Header, value: Bytes) {
            guard isPresent(in: stored) else { return (Header(), stored) }
            var reader: WireReader = WireReader(stored.part(signature.count..<stored.count))
            var header: Header = Header()
            do throws(WireError) {
                let flags: UInt8 = try reader.byte()
                (header.kind, header.isRelative) = (WriteBasis.Kind(rawValue: flags >> 1) ?? .edit, flags & 1 == 1)
                if header.hasIdentity { header.identity = try reader.fixed64() }
                for _ in 0..<(try reader.count(each: 8, limit: spentLimit)) {
                    header.spent.append(try reader.fixed64())
                }
                for _ in 0..<(try reader.count(each: 8, limit: 1 << 16)) { header.beaten.append(try reader.fixed64()) }
            } catch {
                return (Header(), stored)
            }
            return (header, stored.part(stored.count - reader.remaining..<stored.count))
        }

        func joined(with value: Bytes) -> Bytes {
            var writer: WireWriter = WireWriter(appendingTo: Self.signature.storage)
            writer.byte(kind.rawValue << 1 | (isRelative ? 1 : 0))
            if hasIdentity { writer.fixed64(identity) }
            writer.number(spent.count)
            for number in spent { writer.fixed64(number) }
            writer.number(beaten.count)
            for number in beaten { writer.fixed64(number) }
            return Bytes(writer.take() + value.slice)
        }

        mutating func spend(_ creation: UInt64) {
            guard !spent.contains(creation) else { return }
            if spent.count == Self.spentLimit { spent.remove(at: Self.spentLimit / 2) }
            spent.append(creation)
        }
    }
}
