import MeshCore

/// Makes one table show the state of changed rows, with one statement per row where its constraints allow.
final class TableWriter: DatabasePart {
    typealias Target = TableView.Target

    let view: TableView
    let table: Table
    let layout: TableLayout
    let insertion: RowStatement
    let deletion: RowStatement

    private var deleted: [Row] = []
    /// Copies of the rows that give up their place in the table for that of their predecessor.
    private var vacated: [Row] = []
    private var alive: [Row] = []
    /// The rows that could not be placed at the first attempt, and what a trial has decided about them.
    private(set) var refused: [Target] = []
    var trial: Trial = Trial()
    /// The reasons of the parked rows.
    private var parked: [EncodedKey: String] = [:]
    /// The rows that took over the place of another row, and so have a new key without being renumbered.
    private var successors: Set<EncodedKey> = []
    private let isParent: Bool
    /// The changes of rows that foreign keys may refer to, until their actions run.
    var parentChanges: [ParentChange] = []

    init(_ parts: DatabaseParts, _ table: Table, _ layout: TableLayout) {
        self.view = parts.store.view(of: table, layout)
        self.table = table
        self.layout = layout
        self.insertion = layout.insertRow
        self.deletion = layout.deleteRow
        self.isParent = parts.catalog.foreignKeys.contains { $0.parent == table.name.folded }
        super.init(parts)
    }

    func target(of row: Row) throws(TablesError) -> Target {
        try view.target(of: row, isSuccessor: successors.contains(row.id))
    }

    // MARK: - Writing

    /// Takes the changed rows, and pairs deletions with insertions that continue the same row of the table.
    func prepare(_ rows: [Row]) throws(TablesError) {
        parked = try parking.reasons(in: table)
        var leaving: [EncodedKey: Row] = [:]
        for row in rows {
            if row.state.isAlive { alive.append(row) } else { deleted.append(row) }
            if let key = row.shownKey, !row.state.isAlive { leaving[EncodedKey(key)] = row }
        }
        // All rows leave before any arrives, because keys may be shifted or swapped.
        var moves: [(row: Row, key: [SQLValue], shown: [SQLValue?])] = []
        for row in alive where row.predecessor != nil || row.shownKey == nil && !leaving.isEmpty {
            var source = row.predecessor.flatMap { store.changedRow($0.id, of: table) }
            if source == nil, let other = leaving[EncodedKey(try idIndex.key(of: row))], other.wasDuplicate {
                source = other
            }
            guard let source, source !== row, let key = source.shownKey,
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
            try run(deletion, row.shownKey ?? [])
            try recordParentChange(of: row, to: nil)
        }
        for row in deleted {
            try orphanTracker.noteMerge(ofDeleted: row)
            if let key = row.shownKey {
                if let actual = try connection.row(key, layout) {
                    try run(deletion, key)
                    try listMissedChange(of: row, actual, in: layout.cells)
                }
                try recordParentChange(of: row, to: nil)
                row.shownKey = nil
            }
            if try unpark(row) {
                _ = try parking.takeOrphanMark(of: row)
                try recordMerge(ofParked: row)
            }
            try store.save(row)
        }
    }

    /// Places the live rows, apart from those that end up in ``refused``.
    ///
    /// - Parameters:
    ///   - writers: The writers of all tables, of which those of the parents have run.
    ///   - afterUpdates: Runs before the insertions, whose triggers may need the keys that children give up.
    func placeRows(after writers: [TableWriter], afterUpdates: (TableWriter) throws(TablesError) -> Void)
        throws(TablesError)
    {
        let links = catalog.links.filter { $0.child === table }
        // Triggers should not see a row come and go whose parent turns out to be parked.
        var refusedParents = links.map { link in
            let targets = writers.first { $0.table === link.parent }?.refused ?? []
            return Set(targets.map { target in link.parentFields.map { target.values[$0] } })
        }
        func attempt(_ row: Row) throws(TablesError) {
            let target = try target(of: row)
            var mayLackParent = !links.isEmpty && parked[row.id] != nil
            for (link, parents) in zip(links, refusedParents) where !parents.isEmpty && row.shownKey == nil {
                if parents.contains(link.childFields.map { target.values[$0] }) { mayLackParent = true }
            }
            if !mayLackParent, try place(target) == nil { return }
            refused.append(target)
            for (index, link) in links.enumerated() where link.parent === table {
                refusedParents[index].insert(link.parentFields.map { target.values[$0] })
            }
        }
        let absent = alive.filter { $0.shownKey == nil }
        let returning = parked.isEmpty ? [] : absent.filter { parked[$0.id] != nil }
        let new = parked.isEmpty ? absent : absent.filter { parked[$0.id] == nil }
        // Updates come first, because they may free unique values.
        for row in alive where row.shownKey != nil { try attempt(row) }
        try afterUpdates(self)
        for row in returning + new { try attempt(row) }
    }

    @discardableResult
    func run(_ statement: RowStatement, _ values: [SQLValue]) throws(TablesError) -> Bool {
        guard layout.hasTriggers else { return try triggerRunner.runSilently(statement, values) }
        return try triggerRunner.runWithTriggers(
            statement, values, on: layout.definition, isTarget: layout.isTriggerTarget)
    }

