import MeshCore
import MeshTables

/// Makes an attachment of format 1 say that it cannot read this database's changes.
///
/// Such an attachment skips newer batches without a message, but prints "LOCATION is attached as well" for each new
/// peer. The notice is therefore a second status, under an ID of its own, whose location is the explanation.
enum UpgradeNotice {
    /// The bit that distinguishes the ID of a notice from that of its database.
    static let idBit: UInt64 = 1 << 62

    /// Returns the write that publishes the notice for a status, or with `nil` deletes it.
    static func write(for status: PeerProgress?, of author: NodeID) -> SyncChannel.Write {
        let key = "\(author.rawValue | idBit)"
        guard var notice = status else { return (key, nil) }
        notice.location = Bytes(
            """
            upgrade this machine: changes written by a newer mesh cannot be read here, and are kept until then; \
            \(notice.location)
            """)
        // Only the real status offers and requests snapshots.
        (notice.compacted, notice.snapshotSource) = (SyncProgress(), nil)
        return (key, Base64Codec.encode(notice))
    }
}
