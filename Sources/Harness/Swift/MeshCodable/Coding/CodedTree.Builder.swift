import MeshCore
import RuntimeMetadata

extension CodedTree {
    /// The tree that the encoders and containers of one value share; they may fill their nodes in any order.
    final class Builder {
        private(set) var nodes: [Node] = []
        private var storage: [UInt8] = []

        /// Enough bytes for the names in a typical message.
        private static var firstByteCapacity: Int { 96 }

        init() {
            nodes.reserveCapacity(CodedTree.firstCapacity)
            storage.reserveCapacity(Self.firstByteCapacity)
        }

        var tree: CodedTree { CodedTree(nodes: nodes, storage: Bytes(storage)) }

        /// Adds a node without a parent, and returns its index.
        func add(_ node: Node) -> Int {
            nodes.append(node)
            return nodes.count - 1
        }

        /// Adds a value without a parent, and returns its index.
        func add<Value: Encodable>(encoding value: Value) throws -> Int {
            if let type = codedLeafType(Value.self) {
                return add(unsafe withUnsafePointer(to: value) { unsafe type.leaf(at: $0) })
            }
            let encoder = ValueEncoder(builder: self, index: add(Node(tag: .fields)))
            try value.encode(to: encoder)
            if nodes[encoder.index].childCount > 1, let width = TypeMetadata(Value.self).unorderedEntryWidth {
                sortChildren(of: encoder.index, entryWidth: width)
            }
            return encoder.index
        }

        private func add(_ scalar: CodedScalar) -> Int {
            switch scalar {
            case .flag(let flag): return add(Node(tag: .flag, bits: flag ? 1 : 0))
            case .signed(let number): return add(Node(tag: .signed, bits: UInt64(bitPattern: number)))
            case .unsigned(let number): return add(Node(tag: .unsigned, bits: number))
            case .real(let number): return add(Node(tag: .real, bits: number.bitPattern))
            case .bytes(let bytes):
                let start = storage.count
                storage.append(contentsOf: bytes.slice)
                return add(Node(tag: .bytes, bytes: start..<storage.count))
            }
        }

        /// Makes a node the last element of a list.
        func link(_ child: Int, to parent: Int) { nodes.link(child, to: parent) }

        /// Makes a node the last field of another.
        func link(_ child: Int, to parent: Int, named name: String) {
            var name = name
            let start = storage.count
            name.withUTF8 { unsafe storage.append(contentsOf: $0) }
            nodes[child].name = start..<storage.count
            nodes.link(child, to: parent)
        }

        func makeList(_ index: Int) { nodes[index].tag = .list }

        /// Makes a node stand for another, whatever else its encoder is given.
        func setSingleValue(of index: Int, to value: Int) { nodes[index].singleValue = value }

        /// Sorts the entries of a set or a dictionary by their names, or else by their encodings.
        ///
        /// - Parameter width: The number of consecutive elements of a list that form one entry.
        private func sortChildren(of parent: Int, entryWidth width: Int) {
            let sorted = tree.sortedChildren(of: parent, entryWidth: width)
            nodes[parent].childCount = 0
            for child in sorted { link(child, to: parent) }
        }
    }

    private func sortedChildren(of parent: Int, entryWidth width: Int) -> [Int] {
        let children = Array(children(of: parent))
        guard nodes[parent].tag == .list else { return children.sorted { name(of: $0) < name(of: $1) } }
        let entries = stride(from: 0, to: children.count, by: width).map { start in
            let entry = children[start..<start + width]
            var writer = WireWriter()
            for child in entry { list(child, into: &writer) }
            return (encoding: Bytes(writer.bytes), children: entry)
        }
        return entries.sorted { $0.encoding < $1.encoding }.flatMap { $0.children }
    }
}
