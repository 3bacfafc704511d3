import MeshCore

/// The list of what has lost to concurrent changes, in `mesh_conflicts`, and its readable copy in `mesh_lost_values`.
///
/// A conflict holds its own copy of the losing values. It stays until it is dismissed, or its row has those values
/// again. Its number is never used again.
///
/// The list is local: each database fills it from the joins that it performs. Changing it needs the write lock, so a
/// deferred transaction that would do so is repeated with the lock.
final class ConflictLog: DatabasePart, UsesClock, UsesCatalog, UsesStore {
    /// A row of `mesh_conflicts`.
    struct Record {
        let id: Int64
        /// The ID of the table and the identity of the row; for an unshared table, zero and its name.
        let table: Int64
        let row: SQLValue
        /// The ID of the column, an explanation, or NULL for a row that was deleted or replaced.
        let column: SQLValue
        let lost: SQLValue
        /// The version of the losing write of a cell, or the time after which an insertion can restore a row.
        let version: WriteVersion

        /// Returns the losing write of a cell, if its row still has it.
        func loser(in state: RowState) -> Entry? {
            state.losers.first { SQLValue($0.column) == column && $0.version == version }
        }

        /// Whether the row was inserted again after the conflict.
        func precedesInsertion(in state: RowState) -> Bool {
            state.insertion.map { $0.rank == .write && $0.version.stamp > version.stamp } == true
        }
    }

    /// The number of the last conflict; a file of format 2 or 3 has no such setting.
    static let counterSetting: String = "last conflict"
    private static let repeatMark: Int = 1 << 19
    /// The timestamp of a conflict that no later insertion ends.
    private static let never: HybridLogicalClock.Stamp = HybridLogicalClock.Stamp(.max >> 1)

    /// The conflicts whose rows in `mesh_lost_values` this transaction has yet to write; `nil` for all.
    private var unexported: Set<Int64>? = []
    /// Caches for one transaction.
    private var isKnownEmpty: Bool?
    private var unlisted: [Int64: Set<Int>] = [:]

    override func resetForTransaction() {
        (unexported, isKnownEmpty, unlisted) = ([], nil, [:])
    }

    // MARK: - Reading

    func conflicts(where condition: String = "1", _ values: [SQLValue] = []) throws(TablesError) -> [Conflict] {
        var conflicts: [Conflict] = []
        for record in try records(where: condition, values) {
            if let found = try record.table == 0 ? unsharedRow(record) : conflict(record) { conflicts.append(found) }
        }
        return conflicts
    }

    func records(where condition: String, _ values: [SQLValue]) throws(TablesError) -> [Record] {
        let query = "SELECT n, t, k, c, lost, stamp, author FROM mesh_conflicts WHERE \(condition) ORDER BY n"
        return try connection.all(query, values).map {
            Record(
                id: $0[0].integer ?? 0, table: $0[1].integer ?? 0, row: $0[2], column: $0[3], lost: $0[4],
                version: WriteVersion(stamp: $0[5], author: $0[6]))
        }
    }

    /// Returns the conflicts of a row that is being changed.
    func records(of row: Row) throws(TablesError) -> [Record] {
        guard try !isKnownEmpty.cached(!connection.hasRow(in: "mesh_conflicts")) else { return [] }
        return try records(where: "t = ? AND k = ?", [row.table.sqlID, row.id.value])
    }

    @_optimize(none)
    private func conflict(_ record: Record) throws(TablesError) -> Conflict? {
        guard let table = catalog.table(record.table) else { return nil }
        let key: [SQLValue] = try store.row(EncodedKey(record.row), of: table).key
        let values: [Int: SQLValue] = try lostValues(of: record)
        if let id = record.column.integer.map({ Int($0) }), table.columns.indices.contains(id) {
            let repetition: String = "as it did on another computer, so that one change may be missing"
            return Conflict(
                id: record.id, table: table.name, key: key, column: table.name(of: id), lost: [values[id] ?? .null],
                explanation: try isRepetition(record) ? repetition : nil, names: [table.name(of: id)])
        }
        // A table that this database has never had shows the columns of its peers.
        let ids: [Int] = table.presentColumns.isEmpty ? Array(table.columns.indices) : table.presentColumns
        var lost: [SQLValue] = []
        for id in ids where record.lost != .null {
            let fallback = try connection.evaluate(default: table.layout?.fields.first { $0.id == id }?.defaultValue)
            lost.append(table.key.firstIndex(of: id).map { key[$0] } ?? values[id] ?? fallback)
        }
        let others = values.filter { table.columns.indices.contains($0) && !ids.contains($0) && $1 != .null }
        return Conflict(
            id: record.id, table: table.name, key: key, column: nil, lost: lost, explanation: record.column.string,
            names: ids.map(table.name(of:)),
            otherValues: Dictionary(others.map { (table.name(of: $0), $1) }) { first, _ in first })
    }

