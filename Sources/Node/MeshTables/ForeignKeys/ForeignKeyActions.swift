import MeshCore

/// A change of a row that foreign keys may refer to.
struct ParentChange {
    let table: TableDefinition
    var old: [SQLValue]
    /// The new values; `nil` if the row was deleted.
    var new: [SQLValue]?
    /// What the author of the change had seen; `nil` if that is unknown.
    var context: SyncProgress?
    /// Whether this database made the change, so that it concerns all children.
    var isLocal: Bool = false
    /// Whether the row only got another automatic id, which references follow whatever their action.
    var isRenumbering: Bool = false
    /// The origin of the row's id, if the table has automatic ids and the row was deleted or has arrived.
    var origin: UInt64?
    /// Whether the row was not deleted, but has just taken the id in `old`, to which orphans may refer.
    var isArrival: Bool = false
    /// The only child that the change concerns, because it arrived or changed after the row.
    var orphan: Row.Reference?
    /// Whether the row was parked or has returned, which only concerns tables that were never shared.
    var isParking: Bool = false
    /// Whether `old` has an id that the table has never shown, and that only shared children can refer to.
    var skipsLocalTables: Bool = false
    /// The key of the row into which the deleted one was merged, and to which its remaining children move.
    var heir: [SQLValue]?
    /// The shared row whose change this is, or has caused this one.
    var row: Row?
}

/// Runs the actions of foreign keys for remote changes, during which SQLite's own enforcement is off.
///
/// Unshared tables get every action. In shared tables, the batch already has what the author's actions did, so only the
/// children that the author had not seen are left. Those actions leave notes, and are captured as local changes.
final class ForeignKeyActions: DatabasePart {
    /// By their new key: copies of the orphans whose key has just got a placeholder.
    private var movedOrphans: [Row.Reference: Row] = [:]

    override func resetForTransaction() { forgetMovedOrphans() }

    func forgetMovedOrphans() { movedOrphans = [:] }

    /// Returns the orphan that an action has just moved to a key, as it was before.
    func orphan(movedTo key: [SQLValue], in table: Table) -> Row? {
        movedOrphans.isEmpty ? nil : movedOrphans[Row.Reference(table: table.id, id: EncodedKey(key))]
    }

    /// A child row and what happens to it.
    private struct Action {
        let cause: ParentChange
        let values: [SQLValue]
        /// The values of the columns that locate the row.
        let locator: [SQLValue]
        /// The new values of the foreign key; `nil` to delete the row.
        var reference: [SQLValue]?
        /// The values to use if the table refuses those.
        var alternative: [SQLValue]?
        var isPlaceholder: Bool = false
    }

    /// Returns the given changes and all that they cause.
    func runActionsOnLocalTables(_ changes: [ParentChange]) throws(TablesError) -> [ParentChange] {
        var (all, pending) = (changes, changes)
        while !pending.isEmpty {
            pending = try runActions(pending, onSharedTables: false)
            all += pending
        }
        return all
    }

    func runActionsOnSharedTables(_ changes: [ParentChange]) throws(TablesError) {
        invariant(!connection.checksForeignKeys, "SQLite does not run the same actions again")
        var pending = changes
        while !pending.isEmpty {
            let concurrent = pending.filter { change in
                guard !change.isLocal, !change.isRenumbering, let context = change.context else {
                    return change.isLocal
                }
                return !context.covers(transaction.earlierProgress) || !transaction.lateChildren.isEmpty
            }
            pending = try runActionsOnLocalTables(try runActions(concurrent, onSharedTables: true))
        }
    }

