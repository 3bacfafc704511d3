import MeshCore

/// Compares what a table last held with what the stored rows say that it should hold; it writes nothing.
struct TableView {
    /// A live row and what its table should hold.
    struct Target {
        let row: Row
        var values: [SQLValue]
        /// The indices of the fields that differ from the table; all of them if the row is not there.
        var changed: [Int] = []
        /// The indices of the fields that nobody has written, and that get their default or keep a former value.
        var defaulted: [Int] = []
    }

    let store: RowStore
    let table: Table
    let layout: TableLayout

    /// - Parameter isSuccessor: Whether the row has just taken over the place of one with another key.
    func target(of row: Row, isSuccessor: Bool = false) throws(TablesError) -> Target {
        let isShown = row.shownKey != nil
        let shown = row.shownValues(layout)
        var target = Target(row: row, values: shown)
        for (index, value) in zip(layout.key, try row.key) {
            let isConverted =
                isShown && !layout.fields[index].affinity.preserves(value) && value.isEquivalent(to: shown[index])
            if !isConverted { target.values[index] = layout.fields[index].affinity.convertingInteger(value) }
        }
        for index in layout.cells {
            let field = layout.fields[index]
            if let value = try store.value(of: field.id, rule: field.rule, in: row.state) {
                target.values[index] = value
            } else if !isShown {
                target.values[index] = try store.connection.evaluate(default: field.defaultValue)
                target.defaulted.append(index)
            } else if isSuccessor {
                // The value comes from the row's former key, so no other database would know it.
                target.defaulted.append(index)
            }
        }
        guard isShown else {
            target.changed = Array(shown.indices)
            return target
        }
        target.changed = shown.indices.filter { index in
            let value = target.values[index]
            guard value != shown[index] else { return false }
            return layout.fields[index].affinity.preserves(value) || !value.isEquivalent(to: shown[index])
        }
        return target
    }

    /// Whether the table shows a row as it should.
    func isCurrent(_ row: Row) throws(TablesError) -> Bool {
        guard row.state.isAlive, row.shownKey != nil else { return !row.state.isAlive && row.shownKey == nil }
        return try target(of: row).changed.isEmpty
    }
}
