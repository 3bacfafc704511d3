import MeshCore

/// The stored rows of another database, for one that lacks its compacted batches.
struct Snapshot {
    let progress: SyncProgress
    let compaction: CompactionState
    var changes: Changes

    init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.byte()
        guard (LegacyBatch.format...Batch.version).contains(version) else { throw .unknownVersion(version) }
        progress = try SyncProgress(from: &reader)
        if version == LegacyBatch.format {
            compaction = CompactionState()
            changes = try Changes(legacySnapshot: &reader)
        } else {
            compaction = try CompactionState(from: &reader)
            changes = try Changes(from: &reader, format: version)
        }
    }
}
