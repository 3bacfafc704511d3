package import MeshCore

/// One version of one item that a node has, or knows to exist, and the nodes that should have it.
///
/// Only its kind of data interprets the id and the version. Everything that counts copies treats all kinds alike.
package struct Holding: Equatable, Sendable {
    package var id: Bytes
    package var version: Bytes
    /// What an operator calls the item, such as `channel orders`; empty if items of its kind are only counted.
    ///
    /// It is never sent to another node.
    package var label: String
    /// The nodes that should have a copy, which may include this one.
    ///
    /// Only these learn the id and the version.
    package var replicas: [NodeID]
    /// The nodes that are to get a copy without an operator's help; usually the replicas.
    package var recipients: [NodeID]
    /// The number of copies that the item should have; it exceeds the number of replicas if some have gone.
    package var wantedCopies: Int
    /// Whether this node has the item on its disk; if not, it only knows that some node had it.
    package var isHeld: Bool
    /// Whether other members may not learn its id even if it is lost, as with a closed channel.
    package var isSecret: Bool = false
    /// Whether it was offered to a node that is no replica, which needs it only while it is about to become one.
    package var isOptional: Bool = false

    package init(
        id: Bytes, version: Bytes, label: String = "", replicas: [NodeID], wantedCopies: Int, isHeld: Bool = true
    ) {
        self.id = id
        self.version = version
        self.label = label
        self.replicas = replicas
        recipients = replicas
        self.wantedCopies = wantedCopies
        self.isHeld = isHeld
    }

    /// A hash of the id and the version.
    var digest: UInt64 {
        var digest = Digest()
        digest.mix(id)
        digest.mix(version)
        return digest.value
    }

    /// Encodes the ids and the versions, in parts that each fit in a frame.
    static func pages(of holdings: [Holding], after head: [UInt8]) -> [Bytes] {
        QueryMessage.pages(of: holdings, after: head) { holding, writer in
            writer.bytes(holding.id)
            writer.bytes(holding.version)
        }
    }

    /// Decodes the rest of such a part.
    static func list(in reader: inout WireReader) throws(WireError) -> [Holding] {
        var holdings: [Holding] = []
        while reader.remaining > 0 {
            let (id, version) = (try reader.bytes(limit: Frame.byteLimit), try reader.bytes(limit: Frame.byteLimit))
            holdings.append(Holding(id: id, version: version, replicas: [], wantedCopies: 1))
        }
        return holdings
    }
}