    private func runActions(_ changes: [ParentChange], onSharedTables: Bool) throws(TablesError) -> [ParentChange] {
        let byTable = Dictionary(grouping: changes) { $0.table.name.folded }
        var caused: [ParentChange] = []
        for key in catalog.foreignKeys {
            guard let changes = byTable[key.parent] else { continue }
            let shared = catalog.sharedTable(named: key.child).flatMap { $0.layout == nil ? nil : $0 }
            guard (shared != nil) == onSharedTables, shared?.isAppendOnly != true else { continue }
            let parentIndices = key.parentColumns.compactMap { changes[0].table.index(of: $0) }
            let wasShared = catalog.tables.contains { $0.wasCaptured && $0.name.folded == key.child }
            let relevant = changes.filter { change in
                if change.isParking, wasShared { return false }
                if change.skipsLocalTables, !onSharedTables || parentIndices != change.table.key { return false }
                return change.isArrival
                    ? onSharedTables && parentIndices == change.table.key
                    : parentIndices.contains { change.old[$0] != change.new?[$0] }
            }
            guard parentIndices.count == key.parentColumns.count, !relevant.isEmpty,
                let child = try TableDefinition(key.child, connection)
            else { continue }
            var actions: [Action] = []
            let olds = relevant.map { change in parentIndices.map { change.old[$0] } }
            for (change, rows) in zip(
                relevant, try children(of: olds, at: parentIndices, in: changes[0].table, key, child))
            where !rows.isEmpty {
                actions += try self.actions(for: change, on: rows, parentIndices, key, child, shared)
            }
            caused += try perform(actions, key, child, shared)
        }
        return caused
    }

    private func locator(of child: TableDefinition) -> [String] { child.hiddenRowid.map { [$0] } ?? child.keyNames }

    /// Returns the rows that refer to each parent, followed by their locators.
    @_optimize(none)
    func children(
        of parents: [[SQLValue]], at indices: [Int], in parentTable: TableDefinition, _ key: ForeignKey,
        _ child: TableDefinition
    ) throws(TablesError)
        -> [[[SQLValue]]]
    {
        guard !locator(of: child).isEmpty else { return [] }
        let names = child.columns.map { $0.name } + locator(of: child)
        let select = "SELECT \(names.quotedList) FROM main.\(quoted(child.name)) WHERE"
        let query = "\(select) \(parentTable.condition(on: key.childColumns, comparedAs: indices))"
        if let error = try connection.compilationError(query) {
            notify("the foreign key of \(child.name) could not follow \(key.parent): \(error)")
            return []
        }
        let ids = parents.compactMap { $0.count == 1 ? $0[0].integer : nil }
        // One query for all ids reads a table without an index on the reference only once.
        if ids.count == parents.count, let index = child.index(of: key.childColumns[0]),
            child.columns[index].affinity.preserves(0)
        {
            let rows = try connection.all(
                "\(select) \(key.childColumns.quotedList) IN (SELECT value FROM json_each(?))", [SQLValue("\(ids)")])
            let groups = Dictionary(grouping: rows) { $0[index] }
            return parents.map { groups[$0[0]] ?? [] }
        }
        var groups: [[[SQLValue]]] = []
        let isUntyped = key.childColumns.map { child.index(of: $0).map { child.columns[$0].affinity } } == [.blob]
        let isText = indices.map { parentTable.columns[$0].affinity } == [.text]
        for parent in parents {
            var rows = try connection.all(query, parent)
            // A column without a type still holds integers after a rebuild has made the parent's key a text.
            if isUntyped, isText, let id = parent[0].referencedID, id != parent[0], parent[0] == SQLValue("\(id)") {
                rows += try connection.all(query, [id])
            }
            // A key without a type tells '1' from 1, although the child's column converts one to the other.
            for (position, name) in key.childColumns.enumerated()
            where parentTable.columns[indices[position]].affinity == .blob {
                guard let index = child.index(of: name) else { continue }
                rows.removeAll { ($0[index].string == nil) != (parent[position].string == nil) }
            }
            groups.append(rows)
        }
        return groups
    }