    /// Runs an update that gives a row another id, after moving the row in the virtual tables that would not follow.
    private func renumber(_ values: [SQLValue], to id: SQLValue, _ update: RowStatement, _ arguments: [SQLValue])
        throws(TablesError) -> Bool
    {
        try connection.withSavepoint { () throws(TablesError) in
            try triggerRunner.moveInVirtualTables(values, to: id, self)
            return try run(update, arguments)
        }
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
                if parked[row.id] != nil, row[shown: table.key[0]] != .none {
                    try triggerRunner.keepingChildren(of: table) { () throws(TablesError) in
                        try run(insertion, target.values)
                    }
                    recordParking(of: row, target.values, isReturn: true)
                } else {
                    try run(insertion, target.values)
                }
                try recordArrival(of: row, target.values, isRenumbered: row.state.isRenumbered)
            } else if let key = row.shownKey, !target.changed.isEmpty {
                // An index that triggers keep by id must follow a renumbering, even if they ignore updates of the id.
                let isRenumbered =
                    layout.hasTriggers && layout.key(of: target.values) != key && !successors.contains(row.id)
                let changed = isRenumbered ? Array(layout.fields.indices) : target.changed
                let update = RowStatement("UPDATE", layout.update(of: changed))
                // After a change that capture missed, the statement could find a row whose key is merely equal.
                let arguments = changed.map { target.values[$0] } + key
                guard let actual = try connection.row(key, layout),
                    try isRenumbered && layout.hasAutomaticIDs
                        ? renumber(actual, to: target.values[layout.key[0]], update, arguments) : run(update, arguments)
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
        if layout.hasAutomaticIDs, row.shownKey?[0] != values[layout.key[0]] {
            try idIndex.reserve(values[layout.key[0]], for: row)
        }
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
            if try parking.takeOrphanMark(of: row) { parking.noteReturn(of: row) }
        }
        try store.save(row)
    }

    // MARK: - Parked rows

    func park(_ target: Target, _ reason: String) throws(TablesError) {
        let row = target.row
        if let key = row.shownKey, let actual = try connection.row(key, layout), actual != row.shownValues(layout) {
            // A change that capture missed may be all that excludes the row, so it is tried again without it.
            for (field, value) in zip(layout.fields, actual) { row[shown: field.id] = .some(value) }
            try conflictLog.recordLostRow(row.shown, row, isReplaced: true)
            transaction.touchedTables.insert(table.id)
        }
        if let key = row.shownKey {
            try triggerRunner.keepingChildren(of: table) { () throws(TablesError) in try run(deletion, key) }
            recordParking(of: row, row.shownValues(layout), isReturn: false)
            // A row that was in the table keeps its id, which shows on its return that it may have children.
            (row.shownKey, row.shown) = (nil, [])
            row[shown: table.key[0]] = .some(key[0])
        }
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
        guard isParent else { return }
        let old = row.shownValues(layout)
        var change = ParentChange(table: layout.definition, old: old, new: values, context: row.remoteContext, row: row)
        change.isRenumbering = values.map { layout.key(of: $0) != row.shownKey } == true && !successors.contains(row.id)
        if layout.hasAutomaticIDs, values == nil { change.origin = try row.origin ?? 0 }
        if values == nil { change.heir = try orphanTracker.keyOfHeir(of: row) }
        parentChanges.append(change)
        // Shared children follow a new id that arrives together with the deletion.
        if layout.hasAutomaticIDs, values == nil, case let id = try idIndex.key(of: row)[0],
            id.referencedID != old[layout.key[0]].referencedID
        {
            change.old[layout.key[0]] = id
            change.skipsLocalTables = true
            parentChanges.append(change)
        }
        if let values, change.isRenumbering { try recordArrival(of: row, values, isRenumbered: true) }
    }

    /// Replaces the references to a row while it is parked, because SQLite may give its id to another.
    private func recordParking(of row: Row, _ values: [SQLValue], isReturn: Bool) {
        guard isParent, layout.hasAutomaticIDs else { return }
        var absent = values
        absent[layout.key[0]] = ParkedRows.placeholder(forParked: row)
        let (old, new) = isReturn ? (absent, values) : (values, absent)
        parentChanges.append(
            ParentChange(table: layout.definition, old: old, new: new, isRenumbering: true, isParking: true, row: row))
    }

    private func recordMerge(ofParked row: Row) throws(TablesError) {
        guard isParent, let heir = try orphanTracker.keyOfHeir(of: row) else { return }
        let key = layout.hasAutomaticIDs ? [ParkedRows.placeholder(forParked: row)] : try idIndex.key(of: row)
        let old = layout.row(with: key, at: layout.key)
        parentChanges.append(ParentChange(table: layout.definition, old: old, isParking: true, heir: heir, row: row))
    }

    private func recordArrival(of row: Row, _ values: [SQLValue], isRenumbered: Bool) throws(TablesError) {
        guard isParent, layout.hasAutomaticIDs else { return }
        try idIndex.noteTakenID(values[layout.key[0]], of: table)
        guard isRenumbered || row.remoteContext?.covers(transaction.earlierProgress) == false else { return }
        parentChanges.append(
            ParentChange(
                table: layout.definition, old: values, context: row.remoteContext, isLocal: isRenumbered,
                origin: try row.origin ?? 0, isArrival: true))
    }

}

extension Row {
    /// Whether a deleted row was only a copy of the row that takes its key.
    var wasDuplicate: Bool {
        state[Entry.wholeRow].contains { $0.kind == .deletion && $0.value == Entry.duplicate }
    }
}
