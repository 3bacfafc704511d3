import MeshCore

/// Merging the batches of format 1.
extension Merger {
    /// Applies the operations of a batch of format 1, as the entries that have the same effect.
    @_optimize(none)
    func merge(_ batch: LegacyBatch, version: WriteVersion, context: SyncProgress) throws(TablesError) {
        var mappings: [TableMapping] = []
        for table in batch.tables { mappings.append(try matcher.mapping(for: table)) }
        for change in batch.changes {
            let row = try store.row(EncodedKey(change.key), of: mappings[change.table].table)
            let life = LegacyRow.version(ofCausalLength: change.causalLength)
            let current = row.state[Entry.wholeRow].filter { $0.version.author == .legacyWriter }.map { $0.version }
                .max()
            if let current, current > life, row.state.isAlive { continue }
            guard change.causalLength & 1 == 1 else {
                let seen = row.state.deletion { context.includes($0.version) }
                try merge([Entry(kind: .deletion, version: life, tag: 1)] + seen, into: row, context: context)
                continue
            }
            var entries = change.isWhole ? LegacyRow.insertion(change.causalLength, by: version) : []
            let isNewLife = current.map { $0 < life } ?? false
            for (column, write) in change.cells {
                guard let id = mappings[change.table].columns[column] else { continue }
                let seen = row.state[id].filter { $0.isLive && (isNewLife || context.includes($0.version)) }
                entries += Self.entries(for: write, id, seen: seen, row.state, life: change.causalLength, version)
            }
            try merge(entries, into: row, context: context)
        }
    }

    @_optimize(none)
    private static func entries(
        for write: LegacyBatch.Write, _ column: Int, seen: [Entry], _ state: RowState, life: UInt64,
        _ version: WriteVersion
    ) -> [Entry] {
        switch write {
        case .value(let value):
            return seen.filter { $0.kind == .value }.map { $0.overwritten }
                + [Entry(column: column, kind: .value, version: version, value: value)]
        case .sum(let amount):
            let old = state[column].first {
                $0.kind == .count && $0.version.author == .implicitWriter && $0.tag == life
            }
            let stamp = max(version.stamp, HybridLogicalClock.Stamp((old?.version.stamp.rawValue ?? 0) + 1))
            return LegacyRow.counter(column, sum: (old?.value.integer ?? 0) &+ amount, life: life, stamp: stamp)
        case .elements(let added, let removed):
            let touched = Set(added + removed)
            return seen.filter { $0.kind == .element && touched.contains($0.value.bytes) }.map { $0.overwritten }
                + LegacyRow.set(column, added.map { (version, .text($0)) }, life: life)
        }
    }
}
