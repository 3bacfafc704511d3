import MeshCore

/// Resolving rows that violate a constraint after a merge.
///
/// Live rows are considered from the latest write to the earliest, and each enters the table unless it conflicts with
/// one that is already there. The others are *parked*: they continue to merge, and return when the conflict is gone.
/// The visible rows therefore depend only on the set of writes, not on their order of arrival.
extension TableWriter {
    /// The outcome of inserting the refused rows in a savepoint.
    struct Trial {
        /// The rows that have entered the table, in the order of their priority.
        fileprivate var winners: [Target] = []
        /// Those of them that are still there, by their key.
        fileprivate var placed: [EncodedKey: Candidate] = [:]
        fileprivate(set) var losers: [(target: Target, reason: String)] = []
    }

    fileprivate struct Candidate {
        let target: Target
        /// The row's strongest write.
        let priority: Entry?

        /// Orders candidates identically on all replicas.
        func beats(_ other: Candidate) -> Bool {
            if let priority, let rival = other.priority, priority.beats(rival) || rival.beats(priority) {
                return priority.beats(rival)
            }
            return other.target.row.id < target.row.id
        }
    }

    /// A row that was taken out of the table without triggers, with its rowid if that is not its key.
    private struct RemovedRow {
        let values: [SQLValue]
        let rowid: SQLValue?
    }

    private func candidate(_ target: Target) -> Candidate {
        var best: Entry?
        for entry in target.row.state.entries where entry.isLive && entry.kind != .deletion && entry.kind != .number {
            guard entry.column == Entry.wholeRow || table.columns[entry.column].presence == .present,
                entry.version.author != .implicitWriter || entry.rank < .write
            else { continue }
            if best.map({ entry.beats($0) }) ?? true { best = entry }
        }
        return Candidate(target: target, priority: best)
    }

    /// Places the rows that have won the trial, once it is undone and the losers are parked.
    @_optimize(none)
    func placeWinners() throws(TablesError) {
        let losers = Set(trial.losers.map { $0.target.row.id })
        var winners = trial.winners.filter { !losers.contains($0.row.id) }
        // A shift of unique values succeeds in one of two directions.
        for _ in 0..<2 {
            var remaining: [Target] = []
            for target in winners where try place(target) != nil { remaining.append(target) }
            winners = remaining.reversed()
        }
        let insertions = winners.filter { $0.row.shownKey == nil }
        try rotate(winners.filter { $0.row.shownKey != nil })
        for target in insertions { if let reason = try place(target) { try park(target, reason) } }
    }

    /// Inserts the refused rows without triggers, and displaces the rows that they beat.
    @_optimize(none)
    func decide() throws(TablesError) {
        for target in refused { if let key = target.row.shownKey { try triggerRunner.runSilently(deletion, key) } }
        for next in refused.map(candidate).sorted(by: { $0.beats($1) }) {
            var displaced: [(candidate: Candidate, row: RemovedRow)] = []
            let rejection = try insertSilently(RemovedRow(values: next.target.values, rowid: nil)) {
                key throws(TablesError) in
                // A row that is not shared, such as one with NULL in its key, is never displaced.
                guard let rival = try candidate(at: key), next.beats(rival), let removed = try remove(key) else {
                    return false
                }
                displaced.append((rival, removed))
                return true
            }
            if let rejection {
                for (_, row) in displaced { _ = try insertSilently(row) { _ in false } }
                trial.losers.append((next.target, rejection))
                continue
            }
            let key = layout.key(
                of: try connection.row(matching: layout.key(of: next.target.values), layout) ?? next.target.values)
            trial.placed[EncodedKey(key)] = next
            trial.winners.append(next.target)
            trial.losers += displaced.map { ($0.candidate.target, ParkedRows.exclusion(by: key)) }
        }
    }

