extension Channel {
    /// What nodes exchange: a batch, or a member's latest receipt.
    public struct Item: Hashable, Listed, WireCodable {
        /// What an item is.
        public enum Kind: Hashable, Sendable {
            indirect case batch(Batch)
            indirect case receipt(Receipt)
            /// A batch that every member holds, without its operations; the name of the item tells which.
            case forgotten
        }

        public let kind: Kind
        /// Batches of one author are neighbours, in the order of their numbers; a new receipt has the name of the old.
        let name: Bytes

        package init(_ batch: Batch) {
            self.kind = .batch(batch)
            self.name = Self.name(Forgotten(batch))
        }

        init(_ receipt: Receipt) {
            self.kind = .receipt(receipt)
            var writer = WireWriter()
            writer.big(receipt.author.rawValue)
            self.name = Bytes(writer.take())
        }

        private init(forgotten name: Bytes) {
            self.kind = .forgotten
            self.name = name
        }

        static func name(_ batch: Forgotten) -> Bytes {
            var writer = WireWriter()
            writer.name(batch)
            return Bytes(writer.take())
        }

        /// The name of the item with a batch, or in its place.
        static func name(of vertex: Graph.Vertex) -> Bytes { name(Forgotten(vertex)) }

        /// The items that take the places of batches; their names share one array.
        static func forgotten(_ batches: [Forgotten]) -> [Item] {
            var writer = WireWriter()
            for batch in batches { writer.name(batch) }
            let names = writer.take()
            let length = WireWriter.nameLength
            return batches.indices.map { place in
                Item(forgotten: Bytes(names, in: place * length..<(place + 1) * length))
            }
        }

        /// What takes the place of this batch.
        var forgotten: Item { Item(forgotten: name) }

        var author: NodeID {
            switch kind {
            case .forgotten: Forgotten(name: name).author
            case .batch(let batch): batch.author
            case .receipt(let receipt): receipt.author
            }
        }

        var mark: Mark {
            switch kind {
            case .forgotten: Forgotten(name: name).mark
            case .batch(let batch): batch.mark
            case .receipt(let receipt): receipt.mark
            }
        }

        var signature: Bytes {
            switch kind {
            case .forgotten: Bytes()
            case .batch(let batch): batch.signature
            case .receipt(let receipt): receipt.signature
            }
        }

        /// The item with its author's signature.
        func signed(_ signature: Bytes) -> Item {
            switch kind {
            case .batch(var batch):
                batch.signature = signature
                return Item(batch)
            case .receipt(var receipt):
                receipt.signature = signature
                return Item(receipt)
            case .forgotten: return self
            }
        }

        /// Whether it takes the place of another item with its name.
        func supersedes(_ other: Item) -> Bool {
            guard case .receipt(let new) = kind, case .receipt(let old) = other.kind else { return false }
            return old.number == new.number ? old.mark < new.mark : old.number < new.number
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch kind {
            case .batch(let batch): sink.tag(0, batch)
            case .receipt(let receipt): sink.tag(1, receipt)
            case .forgotten: sink.tag(2, Forgotten(name: name))
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self.init(try Batch(from: &reader))
            case 1: self.init(try Receipt(from: &reader))
            case 2: self.init(forgotten: Self.name(try Forgotten(from: &reader)))
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }

        public var description: String {
            switch kind {
            case .batch(let batch): batch.description
            case .receipt(let receipt): receipt.description
            case .forgotten: "\(Forgotten(name: name)), forgotten"
            }
        }
    }

    /// The name of a forgotten batch.
    public struct Forgotten: Hashable, Listed, WireCodable, CustomStringConvertible {
        let author: NodeID
        let first: UInt32
        let mark: Mark

        init(_ batch: Batch) {
            self.author = batch.author
            self.first = batch.first
            self.mark = batch.mark
        }

        init(_ vertex: Graph.Vertex) {
            self.author = vertex.author
            self.first = vertex.first
            self.mark = vertex.mark
        }

        /// Reads the name of an item.
        init(name: Bytes) {
            func number(_ range: Range<Int>) -> UInt64 { range.reduce(0) { $0 << 8 | UInt64(name[$1]) } }
            self.author = NodeID(number(0..<8))
            self.first = UInt32(truncatingIfNeeded: number(8..<16))
            self.mark = Mark(high: number(16..<24).byteSwapped, low: number(24..<32).byteSwapped)
        }

        /// Such as `n2:7 1f0e22c4`.
        public var description: String { "\(author):\(first) \(mark)" }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.field(author)
            sink.number(UInt64(first))
            sink.field(mark)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            self.author = try reader.node()
            self.first = try reader.operationNumber()
            self.mark = try Mark(from: &reader)
        }
    }

    /// A member's statement that it holds some batches durably, and everything that their authors had seen.
    ///
    /// Receipts travel like batches, so an author learns of holders that it never meets.
    public struct Receipt: Hashable, Traceable, Listed, WireCodable {
        public let author: NodeID
        /// Grows from one receipt of the member to the next.
        public let number: UInt64
        /// Ascending.
        let seen: [Mark]
        public internal(set) var signature = Bytes()

        init(author: NodeID, number: UInt64, seen: [Mark]) {
            self.author = author
            self.number = number
            self.seen = seen
        }

        /// The hash that the member signs.
        var mark: Mark {
            var writer = WireWriter()
            writer.fields(author, number, seen)
            writer.byte(1)
            return Mark(hashing: writer.take())
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(author, number, seen, signature) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.author = try reader.node()
            self.number = try reader.number()
            guard number < 1 << 63 else { throw .invalid("the number of a receipt") }
            self.seen = try reader.list(each: 16, limit: Batch.seenLimit)
            self.signature = try reader.bytes(limit: Batch.signatureLimit)
        }

        /// Such as `n2 holds 1f0e22c4`.
        public var description: String { "\(author) holds \(seen.map { $0.description }.joined(separator: ", "))" }
    }
}

extension Channel.Item: Reconciliation.Named, Traceable {
    var wireCount: Int {
        switch kind {
        case .batch(let batch): batch.byteCount + 1
        case .receipt(let receipt): 32 + 16 * receipt.seen.count + receipt.signature.count
        case .forgotten: 32
        }
    }

    func identity(under secret: KeyedHash.Key) -> UInt64 {
        var hash = KeyedHash(secret)
        hash.mixWords(of: name)
        if case .receipt(let receipt) = kind {
            hash.mix(receipt.number)
            for mark in receipt.seen { hash.mix(mark.low) }
        }
        return hash.finish()
    }
}

extension WireWriter {
    /// The size of the name of a batch in bytes.
    fileprivate static var nameLength: Int { 32 }

    fileprivate mutating func name(_ batch: Channel.Forgotten) {
        big(batch.author.rawValue)
        big(UInt64(batch.first))
        field(batch.mark)
    }

    /// Writes 64 bits, the highest byte first, so that bytes are ordered like numbers.
    fileprivate mutating func big(_ value: UInt64) {
        for shift in 0..<8 { byte(UInt8(truncatingIfNeeded: value >> UInt64(56 - 8 * shift))) }
    }
}
