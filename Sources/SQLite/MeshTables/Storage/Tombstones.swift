import MeshCore

/// Frees the bookkeeping of deleted rows, without letting a backup or an old copy bring them back.
///
/// A row is freed only after its deletion has left the log. What remains is one timestamp for each author, and a hash
/// in `mesh_deleted` for each row from before the sharing.
final class Tombstones: DatabasePart, UsesClock, UsesBatchLog, UsesCatalog, UsesStore, UsesEditor {
    /// A cache for one transaction.
    private var knownToHaveHashes: Bool?

    override func resetForTransaction() { knownToHaveHashes = nil }

    /// The days for which the hash of a deleted row from before the sharing, or of a late child, is kept.
    private static let retentionDays: Int64 = 90

    /// For each author, the latest write that belonged to a freed row.
    var freed: SyncProgress {
        get throws(TablesError) { try connection.setting("freed").decoding(SyncProgress.init(from:)) ?? SyncProgress() }
    }

    func addFreed(_ more: SyncProgress) throws(TablesError) {
        try connection.set("freed", to: .encoding(try freed.union(with: more).encode))
    }

    /// Whether a database that does not have a row must have deleted and freed it.
    static func wasFreed(_ entries: some Sequence<Entry>, freed: SyncProgress, progress: SyncProgress) -> Bool {
        entries.contains { entry in
            guard entry.kind == .insertion, entry.version.author != .legacyWriter else { return false }
            // A row of format 1 has its real insertion in an entry that is not live.
            return entry.isLive
                ? freed.includes(entry.version) : freed[.legacyWriter] > .zero && progress.includes(entry.version)
        }
    }

    /// Deletes a row again that a restored file has sent as an old one, which databases that have freed less accept.
    func repeatDeletion(of row: Row, _ entries: [Entry], freed: SyncProgress) throws(TablesError) {
        try editor.change(row, by: RowState(joining: entries).deletion { freed.includes($0.version) })
    }

    /// An SQL condition for the rows whose deletion is no longer in the log, so that all peers have it.
    static let isFreeable: String =
        "deleted IS NOT NULL AND deleted < (SELECT coalesce(min(stamp), 9223372036854775807) FROM mesh_log)"

    /// Frees as many rows as one slice can, the oldest first.
    func freeDeletedRows() throws(TablesError) {
        invariant(!transaction.isDeferred, "rows are freed under the write lock")
        let oldest = "SELECT rowid FROM mesh_rows WHERE \(Self.isFreeable) ORDER BY deleted, rowid"
        let isNext = "rowid IN (\(oldest) LIMIT \(file.pace.rowCount))"
        let today = clock.today
        var writes: SyncProgress = SyncProgress()
        try connection.rows("SELECT k, alias, state, t FROM mesh_rows WHERE \(isNext)") {
            found throws(TablesError) in
            guard let table = catalog.table(found.integer(3)) else { return }
            let row = try store.load(found, of: table)
            let deletions = row.state.entries(.deletion)
            for entry in deletions { writes.include(entry.version) }
            guard deletions.contains(where: { $0.tag == 1 }) else { return }
            try connection.run("INSERT OR REPLACE INTO mesh_deleted VALUES (?, ?)", [hash(of: row), .integer(today)])
        }
        try connection.run("DELETE FROM mesh_rows WHERE \(isNext)")
        guard !writes.stamps.isEmpty else { return }
        try addFreed(writes)
        try connection.run("DELETE FROM mesh_deleted WHERE day < ?", [.integer(today - Self.retentionDays)])
        try forgetLateChildren(before: today - Self.retentionDays)
    }

    private func hash(of row: Row) -> SQLValue {
        SQLValue(unsigned: CompactionState.hash(of: row.id, inTable: row.table.id))
    }

    var compactionState: CompactionState {
        get throws(TablesError) {
            let hashes = try connection.all("SELECT hash FROM mesh_deleted").map { $0[0].unsigned }
            return CompactionState(
                compacted: try batchLog.compactedBatches(), freed: try freed, deletedHashes: Set(hashes),
                lateChildren: try lateChildren)
        }
    }

    /// Whether any row from before the sharing was deleted and freed.
    var hasDeletedHashes: Bool {
        get throws(TablesError) { try knownToHaveHashes.cached(connection.hasRow(in: "mesh_deleted")) }
    }

    /// Whether a row from before the sharing with this identity was deleted and freed.
    func wasDeletedBefore(_ row: Row) throws(TablesError) -> Bool {
        guard try hasDeletedHashes else { return false }
        return try connection.hasRows("SELECT 1 FROM mesh_deleted WHERE hash = ?", [hash(of: row)])
    }

    /// Deletes a row from before the sharing again, if an earlier copy of it was deleted and freed.
    func deleteIfDeletedBefore(_ row: Row) throws(TablesError) {
        guard try hasDeletedHashes, let insertion = row.state.insertion, insertion.rank < .write,
            try wasDeletedBefore(row)
        else { return }
        try editor.deleteAndList(row)
    }
}

/// The references that arrived after the deletion of their parent; see ``LateChildren``.
extension Tombstones {
    private static let lateChildPrefix: String = "late child "

    /// The hashes of the writes by which late children refer to their parents.
    var lateChildren: Set<UInt64> {
        get throws(TablesError) {
            let names = try connection.settings(startingWith: Self.lateChildPrefix).compactMap { $0[0].string }
            return Set(names.compactMap { UInt64($0.dropFirst(Self.lateChildPrefix.count)) })
        }
    }

    func addLateChild(_ hash: UInt64) throws(TablesError) {
        try connection.run(
            "INSERT OR IGNORE INTO mesh_state VALUES (?, ?)",
            [SQLValue("\(Self.lateChildPrefix)\(hash)"), .integer(clock.today)])
    }

    private func forgetLateChildren(before day: Int64) throws(TablesError) {
        try connection.run(
            "DELETE FROM mesh_state WHERE name GLOB '\(Self.lateChildPrefix)*' AND value < ?", [.integer(day)])
    }
}
