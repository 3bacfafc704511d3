import MeshCore

/// Finding what loses when entries are joined into a row.
extension ConflictLog {
    /// Records the values that lose through a join.
    func recordConflicts(of row: Row, before: RowState, joined: [Entry]) throws(TablesError) {
        try reviewConflicts(of: row, before: before, joined: joined)
        let (state, unlisted) = (row.state, try unlistedColumns(of: row.table))
        func isUnseenWrite(_ entry: Entry) -> Bool {
            // The first value of a new column may be an edit that came before Mesh saw the column.
            entry.isLive && entry.kind != .deletion && entry.kind != .number && entry.version.author != .implicitWriter
                && (entry.rank > .declaredDefault || entry.kind == .insertion) && !state.isDeleted(entry)
                && !unlisted.contains(entry.column)
        }
        guard state.isAlive else {
            let counters = row.table.columns.indices.filter { row.table.columns[$0].rule == .counter }
            if before.isAlive, !counters.isEmpty {
                row.deletedCounters = RowState(
                    stored: before.entries.filter { $0.kind == .insertion || counters.contains($0.column) })
            }
            row.deletedCounters?.join(joined.filter { counters.contains($0.column) })
            if before.isAlive {
                let values = try store.values(of: before, row.table)
                if row.shownKey == nil { row.shown = values }
                if before.entries.contains(where: isUnseenWrite) { try recordLostRow(values, row) }
            }
            guard joined.contains(where: { isUnseenWrite($0) && !before.entries.contains($0) }) else { return }
            let update = RowState(joining: joined.filter { $0.kind != .deletion })
            var values = try store.values(of: update, row.table)
            if let deleted = row.deletedCounters {
                for id in counters { values[id] = try store.value(of: id, rule: .counter, in: deleted) }
            }
            for id in values.indices where values[id] == .none { values[id] = row[shown: id] }
            if row.shownKey == nil { row.shown = values }
            return try recordLostRow(values, row)
        }
        if joined.contains(where: { $0.kind == .deletion }),
            before.entries.contains(where: { $0.belongsToInsertion && isUnseenWrite($0) && !state.hasSlot(of: $0) })
        {
            // The row was deleted and inserted again, which ends the increments and elements of the old one.
            try recordLostRow(try store.values(of: before, row.table), row)
        }
        try listRivalCounts(of: row, before: before, joined: joined)
        let losers = state.losers
        guard !losers.isEmpty else { return }
        let known = before.isAlive ? before.losers : []
        for loser in losers where !unlisted.contains(loser.column) && !known.contains(loser) {
            if try isCopiedCount(loser, in: state) { continue }
            let isRepeated: Bool = state.winner(.value, loser.column)?.value == .some(loser.value)
            if isRepeated, row.table.columns[loser.column].rule != .lastWriterWins { continue }
            if case .custom(let expression) = row.table.columns[loser.column].rule, loser.rank == .write,
                let winner = state.winner(.value, loser.column),
                connection.merge(loser.value, winner.value, by: expression) != .none
            {
                continue
            }
            // Nobody has chosen a default that an insertion has merely filled in.
            if loser.intent == .insertion, let field = row.table.layout?.fields.first(where: { $0.id == loser.column }),
                state.winner(.value, loser.column)?.intent != .insertion,
                try connection.isDefault(loser.value, of: field)
            {
                continue
            }
            try recordLoser(loser, of: row)
        }
    }