    @_optimize(none)
    private func actions(
        for change: ParentChange, on rows: [[SQLValue]], _ parentIndices: [Int], _ key: ForeignKey,
        _ child: TableDefinition, _ shared: Table?
    ) throws(TablesError) -> [Action] {
        let old = parentIndices.map { change.old[$0] }
        var action = change.new == nil ? key.onDelete : key.onUpdate
        if change.isRenumbering { action = .cascade } else if change.isArrival { action = .none }
        let heir = parentIndices == change.table.key ? change.heir : nil
        if heir != nil { action = .cascade } else if change.isParking, change.new == nil { return [] }
        let isTaken = shared == nil ? false : try connection.hasRow(in: key.parent, key.parentColumns, old)
        if let shared, isTaken, change.origin == nil {
            try listChildren(rows, ofReplaced: old, by: change, key, shared)
            return []
        }
        func concernedRows() throws(TablesError) -> [[SQLValue]] {
            guard let shared else { return rows }
            var concerned: [[SQLValue]] = []
            for row in rows where try isConcerned(row, of: shared, by: change, key, isTaken: isTaken) {
                concerned.append(row)
            }
            return concerned
        }
        var (reference, alternative): ([SQLValue]?, [SQLValue]?)
        switch action {
        case .cascade: reference = heir ?? change.new.map { new in parentIndices.map { new[$0] } }
        case .setNull: reference = old.map { _ in .null }
        case .setDefault:
            reference = try key.childColumns.map { name throws(TablesError) in
                try connection.evaluate(default: child.index(of: name).flatMap { child.columns[$0].defaultValue })
            }
        case .none:
            guard old.count == 1, let id = old[0].referencedID?.integer, let origin = change.origin,
                parentIndices == change.table.key
            else { return [] }
            guard isTaken else {
                guard let parent = catalog.sharedTable(named: key.parent), try !concernedRows().isEmpty else {
                    return []
                }
                try idIndex.noteMissingID(old[0], origin: origin, of: parent, isShared: shared != nil)
                return []
            }
            // The id now belongs to a row that the child's author did not mean, and which must not adopt it.
            let (table, column) = (key.parent, key.parentColumns[0])
            reference = [old[0].referring(to: try connection.placeholder(for: id, in: table, column: column))]
            alternative = [
                old[0].referring(to: try connection.placeholder(for: id, in: table, column: column, sign: -1))
            ]
        }
        guard reference != old else { return [] }
        return try concernedRows().map {
            Action(
                cause: change, values: Array($0[..<child.columns.count]), locator: Array($0[child.columns.count...]),
                reference: reference, alternative: alternative, isPlaceholder: alternative != nil)
        }
    }

    /// Lists the concurrently written children of a row that has given up their reference to another row.
    ///
    /// They stay as they are, because a reference without an origin does not say which row its author meant.
    @_optimize(none)
    private func listChildren(
        _ rows: [[SQLValue]], ofReplaced reference: [SQLValue], by change: ParentChange, _ key: ForeignKey,
        _ shared: Table
    ) throws(TablesError) {
        guard !change.isLocal, !change.isRenumbering, change.context != nil, change.row?.wasDuplicate != true,
            let layout = shared.layout
        else { return }
        if let new = change.new {
            // The row itself may still match, under a collation or an affinity.
            let condition = "\(key.parentColumns.condition) AND \(change.table.keyCondition)"
            let query = "SELECT 1 FROM main.\(quoted(key.parent)) WHERE \(condition)"
            if try connection.hasRows(query, reference + change.table.key.map { new[$0] }) { return }
        }
        for values in rows where try isConcerned(values, of: shared, by: change, key, isTaken: false) {
            guard let row = try store.shownRow(layout.key(of: values), of: shared) else { continue }
            try conflictLog.recordConflict(
                row, explanation: "it refers to \(reference.listed), which another row of \(key.parent) has now taken")
        }
    }

    /// Whether a shared child came to refer to its parent concurrently with the parent's change.
    @_optimize(none)
    private func isConcerned(
        _ values: [SQLValue], of table: Table, by change: ParentChange, _ key: ForeignKey, isTaken: Bool
    ) throws(TablesError) -> Bool {
        guard let layout = table.layout, let row = try store.shownRow(layout.key(of: values), of: table) else {
            return false
        }
        if let orphan = change.orphan, orphan != row.reference { return false }
        let columns = key.childColumns.compactMap { table.description.column(named: $0) }
        let writes = row.writes(of: columns)
        if isTaken, let column = columns.first {
            let parts = try row.keyParts
            let meant = table.key.firstIndex(of: column).map { parts[$0].origin } ?? writes.first?.tag
            guard (meant == change.origin) != change.isArrival else { return false }
            // A reference from before the sharing does not know its parent's origin.
            if change.isArrival, writes.contains(where: { $0.rank < .write }) { return false }
        }
        guard !change.isLocal, let context = change.context else { return true }
        return transaction.isAnyConcurrent(writes, of: row, with: context)
    }

