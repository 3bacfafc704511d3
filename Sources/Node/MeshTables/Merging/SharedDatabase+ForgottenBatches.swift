import MeshCore

/// Handling an author that was set back together with its sidecar file, and has written again under the same ID.
extension SharedDatabase {
    /// Sends the rows again that the author has forgotten.
    ///
    /// Its version vector covers those batches, so it would never ask for them.
    func resendRows(forgottenBy batch: Batch) throws(TablesError) {
        notify("\(batch.author) was set back without noticing; sending its earlier changes again. Run --verify")
        let after = WriteVersion(stamp: batch.previous, author: batch.author).values
        // A forgotten batch may also arrive after the one that has taken its place.
        var forgotten = batch.stamp < transaction.progress[batch.author] ? [batch] : []
        for found in try connection.all("SELECT batch FROM mesh_log WHERE stamp > ? AND author = ?", after) {
            forgotten.append(try Batch(stored: try connection.loggedBytes(found[0])))
        }
        for earlier in forgotten where !earlier.isLegacy {
            let changes = try earlier.changes()
            let mappings = try mappings(for: changes)
            try changes.forEachRow { change throws(TablesError) in
                guard let table = mappings[change.table]?.table else { return }
                let row = try row(change.id, of: table)
                if !row.state.entries.isEmpty { try write(row.state.entries, to: row) }
            }
        }
    }

    /// Lists the rows in which a batch is about to replace writes that its own author has forgotten.
    ///
    /// That goes on until the author has received a later batch of this database, and with it those writes.
    @_optimize(none)
    func listForgottenWrites(replacedBy changes: Changes, of batch: Batch, context: SyncProgress) throws(TablesError) {
        let names = ["from", "to", "until"].map { "forgotten \(batch.author.rawValue) \($0)" }
        if batch.previous < transaction.progress[batch.author] {
            let stamps = [batch.previous, transaction.progress[batch.author], transaction.latest]
            for (name, stamp) in zip(names, stamps) { try connection.set(name, to: SQLValue(unsigned: stamp.rawValue)) }
        }
        guard case let until = try connection.setting(names[2]), until != .null else { return }
        guard context[author].rawValue <= until.unsigned else { return try connection.set(names[2], to: .null) }
        let (first, last) = (try connection.setting(names[0]).unsigned, try connection.setting(names[1]).unsigned)
        let mappings = try mappings(for: changes)
        try changes.forEachRow { change throws(TablesError) in
            guard let mapping = mappings[change.table] else { return }
            let row = try row(change.id, of: mapping.table)
            var joined = row.state
            joined.join(mapping.local(change.entries))
            let isReplaced = row.state.entries.contains { entry in
                entry.isLive && entry.column != Entry.wholeRow && entry.version.author == batch.author
                    && entry.version.stamp.rawValue > first && entry.version.stamp.rawValue <= last
                    && !joined[entry.column].contains { $0.isLive && $0.kind == entry.kind && $0.value == entry.value }
            }
            if isReplaced {
                try recordLostRow(try values(of: row.state, row.table), row, state: row.state, isReplaced: true)
            }
        }
    }
}
