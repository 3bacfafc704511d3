package import MeshCore

/// The ``MembershipRecord``s that a node keeps of itself and of its peers.
///
/// Layout: magic, version (1), each node with its displaced records, each node with its latest ones, CRC-32C (4).
package struct MembershipRecords: Sendable {
    /// One record for each node and channel.
    package typealias Table = SortedMap<NodeID, SortedMap<Bytes, MembershipRecord>>

    private static var layout: ChecksummedContent { ChecksummedContent(magic: "meshmbr", version: 1) }
    /// The first bytes of a message: a tag that is no version of ``ChannelEnvelope``, and the version of this format.
    static var messagePrefix: [UInt8] { [UInt8(ascii: "M"), 1] }
    private static var recordsPerMessage: Int { 1_024 }

    /// The problem of a node for which `MembershipTable.hasLoss` holds.
    package static var lossText: String { "this node has lost the files of channels, and is rejoining them" }

    package internal(set) var latest: Table = Table()
    /// The first record of each node and channel that a relayed one has replaced since that node was last linked.
    ///
    /// A node that was rolled back may have reused revisions, so only this record may prove its loss.
    var displaced: Table = Table()

    package init() {}

    /// Returns the latest record of each node that has one for a channel.
    package func all(of name: Bytes) -> SortedMap<NodeID, MembershipRecord> {
        var found = SortedMap<NodeID, MembershipRecord>()
        for (node, records) in latest { found[node] = records[name] }
        return found
    }

    package var encoded: [UInt8] {
        Self.layout.encoded { writer in
            for table in [displaced, latest] {
                for (node, records) in table { MembershipRecord.encode(records.values, of: node, into: &writer) }
            }
        }
    }

    package static func decoded(_ content: [UInt8]) throws(ChecksummedContent.Failure) -> MembershipRecords {
        try layout.decoded(content) { reader throws(WireError) in
            var all = MembershipRecords()
            while reader.remaining > 0 {
                let (node, list) = try MembershipRecord.decode(from: &reader)
                var records = SortedMap<Bytes, MembershipRecord>()
                for record in list { records[record.channel] = record }
                all.displaced[node] = all.latest[node]
                all.latest[node] = records
            }
            return all
        }
    }

    /// Whether the body of a frame is a message of records; nodes that do not know those ignore them.
    package static func isMessage(_ content: [UInt8]) -> Bool { content.starts(with: messagePrefix) }

    package static func envelopes(_ records: [MembershipRecord], of node: NodeID, to peer: NodeID) -> [ChannelEnvelope]
    {
        stride(from: 0, to: records.count, by: recordsPerMessage).map { start in
            var writer = WireWriter(appendingTo: messagePrefix)
            MembershipRecord.encode(records[start...].prefix(recordsPerMessage), of: node, into: &writer)
            return ChannelEnvelope(writer.take(), peer)
        }
    }
}
