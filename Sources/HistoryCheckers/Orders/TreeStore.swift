/// Immutable arrays as binary trees that share their nodes, so that a state of any size is one comparable `Value`.
///
/// `null` is the array whose elements are all `null`. An array of depth `d` has 2^d elements.
struct TreeStore: Sendable {
    private var nodes: Numbering = Numbering()

    /// The number of nodes, which bounds the memory in use.
    var count: Int { nodes.count }

    /// The least depth for this many elements.
    static func depth(for count: Int) -> Int { count <= 1 ? 0 : Int.bitWidth - (count - 1).leadingZeroBitCount }

    mutating func join(_ left: Value, _ right: Value) -> Value {
        left == .null && right == .null ? .null : Value(small: Int64(nodes.add(left, right)))
    }

    func split(_ node: Value) -> (first: Value, second: Value) {
        node.integer.map { nodes.entries[Int($0)] } ?? (.null, .null)
    }

    func element(_ index: Int, of root: Value, depth: Int) -> Value {
        var node = root
        for level in (0..<depth).reversed() { node = index >> level & 1 == 0 ? split(node).first : split(node).second }
        return node
    }

    mutating func setting(_ index: Int, of root: Value, depth: Int, to value: Value) -> Value {
        guard depth > 0 else { return value }
        var (left, right) = split(root)
        if index >> (depth - 1) & 1 == 0 {
            left = setting(index, of: left, depth: depth - 1, to: value)
        } else {
            right = setting(index, of: right, depth: depth - 1, to: value)
        }
        return join(left, right)
    }

    /// The array that holds `true` at these ascending indices.
    mutating func marking(_ indices: ArraySlice<Int>, depth: Int) -> Value {
        guard !indices.isEmpty, depth > 0 else { return indices.isEmpty ? .null : Value(true) }
        let middle = indices.firstIndex { $0 >> (depth - 1) & 1 == 1 } ?? indices.endIndex
        let left = marking(indices[..<middle], depth: depth - 1)
        let right = marking(indices[middle...], depth: depth - 1)
        return join(left, right)
    }
}
