import MeshCore

/// Merging the rows of a first exchange in slices, which applications see one after the other.
///
/// Those are the rows that a batch has from before the sharing, and the rows of a database's first snapshot. The batch
/// or snapshot is stored first, and no process does other work on the file until it has finished the merge.
extension SharedDatabase {
    /// The position in `mesh_log` of what is being merged; a snapshot has no author there.
    private static let mergeSetting: String = "merging"

    private enum Source {
        case batch(Batch)
        case snapshot(Snapshot)
    }

    var hasUnfinishedMerge: Bool {
        get throws(TablesError) { try connection.setting(Self.mergeSetting) != .null }
    }

    /// Applies batches in transactions of limited size.
    func applyInSlices(_ batches: [Batch]) throws(TablesError) {
        var (pace, rest) = (pace, batches[...])
        while let first = rest.first {
            if try beginMerge(of: first, among: batches) {
                try finishMerge()
                rest.removeFirst()
                continue
            }
            // A compressed row seldom has fewer than eight bytes.
            var (count, bytes) = (1, first.bytes.count)
            for batch in rest.dropFirst() {
                bytes += batch.bytes.count
                guard bytes <= 8 * pace.rowCount else { break }
                count += 1
            }
            _ = try pace.run { () throws(TablesError) in
                try applyAtOnce(Array(rest.prefix(count)), among: rest.count == batches.count ? batches : [])
                return rest.count > count
            }
            rest.removeFirst(count)
        }
    }

    private func beginMerge(of batch: Batch, among others: [Batch]) throws(TablesError) -> Bool {
        guard batch.bytes.count > pace.rowCount, !batch.isLegacy, batch.stamp > transaction.progress[batch.author],
            case let changes = try batch.changes(), !changes.isRepair, try isLong(changes, \.isPreexisting)
        else { return false }
        let context = try batch.body().context
        return try withTransaction(peer: context.only(batch.author)) { () throws(TablesError) in
            guard batch.previous == transaction.progress[batch.author], try missingDependency(of: batch) == nil else {
                return false
            }
            try matchReusedNames(in: others)
            try store(batch.bytes, batch.version.values, context: context)
            return true
        }
    }

    /// Stores a snapshot for ``finishMerge()``, or returns false if it is short or not the first.
    func beginMerge(of snapshot: Snapshot, _ bytes: Bytes) throws(TablesError) -> Bool {
        guard worksInSlices, !snapshot.isLegacy, try isLong(snapshot.changes, \.isAlive) else { return false }
        return try withTransaction(peer: snapshot.progress) { () throws(TablesError) in
            let compacted = snapshot.compaction.compacted.stamps
            guard !transaction.progress.covers(snapshot.progress),
                compacted.allSatisfy({ transaction.progress[$0.key] == .zero })
            else { return false }
            try store(bytes, [.null, .null], context: snapshot.progress)
            return true
        }
    }

    /// Also validates all rows, so that nothing is stored whose merge cannot end.
    private func isLong(_ changes: Changes, _ isEarly: (Changes.Change) -> Bool) throws(TablesError) -> Bool {
        var weight = 0
        try changes.forEachRow { if isEarly($0) { weight += $0.weight } }
        return weight > pace.rowCount
    }

    private func store(_ bytes: Bytes, _ version: [SQLValue], context: SyncProgress) throws(TablesError) {
        try connection.run("INSERT INTO mesh_log (stamp, author, batch) VALUES (?, ?, ?)", version + [.blob(bytes)])
        try connection.set(Self.mergeSetting, to: .integer(try connection.integer("SELECT max(n) FROM mesh_log")))
        // The writes between the slices may concern these rows, but have not seen all of them. An empty batch makes
        // peers wait for the rows, and the writes themselves then count as concurrent with them.
        try publish()
        transaction.latest = max(transaction.latest, context.latest)
        let seen = transaction.progress.union(with: context).without(author)
        try log(Batch(self.version(), previous: transaction.progress[author], seen: seen, ChangeWriter()))
        transaction.version = nil
    }

