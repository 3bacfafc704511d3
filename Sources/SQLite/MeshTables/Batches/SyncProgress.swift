public import MeshCore

/// A version vector: the timestamp of the last batch of each author that a database has applied.
public struct SyncProgress: Hashable, Sendable, WireCodable {
    package private(set) var stamps = SortedMap<NodeID, HybridLogicalClock.Stamp>()

    public init() {}

    /// The timestamp of an author's last batch, or zero if there is none.
    package subscript(author: NodeID) -> HybridLogicalClock.Stamp {
        get { stamps[author] ?? .zero }
        set { stamps[author] = newValue }
    }

    /// Whether this vector includes every batch that another one includes.
    public func covers(_ other: SyncProgress) -> Bool { other.stamps.allSatisfy { self[$0.key] >= $0.value } }

    /// Whether this vector includes the batch of a write.
    func includes(_ version: WriteVersion) -> Bool { self[version.author] >= version.stamp }

    /// Advances the vector to a version, unless it is further already.
    mutating func include(_ version: WriteVersion) { self[version.author] = max(self[version.author], version.stamp) }

    /// The latest timestamp of any author.
    var latest: HybridLogicalClock.Stamp { stamps.values.max() ?? .zero }

    /// Advances the vector by a batch, unless an earlier batch of its author is missing.
    public mutating func add(_ batch: Batch) {
        if batch.previous <= self[batch.author] { include(batch.version) }
    }

    /// Returns the pointwise minimum: the batches that both vectors include.
    public func intersection(with other: SyncProgress) -> SyncProgress {
        var shared = SyncProgress()
        for (author, stamp) in stamps where other[author] > .zero { shared[author] = min(stamp, other[author]) }
        return shared
    }

    /// Returns the pointwise maximum: the batches that either vector includes.
    package func union(with other: SyncProgress) -> SyncProgress {
        var joined = self
        for (author, stamp) in other.stamps { joined[author] = max(stamp, joined[author]) }
        return joined
    }

    /// Returns the vector restricted to one author.
    package func only(_ author: NodeID) -> SyncProgress {
        var progress = SyncProgress()
        if self[author] > .zero { progress[author] = self[author] }
        return progress
    }

    /// Returns the vector without one author.
    package func without(_ author: NodeID) -> SyncProgress {
        var others = self
        others.stamps[author] = nil
        return others
    }

    public func encode(into writer: inout WireWriter) {
        writer.number(stamps.count)
        for (author, stamp) in stamps { writer.fields(author, stamp) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(each: 2, limit: 1 << 20)) {
            let author = try reader.node()
            let stamp = try HybridLogicalClock.Stamp(from: &reader)
            guard stamp < .limit, author.rawValue < 1 << 63 else { throw .invalid("the progress of an author") }
            stamps[author] = stamp
        }
    }
}