    @_optimize(none)
    private func perform(
        _ actions: [Action], _ key: ForeignKey, _ child: TableDefinition, _ shared: Table?
    ) throws(TablesError) -> [ParentChange] {
        let row = "WHERE \(child.hiddenRowid.map { [$0].condition } ?? child.keyCondition)"
        let deletion = RowStatement("DELETE", "FROM main.\(quoted(child.name)) \(row)")
        let update = RowStatement("UPDATE", "main.\(quoted(child.name)) SET \(key.childColumns.assignments) \(row)")
        var (caused, pending): ([ParentChange], [Action]) = ([], actions)
        // A unique reference can only take an id after another row has given it up.
        while !pending.isEmpty {
            var refused: [(action: Action, reason: String)] = []
            for action in pending {
                do throws(TablesError) {
                    // No batch contains what triggers write for a declared action on a concurrent child.
                    let isNew = shared != nil && !action.isPlaceholder && !action.cause.isRenumbering
                    let isAuthor = isNew ? try hasWrittenReference(of: action, key, shared) : false
                    let lastNote = isAuthor ? try connection.integer("SELECT max(n) FROM mesh_notes") : 0
                    file.hooks.hasSkippedWrite = false
                    let isDone = try triggerRunner.runWithTriggers(
                        action.reference == nil ? deletion : update, (action.reference ?? []) + action.locator,
                        on: child, isTarget: shared?.layout?.isTriggerTarget == true, writesSharedTables: isAuthor)
                    guard isDone else { continue }
                    if isAuthor { try listDeletionsByTriggers(after: lastNote, of: action, shared) }
                    if isNew, file.hooks.hasSkippedWrite {
                        notify(
                            "\(child.name) \(child.key.map { action.values[$0] }.listed) follows \(key.parent) without "
                                + "what its triggers write to shared tables; a count that they maintain may be wrong")
                    }
                    caused.append(try didPerform(action, key, child, shared))
                } catch {
                    guard let reason = error.rejection else { throw error }
                    refused.append((action, reason))
                }
            }
            if refused.count == pending.count {
                for (action, reason) in refused where action.alternative == nil {
                    let name = "the row \(action.locator.listed) of \(child.name)"
                    notify("\(name) could not follow \(key.parent): \(reason)")
                    if action.cause.new == nil { try listRefusal(of: action, reason, key, shared) }
                    guard let parent = action.cause.row, action.cause.new != nil else { continue }
                    let old = action.cause.table.key.map { action.cause.old[$0] }.listed
                    try conflictLog.recordConflict(parent, explanation: "\(name) still refers to \(old): \(reason)")
                }
                pending = refused.map { $0.action }.filter { $0.alternative != nil }
                for index in pending.indices { pending[index].reference = pending[index].alternative.take() }
            } else {
                pending = refused.map { $0.action }.reversed()
            }
        }
        return caused
    }

    /// Whether this database wrote a child's reference, which holds for only one of those that may run the action.
    @_optimize(none)
    private func hasWrittenReference(of action: Action, _ key: ForeignKey, _ shared: Table?) throws(TablesError) -> Bool
    {
        guard let shared, let layout = shared.layout, layout.hasTriggers,
            let row = try store.shownRow(layout.key(of: action.values), of: shared)
        else { return false }
        let writes = row.writes(of: key.childColumns.compactMap { shared.description.column(named: $0) })
        return writes.max { $1.beats($0) }?.version.author == clock.author
    }

    /// Lists the other shared rows that triggers have deleted during an action, which no application has asked for.
    @_optimize(none)
    private func listDeletionsByTriggers(after lastNote: Int64, of action: Action, _ shared: Table?) throws(TablesError)
    {
        let event = SQLValue.integer(CaptureTriggers.Event.deletion.rawValue)
        var listed: Set<Row.Reference> = []
        let query = "SELECT * FROM mesh_notes WHERE n > ? AND event = ?"
        for note in try connection.all(query, [.integer(lastNote), event]) {
            guard let table = catalog.table(note[1].integer ?? 0), let layout = table.layout else { continue }
            let key = Array(note.dropFirst(4).prefix(table.key.count))
            if table === shared, action.reference == nil, key == layout.key(of: action.values) { continue }
            guard try connection.row(key, layout) == nil, let row = try store.shownRow(key, of: table),
                listed.insert(row.reference).inserted
            else { continue }
            try conflictLog.recordLoss(of: row, withOrigins: true)
        }
    }