    @_optimize(none)
    private func unsharedRow(_ record: Record) throws(TablesError) -> Conflict? {
        let name: String = record.row.string ?? ""
        let stored: [(name: String, value: SQLValue)] = try record.lost.bytes.decoding { reader throws(WireError) in
            try reader.strings().map { name throws(WireError) in (name, try SQLValue(from: &reader)) }
        }
        let conflict: Conflict = Conflict(
            id: record.id, table: name, key: [], column: nil, lost: stored.map(\.value),
            explanation: record.column.string,
            names: stored.map(\.name))
        guard let table = try TableDefinition(name, connection) else { return conflict }
        let lost: [SQLValue] = try table.columns.map { column throws(TablesError) in
            let fallback: SQLValue = try connection.evaluate(default: column.defaultValue)
            return stored.first { $0.name == column.name.folded }?.value ?? fallback
        }
        return Conflict(
            id: record.id, table: table.name, key: table.key.map { lost[$0] }, column: nil, lost: lost,
            explanation: conflict.explanation, names: table.columns.map(\.name))
    }

    /// Returns the values of a conflict by column ID.
    func lostValues(of record: Record) throws(TablesError) -> [Int: SQLValue] {
        var values = try record.lost.bytes.decoding(Self.decodeValues)
        for (id, origin) in values where id >= AutomaticIDs.originOffset {
            guard let new = try AutomaticIDs.newID(ofOrigin: origin.unsigned, in: connection) else { continue }
            values[id - AutomaticIDs.originOffset] = .some(new)
        }
        return values
    }

    /// Whether a conflict is between equal numbers, so that the cell's value does not end it.
    func isRepetition(_ record: Record) throws(TablesError) -> Bool {
        try lostValues(of: record)[Self.repeatMark] != nil
    }

    /// Decodes values that are stored with their column IDs.
    static func decodeValues(from reader: inout WireReader) throws(WireError) -> [Int: SQLValue] {
        var values: [Int: SQLValue] = [:]
        while reader.remaining > 0 {
            let id = Int(truncatingIfNeeded: try reader.number())
            values[id] = .some(try SQLValue(from: &reader))
        }
        return values
    }

    // MARK: - Recording

    /// Records a value that has lost against another of its cell.
    func recordLoser(_ loser: Entry, of row: Row) throws(TablesError) {
        let key = [row.table.sqlID, row.id.value, SQLValue(loser.column)] + loser.version.values
        guard try records(where: "t = ? AND k = ? AND c = ? AND stamp = ? AND author = ?", key).isEmpty else { return }
        try add(Array(key[..<3]), lost: try encoded(loser, in: row.state), loser.version)
    }

    /// Updates the value of a conflict whose losing write is still in its row, where increments are added to it.
    func refresh(_ record: Record, in row: Row) throws(TablesError) {
        guard row.state.has(.count, Int(record.column.integer ?? 0)), let loser = record.loser(in: row.state),
            case let lost = try encoded(loser, in: row.state),
            lost != record.lost
        else { return }
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        try connection.run("UPDATE mesh_conflicts SET lost = ? WHERE n = ?", [lost, .integer(record.id)])
        unexported?.insert(record.id)
    }

    private func encoded(_ loser: Entry, in state: RowState) throws(TablesError) -> SQLValue {
        let value: SQLValue = try lostValue(of: loser, in: state)
        return .encoding { writer in
            writer.values(loser.column, value)
            if state.winner(.value, loser.column)?.value == .some(loser.value) {
                writer.values(Self.repeatMark, SQLValue.null)
            }
        }
    }

