import MeshCore

/// Which rows count when a table differs from what was last shared, and no trigger has seen why.
public enum KeptRows: String, Sendable {
    /// Those of the table; its differences are sent as updates and deletions.
    case local
    /// Those that were last shared; the table gets them back, and its own values are listed as conflicts.
    case shared
}

/// The application's table for a shared one, and the ID that each of its columns had before.
struct MigrationPlan {
    let table: Table
    let definition: TableDefinition
    var ids: [Int?]
    var migration: Migration
    /// Whether stored rows are missing or changed without a note.
    var hasUnexplainedRows: Bool = false
}

/// Decides whether the present schema can be followed, or pauses the catalog with a question for the operator.
///
/// Tables and columns are known by their names, and by the renames that SQLite has recorded in the capture triggers.
/// Values never decide what a migration has meant.
final class MigrationReview: DatabasePart, UsesCatalog, UsesStore, UsesInstaller {
    /// The ``KeptRows`` with which the operator has answered.
    static let answerSetting: String = "answer"
    private static let choice: String =
        "--resume local sends that to all machines, and --resume shared takes the shared rows back"
    private static let startOver: String = "run --detach on every machine, and attach them under another --name"

    /// Returns a plan for each shared table; they must not be followed if this has paused the catalog.
    @_optimize(none)
    func plans() throws(TablesError) -> [MigrationPlan] {
        catalog.invalidate()
        let answer: KeptRows? = try connection.setting(Self.answerSetting).string.flatMap(KeptRows.init)
        let triggers: [Connection.Trigger] = try connection.triggers().filter { $0.owner != nil && !$0.isInterim }
        var (plans, reasons): ([MigrationPlan], [String]) = ([], [])
        for table in catalog.tables where table.isShared {
            if let plan = try plan(for: table, triggers, isAnswered: answer != nil, &reasons) { plans.append(plan) }
        }
        // The parent of a table that is missing would count as unshared.
        if reasons.isEmpty { reasons = try refusals(of: plans) }
        if reasons.isEmpty {
            try markExtensions(in: &plans)
            for index in plans.indices {
                guard let question = try compareRows(for: plans[index]) else { continue }
                plans[index].hasUnexplainedRows = true
                if answer == nil { reasons.append("\(question); \(Self.choice)") }
            }
        }
        catalog.pause = reasons.isEmpty ? nil : reasons.joined(separator: "\n")
        guard reasons.isEmpty else {
            try catalog.loadLayouts()
            return []
        }
        try connection.remove(Self.answerSetting)
        if answer == .shared { try keepSharedRows(in: &plans) }
        return plans
    }

    @_optimize(none)
    private func plan(for table: Table, _ triggers: [Connection.Trigger], isAnswered: Bool, _ reasons: inout [String])
        throws(TablesError) -> MigrationPlan?
    {
        let tracker: Connection.Trigger? = CaptureTriggers.latest("columns", of: table.id, among: triggers)
        var found: TableDefinition? = try TableDefinition(table.name, connection)
        if found == nil, let name = tracker?.table, catalog.sharedTable(named: name) == nil {
            found = try TableDefinition(name, connection)
            // The first step of a rebuild looks the same.
            if !isAnswered { reasons.append("\(table.name) is named \(name) now; if it stays so, run --resume local") }
        }
        guard let definition = found else {
            guard table.isPresent else {
                table.isShared = false
                return nil
            }
            reasons.append(
                "\(table.name) no longer exists; bring it back, also if it was rebuilt under a new name, and rename it "
                    + "once syncing goes on, or run --unshare \(table.name)")
            return nil
        }
        let isTracked: Bool = tracker?.table.folded == definition.name.folded
        let tracked: [String] = isTracked ? CaptureTriggers.trackedColumns(in: tracker?.sql ?? "") : []
        var ids: [Int?] = renamedColumns(of: table, in: definition, tracked: tracked)
        for (index, column) in definition.columns.enumerated() where ids[index] == nil {
            guard let id = table.column(everNamed: column.name) else { continue }
            let names: [String] =
                [table.name(of: id)] + zip(table.presentColumns, tracked).filter { $0.0 == id }.map { $0.1 }
            if ids.contains(id) || names.compactMap(definition.index).contains(where: { $0 != index }) {
                reasons.append(
                    "\(table.name).\(column.name) has the former name of another column, so that changes from other "
                        + "machines could reach the wrong one; rename it")
                return nil
            }
            ids[index] = id
        }
        let hasSameTypes: Bool =
            definition.key.map { definition.columns[$0].affinity } == table.key.map { table.records[$0].affinity }
        guard definition.key.map({ ids[$0] }) == table.key, hasSameTypes || !table.wasCaptured else {
            reasons.append("the primary key of \(table.name) has changed; change it back, or \(Self.startOver)")
            return nil
        }
        return MigrationPlan(
            table: table, definition: definition, ids: ids, migration: Migration(hasLostTriggers: !isTracked))
    }

    /// Returns the IDs of the columns that `ALTER TABLE` has renamed, unless another has had the new name.
    ///
    /// - Parameter tracked: The present names of the former columns.
    private func renamedColumns(of table: Table, in definition: TableDefinition, tracked: [String]) -> [Int?] {
        var ids: [Int?] = definition.columns.map { _ in nil }
        for (id, name) in zip(table.presentColumns, tracked) where tracked.count == table.presentColumns.count {
            let owner: Int? = table.column(everNamed: name)
            guard name != table.name(of: id), owner.map({ $0 == id || table.columns[$0].presence == .awaited }) ?? true,
                let index = definition.index(of: name)
            else { continue }
            ids[index] = id
        }
        return ids
    }