    /// Lists a child that had to keep its reference to a deleted row, unless it is listed as an orphan.
    @_optimize(none)
    private func listRefusal(of action: Action, _ reason: String, _ key: ForeignKey, _ shared: Table?)
        throws(TablesError)
    {
        let cause = action.cause
        guard let origin = cause.origin, let parent = catalog.sharedTable(named: key.parent) else { return }
        let id = cause.old[cause.table.key[0]]
        guard let shared, let layout = shared.layout, try store.shownRow([id], of: parent) != nil else {
            return try idIndex.noteMissingID(id, origin: origin, of: parent, isShared: shared != nil)
        }
        guard let row = try store.shownRow(layout.key(of: action.values), of: shared) else { return }
        let explanation = "its row of \(parent.name) is deleted, and it refers to another with the id \(id): \(reason)"
        try conflictLog.recordOnce(row, explanation: explanation)
    }

    @_optimize(none)
    private func didPerform(
        _ action: Action, _ key: ForeignKey, _ child: TableDefinition, _ shared: Table?
    ) throws(TablesError) -> ParentChange {
        var new = action.reference.map { _ in action.values }
        for (name, value) in zip(key.childColumns, action.reference ?? []) {
            if let index = child.index(of: name) { new?[index] = value }
        }
        let cause = action.cause
        let change = ParentChange(
            table: child, old: action.values, new: new, context: cause.context, isLocal: cause.isLocal || shared != nil,
            isRenumbering: cause.isRenumbering, isParking: cause.isParking, row: cause.row)
        if shared == nil, new == nil { try conflictLog.recordCascade(of: action.values, in: child, from: key.parent) }
        if shared == nil, let reference = action.reference, action.cause.new == nil, !action.cause.isParking {
            notify(
                "the unshared row \(action.locator.listed) of \(child.name) now refers to \(reference.listed), because "
                    + "another computer deleted the row \(action.cause.table.key.map { action.cause.old[$0] }.listed) "
                    + "of \(key.parent)")
        }
        guard let shared, let layout = shared.layout else { return change }
        let childKey = layout.key(of: action.values)
        // The statement may have run without the capture triggers.
        for key in [childKey] + (new.map { [layout.key(of: $0)] } ?? []) { try file.addNote(.update, key, of: shared) }
        if action.isPlaceholder, let newKey = new.map({ layout.key(of: $0) }), newKey != childKey,
            let row = try store.shownRow(childKey, of: shared)
        {
            let copy = Row(shared, row.id)
            (copy.state, copy.shown) = (row.state, row.shown)
            movedOrphans[Row.Reference(table: shared.id, id: EncodedKey(newKey))] = copy
        }
        if new == nil, let row = try store.shownRow(childKey, of: shared) {
            // The row may have values for columns that this database does not have yet.
            var all = try store.values(of: row.state, shared)
            for id in all.indices where row[shown: id] != .none { all[id] = row[shown: id] }
            // Capture may have missed a change.
            for (field, value) in zip(layout.fields, action.values) { all[field.id] = .some(value) }
            if action.cause.origin != nil, let id = shared.description.column(named: key.childColumns[0]),
                row.state.winner(.value, id)?.tag ?? 0 == 0, let value = row[shown: id],
                let number = value.referencedID?.integer,
                try connection.hasRow(in: key.parent, key.parentColumns, [value])
            {
                // Restoring the row must not give it to the parent that has taken the id.
                all[id] = value.referring(
                    to: try connection.placeholder(for: number, in: key.parent, column: key.parentColumns[0]))
            }
            try conflictLog.recordLostRow(all, row, state: row.state)
        }
        let outcome = action.reference.map { "now refers to \($0.listed)" } ?? "is deleted"
        notify("\(child.name) \(childKey.listed) \(outcome), because its row of \(key.parent) has gone")
        return change
    }
}
