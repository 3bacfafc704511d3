extension Channel {
    /// What some batches come to.
    package struct Statement: Hashable, Comparable, Sendable, Listed {
        /// The number of the batches.
        let count: Int
        /// The latest of them, ascending.
        let heads: [Mark]
        /// The hash of their state.
        let state: Mark

        /// The most heads that a witness seals; only forks make so many.
        static var headLimit: Int { 128 }

        static var none: Statement { Statement(count: 0, heads: [], state: .none) }

        fileprivate init(count: Int, heads: [Mark], state: Mark) {
            self.count = count
            self.heads = heads
            self.state = state
        }

        init(of graph: Graph, state: Mark) {
            let heads = graph.heads.map { graph.vertices[Int($0)].mark }.sorted()
            self.init(count: graph.vertices.count, heads: heads, state: state)
        }

        package init(of copy: Copy, state: Mark) { self.init(of: copy.graph, state: state) }

        /// The hash that witnesses sign; its last byte is not that of a batch or a receipt.
        package var mark: Mark {
            var writer = WireWriter()
            writer.fields(count, heads, state)
            writer.byte(2)
            return Mark(hashing: writer.take())
        }

        package static func < (left: Statement, right: Statement) -> Bool {
            left.count == right.count ? left != right && left.mark < right.mark : left.count < right.count
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(count, heads, state) }
    }

    /// A witness's signed word about what some batches come to.
    ///
    /// Seals travel like receipts. One with more batches takes the place of the witness's last one.
    public struct Seal: Hashable, Traceable, Listed, WireCodable {
        public let author: NodeID
        let statement: Statement
        public let signature: Bytes

        init(author: NodeID, _ statement: Statement, signature: Bytes = Bytes()) {
            self.author = author
            self.statement = statement
            self.signature = signature
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(author, statement.count, statement.heads, statement.state)
            sink.field(signature)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            self.author = try reader.node()
            let count = try reader.smallNumber()
            let heads: [Mark] = try reader.list(each: 16, limit: Statement.headLimit)
            self.statement = Statement(count: count, heads: heads, state: try Mark(from: &reader))
            self.signature = try reader.bytes(limit: Batch.signatureLimit)
        }

        /// Such as `n2 seals 1f0e22c4 for 70 batches`.
        public var description: String { "\(author) seals \(statement.state) for \(statement.count) batches" }
    }
}