    @_optimize(none)
    private func refusals(of plans: [MigrationPlan]) throws(TablesError) -> [String] {
        var merged: [(table: String, column: String)] = []
        for plan in plans {
            for case (let column, let id?) in zip(plan.definition.columns, plan.ids)
            where plan.table.columns[id].rule != .lastWriterWins {
                merged.append((plan.definition.name, column.name))
            }
        }
        let review: SchemaReview = try SchemaReview(connection, shared: plans.map(\.definition.name), merged: merged)
        if let refusal = try review.refusal() { return [refusal] }
        var names: [String] = []
        for plan in plans where try AutomaticIDs.exist(in: plan.table, connection) { names.append(plan.table.name) }
        return names.map {
            "SQLite has chosen ids of \($0) while it was shared; replace --tables by --one-writer, or \(Self.startOver)"
        }
    }

    /// Marks the tables that have at most gained columns, if that explains every change of the schema.
    ///
    /// The triggers have then noted all writes, and the other rows have the defaults.
    @_optimize(none)
    private func markExtensions(in plans: inout [MigrationPlan]) throws(TablesError) {
        var (extended, columnCount): ([Int], Int) = ([], 0)
        for (index, plan) in plans.enumerated() where plan.table.signature != 0 && plan.table.isPresent {
            let (old, columns) = (plan.table.presentNames, plan.definition.columns)
            guard !plan.migration.hasLostTriggers, columns.map({ $0.name }).starts(with: old) else { return }
            columnCount += columns.count - old.count
            var isPlain: Bool = true
            for (column, id) in zip(columns, plan.ids).dropFirst(old.count) {
                let value: SQLValue = try connection.evaluate(default: column.defaultValue)
                if id.map(plan.table.hadColumn) == true || !column.affinity.preserves(value) { isPlain = false }
            }
            if isPlain { extended.append(index) }
        }
        let expected: Int64 = try catalog.otherSchemaChanges - Int64(columnCount)
        guard try connection.setting(Catalog.versionSetting) == .integer(expected) else { return }
        for index in extended { plans[index].migration.isExtension = true }
    }

    /// Returns what has happened if a table has lost or changed rows that no trigger has noted.
    private func compareRows(for plan: MigrationPlan) throws(TablesError) -> String? {
        let (table, ids, layout) = (plan.table, plan.ids, TableLayout(plan.definition))
        guard table.wasCaptured, !plan.migration.isExtension,
            try table.signature != installer.signature(of: table),
            try plan.definition.readError(connection) == nil
        else { return nil }
        let cells: [(index: Int, id: Int)] = layout.cells.compactMap { index in
            ids[index].flatMap { table.hadColumn($0) ? (index, $0) : nil }
        }
        let (noted, removed) = try notedKeys(of: table)
        var (missing, changed): (Int, Int) = (0, 0)
        try store.forEachRow(of: table) { row throws(TablesError) in
            guard let key = row.shownKey else { return }
            guard let values = try connection.row(key, layout) else {
                return missing += removed.contains(EncodedKey(key)) ? 0 : 1
            }
            let differs: Bool = cells.contains { row[shown: $0.id] ?? .null != values[$0.index] }
            if differs, !noted.contains(EncodedKey(key)) { changed += 1 }
        }
        guard missing + changed > 0 else { return plan.migration.hasLostTriggers ? try cascade(from: plan) : nil }
        let counts: String = "\(missing) of its rows are missing and \(changed) changed"
        return "\(table.name) was rebuilt, migrated or unshared, and \(counts)"
    }

    /// Returns what may have happened if a rebuild has dropped a parent while SQLite ran the actions of foreign keys.
    private func cascade(from plan: MigrationPlan) throws(TablesError) -> String? {
        for key in try ForeignKey.all(connection) where key.parent == plan.table.name.folded && key.onDelete != .none {
            guard let noted = try catalog.sharedTable(named: key.child).map(notedKeys) else { continue }
            if (key.onDelete == .cascade ? noted.removed : noted.all).isEmpty { continue }
            return "\(plan.table.name) was rebuilt, which may be why rows of \(key.child) are deleted or changed"
        }
        return nil
    }

    /// Returns the keys of the rows that triggers have noted, and of those that were deleted or got another key.
    private func notedKeys(of table: Table) throws(TablesError) -> (all: Set<EncodedKey>, removed: Set<EncodedKey>) {
        var (all, removed): (Set<EncodedKey>, Set<EncodedKey>) = ([], [])
        var updated: EncodedKey?
        try connection.rows("SELECT * FROM mesh_notes WHERE abs(t) = ?", [table.sqlID]) { note in
            let key: EncodedKey = EncodedKey(Array(note.row.dropFirst(4).prefix(table.key.count)))
            let event: CaptureTriggers.Event? = CaptureTriggers.Event(rawValue: note.integer(2))
            all.insert(key)
            if event == .update { updated = key }
            if let gone = event == .deletion ? key : event == .keyChange ? updated : nil { removed.insert(gone) }
        }
        return (all, removed)
    }

    /// Also covers the children of the tables in question, to which dropping a parent cascades.
    private func keepSharedRows(in plans: inout [MigrationPlan]) throws(TablesError) {
        var names: Set<String> = Set(plans.filter(\.hasUnexplainedRows).map(\.definition.name.folded))
        let keys: [ForeignKey] = try ForeignKey.all(connection)
        for _ in keys {
            names.formUnion(keys.filter { names.contains($0.parent) && $0.onDelete != .none }.map(\.child))
        }
        for index in plans.indices {
            plans[index].migration.keepsSharedRows = names.contains(plans[index].definition.name.folded)
        }
    }
}
