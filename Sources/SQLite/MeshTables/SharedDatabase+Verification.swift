package import MeshCore

/// A summary of what a shared table really holds, which is equal on replicas that agree.
package struct TableDigest: Hashable, Sendable, WireCodable {
    package let table: String
    /// A hash of the column names; digests with different columns cannot be compared.
    package let columns: UInt64
    package let rowCount: Int
    /// The sum of the hashes of all rows.
    package let hash: UInt64

    package init(table: String, columns: UInt64, rowCount: Int, hash: UInt64) {
        (self.table, self.columns, self.rowCount, self.hash) = (table, columns, rowCount, hash)
    }

    package func encode(into writer: inout WireWriter) {
        writer.bytes(Bytes(table))
        writer.fixed64(columns)
        writer.number(rowCount)
        writer.fixed64(hash)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.table = String(decoding: try reader.bytes(limit: 65_536).slice, as: UTF8.self)
        self.columns = try reader.fixed64()
        self.rowCount = Int(clamping: try reader.number())
        self.hash = try reader.fixed64()
    }
}

/// Detecting and repairing divergence, whatever its cause. All of this reads whole tables.
extension SharedDatabase {
    /// Sends the local changes that fired no trigger, such as incremental blob I/O, and returns how many rows had any.
    ///
    /// This takes the write lock only if it finds one.
    @discardableResult
    package func captureMissedChanges() throws(TablesError) -> Int {
        let missed = try transactions.withCurrentState { () throws(TablesError) in
            var missed: [(table: Int64, key: [SQLValue])] = []
            for table in catalog.tables where catalog.pause == nil {
                missed += try capture.differingKeys(of: table).map { (table.id, $0) }
            }
            return missed
        }
        guard !missed.isEmpty else { return 0 }
        try transactions.withTransaction { () throws(TablesError) in
            let collector = ChangeCollector(for: self)
            for (id, key) in missed {
                guard let table = catalog.table(id), table.key.count == key.count else { continue }
                collector.rows(of: table).add(key)
                transaction.touchedTables.insert(id)
            }
            try collector.collect()
        }
        return missed.count
    }

    /// Returns the digests of all shared tables, and the batches that their content reflects.
    package func digests() throws(TablesError) -> (progress: SyncProgress, tables: [TableDigest]) {
        // A deferred change may let a parked row return, which peers have already seen happen.
        let hasParkedRows = try transactions.withCurrentState { () throws(TablesError) in try parking.hasParkedRows }
        if hasParkedRows { try transactions.flushBookkeeping() }
        return try transactions.withCurrentState { () throws(TablesError) in
            var digests: [TableDigest] = []
            for table in catalog.tables {
                guard let layout = table.layout, catalog.pause == nil else { continue }
                var (count, sum): (Int, UInt64) = (0, 0)
                try forEachHash(layout) { hash, _ in (count, sum) = (count + 1, sum &+ hash) }
                let names = layout.fields.map { $0.name } + layout.definition.generatedColumns
                let columns = names.map { $0.folded }.sorted().map { SQLValue($0) }.digest
                digests.append(TableDigest(table: table.name, columns: columns, rowCount: count, hash: sum))
            }
            return (transaction.progress, digests)
        }
    }

    /// The shared tables that have no digest, because they cannot be read or syncing is paused.
    package var unreadableTables: [String] {
        get throws(TablesError) {
            try transactions.withCurrentState {
                catalog.tables.filter { $0.isPresent && ($0.layout == nil || catalog.pause != nil) }.map { $0.name }
            }
        }
    }

    /// Returns a hash of each row of a table, for set reconciliation with a replica.
    package func rowHashes(of table: String) throws(TablesError) -> [UInt64] {
        try transactions.withCurrentState { () throws(TablesError) in
            guard let layout = catalog.sharedTable(named: table)?.layout else { throw .noTable(table) }
            var hashes: [UInt64] = []
            try forEachHash(layout) { hash, _ in hashes.append(hash) }
            return hashes
        }
    }

    /// Sends the whole state of the rows with the given hashes again, and returns their keys.
    ///
    /// A replica that knows more about one of them answers with its own state. Because states are joined, this is safe
    /// for any row at any time.
    @discardableResult
    package func resend(_ hashes: Set<UInt64>, of table: String) throws(TablesError) -> [[SQLValue]] {
        let keys = try transactions.withCurrentState { () throws(TablesError) in
            guard let layout = catalog.sharedTable(named: table)?.layout else { throw .noTable(table) }
            var keys: [[SQLValue]] = []
            try forEachHash(layout) { hash, values in if hashes.contains(hash) { keys.append(layout.key(of: values)) } }
            return keys
        }
        guard !keys.isEmpty else { return [] }
        try transactions.withTransaction { () throws(TablesError) in
            guard let shared = catalog.sharedTable(named: table), shared.key.count == keys[0].count else {
                throw .noTable(table)
            }
            let collector = ChangeCollector(for: self)
            for key in keys { collector.rows(of: shared).add(key) }
            try collector.collect()
            try batchLog.publish()
            batchLog.markDraftAsRepair()
            for key in keys {
                guard let row = try store.shownRow(key, of: shared) else { continue }
                try editor.change(row, by: row.state.entries)
            }
        }
        return keys
    }

    /// Visits the rows that can be shared, with a hash that does not depend on the order of the columns.
    private func forEachHash(_ layout: TableLayout, _ body: (UInt64, [SQLValue]) -> Void) throws(TablesError) {
        var generated = layout.definition.generatedColumns
        let source = "FROM \(layout.quotedName) NOT INDEXED"
        do throws(TablesError) {
            let counts = generated.map { "count(\(quoted($0)))" }.joined(separator: ", ")
            if !generated.isEmpty { try connection.run("SELECT \(counts) \(source)") }
        } catch {
            // A virtual column may need a function of the application, or fail for a row that is older than itself.
            guard error.rejection != nil else { throw error }
            generated = []
        }
        let names = layout.fields.map { $0.name } + generated
        let order = names.indices.sorted { names[$0].folded < names[$1].folded }
        try connection.rows("SELECT \(layout.definition.selection(names)) \(source)") { row in
            let values = row.row
            guard !layout.key.contains(where: { values[$0] == .null }) else { return }
            var digest = Digest()
            for index in order { values[index].mix(into: &digest) }
            body(digest.value, values)
        }
    }
}
