import MeshCore

/// Leading the children of a merged row to its *heir*, the row into which it was merged, whenever they turn up.
extension SharedDatabase {
    /// Returns the key of the live row into which a deleted one was merged, perhaps by way of others.
    func keyOfHeir(of row: Row) throws(TablesError) -> [SQLValue]? {
        var (pending, visited): ([Row], Set<EncodedKey>) = (row.state.isAlive ? [] : [row], [])
        while let next = pending.popLast() {
            if next.state.isAlive { return try key(of: next) }
            for entry in next.state[Entry.wholeRow] where entry.kind == .deletion {
                guard case .blob(let bytes) = entry.value else { continue }
                var reader = WireReader(bytes)
                guard let id = try? EncodedKey(SQLValue(from: &reader)), visited.insert(id).inserted else { continue }
                pending.append(try self.row(id, of: row.table))
            }
        }
        return nil
    }

    /// Records a table that has a merged row; the children of other tables need no look at their parents.
    func noteMerge(ofDeleted row: Row) throws(TablesError) {
        if try keyOfHeir(of: row) != nil { try connection.set("merged \(row.table.id)", to: 1) }
    }

    /// Lists a row whose deletion has no effect, because it was concurrent with its merge into another.
    func listDeletionDuringMerge(of row: Row, before: RowState, joined entries: [Entry]) throws(TablesError) {
        guard !before.isAlive, before.has(.deletion, Entry.wholeRow), entries.first?.kind == .deletion else { return }
        let sides: [[Entry]] = [Array(before[Entry.wholeRow]), entries].map { $0.filter { $0.kind == .deletion } }
        let isMerge: [Bool] = sides.map { $0.contains { if case .blob = $0.value { true } else { false } } }
        guard isMerge[0] != isMerge[1], !sides.joined().contains(where: { $0.value == Entry.duplicate }) else { return }
        try recordConflict(row, explanation: "it was deleted while another computer merged it into a row that stays")
    }

    /// Returns a change for each reference by which one of these rows still names a merged one.
    @_optimize(none)
    func mergedParents(of rows: [Row]) throws(TablesError) -> [ParentChange] {
        var changes: [ParentChange] = []
        for link in links {
            guard let layout = link.child.layout, let parent = link.parent.layout, link.parentFields == parent.key,
                try connection.setting("merged \(link.parent.id)") != .null
            else { continue }
            let writer = TableWriter(self, link.child, layout)
            for row in rows where row.table === link.child && row.shownKey != nil {
                let values = writer.shownValues(of: row)
                let reference = link.childFields.map { values[$0] }
                guard !reference.contains(.null),
                    case let meant = try identity(ofParentOf: row, reference, link, layout),
                    let heir = try keyOfHeir(of: try self.row(meant, of: link.parent))
                else { continue }
                var old = [SQLValue](repeating: .null, count: parent.fields.count)
                for (index, value) in zip(parent.key, reference) { old[index] = value }
                var change = ParentChange(parent.definition, old: old, new: nil, context: nil)
                (change.isLocal, change.orphan, change.heir) = (true, row.reference, heir)
                changes.append(change)
            }
        }
        return changes
    }

    /// Returns the identity of the row whose key a reference means.
    func identity(ofParentOf row: Row, _ reference: [SQLValue], _ link: TableLink, _ layout: TableLayout)
        throws(TablesError) -> EncodedKey
    {
        let (key, origins) = try row.id.parts(count: layout.key.count)
        let parts: [(value: SQLValue, origin: UInt64)] = zip(link.childFields, reference).map { index, shown in
            if let position = layout.key.firstIndex(of: index) {
                return (key[position], origins.isEmpty ? 0 : origins[position])
            }
            return row.state.winner(.value, layout.fields[index].id).map { ($0.value, $0.tag) } ?? (shown, 0)
        }
        return EncodedKey(
            parts.map { $0.origin == 0 ? $0.value : $0.value.referencedID ?? $0.value },
            origins: parts.map { $0.origin })
    }
}