    /// Records a row that was deleted by an author that had not seen its last change.
    ///
    /// - Parameter isReplaced: Whether the row stays with other values, so that no later insertion restores it.
    func recordLostRow(_ values: [SQLValue?], _ row: Row, isReplaced: Bool = false)
        throws(TablesError)
    {
        let now = isReplaced ? nil : WriteVersion(stamp: transaction.latest, author: clock.author)
        try add([row.table.sqlID, row.id.value, .null], lost: .blob(Self.encodeLostRow(values)), now)
    }

    /// Records the present values of a row that is about to be deleted or replaced.
    func recordLoss(of row: Row, isReplaced: Bool = false) throws(TablesError) {
        let values = try store.values(of: row.state, row.table)
        try recordLostRow(values, row, isReplaced: isReplaced)
    }

    /// Records a conflict of a row that was not deleted; the explanation takes the place of the column.
    func recordConflict(_ row: Row, explanation: String, lost: Bytes? = nil) throws(TablesError) {
        try add([row.table.sqlID, row.id.value, SQLValue(explanation)], lost: lost.map { .blob($0) } ?? .null)
    }

    /// Records a row of an unshared table that a remote deletion has deleted, and of which no other copy exists.
    func recordCascade(of values: [SQLValue], in table: TableDefinition, from parent: String) throws(TablesError) {
        guard try !unlistedTables.contains(table.name.folded) else { return }
        let lost = SQLValue.encoding { writer in
            writer.strings(table.columns.map { $0.name.folded })
            for value in values { value.encode(into: &writer) }
        }
        let explanation = "this unshared row was deleted with its row of \(parent), which another computer deleted"
        try add([0, SQLValue(table.name.folded), SQLValue(explanation)], lost: lost)
    }

    static func encodeLostRow(_ values: [SQLValue?]) -> Bytes {
        var writer = WireWriter()
        for case (let id, let value?) in values.enumerated() { writer.values(id, value) }
        return Bytes(writer.take())
    }

    /// - Parameter place: The table, row and column of a ``Record``.
    private func add(_ place: [SQLValue], lost: SQLValue, _ version: WriteVersion? = nil) throws(TablesError) {
        let version = version ?? WriteVersion(stamp: Self.never, author: clock.author)
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        let last = try connection.setting(Self.counterSetting).integer ?? 0
        let id = max(last, try connection.integer("SELECT max(n) FROM mesh_conflicts")) &+ 1
        try connection.set(Self.counterSetting, to: .integer(id))
        try connection.run(
            "INSERT INTO mesh_conflicts (n, t, k, c, lost, stamp, author) VALUES (?, ?, ?, ?, ?, ?, ?)",
            [.integer(id)] + place + [lost] + version.values)
        unexported?.insert(id)
        isKnownEmpty = false
    }

    /// Moves the conflicts of a column to another one that turns out to be the same.
    func moveConflicts(ofColumn source: Int, to id: Int, of table: Table) throws(TablesError) {
        for record in try records(where: "t = ? AND c = ?", [table.sqlID, SQLValue(source)]) {
            let values = try record.lost.bytes.decoding(Self.decodeValues)
            let lost = SQLValue.encoding { writer in
                for (key, value) in values.sorted(by: { $0.key < $1.key }) {
                    writer.values(key == source ? id : key, value)
                }
            }
            try connection.run(
                "UPDATE mesh_conflicts SET c = ?, lost = ? WHERE n = ?", [SQLValue(id), lost, .integer(record.id)])
            unexported?.insert(record.id)
        }
    }

    // MARK: - Removing

    /// Removes the conflicts that meet an SQL condition.
    func remove(where condition: String, _ values: [SQLValue] = []) throws(TablesError) {
        if !transaction.isRehearsal {
            let selected = "SELECT n FROM mesh_conflicts WHERE \(condition)"
            try connection.run("DELETE FROM mesh_lost_values WHERE conflict IN (\(selected))", values)
        }
        try connection.run("DELETE FROM mesh_conflicts WHERE \(condition)", values)
    }

