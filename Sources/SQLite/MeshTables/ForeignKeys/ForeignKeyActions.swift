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
    /// The only child that the change concerns, because it arrived or changed after the row.
    var orphan: Row.Reference?
    /// The shared row whose change this is, or has caused this one.
    var row: Row?
}

/// Runs the actions of foreign keys for remote changes, during which SQLite's own enforcement is off.
///
/// Unshared tables get every action. In shared tables, the batch already has what the author's actions did, so only the
/// children that the author had not seen are left. Those actions leave notes, and are captured as local changes.
/// A foreign key without an action would have refused one of the two changes, so such children cascade.
final class ForeignKeyActions: DatabasePart, UsesClock, UsesCatalog, UsesStore, UsesConflictLog, UsesTriggerRunner {

    /// A child row and what happens to it.
    private struct Action {
        let cause: ParentChange
        let values: [SQLValue]
        /// The values of the columns that locate the row.
        let locator: [SQLValue]
        /// The new values of the foreign key; `nil` to delete the row.
        var reference: [SQLValue]?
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
                guard !change.isLocal, let context = change.context else { return change.isLocal }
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
            let relevant = changes.filter { change in parentIndices.contains { change.old[$0] != change.new?[$0] } }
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
    private func children(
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
        var groups: [[[SQLValue]]] = []
        for parent in parents {
            var rows = try connection.all(query, parent)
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
        if let shared, try connection.hasRow(in: key.parent, key.parentColumns, old) {
            try listChildren(rows, ofReplaced: old, by: change, key, shared)
            return []
        }
        let reference: [SQLValue]?
        switch change.new == nil ? key.onDelete : key.onUpdate {
        case .none where shared == nil: return []
        case .none, .cascade: reference = change.new.map { new in parentIndices.map { new[$0] } }
        case .setNull: reference = old.map { _ in .null }
        case .setDefault:
            reference = try key.childColumns.map { name throws(TablesError) in
                try connection.evaluate(default: child.index(of: name).flatMap { child.columns[$0].defaultValue })
            }
        }
        var actions: [Action] = []
        for row in rows where reference != old {
            if let shared, try !isConcerned(row, of: shared, by: change, key) { continue }
            let (values, locator) = (row[..<child.columns.count], row[child.columns.count...])
            actions.append(Action(cause: change, values: Array(values), locator: Array(locator), reference: reference))
        }
        return actions
    }

    /// Lists the concurrently written children of a row that has given up their reference to another row.
    ///
    /// They stay as they are, because a reference does not say which row its author meant.
    @_optimize(none)
    private func listChildren(
        _ rows: [[SQLValue]], ofReplaced reference: [SQLValue], by change: ParentChange, _ key: ForeignKey,
        _ shared: Table
    ) throws(TablesError) {
        guard !change.isLocal, change.context != nil,
            let layout = shared.layout
        else { return }
        if let new = change.new {
            // The row itself may still match, under a collation or an affinity.
            let condition = "\(key.parentColumns.condition) AND \(change.table.keyCondition)"
            let query = "SELECT 1 FROM main.\(quoted(key.parent)) WHERE \(condition)"
            if try connection.hasRows(query, reference + change.table.key.map { new[$0] }) { return }
        }
        for values in rows where try isConcerned(values, of: shared, by: change, key) {
            guard let row = try store.shownRow(layout.key(of: values), of: shared) else { continue }
            try conflictLog.recordConflict(
                row, explanation: "it refers to \(reference.listed), which another row of \(key.parent) has now taken")
        }
    }

    /// Whether a shared child came to refer to its parent concurrently with the parent's change.
    @_optimize(none)
    private func isConcerned(
        _ values: [SQLValue], of table: Table, by change: ParentChange, _ key: ForeignKey
    ) throws(TablesError) -> Bool {
        guard let layout = table.layout, let row = try store.shownRow(layout.key(of: values), of: table) else {
            return false
        }
        if let orphan = change.orphan, orphan != row.reference { return false }
        let columns = key.childColumns.compactMap { table.description.column(named: $0) }
        let writes = row.writes(of: columns)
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
                    let isAuthor = try hasWrittenReference(of: action, key, shared)
                    file.hooks.hasSkippedWrite = false
                    let isDone = try triggerRunner.runWithTriggers(
                        action.reference == nil ? deletion : update, (action.reference ?? []) + action.locator,
                        on: child, isTarget: shared?.layout?.isTriggerTarget == true, writesSharedTables: isAuthor)
                    guard isDone else { continue }
                    if shared != nil, file.hooks.hasSkippedWrite {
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
            pending = refused.count == pending.count ? [] : refused.map { $0.action }.reversed()
            for (action, reason) in refused where pending.isEmpty {
                let name = "the row \(action.locator.listed) of \(child.name)"
                notify("\(name) could not follow \(key.parent): \(reason)")
                guard let parent = action.cause.row, action.cause.new != nil else { continue }
                let old = action.cause.table.key.map { action.cause.old[$0] }.listed
                try conflictLog.recordConflict(parent, explanation: "\(name) still refers to \(old): \(reason)")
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
            row: cause.row)
        if shared == nil, new == nil { try conflictLog.recordCascade(of: action.values, in: child, from: key.parent) }
        if shared == nil, let reference = action.reference, action.cause.new == nil {
            notify(
                "the unshared row \(action.locator.listed) of \(child.name) now refers to \(reference.listed), because "
                    + "another computer deleted the row \(action.cause.table.key.map { action.cause.old[$0] }.listed) "
                    + "of \(key.parent)")
        }
        guard let shared, let layout = shared.layout else { return change }
        let childKey = layout.key(of: action.values)
        // The statement may have run without the capture triggers.
        for key in [childKey] + (new.map { [layout.key(of: $0)] } ?? []) { try file.addNote(.update, key, of: shared) }
        if new == nil, let row = try store.shownRow(childKey, of: shared) {
            // The row may have values for columns that this database does not have yet.
            var all = try store.values(of: row.state, shared)
            for id in all.indices where row[shown: id] != .none { all[id] = row[shown: id] }
            // Capture may have missed a change.
            for (field, value) in zip(layout.fields, action.values) { all[field.id] = .some(value) }
            try conflictLog.recordLostRow(all, row)
        }
        let outcome = action.reference.map { "now refers to \($0.listed)" } ?? "is deleted"
        notify("\(child.name) \(childKey.listed) \(outcome), because its row of \(key.parent) has gone")
        return change
    }
}
