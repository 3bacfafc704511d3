import MeshCore

/// Holds the changes that were made under another schema, unless one of the two has only added tables or columns.
///
/// A database that is behind gets them once it has migrated. One that is ahead gets them once a batch of its own schema
/// depends on them, which then also has what the migration made of them.
final class SchemaAgreement: DatabasePart, UsesCatalog, UsesMatcher {
    /// The beginning of every reason for holding a batch.
    static let prefix: String = "the same "
    private static let releasedSetting: String = "released"

    /// By table ID: the batches on which waiting ones of the local schema depend; a cache for one transaction.
    private var needed: [Int64: SyncProgress]?

    override func resetForTransaction() { needed = nil }

    func disagreement(with batch: Batch) throws(TablesError) -> String? { try batch.changes().flatMap(disagreement) }

    func disagreement(with changes: Changes) -> String? { changes.tables.values.compactMap(difference).min() }

    /// Returns why a batch must not be applied yet.
    func hold(of batch: Batch) throws(TablesError) -> String? {
        guard let changes = try batch.changes(), let reason = disagreement(with: changes) else { return nil }
        let released: SyncProgress? = try connection.setting(Self.releasedSetting).decoding(SyncProgress.init(from:))
        guard released?.includes(batch.version) != true else { return nil }
        if needed == nil {
            needed = [:]
            for waiting in try waitingBatches(where: "reason NOT GLOB '\(Self.prefix)*'") { try noteWaiting(waiting) }
        }
        let isNeeded: Bool = changes.tables.values.filter { difference(from: $0) != nil }.allSatisfy { remote in
            local(remote).flatMap { needed?[$0.id] }?.includes(batch.version) == true
        }
        return isNeeded ? nil : reason
    }

    /// Records what a batch depends on that has just begun to wait.
    func noteWaiting(_ batch: Batch) throws(TablesError) {
        guard needed != nil, let changes = try batch.changes(), disagreement(with: changes) == nil else { return }
        for remote in changes.tables.values where remote.presence == .present {
            guard let table = local(remote), remote.versions.last.map(catalog.versions.contains) ?? true else {
                continue
            }
            let context: SyncProgress = try batch.context().union(with: needed?[table.id] ?? SyncProgress())
            needed?[table.id] = context
        }
    }

    /// Brings the reasons of the waiting batches up to date after a migration.
    func reviewWaitingBatches() throws(TablesError) {
        for batch in try waitingBatches(where: "1") {
            let reason: String = try disagreement(with: batch) ?? "an earlier batch of \(batch.author)"
            try connection.run(
                "UPDATE mesh_waiting SET reason = ? WHERE stamp = ? AND author = ?",
                [SQLValue(reason)] + batch.version.values)
        }
    }

    /// Lets the batches that are held be applied as they are, and takes their versions as equal to this database's.
    func release() throws(TablesError) {
        var released: SyncProgress = SyncProgress()
        for batch in try waitingBatches(where: "1") {
            released.include(batch.version)
            for case let version? in try batch.changes()?.tables.values.map({ $0.versions.last }) ?? []
            where !catalog.versions.contains(version) {
                catalog.versions.insert(version, at: 0)
            }
        }
        try connection.set(Self.releasedSetting, to: .encoding(released.encode))
        catalog.requestReview()
    }

    private func waitingBatches(where condition: String) throws(TablesError) -> [Batch] {
        try connection.all("SELECT batch FROM mesh_waiting WHERE \(condition)").map { row throws(TablesError) in
            try Batch(stored: row[0].bytes)
        }
    }

    /// Returns the shared table that a description is about, even if its primary key is another.
    private func local(_ remote: TableDescription) -> Table? {
        let table: Table? =
            matcher.records(for: remote).first { $0.isPresent } ?? catalog.sharedTable(named: remote.names.current)
        return table?.isPresent == true ? table : nil
    }

    private func difference(from remote: TableDescription) -> String? {
        guard remote.presence == .present, let table = local(remote) else { return nil }
        guard table.description.hasSameKey(as: remote) else { return "\(Self.prefix)primary key of \(table.name)" }
        guard table.name.folded == remote.names.folded else {
            return "\(Self.prefix)name for \(table.name), which a peer calls \(remote.names.current)"
        }
        for case (let column, let id?) in zip(remote.columns, matcher.columns(of: table, for: remote)) {
            let presences: Set<Presence> = [column.presence, table.columns[id].presence]
            if presences == [.present, .dropped], column.presence == .dropped || table.hadColumn(id) {
                return "\(Self.prefix)columns, of which one side has dropped \(table.fullName(of: id))"
            } else if presences == [.present], column.names.folded != table.columns[id].names.folded {
                return "\(Self.prefix)name for \(table.fullName(of: id)), which a peer calls \(column.names.current)"
            }
        }
        guard let theirs = remote.versions.last, !remote.versions.contains(where: catalog.versions.contains) else {
            return nil
        }
        return "\(Self.prefix)migrations: \(catalog.versions.last ?? "none") here, and \(theirs) on a peer"
    }
}