    /// Merges what is stored; after an interruption, the rows that were merged before change nothing.
    func finishMerge() throws(TablesError) {
        var (position, source): (SQLValue, Source?) = (.null, nil)
        var (localIDs, unsentIDs): ([Int64: Int64], [Int64: Int64]) = ([:], [:])
        var (changes, context) = (Changes(), SyncProgress())
        try withSlice { () throws(TablesError) in
            position = try connection.setting(Self.mergeSetting)
            guard let found = try connection.all("SELECT author, batch FROM mesh_log WHERE n = ?", [position]).first
            else { return _ = try connection.remove(Self.mergeSetting) }
            if found[0] == .null {
                let snapshot = try Snapshot(found[1].bytes)
                (source, changes, context) = (.snapshot(snapshot), snapshot.changes, snapshot.progress)
            } else {
                let batch = try Batch(stored: found[1].bytes)
                (source, changes, context) = (.batch(batch), try batch.changes(), try batch.body().context)
            }
            localIDs = try mappings(for: changes).mapValues { $0.table.id }
            for table in tables { unsentIDs[table.id] = try highestUnsentID(of: table) }
        }
        guard let source else { return }
        /// Returns false if another process has finished the merge.
        func slice(_ body: () throws(TablesError) -> Void) throws(TablesError) -> Bool {
            try withSlice { () throws(TablesError) in
                guard try connection.setting(Self.mergeSetting) == position else { return false }
                transaction.unsentIDs = unsentIDs
                try body()
                return true
            }
        }
        var (isSnapshot, freed): (Bool, [FreedRow]) = (false, [])
        if case .snapshot(let snapshot) = source {
            func find() throws(TablesError) -> [FreedRow] { try freedRows(of: snapshot, localIDs: localIDs) }
            let found = try withReadTransaction(collects: false, find)
            freed = if let found { found } else { try withSlice(find) }
            isSnapshot = true
        }
        var (pace, rows, weight, isOpen): (Pace, [Changes.Change], Int, Bool) = (pace, [], 0, true)
        let withIDs = localIDs.filter { table($0.value)?.layout?.hasAutomaticIDs == true }
        var order = MergeOrder(changes, tablesWithIDs: Set(withIDs.keys))
        let rest = try order.visit(where: { isSnapshot ? $0.isAlive : $0.isPreexisting }) { row throws(TablesError) in
            guard isOpen else { return }
            rows.append(row)
            weight += row.weight
            guard weight >= pace.rowCount else { return }
            isOpen = try pace.run { () throws(TablesError) in
                try slice { () throws(TablesError) in
                    try merge(changes.with(rows), context: context, isSnapshot: isSnapshot)
                }
            }
            (rows, weight) = ([], 0)
        }
        _ = try slice { () throws(TablesError) in
            try connection.remove(Self.mergeSetting)
            try complete(source, with: changes.with(rows + rest), freed: freed, at: position)
        }
    }

    private func complete(_ source: Source, with rest: Changes, freed: [FreedRow], at position: SQLValue)
        throws(TablesError)
    {
        switch source {
        case .batch(let batch):
            let context = try batch.body().context
            try listForgottenWrites(replacedBy: rest, of: batch, context: context)
            try merge(rest, context: context)
            try advanceProgress(to: batch)
            try publish()
            try applyBuffered()
        case .snapshot(var snapshot):
            try connection.run("DELETE FROM mesh_log WHERE n = ?", [position])
            snapshot.changes = rest
            try merge(snapshot, freed: freed)
        }
    }
}

extension Changes.Change {
    fileprivate var isAlive: Bool { entries.contains { $0.kind == .insertion && $0.isLive } }

    fileprivate var isPreexisting: Bool { predecessor == nil && isAlive && entries.allSatisfy { $0.rank < .write } }

    fileprivate var weight: Int { Pace.weight(ofRowWith: entries.reduce(0) { $0 + $1.value.bytes.count }) }
}
