extension Channel {
    /// The durable state of a node: the items that it holds.
    public struct Stable: StableState {
        /// One durable change.
        public enum Record: Hashable, Sendable {
            /// A batch, or a receipt or seal in place of the member's last one.
            case keep(Item)
            /// The state that the forgotten batches come to.
            case floor(Floor)
            /// A batch that waited for others has made room for an earlier one.
            case drop(Forgotten)
            /// The members that vouch for states.
            case witnesses([NodeID])
        }

        private(set) var store = Reconciliation.Store<Item>()
        private(set) var floor: Floor?
        private(set) var witnesses: [NodeID]?

        public init() {}

        /// The number of batches, receipts and seals.
        public var count: Int { store.count }

        /// Whether it has a batch.
        ///
        /// - Complexity: O(log ``count``).
        public func holds(_ batch: Batch) -> Bool {
            if store.item(Item(batch).name) != nil { return true }
            return floor?.ends.contains { $0.author == batch.author && $0.number >= batch.last } ?? false
        }

        /// - Complexity: O(log ``count``).
        public mutating func apply(_ record: consuming Record) {
            switch record {
            case .keep(let item): store.put(item)
            case .floor(var next):
                for batch in Item.forgotten(next.dropped) { store.remove(batch.name) }
                next.dropped = []
                floor = next
            case .drop(let batch): store.remove(Item.name(batch))
            case .witnesses(let nodes): witnesses = nodes
            }
        }

        /// The fewest records that leave the same image.
        ///
        /// - Complexity: O(``count``).
        public var records: [Record] {
            var result: [Record] = []
            result.reserveCapacity(store.count + 2)
            if let witnesses { result.append(.witnesses(witnesses)) }
            if let floor { result.append(.floor(floor)) }
            store.forEach { result.append(.keep($0.item)) }
            return result
        }
    }
}

extension Channel {
    /// The state that stands for forgotten batches.
    public struct Floor: Hashable, Listed, WireCodable {
        /// The bytes of an ``Archive``.
        let state: Bytes
        /// The batches in it that stood on the disk before.
        var dropped: [Forgotten]
        /// The last forgotten operation of each author.
        let ends: [Reference]

        init(state: Bytes, dropped: [Forgotten], ends: [Reference]) {
            self.state = state
            self.dropped = dropped
            self.ends = ends
        }

        /// The batches that leave the disk.
        package var droppedMarks: [Mark] { dropped.map { $0.mark } }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(state, dropped, ends) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.state = try reader.bytes(limit: Int(Int32.max))
            self.dropped = try reader.list(limit: Int(Int32.max))
            self.ends = try reader.list(limit: Int(Int32.max))
        }
    }
}

extension Channel.Stable.Record: Traceable, Listed, WireCodable {
    public func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .keep(let item): sink.tag(0, item)
        case .floor(let floor): sink.tag(1, floor)
        case .drop(let batch): sink.tag(2, batch)
        case .witnesses(let nodes): sink.tag(3, nodes)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .keep(try Channel.Item(from: &reader))
        case 1: self = .floor(try Channel.Floor(from: &reader))
        case 2: self = .drop(try Channel.Forgotten(from: &reader))
        case 3: self = .witnesses(try reader.list(limit: Frame.byteLimit))
        case let tag: throw .unknownTag(UInt64(tag))
        }
    }

    public var description: String {
        switch self {
        case .keep(let item): "keep \(item)"
        case .floor(let floor): "floor of \(floor.state.count) bytes"
        case .drop(let batch): "drop \(batch)"
        case .witnesses(let nodes): "\(nodes.count) witnesses"
        }
    }
}
