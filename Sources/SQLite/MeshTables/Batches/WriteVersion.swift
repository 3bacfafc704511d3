import MeshCore

/// A key that totally orders the writes of a cell, identically on all replicas and consistently with causality.
struct WriteVersion: Hashable, Comparable {
    var stamp: HybridLogicalClock.Stamp
    var author: NodeID

    /// The version that precedes every write.
    static var none: WriteVersion { WriteVersion(stamp: .zero, author: NodeID(0)) }

    /// The version of entries that every replica derives by itself.
    static var implicit: WriteVersion { WriteVersion(stamp: HybridLogicalClock.Stamp(1), author: .implicitWriter) }

    static func < (left: WriteVersion, right: WriteVersion) -> Bool {
        left.stamp == right.stamp ? left.author < right.author : left.stamp < right.stamp
    }
}

extension WriteVersion: WireCodable {
    func encode(into writer: inout WireWriter) { writer.fields(stamp, author) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(stamp: try HybridLogicalClock.Stamp(from: &reader), author: try reader.node())
        guard stamp < Batch.stampLimit, author.rawValue < 1 << 63 else { throw .invalid("the version of a write") }
    }

    /// Reads a timestamp and an author that this database stored.
    init(stamp: SQLValue, author: SQLValue) {
        self.init(stamp: HybridLogicalClock.Stamp(stamp.unsigned), author: NodeID(author.unsigned))
    }

    /// The timestamp and the author as SQL values.
    var values: [SQLValue] { [SQLValue(unsigned: stamp.rawValue), SQLValue(unsigned: author.rawValue)] }
}

/// Author IDs that no database has.
extension NodeID {
    /// The author of insertions and deletions of format 1, whose timestamps are causal lengths.
    static var legacyWriter: NodeID { NodeID(1) }
    /// The author of entries that every replica derives by itself, so that they count once.
    static var implicitWriter: NodeID { NodeID(2) }
}
