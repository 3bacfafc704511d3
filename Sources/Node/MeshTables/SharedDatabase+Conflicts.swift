import MeshCore

/// Listing and recording what lost to concurrent changes.
extension SharedDatabase {
    /// The latest 10,000 values that lost to concurrent changes, oldest first.
    ///
    /// A later write to the cell resolves its conflict on all replicas.
    public var conflicts: [Conflict] {
        get throws(TablesError) { try withCurrentState { () throws(TablesError) in try readConflicts().open } }
    }

    /// Replaces the winning value with the losing one, or inserts a deleted row again.
    ///
    /// A conflict without a value is only dismissed.
    @_optimize(none)
    public func restore(_ conflict: Conflict) throws {
        guard !conflict.lost.isEmpty else { return try dismiss(conflict) }
        let found = try withCurrentState { sharedTable(named: conflict.table) }
        guard let found, let layout = found.layout else { throw TablesError.noTable(conflict.table) }
        if try restoreUnderNewID(conflict) { return try dismiss(conflict) }
        try write { database in
            let (connection, table) = (database.connection, layout.quotedName)
            if let column = conflict.column {
                try connection.run(
                    "UPDATE OR ABORT \(table) SET \([column].assignments) WHERE \(layout.keyCondition)",
                    conflict.lost + conflict.key)
                if connection.changeCount == 0 { throw TablesError.noRow(table: conflict.table, key: conflict.key) }
                let values = layout.fields.map { $0.name == column ? conflict.lost[0] : .null }
                return try noteRestoration(of: layout.counters(in: values), at: conflict.key, in: found)
            }
            guard conflict.lost.count == layout.fields.count else {
                throw TablesError.schemaAndRows(table: conflict.table)
            }
            var values = conflict.lost
            let stored = try connection.value("SELECT k FROM mesh_conflicts WHERE n = ?", [.integer(conflict.id)])
            if layout.hasAutomaticIDs, let stored, let shared = sharedTable(named: conflict.table),
                try connection.row(conflict.key, layout) != nil,
                case let lost = try row(EncodedKey(stored), of: shared),
                lost.shownKey == nil, try layout.choosesIDs || !lost.id.parts(count: 1).origins.isEmpty
            {
                // SQLite has given the id to another row.
                values[layout.key[0]] = layout.choosesIDs ? .null : .integer(try highestID(of: shared, layout) &+ 1)
            }
            // `OR REPLACE` would delete other rows that have taken one of its unique values.
            let assignments = layout.fields.map { $0.name }.assignments
            try connection.run(
                "UPDATE OR ABORT \(table) SET \(assignments) WHERE \(layout.keyCondition)",
                values + layout.key(of: values))
            if connection.changeCount == 0 { try connection.run("INSERT OR ABORT \(layout.insertion)", values) }
            try noteRestoration(of: layout.counters(in: values), at: layout.key(of: values), in: found)
        }
        try dismiss(conflict)
    }

    /// Tells the process that collects a restored row that these values of its counters are not increments.
    func noteRestoration(of counters: [Int: Int64], at key: [SQLValue], in table: Table) throws(TablesError) {
        for (column, value) in counters.sorted(by: { $0.key < $1.key }) {
            try addNote(.restoration, key + [SQLValue(column), .integer(value)], of: table)
        }
    }

    /// Inserts a deleted row again whose automatic id another row has taken, or returns false for any other conflict.
    ///
    /// The row keeps its identity and is renumbered, so its conflict ends on all replicas and references to it follow.
    @_optimize(none)
    private func restoreUnderNewID(_ conflict: Conflict) throws(TablesError) -> Bool {
        guard conflict.column == nil else { return false }
        return try withTransaction { () throws(TablesError) in
            guard let table = sharedTable(named: conflict.table), let layout = table.writableLayout,
                layout.hasAutomaticIDs,
                conflict.lost.count == layout.fields.count,
                let stored = try connection.value("SELECT k FROM mesh_conflicts WHERE n = ?", [.integer(conflict.id)]),
                case let row = try row(EncodedKey(stored), of: table), !row.state.isAlive, try row.id.hasOrigin,
                try connection.row(conflict.key, layout) != nil
            else { return false }
            var values = conflict.lost
            let id = SQLValue.integer(try highestID(of: table, layout) &+ 1)
            values[layout.key[0]] = id
            // A row that the table refuses is an error, and must not park another.
            try connection.run("SAVEPOINT mesh_trial")
            try runSilently(RowStatement("INSERT", layout.insertion), values)
            try connection.run("ROLLBACK TO mesh_trial; RELEASE mesh_trial")
            let collector = ChangeCollector(self)
            (collector.version, collector.restoredCounters) = (version(), layout.counters(in: values))
            let tag = randomNumber()
            var entries = [
                Entry(kind: .insertion, version: version(), tag: tag),
                Entry(kind: .number, version: version(), value: id),
            ]
            for index in layout.cells {
                try collector.addInsertion(
                    of: values[index], layout.fields[index], row, over: row.state, tag: tag, to: &entries)
            }
            try write(entries, to: row)
            transaction.markChanged(row)
            return true
        }
    }