    /// Returns the shared row that keeps a parked one out of the table by having one of its unique values.
    func rival(of target: Target) throws(TablesError) -> Row? {
        var rivalKey: [SQLValue]?
        _ = try connection.withTrial { () throws(TablesError) in
            try insertSilently(RemovedRow(values: target.values, rowid: nil)) { key in
                rivalKey = key
                return false
            }
        }
        guard let rivalKey, !rivalKey.contains(.null) else { return nil }
        return try store.shownRow(rivalKey, of: table)
    }

    /// Returns the shared row that has a key during the trial.
    private func candidate(at key: [SQLValue]) throws(TablesError) -> Candidate? {
        if let placed = trial.placed[EncodedKey(key)] { return placed }
        guard let row = try store.shownRow(key, of: table) else { return nil }
        return candidate(try target(of: row))
    }

    /// Takes a row out of the table during the trial, and returns it unless it is not shared or has already left.
    func withhold(_ key: [SQLValue], _ reason: String) throws(TablesError) -> Target? {
        guard !key.contains(.null), let target = try candidate(at: key)?.target,
            try triggerRunner.runSilently(deletion, key)
        else { return nil }
        trial.losers.append((target, reason))
        return target
    }

    /// Updates rows that exchange unique values, although no order of updates is valid.
    ///
    /// All are taken out without triggers. Each then returns with its old values for the length of a real update.
    @_optimize(none)
    private func rotate(_ targets: [Target]) throws(TablesError) {
        var removed: [RemovedRow?] = []
        for target in targets { removed.append(try remove(target.row.shownKey ?? [])) }
        for (target, old) in zip(targets, removed) {
            var displaced: [RemovedRow] = []
            var isBack = false
            if let old {
                isBack =
                    try insertSilently(old) { key throws(TablesError) in
                        guard let row = try remove(key) else { return false }
                        displaced.append(row)
                        return true
                    } == nil
            }
            if !isBack { target.row.shownKey = nil }
            if let reason = try place(isBack ? target : try self.target(of: target.row)) { try park(target, reason) }
            for row in displaced {
                guard let reason = try insertSilently(row, displacing: { _ in false }) else { continue }
                throw .unsupported(table: table.name, "a constraint that depends on more than its rows (\(reason))")
            }
        }
    }

    private func remove(_ key: [SQLValue]) throws(TablesError) -> RemovedRow? {
        guard let values = try connection.row(key, layout) else { return nil }
        var rowid: SQLValue?
        if let name = layout.definition.hiddenRowid {
            rowid = try connection.value("SELECT \(name) FROM \(layout.quotedName) WHERE \(layout.keyCondition)", key)
        }
        try triggerRunner.runSilently(deletion, key)
        return RemovedRow(values: values, rowid: rowid)
    }

    /// Inserts a row without triggers, or returns why the table refuses it.
    ///
    /// - Parameter displacing: Is given the key of each row that is in the way, and returns whether it removed it.
    @_optimize(none)
    private func insertSilently(
        _ row: RemovedRow, displacing: ([SQLValue]) throws(TablesError) -> Bool
    ) throws(TablesError) -> String? {
        var (statement, values) = (insertion, row.values)
        if let rowid = row.rowid, let name = layout.definition.hiddenRowid {
            values.append(rowid)
            let names = layout.fields.map { $0.name }.quotedList
            statement = RowStatement(
                "INSERT", "INTO \(layout.quotedName) (\(names), \(name)) VALUES (\(placeholders(values.count)))")
        }
        // An upsert that updates nothing names the row that is in the way, whatever the index.
        let keys = layout.definition.keyNames
        let probe = """
            \(statement.strict) ON CONFLICT DO UPDATE SET \(quoted(keys[0])) = \(quoted(keys[0]))
            WHERE mesh_report(\(keys.quotedList))
            """
        connection.enableTriggers(false)
        while true {
            file.hooks.reported = nil
            do throws(TablesError) {
                try connection.run(probe, values)
            } catch {
                guard let rejection = error.rejection else { throw error }
                return rejection
            }
            guard let key = file.hooks.reported else { return nil }
            guard try displacing(key) else { return ParkedRows.exclusion(by: key) }
        }
    }
}
