import MeshCore

/// The stored rows of another database, for one that lacks its compacted batches.
struct Snapshot {
    let isLegacy: Bool
    let progress: SyncProgress
    let compaction: CompactionState
    var changes: Changes

    init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.byte()
        isLegacy = version == LegacyBatch.format
        guard (LegacyBatch.format...Batch.version).contains(version) else { throw .unknownVersion(version) }
        progress = try SyncProgress(from: &reader)
        compaction = isLegacy ? CompactionState() : try CompactionState(from: &reader)
        changes = isLegacy ? try Changes(legacySnapshot: &reader) : try Changes(from: &reader)
    }
}
