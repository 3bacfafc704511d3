extension Channel {
    /// An operation on a stream of the channel.
    public struct Operation: Hashable, Listed, WireCodable {
        public let stream: Bytes
        public let change: Change<Reference>

        package init(_ stream: Bytes, _ change: Change<Reference>) {
            self.stream = stream
            self.change = change
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(stream, change) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.stream = try reader.bytes(limit: Frame.byteLimit)
            self.change = try Change(from: &reader, depth: 0)
        }
    }

    /// Operations that an author signed together, and that take effect together.
    ///
    /// Its content never changes: the ``mark`` is computed from all of it except the signature.
    public struct Batch: Sendable, WireCodable {
        public let author: NodeID
        /// The number of the first operation; that of the author's last one plus 1.
        public let first: UInt32
        /// The author's clock.
        ///
        /// The effective stamp is above those of everything that the author had seen.
        public let time: Stamp
        /// The author's batch before this one; ``Mark/none`` at first.
        package let previous: Mark
        /// The latest batches of others that the author had seen, ascending.
        package let seen: [Mark]
        public let operations: [Operation]
        /// The author's signature of the mark.
        public package(set) var signature = Bytes()
        public let mark: Mark
        /// How many numbers the operations take.
        package let count: Int
        /// Whether the mark covers values by their hashes, so that they can become holes.
        let hashesValues: Bool
        /// The numbers of the values that are hashes, ascending; only a batch of a ``Chronicle`` has some.
        let holes: [UInt32]
        /// The size on the wire without the signature.
        private let contentCount: Int

        /// The longest signature, 512 bytes.
        static let signatureLimit = 512
        /// The most batches that another one names as seen.
        static let seenLimit = 64

        package init(
            author: NodeID, first: UInt32, time: Stamp, previous: Mark, seen: [Mark], operations: [Operation]
        ) {
            self.init(
                author: author, first: first, time: time, previous: previous, seen: seen, operations: operations,
                hashesValues: operations.hasHashableValues, holes: [])
        }

        init(
            author: NodeID, first: UInt32, time: Stamp, previous: Mark, seen: [Mark], operations: [Operation],
            hashesValues: Bool, holes: [UInt32]
        ) {
            self.hashesValues = hashesValues
            self.holes = holes
            self.author = author
            self.first = first
            self.time = time
            self.previous = previous
            self.seen = seen
            self.operations = operations
            var count = 0
            for operation in operations { count += operation.change.count }
            self.count = count
            var writer = WireWriter()
            writer.field(author)
            if hashesValues { writer.byte(0) }
            writer.number(UInt64(first))
            writer.fields(time, previous, seen)
            if hashesValues {
                var counter = WireWriter.counting()
                counter.field(operations)
                self.contentCount = writer.count + counter.count
                writer.field(
                    operations.replacingValues(from: first) {
                        holes.position(of: $1).isPresent ? $0 : Self.hash(of: $0)
                    })
            } else {
                writer.field(operations)
                self.contentCount = writer.count
            }
            // The mark of a receipt ends with another byte, so that no signature fits both.
            writer.byte(0)
            self.mark = Mark(hashing: writer.bytes)
        }

        /// The number of the last operation.
        public var last: UInt32 { first + UInt32(count - 1) }

        /// The size on the wire.
        var byteCount: Int { contentCount + signature.count + 2 }

        public init(from reader: inout WireReader) throws(WireError) {
            let author = try reader.node()
            // A zero in front of the first number says that values are hashed.
            var ahead = reader
            let hashesValues = try ahead.byte() == 0
            if hashesValues { reader = ahead }
            let first = try reader.operationNumber()
            let time = try Stamp(from: &reader)
            let previous = try Mark(from: &reader)
            let seen: [Mark] = try reader.list(each: 16, limit: Self.seenLimit)
            let operations: [Operation] = try reader.list(each: 2, limit: Frame.byteLimit)
            self.init(
                author: author, first: first, time: time, previous: previous, seen: seen, operations: operations,
                hashesValues: hashesValues, holes: [])
            try check()
            self.signature = try reader.bytes(limit: Self.signatureLimit)
        }

        /// Refuses what no author writes.
        func check() throws(WireError) {
            guard time < .limit else { throw .invalid("the time of a batch") }
            for place in 1..<max(seen.count, 1) where seen[place - 1] >= seen[place] {
                throw .invalid("seen batches out of order")
            }
            guard count > 0, UInt64(first) + UInt64(UInt(count)) <= UInt64(UInt32.max) else {
                throw .invalid("the numbers of a batch")
            }
        }
    }
}

extension Channel.Batch: Hashable, Traceable, Listed {
    public func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.field(author)
        if hashesValues { sink.byte(0) }
        sink.number(UInt64(first))
        sink.fields(time, previous, seen, operations)
        sink.field(signature)
    }

    /// The mark stands for the content.
    public func digest(into digest: inout Digest) { digest.fields(mark, signature) }

    public static func == (left: Channel.Batch, right: Channel.Batch) -> Bool {
        left.mark == right.mark && left.signature == right.signature
    }

    /// Mixes the mark in, which stands for the content.
    public func hash(into hasher: inout Hasher) { hasher.combine(mark) }

    /// Author, numbers and mark, such as `n2:7-9 1f0e22c4`.
    public var description: String { "\(author):\(first)\(count > 1 ? "-\(last)" : "") \(mark)" }
}
