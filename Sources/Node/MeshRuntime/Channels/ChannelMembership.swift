import MeshCore

/// What a node records about a channel outside the channel's folder, so that it notices when that folder loses data.
///
/// Layout: magic, version (1), phase (1), whether the batch is known (1), batch (36), members, CRC-32C (4).
struct ChannelMembership: Equatable {
    private static let magic: [UInt8] = Array("meshchn".utf8)
    private static let version: UInt8 = 1

    enum Phase: UInt8 {
        /// The node is a member and has stored nothing yet.
        case empty
        case stored
        /// The log has lost records, which the node is fetching from its peers.
        case recovering
        case left
        /// The node had left, and is fetching its own earlier batches.
        case rejoining
    }

    var phase: Phase
    /// The node's latest batch, `BatchReference.none` if it has none, or `nil` if that is unknown.
    ///
    /// An edit made without this batch would reuse its operation numbers, which is an equivocation.
    var latestOwn: Channel.BatchReference? = Channel.BatchReference.none
    /// The other members at the time of leaving, which may have that batch.
    var members: [NodeID] = []
    /// The roster of a closed channel that a node without a folder has left; it is not encoded.
    var roster: KeptRoster?

    var encoded: [UInt8] {
        var writer = WireWriter(appendingTo: Self.magic + [Self.version, phase.rawValue])
        writer.flag(latestOwn != nil)
        (latestOwn ?? Channel.BatchReference.none).encode(into: &writer)
        members.encode(into: &writer)
        writer.fixed32(Checksum.crc32c(writer.bytes))
        return writer.take()
    }

    /// Decodes the content of a file, or returns `nil` if it is damaged.
    static func decoded(_ content: [UInt8], of path: String) throws(FileError) -> ChannelMembership? {
        guard content.count > magic.count + 4, content.starts(with: magic) else { return nil }
        var checksum = WireReader(Array(content.suffix(4)))
        guard (try? checksum.fixed32()) == Checksum.crc32c(content, count: content.count - 4) else { return nil }
        guard content[magic.count] == version else { throw .newer(path) }
        var reader = WireReader(Array(content.dropFirst(magic.count + 1)))
        guard let phase = try? Phase(rawValue: reader.byte()), let isKnown = try? reader.flag(),
            let batch = try? Channel.BatchReference(from: &reader), let members = try? [NodeID](from: &reader)
        else { return nil }
        return ChannelMembership(phase: phase, latestOwn: isKnown ? batch : nil, members: members)
    }

    /// Whether a replica is known to have all of this node's own batches.
    func isOwnHistory(in machine: borrowing Channel.Node) -> Bool {
        // The batches of a former writer may have been withdrawn.
        if machine.roster != nil, machine.role == .reader || machine.hasRemoved(machine.id) { return true }
        guard let latestOwn else { return false }
        return latestOwn == Channel.BatchReference.none || machine.contains(reference: latestOwn)
    }
}
