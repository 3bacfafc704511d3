import MeshCore

/// Records in `mesh_conflicts` what has lost to concurrent changes, and lists it.
///
/// The list is local: each database fills it from the joins that it performs. Recording needs the write lock, so a
/// deferred transaction that meets a conflict is repeated with the lock.
final class ConflictLog: DatabasePart {
    let file: DatabaseFile
    private let clock: AuthorClock
    private let catalog: Catalog
    private let idIndex: IDIndex
    private let store: RowStore

    init(_ parts: DatabaseParts) {
        (file, clock, catalog, idIndex, store) = (parts.file, parts.clock, parts.catalog, parts.idIndex, parts.store)
    }

    /// Returns the conflicts of the tables that exist, and the IDs of those that a later write has resolved.
    @_optimize(none)
    func readConflicts() throws(TablesError) -> (open: [Conflict], resolved: [SQLValue]) {
        var (open, resolved): ([Conflict], [SQLValue]) = ([], [])
        for found in try connection.all("SELECT n, t, k, c, lost, stamp, author FROM mesh_conflicts ORDER BY n") {
            guard let table = catalog.table(found[1].integer ?? 0), let layout = table.layout else { continue }
            let row = try store.row(EncodedKey(found[2]), of: table)
            let (id, key) = (found[0].integer ?? 0, try idIndex.key(of: row))
            let version = WriteVersion(stamp: found[5], author: found[6])
            if let column = found[3].integer.map({ Int($0) }) {
                guard let loser = row.state.losers.first(where: { $0.column == column && $0.version == version }),
                    row.state.isAlive
                else {
                    resolved.append(found[0])
                    continue
                }
                guard table.columns[column].presence == .present else { continue }
                let (name, lost) = (table.columns[column].names.current, try lostValue(of: loser, in: row.state))
                open.append(Conflict(id: id, table: table.name, key: key, column: name, lost: [lost]))
            } else if found[4] == .null {
                open.append(
                    Conflict(id: id, table: table.name, key: key, column: nil, lost: [], explanation: found[3].string))
            } else if let insertion = row.state.insertion, insertion.rank == .write,
                insertion.version.stamp > version.stamp
            {
                resolved.append(found[0])
            } else {
                let values = try decoded { () throws(WireError) in try Self.decodeValues(found[4].bytes) }
                var lost: [SQLValue] = []
                for field in layout.fields {
                    let fallback = try connection.evaluate(default: field.defaultValue)
                    lost.append(
                        try restorable(
                            values[field.id] ?? fallback, origin: values[Self.originOffset + field.id], field))
                }
                for (index, value) in zip(layout.key, key) { lost[index] = value }
                open.append(
                    Conflict(id: id, table: table.name, key: key, column: nil, lost: lost, explanation: found[3].string)
                )
            }
        }
        return (open, resolved)
    }

    /// What is added to the ID of a column to store the origin of its reference in a lost row.
    private static let originOffset: Int = 1 << 20

    /// Returns a value of a lost row; a reference has its parent's current id, or a placeholder if that is taken.
    private func restorable(_ value: SQLValue, origin: SQLValue?, _ field: TableLayout.Field) throws(TablesError)
        -> SQLValue
    {
        guard let origin else { return value }
        let value = try idIndex.number(of: origin.unsigned).map(value.referring) ?? value
        guard let id = value.referencedID?.integer, let parent = field.idSource.flatMap(catalog.table),
            let column = parent.layout?.definition.keyNames.first,
            let holder = try store.shownRow(withID: .integer(id), of: parent),
            try holder.id.parts(count: 1).origins != [origin.unsigned]
        else { return value }
        return value.referring(to: try connection.placeholder(for: id, in: parent.name, column: column))
    }

    /// Decodes values that are stored with their column IDs.
    static func decodeValues(_ bytes: Bytes) throws(WireError) -> [Int: SQLValue] {
        var reader = WireReader(bytes)
        var values: [Int: SQLValue] = [:]
        while reader.remaining > 0 {
            let id = Int(truncatingIfNeeded: try reader.number())
            values[id] = .some(try SQLValue(from: &reader))
        }
        return values
    }

    // MARK: - Recording conflicts

