import MeshCore

/// The self-describing form of a `Codable` value.
///
/// All nodes are in one array and hold no references, because a simulation builds several trees for each message.
struct CodedTree {
    /// The type of a node; the numbers are a stored format and must not change.
    enum Tag: UInt8 {
        case null, flag, signed, unsigned, real, bytes, list, fields
    }

    struct Node {
        var tag: Tag
        /// The bits of a number or a flag.
        var bits: UInt64 = 0
        /// Where a byte string is in ``CodedTree/storage``.
        var bytes = 0..<0
        /// Where the name of a field is in ``CodedTree/storage``.
        var name = 0..<0
        var childCount = 0
        var firstChild = 0
        var lastChild = 0
        var nextSibling = 0
        /// The node that an encoder has put in place of this one; 0 if there is none.
        var singleValue = 0
    }

    /// The indices of the children of a node.
    struct Children: Sequence, IteratorProtocol {
        let nodes: [Node]
        var index: Int
        var remaining: Int

        mutating func next() -> Int? {
            guard remaining > 0 else { return nil }
            remaining -= 1
            defer { index = nodes[index].nextSibling }
            return index
        }
    }

    /// The nodes; the first is the root.
    var nodes: [Node] = []
    /// The names and the byte strings.
    let storage: Bytes

    /// Enough nodes for a typical message, in less than the 1 KiB up to which allocations are fastest.
    static var firstCapacity: Int { 11 }
    /// The deepest nesting that is decoded, so that a peer cannot overflow the stack.
    private static var depthLimit: Int { 64 }

    func children(of index: Int) -> Children {
        Children(nodes: nodes, index: nodes[index].firstChild, remaining: nodes[index].childCount)
    }

    func name(of index: Int) -> Bytes { storage.part(nodes[index].name) }

    /// The value of a node; `nil` if it is null or a container.
    func scalar(at index: Int) -> CodedScalar? {
        let node = nodes[index]
        return switch node.tag {
        case .flag: .flag(node.bits != 0)
        case .signed: .signed(Int64(bitPattern: node.bits))
        case .unsigned: .unsigned(node.bits)
        case .real: .real(Double(bitPattern: node.bits))
        case .bytes: .bytes(storage.part(node.bytes))
        case .null, .list, .fields: nil
        }
    }

    /// Lists a node and its descendants.
    @_specialize(where Sink == Digest)
    @_specialize(where Sink == WireWriter)
    func list<Sink: FieldSink>(_ index: Int, into sink: inout Sink) {
        let node = nodes[index]
        guard node.singleValue == 0 else { return list(node.singleValue, into: &sink) }
        sink.tag(node.tag.rawValue)
        switch node.tag {
        case .null: break
        case .flag: sink.field(node.bits != 0)
        case .signed: sink.signed(Int64(bitPattern: node.bits))
        case .unsigned: sink.field(node.bits)
        case .real: sink.fixed64(node.bits)
        case .bytes: sink.field(storage.part(node.bytes))
        case .list, .fields:
            sink.field(node.childCount)
            var child = node.firstChild
            for _ in 0..<node.childCount {
                if node.tag == .fields { sink.bytes(name(of: child)) }
                list(child, into: &sink)
                child = nodes[child].nextSibling
            }
        }
    }
}

extension CodedTree {
    init(from reader: inout WireReader) throws(WireError) {
        var whole = reader
        storage = whole.rest()
        nodes.reserveCapacity(Self.firstCapacity)
        try readNode(named: 0..<0, from: &reader, depth: 0)
    }

    private mutating func readNode(named name: Range<Int>, from reader: inout WireReader, depth: Int) throws(WireError)
    {
        guard depth <= Self.depthLimit else { throw .invalid("a value that is nested more than 64 levels deep") }
        let number = try reader.byte()
        guard let tag = Tag(rawValue: number) else { throw .unknownTag(UInt64(number)) }
        var node = Node(tag: tag, name: name)
        switch tag {
        case .null: break
        case .flag: node.bits = try reader.flag() ? 1 : 0
        case .signed: node.bits = UInt64(bitPattern: try reader.signed())
        case .unsigned: node.bits = try reader.number()
        case .real: node.bits = try reader.fixed64()
        case .bytes: node.bytes = try readRange(from: &reader)
        case .list, .fields:
            let parent = nodes.count
            nodes.append(node)
            for _ in 0..<(try reader.count(each: tag == .fields ? 2 : 1, limit: .max)) {
                let child = nodes.count
                try readNode(named: tag == .fields ? readRange(from: &reader) : 0..<0, from: &reader, depth: depth + 1)
                nodes.link(child, to: parent)
            }
            return
        }
        nodes.append(node)
    }

    /// Reads a byte string, and returns where it is in ``storage``.
    private func readRange(from reader: inout WireReader) throws(WireError) -> Range<Int> {
        let count = try reader.sharedBytes(limit: .max).count
        let end = storage.count - reader.remaining
        return end - count..<end
    }
}

extension [CodedTree.Node] {
    /// Makes a node the last child of another.
    mutating func link(_ child: Int, to parent: Int) {
        if self[parent].childCount == 0 {
            self[parent].firstChild = child
        } else {
            self[self[parent].lastChild].nextSibling = child
        }
        self[parent].lastChild = child
        self[parent].childCount += 1
    }
}
