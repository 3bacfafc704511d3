import MeshCore

/// Upgrading the bookkeeping of format 1, which kept versions but no values.
///
/// The last shared values are those in the table, or in the oldest note of a row with unsent changes. The comparison
/// that follows every migration then sends those changes. The log, the author ID and the conflicts stay as they are.
extension BookkeepingSetup {
    /// The values of touched rows before their unsent changes, by column ID; empty if they are unknown.
    private typealias PreviousValues = [EncodedKey: [Int: SQLValue]]

    /// Stands for a last shared value that is unknown, so that the cell counts as changed.
    private static let unknownValue: SQLValue = .blob("the value is unknown since format 1")

    @_optimize(none)
    func upgradeFromFormat1() throws(TablesError) {
        guard !file.sidecar.isLocked else { throw .attachedByOlderVersion }
        transaction.isUpgrade = true
        let triggers = try connection.triggers().filter { $0.owner != nil }
        var rows: [Row] = []
        catalog.replaceTables(by: [])
        let records = try connection.all("SELECT t, name, append_only, noted FROM mesh_tables ORDER BY t")
        for record in records {
            let trigger = triggers.first { $0.owner == record[0].integer }
            guard let definition = try TableDefinition(trigger?.table ?? record[1].string ?? "", connection),
                !definition.key.isEmpty, try definition.readError(connection) == nil,
                let table = try legacyTable(record, definition)
            else { continue }
            catalog.replaceTables(by: catalog.tables + [table])
            let noted = (record[3].string ?? "").split(separator: ",").compactMap { Int($0) }
            rows += try legacyRows(
                of: table, definition, previous: try previousValues(table, noted), hadTriggers: trigger != nil)
        }
        for trigger in triggers { try connection.run("DROP TRIGGER \(quoted(trigger.name))") }
        for name in ["tables", "columns", "pending", "rows", "parked", "elements"] + records.map({ "notes_\($0[0])" }) {
            try connection.run("DROP TABLE IF EXISTS mesh_\(name)")
        }
        try connection.run(Bookkeeping.allTables)
        try connection.raiseFormat(to: Bookkeeping.layoutFormat)
        // The unsent changes have lost their notes.
        try connection.set(MigrationReview.answerSetting, to: SQLValue(KeptRows.local.rawValue))
        for row in rows {
            try store.save(row)
            if row.state.isAlive, row.shownKey == nil { try parking.setReason("a constraint refuses it", for: row) }
        }
        try keepLegacyConflicts()
        try conflictLog.upgrade()
        notify("the bookkeeping was upgraded from format 1, whose mesh cannot open it any more")
    }

    /// Returns the rows of a query, or none if an application has dropped its table.
    private func legacy(_ query: String, _ values: [SQLValue] = []) throws(TablesError) -> [[SQLValue]] {
        try connection.compilationError(query) == nil ? try connection.all(query, values) : []
    }

    @_optimize(none)
    private func legacyTable(_ record: [SQLValue], _ definition: TableDefinition) throws(TablesError) -> Table? {
        var description = TableDescription(names: Names(record[1].string ?? ""), presence: .present)
        description.names.rename(to: definition.name)
        for column in try legacy("SELECT name, rule FROM mesh_columns WHERE t = ? ORDER BY c", [record[0]]) {
            let name = column[0].string ?? ""
            let presence: Presence = definition.columns.contains { $0.name == name } ? .present : .dropped
            description.columns.append(
                TableDescription.Column(names: Names(name), presence: presence, rule: MergeRule(column[1])))
        }
        description.key = definition.keyNames.compactMap { description.column(named: $0) }
        guard description.key.count == definition.key.count else { return nil }
        let table = Table(id: record[0].integer ?? 0, description)
        for id in table.columns.indices where table.columns[id].presence == .present {
            guard let index = definition.index(of: table.name(of: id)) else { continue }
            table.records[id] = Table.ColumnRecord(position: index, affinity: definition.columns[index].affinity)
        }
        (table.isShared, table.wasCaptured, table.isBehind, table.isAppendOnly) = (true, true, true, record[2] != 0)
        return table
    }

    @_optimize(none)
    private func previousValues(_ table: Table, _ noted: [Int]) throws(TablesError) -> PreviousValues {
        var notes: [(hasRow: Bool, values: [Int: SQLValue])] = []
        // Notes of the library's own connections are older than those of the triggers.
        for pending in try legacy("SELECT tables, notes FROM mesh_pending ORDER BY n") {
            notes += try decoded { () throws(WireError) in
                try Self.pendingNotes(pending[0].bytes, pending[1].bytes, table.id)
            }
        }
        let columns = noted.map { ", c\($0)" }.joined()
        for row in try legacy("SELECT had\(columns) FROM mesh_notes_\(table.id) ORDER BY n") {
            notes.append((row[0] != 0, Dictionary(zip(noted, row.dropFirst())) { first, _ in first }))
        }
        var previous = PreviousValues()
        for note in notes {
            let id = EncodedKey(table.key.map { note.values[$0] ?? .null })
            if previous[id] == nil { previous[id] = note.hasRow ? note.values : [:] }
        }
        return previous
    }