    /// Records the values that lose through a join.
    func recordConflicts(of row: Row, before: RowState, joined: [Entry]) throws(TablesError) {
        let state = row.state
        func isUnseenWrite(_ entry: Entry) -> Bool {
            // The first value of a new column may be an edit that came before Mesh saw the column.
            entry.isLive && entry.kind != .deletion && entry.kind != .number && entry.version.author != .implicitWriter
                && (entry.rank > .declaredDefault || entry.kind == .insertion) && !state.isDeleted(entry)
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
                if before.entries.contains(where: isUnseenWrite) { try recordLostRow(values, row, state: before) }
                for loser in before.losers where isUnseenWrite(loser) {
                    var lost = values
                    lost[loser.column] = try lostValue(of: loser, in: before)
                    try recordLostRow(lost, row)
                }
            }
            guard joined.contains(where: { isUnseenWrite($0) && !before.entries.contains($0) }) else { return }
            var update = RowState()
            update.join(joined.filter { $0.kind != .deletion })
            var values = try store.values(of: update, row.table)
            if let deleted = row.deletedCounters {
                for id in counters { values[id] = try store.value(of: id, rule: .counter, in: deleted) }
            }
            for id in values.indices where values[id] == .none { values[id] = row[shown: id] }
            if row.shownKey == nil { row.shown = values }
            return try recordLostRow(values, row, state: update)
        }
        if joined.contains(where: { $0.kind == .deletion }),
            before.entries.contains(where: { $0.belongsToInsertion && isUnseenWrite($0) && !state.hasSlot(of: $0) })
        {
            // The row was deleted and inserted again, which ends the increments and elements of the old one.
            try recordLostRow(try store.values(of: before, row.table), row)
        }
        try listMergedInsertions(of: row, before: before)
        try listRivalCounts(of: row, before: before, joined: joined)
        let losers = state.losers
        guard !losers.isEmpty else { return }
        let known = before.isAlive ? before.losers : []
        for loser in losers {
            if try isCopiedCount(loser, in: state) {
                // A copy has the value of a later moment, which the increments may only have reached now.
                guard known.contains(loser), !transaction.isDeferred, try !isCopiedCount(loser, in: before) else {
                    continue
                }
                try connection.run(
                    "DELETE FROM mesh_conflicts WHERE t = ? AND k = ? AND c = ? AND stamp = ? AND author = ?",
                    [row.table.sqlID, row.id.value, SQLValue(loser.column)] + loser.version.values)
            }
            if known.contains(loser) { continue }
            if case .custom(let expression) = row.table.columns[loser.column].rule, loser.rank == .write,
                let winner = state.winner(.value, loser.column),
                connection.merge(loser.value, winner.value, by: expression) != .none
            {
                continue
            }
            try recordConflict(row, column: SQLValue(loser.column), lost: .null, loser.version)
        }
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

    /// Lists a row with an automatic id that is one row only because two insertions without notes had equal values.
    private func listMergedInsertions(of row: Row, before: RowState) throws(TablesError) {
        let counts = [before, row.state].map { $0[Entry.wholeRow].count { $0.isUnnotedInsertion && $0.isLive } }
        guard counts[1] > max(1, counts[0]), row.table.key.count == 1, row.table.layout?.hasAutomaticIDs != false,
            try row.id.hasOrigin
        else { return }
        try recordConflict(
            row, explanation: "two computers inserted equal rows that no trigger saw, which count as one")
    }

    /// Records a row that was deleted by an author that had not seen its last change.
    ///
    /// - Parameters:
    ///   - state: The entries that the values come from, which know the origins of references.
    ///   - isReplaced: Whether the row stays with other values, so that no later insertion can be its restoration.
    func recordLostRow(_ values: [SQLValue?], _ row: Row, state: RowState = RowState(), isReplaced: Bool = false)
        throws(TablesError)
    {
        let now = WriteVersion(stamp: isReplaced ? Self.never : transaction.latest, author: clock.author)
        try recordConflict(row, column: .null, lost: .blob(Self.encodeLostRow(values, state: state)), now)
    }

    /// Records the present values of a row that is about to be deleted or replaced.
    func recordLoss(of row: Row, isReplaced: Bool = false) throws(TablesError) {
        try recordLostRow(try store.values(of: row.state, row.table), row, isReplaced: isReplaced)
    }