    /// Discards a losing value, on this replica only.
    public func dismiss(_ conflict: Conflict) throws(TablesError) {
        try connection.run("DELETE FROM mesh_conflicts WHERE n = ?", [.integer(conflict.id)])
    }

    /// Returns the conflicts of the tables that exist, and the IDs of those that a later write has resolved.
    @_optimize(none)
    func readConflicts() throws(TablesError) -> (open: [Conflict], resolved: [SQLValue]) {
        var (open, resolved): ([Conflict], [SQLValue]) = ([], [])
        for found in try connection.all("SELECT n, t, k, c, lost, stamp, author FROM mesh_conflicts ORDER BY n") {
            guard let table = table(found[1].integer ?? 0), let layout = table.layout else { continue }
            let row = try row(EncodedKey(found[2]), of: table)
            let (id, key) = (found[0].integer ?? 0, try key(of: row))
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
        let value = try number(of: origin.unsigned).map(value.referring) ?? value
        guard let id = value.referencedID?.integer, let parent = field.idSource.flatMap(table),
            let column = parent.layout?.definition.keyNames.first,
            let holder = try shownRow(withID: .integer(id), of: parent),
            try holder.id.parts(count: 1).origins != [origin.unsigned]
        else { return value }
        return value.referring(to: try placeholder(for: id, in: parent.name, column: column))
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
                let values = try values(of: before, row.table)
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
            var values = try values(of: update, row.table)
            if let deleted = row.deletedCounters {
                for id in counters { values[id] = try value(of: id, rule: .counter, in: deleted) }
            }
            for id in values.indices where values[id] == .none { values[id] = row[shown: id] }
            if row.shownKey == nil { row.shown = values }
            return try recordLostRow(values, row, state: update)
        }
        if joined.contains(where: { $0.kind == .deletion }),
            before.entries.contains(where: { $0.belongsToInsertion && isUnseenWrite($0) && !state.hasSlot(of: $0) })
        {
            // The row was deleted and inserted again, which ends the increments and elements of the old one.
            try recordLostRow(try values(of: before, row.table), row)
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
        guard loser.rank < .write else { return try value(of: loser, in: state) }
        let own = state[loser.column].filter { $0.version.author == loser.version.author }
        return try value(of: loser, in: RowState(stored: own))
    }

    /// Whether the first value of a counter on one database has lost nothing, because the others have counted up to it.
    private func isCopiedCount(_ loser: Entry, in state: RowState) throws(TablesError) -> Bool {
        guard loser.rank < .write, state.has(.count, loser.column) else { return false }
        return try value(of: loser.column, rule: .counter, in: state) == .some(try lostValue(of: loser, in: state))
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
        let now = WriteVersion(stamp: isReplaced ? Self.never : transaction.latest, author: author)
        try recordConflict(row, column: .null, lost: .blob(Self.encodeLostRow(values, state: state)), now)
    }

    /// The timestamp of a conflict that no later insertion resolves.
    private static var never: HybridLogicalClock.Stamp { HybridLogicalClock.Stamp(.max >> 1) }

    /// Records a conflict of a row that was not deleted; the explanation takes the place of the column.
    func recordConflict(_ row: Row, explanation: String, lost: Bytes? = nil) throws(TablesError) {
        let version = WriteVersion(stamp: Self.never, author: author)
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
}
