package import MeshCore

/// Short names for ids of up to 20 digits: `n1` and so on for the recorded tabs, and then for their other peers.
package struct NodeNames: Sendable {
    private(set) var nodes: [NodeID] = []
    private var names: [NodeID: NodeID] = [:]

    mutating func add(_ node: NodeID) {
        guard names[node] == nil else { return }
        nodes.append(node)
        names[node] = NodeID(UInt64(nodes.count))
    }

    package func short(_ node: NodeID) -> NodeID { names[node] ?? node }

    /// Replaces the ids in a text.
    func short(_ text: String) -> String {
        var (result, rest) = ([UInt8](), Array(text.utf8)[...])
        while let start = rest.firstIndex(of: UInt8(ascii: "n")) {
            result += rest[...start]
            let digits = rest[(start + 1)...].prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            let name = UInt64(String(decoding: digits, as: UTF8.self)).flatMap { names[NodeID($0)] }
            result += name.map { Array("\($0.rawValue)".utf8)[...] } ?? digits
            rest = rest[digits.endIndex...]
        }
        return String(decoding: result + rest, as: UTF8.self)
    }
}
