import MeshCore

/// Collecting the last changes under a table's former primary key.
extension ChangeCollector {
    /// Links the former rows to their copies, which are stored already, and shares how they differ from them.
    @_optimize(none)
    func collectFormerRows(_ change: KeyChange) throws(TablesError) {
        let (former, layout) = (change.former, change.layout)
        let formerKey = former.key.compactMap { change.sources.firstIndex(of: $0) }
        let hasFormerKey = formerKey.count == former.key.count
        let common = change.sources.indices.filter { change.sources[$0] != nil }
        let matched = hasFormerKey ? formerKey : change.hasGeneratedKey ? common : layout.key
        func signature(_ value: (Int) -> SQLValue) -> EncodedKey {
            // The rebuild may have converted integers to text.
            EncodedKey(matched.map(value).map { $0.integer.map { SQLValue("\($0)") } ?? $0 })
        }
        var candidates: [EncodedKey: [[SQLValue]]] = [:]
        try connection.rows(layout.selectAll) { found in
            let values = found.row
            candidates[signature { values[$0] }, default: []].append(values)
        }
        var (missing, foundCount): ([Row], Int) = ([], 0)
        for row in try store.allRows(of: former) where row.shownKey != nil {
            let id = signature { change.shownValue(of: row, at: $0) }
            let equal = candidates[id]?.firstIndex { values in
                common.allSatisfy { values[$0].isEquivalent(to: change.shownValue(of: row, at: $0)) }
            }
            row[shown: change.link] = .none
            guard candidates[id]?.isEmpty == false, let values = candidates[id]?.remove(at: equal ?? 0) else {
                missing.append(row)
                continue
            }
            foundCount += 1
            try collect(row, values, change)
        }
        // If most rows are missing without a note, the rebuild has rather converted their keys.
        let unnoted = missing.count { touched[former.id]?[$0.shownKey ?? []] == nil }
        let isReliable = (hasFormerKey || !change.hasGeneratedKey) && unnoted <= foundCount
        for row in missing {
            let touch = touched[former.id]?[row.shownKey ?? []]
            begin(touch ?? TouchedRows.Touch(key: [], isInherited: false), of: former)
            if isReliable || touch?.wasDeleted == true { try delete(row) } else { try store.save(row) }
        }
        guard !isReliable, unnoted > 0 else { return }
        notify(
            "\(unnoted) rows of \(former.name) were not found under the new primary key; "
                + "changes of computers that have not migrated will not reach them")
    }

    @_optimize(none)
    private func collect(_ row: Row, _ values: [SQLValue], _ change: KeyChange) throws(TablesError) {
        let former = change.former
        begin(touched[former.id]?[row.shownKey ?? []] ?? TouchedRows.Touch(key: [], isInherited: false), of: former)
        var entries: [Entry] = []
        for (index, new) in change.layout.fields.enumerated() where !former.isAppendOnly {
            guard let id = change.sources[index], !former.key.contains(id),
                !values[index].isEquivalent(to: row[shown: id] ?? .null)
            else { continue }
            let field = TableLayout.Field(
                id: id, name: new.name, affinity: new.affinity, rule: former.columns[id].rule, defaultValue: nil,
                idSource: new.idSource)
            try addWrite(of: values[index], field, row, to: &entries)
            row[shown: id] = .some(values[index])
        }
        if !entries.isEmpty { try editor.write(entries, to: row) }
        if let copy = try store.shownRow(change.layout.key(of: values), of: change.table) {
            row[shown: change.link] = .some(copy.id.value)
            let own = copy.state[Entry.wholeRow].first { $0.kind == .insertion && $0.version.author == clock.author }
            if var insertion = own {
                // Other computers recognize outdated copies and duplicates by this.
                insertion.value = row.id.value
                try editor.save(copy, with: [insertion])
            }
        }
        try store.save(row)
    }
}
