package import MeshCore

/// What one node has found would be lost without a node, which may be itself.
package struct LossReport: Sendable {
    /// The ids of the holdings that have no other replica, and of those that no other replica has confirmed.
    var lost: [Bytes] = []
    var incomplete: [Bytes] = []
    /// The number of both that the asker may not learn of.
    var hiddenCount: Int = 0
    /// How many secret holdings the node has announced, and how many of those the reporting node could check.
    var announcedSecretCount: Int = 0
    var checkedSecretCount: Int = 0
    /// The losses of all kinds, each as a clause without names.
    var texts: [String] = []

    init() {}

    package var item: Bytes {
        var writer = WireWriter()
        for count in [hiddenCount, announcedSecretCount, checkedSecretCount] { writer.number(count) }
        for list in [lost, incomplete, texts.map { Bytes($0) }] {
            writer.number(list.count)
            for element in list { writer.bytes(element) }
        }
        return Bytes(writer.take())
    }

    init(_ item: Bytes) throws(WireError) {
        var reader = WireReader(item)
        func list() throws(WireError) -> [Bytes] {
            var list: [Bytes] = []
            for _ in 0..<(try reader.count(limit: reader.remaining)) {
                list.append(try reader.bytes(limit: item.count))
            }
            return list
        }
        hiddenCount = Int(clamping: try reader.number())
        announcedSecretCount = Int(clamping: try reader.number())
        checkedSecretCount = Int(clamping: try reader.number())
        (lost, incomplete) = (try list(), try list())
        texts = try list().map { String(decoding: $0.slice, as: UTF8.self) }
    }
}