    /// Gives the conflicts of format 2 or 3 their own copy of the losing value, and removes those that had ended.
    @_optimize(none)
    func upgrade() throws(TablesError) {
        guard try connection.setting(Self.counterSetting) == .null else { return }
        try connection.set(
            Self.counterSetting, to: .integer(try connection.integer("SELECT max(n) FROM mesh_conflicts")))
        for record in try records(where: "typeof(c) <> 'text'", []) {
            guard let table = catalog.table(record.table) else { continue }
            let (state, id) = (try store.row(EncodedKey(record.row), of: table).state, SQLValue.integer(record.id))
            if state.isAlive, let loser = record.loser(in: state) {
                try connection.run(
                    "UPDATE mesh_conflicts SET lost = ? WHERE n = ?", [try encoded(loser, in: state), id])
            } else if record.column != .null || record.precedesInsertion(in: state) {
                try remove(where: "n = ?", [id])
            }
        }
    }

    // MARK: - What is not listed

    func unlistedColumns(of table: Table) throws(TablesError) -> Set<Int> {
        if let known = unlisted[table.id] { return known }
        let ids = try connection.setting("unlisted \(table.id)").string?.split(separator: " ").compactMap { Int($0) }
        unlisted[table.id] = Set(ids ?? [])
        return Set(ids ?? [])
    }

    /// Declares the columns of a table whose losing values are not listed, and removes those that are.
    func setUnlistedColumns(_ ids: Set<Int>, of table: Table) throws(TablesError) {
        try connection.set("unlisted \(table.id)", to: SQLValue(ids.sorted().map { "\($0)" }.joined(separator: " ")))
        unlisted[table.id] = ids
        for id in ids { try remove(where: "t = ? AND c = ?", [table.sqlID, SQLValue(id)]) }
    }

    /// The folded names of the unshared tables whose rows a remote deletion may delete without listing them.
    var unlistedTables: [String] { get throws(TablesError) { try connection.names(inSetting: "unlisted tables") } }

    func setUnlistedTables(_ names: [String]) throws(TablesError) {
        try connection.set("unlisted tables", toNames: names)
        for name in names { try remove(where: "t = 0 AND k = ?", [SQLValue(name)]) }
    }

    // MARK: - The copy for applications

    /// Makes this transaction write all of `mesh_lost_values` again, which a ``RedoLog`` does not cover.
    func exportAllLater() { unexported = nil }

    /// Brings `mesh_lost_values` up to date.
    @_optimize(none)
    func finishTransaction(exportsAll: Bool) throws(TablesError) {
        invariant(!transaction.isDeferred, "conflicts are exported under the write lock")
        guard !transaction.isRehearsal else { return }
        var (condition, values): (String, [SQLValue]) = ("1", [])
        if !exportsAll, let unexported {
            guard !unexported.isEmpty else { return }
            (condition, values) = ("n IN (SELECT value FROM json_each(?))", [SQLValue("\(Array(unexported))")])
        }
        let selected = values.isEmpty ? "1" : "conflict IN (SELECT n FROM mesh_conflicts WHERE \(condition))"
        try connection.run("DELETE FROM mesh_lost_values WHERE \(selected)", values)
        for conflict in try conflicts(where: condition, values) { try export(conflict) }
    }

    @_optimize(none)
    private func export(_ conflict: Conflict) throws(TablesError) {
        let key: SQLValue = try connection.readableKey(conflict.key)
        let cells: [[SQLValue]] =
            zip(conflict.names, conflict.lost).map { [SQLValue($0), $1] }
            + conflict.otherValues.map { [SQLValue($0), $1] }
        let ofCell: String = conflict.explanation == nil ? "overwritten" : "written twice"
        let reason: String = conflict.column == nil ? conflict.explanation ?? "deleted or replaced" : ofCell
        for cell in cells.isEmpty ? [[.null, .null]] : cells {
            try connection.run(
                "INSERT INTO mesh_lost_values VALUES (?, ?, ?, ?, ?, ?)",
                [.integer(conflict.id), SQLValue(conflict.table), key] + cell + [SQLValue(reason)])
        }
    }
}

extension Connection {
    /// Returns a primary key as one value, which for several columns is a JSON array.
    func readableKey(_ key: [SQLValue]) throws(TablesError) -> SQLValue {
        // JSON has no blobs.
        let parts: String = key.map { if case .blob = $0 { "hex(?)" } else { "?" } }.joined(separator: ", ")
        return key.count == 1 ? key[0] : try value("SELECT json_array(\(parts))", key) ?? .null
    }
}
