package import MeshCore

/// How many copies a channel should have, as one of its members remembers it.
///
/// It is the most nodes of the cluster that have stored the channel at once, less those
/// that have since given it up on purpose. A node that has gone from the cluster therefore leaves a vacancy.
package struct ChannelCopyTarget: Equatable, Sendable {
    package typealias Table = SortedMap<Bytes, ChannelCopyTarget>

    /// The number of copies that survives one failure during the replacement of a node.
    package static var limit: Int { 3 }
    package static var fileName: String { "channel-copies" }
    private static var layout: ChecksummedContent { ChecksummedContent(magic: "meshcop", version: 1) }

    package private(set) var count: Int = 1
    /// The nodes of the cluster that stored the channel at the last update.
    private var holders: SortedSet<NodeID> = []

    package init() {}

    /// Creates the target of a restored channel, whose former holders are all gone.
    package init(restoring count: Int) { self.count = min(count, Self.limit) }

    /// Whether the value is worth storing, because the channel wants more than this node's copy.
    package var isShared: Bool { count > 1 }

    package func wantedCopies(in cluster: SortedSet<NodeID>) -> Int { max(1, min(count, cluster.count)) }

    /// - Parameter stores: Whether a node stores the channel; `nil` if this node has no record of that.
    package mutating func update(in cluster: SortedSet<NodeID>, stores: (NodeID) -> Bool?) {
        let current = SortedSet(cluster.filter { stores($0) ?? holders.contains($0) })
        let leaverCount = holders.filter { cluster.contains($0) && !current.contains($0) }.count
        count = max(count - leaverCount, min(current.count, Self.limit), 1)
        holders = current
    }

    /// The content of the file `channel-copies`, whose body has the name, the count and the holders of each channel.
    package static func encoded(_ table: Table) -> [UInt8] {
        layout.encoded { writer in
            for (name, target) in table {
                writer.bytes(name)
                writer.number(target.count)
                Array(target.holders).encode(into: &writer)
            }
        }
    }

    package static func decoded(_ content: [UInt8]) throws(ChecksummedContent.Failure) -> Table {
        try layout.decoded(content) { reader throws(WireError) in
            var table = Table()
            while reader.remaining > 0 {
                let name = try reader.bytes(limit: Channel.Address.qualifiedLimit)
                var target = ChannelCopyTarget()
                target.count = min(Int(clamping: try reader.number()), limit)
                target.holders = SortedSet(try [NodeID](from: &reader))
                table[name] = target
            }
            return table
        }
    }
}
