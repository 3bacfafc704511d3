import MeshCore

/// Makes one table show the state of changed rows, with one statement per row.
///
/// A row that the table refuses is parked, as after a migration that only this database has made.
final class TableWriter: DatabasePart, UsesClock, UsesCatalog, UsesStore, UsesConflictLog, UsesEditor, UsesTombstones,
    UsesParking, UsesTriggerRunner
{
    typealias Target = TableView.Target

    let table: Table
    let layout: TableLayout
    let insertion: RowStatement

    private var deleted: [Row] = []
    /// Copies of the rows that give up their place in the table for that of their predecessor.
    private var vacated: [Row] = []
    private var alive: [Row] = []
    /// The reasons of the parked rows.
    private var parked: [EncodedKey: String] = [:]
    /// The rows that took over the place of another row, and so have a new key.
    private var successors: Set<EncodedKey> = []
    /// The changes of rows that foreign keys may refer to, until their actions run.
    var parentChanges: [ParentChange] = []

    private var view: TableView { store.view(of: table, layout) }

    init(of table: Table, _ layout: TableLayout, for owner: DatabasePart) {
        self.table = table
        self.layout = layout
        self.insertion = RowStatement("INSERT", layout.insertion)
        super.init(for: owner)
    }

    func target(of row: Row) throws(TablesError) -> Target {
        try view.target(of: row, isSuccessor: successors.contains(row.id))
    }

    // MARK: - Writing

    /// Takes the changed rows, and pairs deletions with insertions that continue the same row of the table.
    func prepare(_ rows: [Row]) throws(TablesError) {
        parked = try parking.reasons(in: table)
        for row in rows {
            if row.state.isAlive { alive.append(row) } else { deleted.append(row) }
        }
        // All rows leave before any arrives, because keys may be shifted or swapped.
        var moves: [(row: Row, key: [SQLValue], shown: [SQLValue?])] = []
        for row in alive {
            guard let source = row.predecessor.flatMap({ store.changedRow($0.id, of: table) }), source !== row,
                let key = source.shownKey,
                row.predecessor?.isExclusive == true || row.shownKey == nil && !source.state.isAlive
            else { continue }
            moves.append((row, key, source.shown))
            source.shownKey = nil
        }
        for (row, key, shown) in moves {
            if row.shownKey != nil {
                let copy = Row(table, row.id)
                (copy.shownKey, copy.shown, copy.remoteContext) = (row.shownKey, row.shown, row.remoteContext)
                vacated.append(copy)
            }
            (row.shownKey, row.shown) = (key, shown)
            successors.insert(row.id)
        }
    }

    /// Merges and inserts a new row, so that a large batch need not be held in memory, or returns false.
    func insertAtOnce(_ entries: [Entry], into row: Row) throws(TablesError) -> Bool {
        guard store.changedRow(row.id, of: table) == nil, try !tombstones.hasDeletedHashes,
            entries.isOneInsertion
        else { return false }
        row.state.join(entries)
        if try place(try target(of: row)) == nil { return true }
        row.state = RowState()
        return false
    }

    func deleteRows() throws(TablesError) {
        for row in vacated {
            try run(layout.deleteRow, row.shownKey ?? [])
            try recordParentChange(of: row, to: nil)
        }
        for row in deleted {
            if let key = row.shownKey {
                if let actual = try connection.row(key, layout) {
                    try run(layout.deleteRow, key)
                    try listMissedChange(of: row, actual, in: layout.cells)
                }
                try recordParentChange(of: row, to: nil)
                row.shownKey = nil
            }
            _ = try unpark(row)
            try store.save(row)
        }
    }

    /// Places the live rows.
    ///
    /// - Parameter afterUpdates: Runs before the insertions, whose triggers may need the keys that children give up.
    func placeRows(afterUpdates: (TableWriter) throws(TablesError) -> Void) throws(TablesError) {
        var shown: [Row] = alive.filter { $0.shownKey != nil }
        let absent: [Row] = alive.filter { $0.shownKey == nil }
        // Keys that are shifted can be updated in one of the two directions.
        for _ in 0..<3 {
            var refused: [Row] = []
            for row in shown where try place(try target(of: row)) != nil { refused.append(row) }
            shown = refused.reversed()
        }
        // Rows that swap their keys can only leave and return.
        for row in shown where successors.contains(row.id) {
            try recordParentChange(of: row, to: try target(of: row).values)
        }
        for row in shown { try takeOut(row) }
        try afterUpdates(self)
        for row in shown + absent {
            let target: Target = try target(of: row)
            if let reason = try place(target) { try park(target, reason) }
        }
    }

    @discardableResult
    func run(_ statement: RowStatement, _ values: [SQLValue]) throws(TablesError) -> Bool {
        guard layout.hasTriggers else { return try triggerRunner.runSilently(statement, values) }
        return try triggerRunner.runWithTriggers(
            statement, values, on: layout.definition, isTarget: layout.isTriggerTarget)
    }

    /// Lists a row as it was in the table, if a remote change has replaced a value that capture had missed.
    private func listMissedChange(of row: Row, _ actual: [SQLValue], in replaced: [Int]) throws(TablesError) {
        let shown = row.shownValues(layout)
        guard replaced.contains(where: { actual[$0] != shown[$0] }) else { return }
        var values = [SQLValue?](repeating: .none, count: table.columns.count)
        for (field, value) in zip(layout.fields, actual) { values[field.id] = .some(value) }
        try conflictLog.recordLostRow(values, row, isReplaced: true)
    }

    /// Writes a row and saves it, or returns why the table refuses it.
    func place(_ target: Target) throws(TablesError) -> String? {
        let row = target.row
        do throws(TablesError) {
            if row.shownKey == nil {
                if row[shown: table.key[0]] != .none {
                    try triggerRunner.keepingChildren(of: table) { () throws(TablesError) in
                        try run(insertion, target.values)
                    }
                } else {
                    try run(insertion, target.values)
                }
            } else if let key = row.shownKey, !target.changed.isEmpty {
                let changed = target.changed
                let update = RowStatement("UPDATE", layout.update(of: changed))
                // After a change that capture missed, the statement could find a row whose key is merely equal.
                let arguments = changed.map { target.values[$0] } + key
                guard let actual = try connection.row(key, layout),
                    try run(update, arguments)
                else {
                    // The row was deleted without a note, and another may be about to take its key.
                    row.shownKey = nil
                    if table.isAppendOnly { return try place(try self.target(of: row)) }
                    try conflictLog.recordLoss(of: row)
                    try editor.save(row, with: row.state.deletion())
                    return nil
                }
                try listMissedChange(of: row, actual, in: changed.filter { actual[$0] != target.values[$0] })
                try recordParentChange(of: row, to: target.values)
            }
        } catch {
            guard let rejection = error.rejection else { throw error }
            return rejection
        }
        try didPlace(target)
        return nil
    }

    /// Records what the table holds after a write, which SQLite may have converted.
    func didPlace(_ target: Target) throws(TablesError) {
        let row = target.row
        var values = target.values
        if !layout.isUTF8 || !values.indices.allSatisfy({ layout.fields[$0].affinity.preserves(values[$0]) }) {
            values = try connection.row(matching: layout.key(of: values), layout) ?? values
        }
        if row.shownKey == nil { row.shown = [SQLValue?](repeating: .none, count: table.columns.count) }
        row.shownKey = layout.key(of: values)
        for index in target.changed where !layout.key.contains(index) {
            row[shown: layout.fields[index].id] = .some(values[index])
        }
        if !target.defaulted.isEmpty {
            // A default may differ between computers or over time, so it is shared like any other value.
            let version = clock.version()
            let entries = target.defaulted.map {
                Entry(
                    column: layout.fields[$0].id, kind: .value, rank: .declaredDefault, version: version,
                    value: values[$0])
            }
            try editor.write(entries, to: row)
        }
        if try unpark(row) {
            notify("\(table.name) \(layout.key(of: values).listed) is no longer parked")
            parking.noteReturn(of: row)
        }
        try store.save(row)
    }

    // MARK: - Parked rows

    /// Removes a row from the table, and leaves its children as they are.
    private func takeOut(_ row: Row) throws(TablesError) {
        guard let key = row.shownKey else { return }
        if let actual = try connection.row(key, layout) { try listMissedChange(of: row, actual, in: layout.cells) }
        try triggerRunner.keepingChildren(of: table) { () throws(TablesError) in try run(layout.deleteRow, key) }
        // The value of the key shows on its return that it may have children.
        (row.shownKey, row.shown) = (nil, [])
        row[shown: table.key[0]] = .some(key[0])
    }

    private func park(_ target: Target, _ reason: String) throws(TablesError) {
        let row = target.row
        try store.save(row)
        let earlier = parked.updateValue(reason, forKey: row.id)
        guard earlier != reason else { return }
        try parking.setReason(reason, for: row)
        if earlier == nil {
            notify("\(table.name) \(layout.key(of: target.values).listed) is parked: \(reason)")
        }
    }

    private func unpark(_ row: Row) throws(TablesError) -> Bool {
        guard !parked.isEmpty, parked.removeValue(forKey: row.id) != nil else { return false }
        try parking.setReason(nil, for: row)
        return true
    }

    // MARK: - Foreign keys

    private func recordParentChange(of row: Row, to values: [SQLValue]?) throws(TablesError) {
        guard catalog.foreignKeys.contains(where: { $0.parent == table.name.folded }) else { return }
        let old = row.shownValues(layout)
        parentChanges.append(
            ParentChange(table: layout.definition, old: old, new: values, context: row.remoteContext, row: row))
    }
}
