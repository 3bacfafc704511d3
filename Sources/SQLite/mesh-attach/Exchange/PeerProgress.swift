import MeshCore
import MeshTables

/// The sync status that a database publishes to its peers.
struct PeerProgress: Equatable, WireCodable {
    /// The format of this build's batches and snapshots.
    static let currentFormat: UInt64 = 4

    /// The host name and file path, for display.
    var location: Bytes
    /// The node ID and file path, which stay the same when a restored or recreated file gets a new author ID.
    var origin = Bytes()
    /// The batches that the database has applied.
    var progress = SyncProgress()
    /// The batches that the database has compacted, which it can only provide in a snapshot.
    var compacted = SyncProgress()
    /// The database from which this one requests a snapshot.
    var snapshotSource: NodeID?
    /// The Unix time at which this status was written, in seconds.
    var time: UInt64 = 0
    /// Identifies the writing process, because a restarted process has lost any partially received snapshot.
    var incarnation = UInt64.random(in: 0...UInt64(UInt32.max))
    /// The format of the database's batches and snapshots; the status of format 1 ends before this field.
    var format: UInt64 = currentFormat
    /// Whether the operator has chosen the database's name, which only format 3 may deny.
    var hasChosenName: Bool = true
    /// Hashes of the names of the tables and columns that the database has dropped or unshared, in ascending order.
    var unusedNames: [UInt64] = []
    var isPaused: Bool = false

    /// Why changes cannot be exchanged in both directions with this database.
    var incompatibility: String? {
        if format < Self.currentFormat {
            "it runs an older mesh: its changes arrive here, and changes from here are kept until it is upgraded"
        } else if format > Self.currentFormat {
            "its changes were written by a newer mesh, and are kept until this machine is upgraded"
        } else {
            isPaused ? "its syncing is paused, and its --status says why" : nil
        }
    }

    /// Returns the batches that the database `author` has, given those that this one has.
    ///
    /// The reported progress may predate the peer's own latest changes, which it certainly has.
    func progress(of author: NodeID, knownTo local: SyncProgress) -> SyncProgress {
        progress.without(author).union(with: local.only(author))
    }

    static func origin(node: String, path: String) -> Bytes { Bytes("\(node) \(path)") }

    init(location: Bytes) { self.location = location }

    func encode(into writer: inout WireWriter) {
        writer.bytes(location)
        writer.bytes(origin)
        progress.encode(into: &writer)
        compacted.encode(into: &writer)
        writer.node(snapshotSource)
        writer.number(time)
        writer.number(incarnation)
        writer.number(format)
        writer.flag(hasChosenName)
        // An unused list.
        writer.number(0)
        writer.flag(isPaused)
        for hash in unusedNames { writer.fixed64(hash) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.location = try reader.bytes(limit: 65_536)
        self.origin = try reader.bytes(limit: 65_536)
        self.progress = try SyncProgress(from: &reader)
        self.compacted = try SyncProgress(from: &reader)
        self.snapshotSource = try reader.optionalNode()
        self.time = try reader.number()
        self.incarnation = try reader.number()
        self.format = reader.remaining > 0 ? try reader.number() : 1
        guard (2...Self.currentFormat).contains(format) else { return }
        if format > 2 {
            self.hasChosenName = try reader.flag()
            for _ in 0..<(try reader.count(each: 8, limit: 1_024)) { _ = try reader.fixed64() }
        }
        if format > 3 { self.isPaused = try reader.flag() } else { _ = try reader.bytes(limit: 65_536) }
        while reader.remaining > 0 { unusedNames.append(try reader.fixed64()) }
    }
}