    @_optimize(none)
    private static func pendingNotes(
        _ header: Bytes, _ body: Bytes, _ table: Int64
    ) throws(WireError) -> [(hasRow: Bool, values: [Int: SQLValue])] {
        var reader = WireReader(header)
        var layouts: [(table: UInt64, columns: [Int], key: [Int])] = []
        for _ in 0..<(try reader.count(limit: 32_768)) {
            let (table, columns): (UInt64, [Int]) = (try reader.number(), try reader.list(limit: 32_768))
            let key: [Int] = try reader.list(limit: 32_768)
            guard key.allSatisfy(columns.indices.contains) else { throw .invalid("the key of a note") }
            layouts.append((table, columns, key.map { columns[$0] }))
        }
        reader = WireReader(body)
        var notes: [(hasRow: Bool, values: [Int: SQLValue])] = []
        while reader.remaining > 0 {
            let (index, hasRow) = (try reader.number(), try reader.flag())
            guard index < layouts.count else { throw .invalid("the table of a note") }
            let layout = layouts[Int(index)]
            var values: [Int: SQLValue] = [:]
            for column in hasRow ? layout.columns : layout.key { values[column] = .some(try SQLValue(from: &reader)) }
            if layout.table == table { notes.append((hasRow, values)) }
        }
        return notes
    }

    @_optimize(none)
    private func legacyRows(
        of table: Table, _ definition: TableDefinition, previous: PreviousValues, hadTriggers: Bool
    ) throws(TablesError) -> [Row] {
        let ids = definition.columns.map { table.description.column(named: $0.name) }
        let layout = TableLayout(definition)
        var parked: [EncodedKey: Bytes] = [:]
        for found in try legacy("SELECT k, row FROM mesh_parked WHERE t = ?", [table.sqlID]) {
            parked[EncodedKey(found[0])] = found[1].bytes
        }
        let elements = Dictionary(
            grouping: try legacy("SELECT k, c, stamp, author, element FROM mesh_elements WHERE t = ?", [table.sqlID])
        ) { $0[0] }
        var rows: [Row] = []
        for found in try legacy("SELECT k, mark FROM mesh_rows WHERE t = ?", [table.sqlID]) {
            let row = Row(table, EncodedKey(found[0]))
            var old = try decoded { () throws(WireError) in try LegacyRow(found[1].bytes) }
            for element in elements[found[0]] ?? [] {
                let version = WriteVersion(stamp: element[2], author: element[3])
                old.elements[Int(element[1].integer ?? 0), default: []].append((version, element[4]))
            }
            var values: [Int: SQLValue] = [:]
            if let bytes = parked[row.id] {
                values = try bytes.decoding(ConflictLog.decodeValues)
            } else if old.isAlive {
                row.shownKey = try row.key
                let current = try connection.row(row.shownKey ?? [], layout)
                for case (let index, let id?) in ids.enumerated() { values[id] = .some(current?[index] ?? .null) }
                values.merge(previous[row.id] ?? [:]) { _, before in before }
            }
            values = values.filter { table.columns.indices.contains($0.key) }
            row.state.join(try decoded { () throws(WireError) in try old.entries(values, table.description) })
            rows.append(row)
            guard row.shownKey != nil else { continue }
            let isUnknown = previous[row.id]?.isEmpty ?? !hadTriggers
            for (id, value) in values where !table.key.contains(id) {
                let rule = table.columns[id].rule
                let isExact = rule == .counter || rule == .set
                let shared = isExact ? try store.value(of: id, rule: rule, in: row.state) : .some(value)
                row[shown: id] = isUnknown && !isExact ? Self.unknownValue : shared
            }
        }
        return rows
    }

    /// Adds the losing values of the recorded conflicts to their rows, where they are kept now.
    private func keepLegacyConflicts() throws(TablesError) {
        for found in try connection.all("SELECT t, k, c, lost, stamp, author FROM mesh_conflicts WHERE c IS NOT NULL") {
            guard let table = catalog.table(found[0].integer ?? 0), let column = found[2].integer.map({ Int($0) })
            else {
                continue
            }
            let row = try store.row(EncodedKey(found[1]), of: table)
            let value = try found[3].bytes.decoding(SQLValue.init(from:))
            let loser = Entry(
                column: column, kind: .value, version: WriteVersion(stamp: found[4], author: found[5]), value: value)
            guard row.state.winner(.value, column)?.beats(loser) == true else { continue }
            row.state.join([loser])
            try store.save(row)
        }
    }
}
