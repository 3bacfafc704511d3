import MeshCore

/// An order in which rows can be merged a few at a time, so that no id or reference gets a wrong meaning in between.
///
/// A row follows those to which it refers by an automatic id, because another row may have that id until then. The
/// highest id of each table comes first, so that the ids which are chosen meanwhile collide with none of the others.
struct MergeOrder {
    private let changes: Changes
    /// The sender's IDs of the tables that have automatic ids.
    private let tablesWithIDs: Set<Int64>
    /// The origins of the rows that were not visited yet, and the rows that wait for them.
    private var unvisited: Set<UInt64> = []
    private var children: [UInt64: [Changes.Change]] = [:]

    init(_ changes: Changes, tablesWithIDs: Set<Int64>) {
        (self.changes, self.tablesWithIDs) = (changes, tablesWithIDs)
    }

    /// Visits the rows that meet a condition, and returns the rest, which includes those in a cycle of references.
    mutating func visit(
        where isEarly: (Changes.Change) -> Bool, _ body: (Changes.Change) throws(TablesError) -> Void
    ) throws(TablesError) -> [Changes.Change] {
        var highest: [Int64: (id: Int64, change: Changes.Change)] = [:]
        try changes.forEachRow { change throws(TablesError) in
            guard tablesWithIDs.contains(change.table) else { return }
            unvisited.formUnion(try change.id.parts(count: 1).origins)
            let id = change.automaticID
            if isEarly(change), id > highest[change.table]?.id ?? .min { highest[change.table] = (id, change) }
        }
        for (_, first) in highest.sorted(by: { $0.key < $1.key }) { try visit(first.change, body) }
        var rest: [Changes.Change] = []
        try changes.forEachRow { change throws(TablesError) in
            if isEarly(change) { try visit(change, body) } else { rest.append(change) }
        }
        return rest + children.sorted { $0.key < $1.key }.flatMap { $0.value }
    }

    private mutating func visit(_ change: Changes.Change, _ body: (Changes.Change) throws(TablesError) -> Void)
        throws(TablesError)
    {
        var pending = [change]
        while let change = pending.popLast() {
            let origins = try change.id.parts(count: changes.tables[change.table]?.key.count ?? 1).origins
            let own = tablesWithIDs.contains(change.table) ? origins.first : nil
            let parents = origins + change.entries.compactMap { $0.kind == .value && $0.tag != 0 ? $0.tag : nil }
            if let parent = parents.first(where: { $0 != own && unvisited.contains($0) }) {
                children[parent, default: []].append(change)
                continue
            }
            try body(change)
            guard let own else { continue }
            unvisited.remove(own)
            pending += children.removeValue(forKey: own)?.reversed() ?? []
        }
    }
}

extension Changes.Change {
    /// The highest id that a row of a table with automatic ids has had.
    var automaticID: Int64 {
        let first: Int64 = (try? id.parts(count: 1))?.key[0].integer ?? .min
        return entries.reduce(first) { $1.kind == .number ? max($0, $1.value.integer ?? .min) : $0 }
    }
}