    /// Ends the conflicts of a row that have lost nothing after all.
    ///
    /// That is so if the row has the losing values again, or if the author of a losing value has replaced it without
    /// having seen the winner, as an editor that saves continuously does while it is offline.
    private func reviewConflicts(of row: Row, before: RowState, joined: [Entry]) throws(TablesError) {
        for record in try records(of: row) where row.state.isAlive {
            if try isRepetition(record) { continue }
            var isOver = false
            if let column = record.column.integer.map({ Int($0) }) {
                let cell = joined.filter { $0.column == column && $0.kind == .value }
                let old = before[column].first { $0.kind == .value && $0.version == record.version }
                let isReplaced = cell.contains {
                    $0.version.author == record.version.author && $0.version > record.version
                }
                // Any other write of this database has replaced the winner, which its application saw.
                let isUnaware =
                    (old?.rank != .write || record.version.author != clock.author) && cell.allSatisfy { $0.isLive }
                isOver =
                    old?.isLive == true && isReplaced && isUnaware
                    || row.state.winner(.value, column)?.version == record.version
                if !isOver, before[column] != row.state[column] { isOver = try isRestored(record, in: row) }
            } else if record.precedesInsertion(in: row.state) {
                isOver = try isRestored(record, in: row)
            }
            guard isOver else {
                try refresh(record, in: row)
                continue
            }
            guard !transaction.isDeferred else { return transaction.needsLock = true }
            try remove(where: "n = ?", [.integer(record.id)])
        }
    }

    /// Whether a row has all the values of a conflict.
    private func isRestored(_ record: Record, in row: Row) throws(TablesError) -> Bool {
        let (lost, table) = (try lostValues(of: record), row.table)
        for (id, value) in lost where table.columns.indices.contains(id) && !table.key.contains(id) {
            guard record.column != .null || table.columns[id].presence == .present else { continue }
            let current = try store.value(of: id, rule: table.columns[id].rule, in: row.state)
            if current?.isEquivalent(to: value) != true { return false }
        }
        return true
    }

    /// Returns the value that a cell has lost with an entry.
    ///
    /// The first value of a counter may be a copy that already includes the increments of other authors.
    func lostValue(of loser: Entry, in state: RowState) throws(TablesError) -> SQLValue {
        guard loser.rank < .write else { return try store.value(of: loser, in: state) }
        let own = state[loser.column].filter { $0.version.author == loser.version.author }
        return try store.value(of: loser, in: RowState(stored: own))
    }

    /// Whether the first value of a counter on one database has lost nothing, because the others have counted up to it.
    private func isCopiedCount(_ loser: Entry, in state: RowState) throws(TablesError) -> Bool {
        guard loser.rank < .write, state.has(.count, loser.column) else { return false }
        return try store.value(of: loser.column, rule: .counter, in: state)
            == .some(try lostValue(of: loser, in: state))
    }

    /// Lists the rows whose increments are sent without knowing whether they have been sent before.
    func listRepeatableIncrements(_ notes: [(table: Int64, values: [SQLValue])]) throws(TablesError) {
        let explanation: String = "the files beside the database were missing, so its last increments may count twice"
        var listed: Set<Row.Reference> = []
        for (id, values) in notes {
            guard let table = catalog.table(id),
                let row = try store.shownRow(Array(values.prefix(table.key.count)), of: table),
                listed.insert(row.reference).inserted
            else { continue }
            try recordConflict(row, explanation: explanation, lost: Self.encodeLostRow(row.shown))
        }
    }

    /// Lists a counter for which two files have sent different sums in the name of one original.
    ///
    /// Only one of them counts, and nothing tells whether the other had increments that no third entry includes.
    private func listRivalCounts(of row: Row, before: RowState, joined: [Entry]) throws(TablesError) {
        for entry in joined where entry.kind == .count && entry.version.author != .implicitWriter {
            let rival: Entry? = before[entry.column].first {
                $0.kind == .count && $0.version == entry.version && $0.tag == entry.tag
            }
            guard let rival, rival.value != entry.value else { continue }
            let (kept, lost): (Entry, Entry) = entry.replaces(rival) ? (entry, rival) : (rival, entry)
            let difference: Int64 = (lost.value.integer ?? 0) &- (kept.value.integer ?? 0)
            let name: String = row.table.name(of: entry.column)
            try recordConflict(
                row,
                explanation: "two restored or copied files disagree on \(name), to which one would add \(difference)")
        }
    }

}