    /// Records a row that is about to be deleted once more for each losing value of its cells, which end with it.
    func recordLosers(of row: Row, in values: [SQLValue?]) throws(TablesError) {
        for loser in row.state.losers {
            var lost = values
            lost[loser.column] = try lostValue(of: loser, in: row.state)
            try recordLostRow(lost, row)
        }
    }

    /// Records a conflict of a row unless it already has one with this explanation.
    func recordOnce(_ row: Row, explanation: String) throws(TablesError) {
        let query = "SELECT 1 FROM mesh_conflicts WHERE t = ? AND k = ? AND c = ?"
        guard try !connection.hasRows(query, [row.table.sqlID, row.id.value, SQLValue(explanation)]) else { return }
        try recordConflict(row, explanation: explanation)
    }

    /// The timestamp of a conflict that no later insertion resolves.
    private static var never: HybridLogicalClock.Stamp { HybridLogicalClock.Stamp(.max >> 1) }

    /// Records a conflict of a row that was not deleted; the explanation takes the place of the column.
    func recordConflict(_ row: Row, explanation: String, lost: Bytes? = nil) throws(TablesError) {
        let version = WriteVersion(stamp: Self.never, author: clock.author)
        try recordConflict(row, column: SQLValue(explanation), lost: lost.map { .blob($0) } ?? .null, version)
    }

    static func encodeLostRow(_ values: [SQLValue?], state: RowState = RowState()) -> Bytes {
        var writer = WireWriter()
        for id in values.indices {
            guard let origin = state.winner(.value, id)?.tag, origin != 0 else { continue }
            writer.number(Self.originOffset + id)
            SQLValue(unsigned: origin).encode(into: &writer)
        }
        for (id, value) in values.enumerated() {
            guard let value else { continue }
            writer.number(id)
            value.encode(into: &writer)
        }
        return Bytes(writer.take())
    }

    private func recordConflict(_ row: Row, column: SQLValue, lost: SQLValue, _ version: WriteVersion)
        throws(TablesError)
    {
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        try connection.run(
            "INSERT INTO mesh_conflicts (t, k, c, lost, stamp, author) VALUES (?, ?, ?, ?, ?, ?)",
            [row.table.sqlID, row.id.value, column, lost] + version.values)
        try connection.run("DELETE FROM mesh_conflicts WHERE n <= (SELECT max(n) FROM mesh_conflicts) - 10000")
        let notice = "only the latest 10,000 conflicts are kept; older ones were discarded"
        if connection.changeCount > 0, !transaction.notices.contains(notice) { transaction.notices.append(notice) }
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
    func listRivalCounts(of row: Row, before: RowState, joined: [Entry]) throws(TablesError) {
        for entry in joined where entry.kind == .count && entry.version.author != .implicitWriter {
            let rival: Entry? = before[entry.column].first {
                $0.kind == .count && $0.version == entry.version && $0.tag == entry.tag
            }
            guard let rival, rival.value != entry.value else { continue }
            let (kept, lost): (Entry, Entry) = entry.replaces(rival) ? (entry, rival) : (rival, entry)
            let difference: Int64 = (lost.value.integer ?? 0) &- (kept.value.integer ?? 0)
            let name: String = row.table.columns[entry.column].names.current
            try recordConflict(
                row,
                explanation: "two restored or copied files disagree on \(name), to which one would add \(difference)")
        }
    }

    /// Lists a row whose deletion has no effect, because it was concurrent with its merge into another.
    func listDeletionDuringMerge(of row: Row, before: RowState, joined entries: [Entry]) throws(TablesError) {
        guard !before.isAlive, before.has(.deletion, Entry.wholeRow), entries.first?.kind == .deletion else { return }
        let sides: [[Entry]] = [Array(before[Entry.wholeRow]), entries].map { $0.filter { $0.kind == .deletion } }
        let isMerge: [Bool] = sides.map { $0.contains { if case .blob = $0.value { true } else { false } } }
        guard isMerge[0] != isMerge[1], !sides.joined().contains(where: { $0.value == Entry.duplicate }) else { return }
        try recordConflict(row, explanation: "it was deleted while another computer merged it into a row that stays")
    }
}
