import MeshCore

/// A foreign key between two shared tables that can be written.
struct TableLink {
    let key: ForeignKey
    let parent: Table
    let child: Table
    /// The indices of the fields in each table.
    let parentFields: [Int]
    let childFields: [Int]
}

/// Parking the rows that refer to a parked row, so that parking leaves no orphans in shared tables.
///
/// Constraints are resolved first, among all live rows, and the children of the losers are taken out afterwards.
/// Neither step depends on the other's earlier results, so cycles of references need no special treatment.
extension SharedDatabase {
    @_optimize(none)
    func findLinks() -> [TableLink] {
        foreignKeys.compactMap { key in
            guard let parent = sharedTable(named: key.parent), let child = sharedTable(named: key.child),
                let parentLayout = parent.writableLayout, let childLayout = child.writableLayout
            else { return nil }
            let parentFields = key.parentColumns.compactMap(parentLayout.definition.index)
            let childFields = key.childColumns.compactMap(childLayout.definition.index)
            guard parentFields.count + childFields.count == 2 * key.childColumns.count else { return nil }
            return TableLink(
                key: key, parent: parent, child: child, parentFields: parentFields, childFields: childFields)
        }
    }

    /// Marks the parked rows as changed whose tables are touched, or are connected to such a table by foreign keys.
    func addParkedRows() throws(TablesError) {
        var (touched, last): (Set<Int64>, Table?) = (transaction.touchedTables, nil)
        transaction.touchedTables = []
        for row in transaction.changedRows where row.table !== last {
            last = row.table
            touched.insert(row.table.id)
        }
        guard !touched.isEmpty, try connection.hasRows("SELECT 1 FROM mesh_parked LIMIT 1") else { return }
        while let link = links.first(where: { touched.contains($0.parent.id) != touched.contains($0.child.id) }) {
            touched.formUnion([link.parent.id, link.child.id])
        }
        for table in tables where touched.contains(table.id) && table.writableLayout != nil {
            for found in try connection.all("SELECT k FROM mesh_parked WHERE t = ?", [table.sqlID]) {
                transaction.markChanged(try row(EncodedKey(found[0]), of: table))
            }
        }
    }

    /// Places the rows that their tables refused at first, and parks those that lose together with their children.
    ///
    /// - Parameter writers: The writers of the tables with changed rows, parents first.
    /// - Returns: These writers, and those of further tables in which children were parked.
    @_optimize(none)
    func resolveConflicts(_ writers: [TableWriter]) throws(TablesError) -> [TableWriter] {
        // The outcome is found without triggers and undone, so that the triggers only see what really changes.
        try connection.run("SAVEPOINT mesh_trial")
        for writer in writers { try writer.decide() }
        let all = try withholdChildren(writers)
        try connection.run("ROLLBACK TO mesh_trial")
        try connection.run("RELEASE mesh_trial")
        for writer in all.reversed() {
            for (target, reason) in writer.trial.losers { try writer.park(target, reason) }
        }
        for writer in all { try writer.placeWinners() }
        return all
    }

    /// Parks or returns a row without letting the application's triggers change its children in unshared tables.
    @_optimize(none)
    func keepingChildren(of table: Table, _ body: () throws(TablesError) -> Void) throws(TablesError) {
        var names: [String] = []
        for key in foreignKeys where key.parent == table.name.folded && table.layout?.hasTriggers == true {
            for event in ["INSERT", "UPDATE", "DELETE"] where sharedTable(named: key.child) == nil {
                let name = "mesh_keep_\(names.count)"
                try connection.run(
                    "CREATE TEMP TRIGGER \(name) BEFORE \(event) ON main.\(quoted(key.child)) "
                        + "BEGIN SELECT RAISE(IGNORE); END")
                names.append(name)
            }
        }
        defer { for name in names { try? connection.run("DROP TRIGGER IF EXISTS temp.\(name)") } }
        try body()
    }

    /// Adds the descendants of the losers to the losers, and returns the writers with those of further tables.
    @_optimize(none)
    private func withholdChildren(_ initial: [TableWriter]) throws(TablesError) -> [TableWriter] {
        var writers = initial
        var pending = writers.map { ($0, $0.trial.losers.map { $0.target }) }
        while let (parent, targets) = pending.popLast() {
            for link in links where link.parent === parent.table && !targets.isEmpty {
                guard let layout = link.child.writableLayout else { continue }
                let definition = parent.layout.definition
                let held = definition.condition(on: link.key.parentColumns, comparedAs: link.parentFields)
                var references: [[SQLValue]] = []
                for target in targets {
                    let reference = link.parentFields.map { target.values[$0] }
                    // The row that excludes a parked one may have the value to which children refer.
                    let query = "SELECT 1 FROM \(parent.layout.quotedName) WHERE \(held)"
                    if !reference.contains(.null), try !connection.hasRows(query, reference) {
                        references.append(reference)
                    }
                }
                if references.isEmpty { continue }
                let child = writers.first { $0.table === link.child } ?? TableWriter(self, link.child, layout)
                if !writers.contains(where: { $0 === child }) { writers.append(child) }
                let found = try children(
                    of: references, at: link.parentFields, in: definition, link.key, layout.definition)
                var withheld: [TableWriter.Target] = []
                for values in found.joined() {
                    let reason = "its row of \(parent.table.name) is parked"
                    if let target = try child.withhold(layout.key(of: values), reason) { withheld.append(target) }
                }
                pending.append((child, withheld))
            }
        }
        return writers
    }
}
