extension Channel {
    /// The durable state of a node: the items that it holds, and what stands for the forgotten ones.
    public struct Stable: StableState {
        /// One durable change.
        public enum Record: Hashable, Sendable {
            /// A batch, or a receipt in place of the member's last one.
            case keep(Item)
            /// Batches have become a part of the state, or values have left it.
            case floor(Floor)
            /// A batch that waited for others has made room for an earlier one.
            case drop(Forgotten)
            /// A state of a build that kept no proofs.
            case inheritance(Inheritance)
            /// Something else of such a build, which has no meaning here.
            case nothing
        }

        private(set) var store = Reconciliation.Store<Item>()
        private(set) var chapters: [Bytes] = []
        private(set) var tips: [Chronicle.Tip] = []
        private var ends: [Reference] = []
        private(set) var inheritance: Inheritance?

        public init() {}

        /// The number of batches and receipts.
        public var count: Int { store.count }

        /// Whether it has a batch.
        ///
        /// - Complexity: O(log ``count`` + authors).
        public func holds(_ batch: Batch) -> Bool {
            if store.item(Item(batch).name) != nil { return true }
            return (ends + (inheritance?.ends ?? [])).contains { $0.author == batch.author && $0.number >= batch.last }
        }

        /// - Complexity: O(log ``count``) for each batch.
        public mutating func apply(_ record: consuming Record) {
            switch record {
            case .keep(let item): store.put(item)
            case .floor(let floor):
                for batch in Item.forgotten(floor.dropped) { store.remove(batch.name) }
                for page in floor.pages {
                    if page.place < chapters.count {
                        chapters[page.place] = page.bytes
                    } else {
                        chapters.append(page.bytes)
                    }
                }
                (tips, ends) = (floor.tips, floor.ends)
            case .drop(let batch): store.remove(Item.name(batch))
            case .inheritance(var next):
                for batch in Item.forgotten(next.dropped) { store.remove(batch.name) }
                next.dropped = []
                inheritance = next
            case .nothing: break
            }
        }

        /// The fewest records that leave the same image.
        ///
        /// - Complexity: O(``count``).
        public var records: [Record] {
            var result: [Record] = []
            result.reserveCapacity(store.count + 2)
            if let inheritance { result.append(.inheritance(inheritance)) }
            if !chapters.isEmpty {
                let pages = chapters.enumerated().map { Floor.Page(place: $0, bytes: $1) }
                result.append(.floor(Floor(pages: pages, tips: tips, dropped: [], ends: ends)))
            }
            store.forEach { result.append(.keep($0.item)) }
            return result
        }
    }
}

extension Channel {
    /// A change of the state that stands for forgotten batches.
    public struct Floor: Hashable, Listed, WireCodable {
        /// A chapter that is new, or has lost values.
        struct Page: Hashable, Sendable, Listed, WireCodable {
            let place: Int
            let bytes: Bytes

            init(place: Int, bytes: Bytes) {
                self.place = place
                self.bytes = bytes
            }

            func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(place, bytes) }

            init(from reader: inout WireReader) throws(WireError) {
                self.init(place: try reader.smallNumber(), bytes: try reader.bytes(limit: Int(Int32.max)))
            }
        }

        /// Ascending.
        let pages: [Page]
        /// All tips of the state.
        let tips: [Chronicle.Tip]
        /// The batches in it that stood on the disk before.
        let dropped: [Forgotten]
        /// The last forgotten operation of each author.
        let ends: [Reference]

        init(pages: [Page], tips: [Chronicle.Tip], dropped: [Forgotten], ends: [Reference]) {
            self.pages = pages
            self.tips = tips
            self.dropped = dropped
            self.ends = ends
        }

        /// The batches that leave the disk.
        package var droppedMarks: [Mark] { dropped.map { $0.mark } }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(pages, tips, dropped, ends) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.pages = try reader.list(limit: Int(Int32.max))
            self.tips = try reader.list(limit: Int(Int32.max))
            self.dropped = try reader.list(limit: Int(Int32.max))
            self.ends = try reader.list(limit: Int(Int32.max))
        }
    }
}

extension Channel.Stable.Record: Traceable, Listed, WireCodable {
    public func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .keep(let item): sink.tag(0, item)
        case .inheritance(let state): sink.tag(1, state)
        case .drop(let batch): sink.tag(2, batch)
        case .nothing: sink.tag(3, [NodeID]())
        case .floor(let floor): sink.tag(4, floor)
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = try Channel.Inheritance.skipSeal(in: &reader) ? .nothing : .keep(Channel.Item(from: &reader))
        case 1: self = .inheritance(try Channel.Inheritance(from: &reader))
        case 2: self = .drop(try Channel.Forgotten(from: &reader))
        case 3:
            _ = try [NodeID](from: &reader)
            self = .nothing
        case 4: self = .floor(try Channel.Floor(from: &reader))
        case let tag: throw .unknownTag(UInt64(tag))
        }
    }

    public var description: String {
        switch self {
        case .keep(let item): "keep \(item)"
        case .floor(let floor): "floor with \(floor.pages.reduce(0) { $0 + $1.bytes.count }) new bytes"
        case .drop(let batch): "drop \(batch)"
        case .inheritance(let state): "inherit \(state.state.count) bytes"
        case .nothing: "nothing"
        }
    }
}
