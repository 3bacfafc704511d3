import MeshCore

/// What the pages of a room have written to the contested keys, and what they had seen.
struct WriteHistory: Sendable {
    private struct Write: Sendable {
        let key: UInt64
        let author: NodeID
        let replaced: UInt64?
        /// Whether it has a value, and was confirmed as durable.
        var isStored: Bool = false
    }

    private var writes: SortedMap<UInt64, Write> = SortedMap()

    /// Whether two writes were made over the same value, or both over none.
    var hasRivals: Bool {
        let stored: [Write] = writes.values.filter { $0.isStored }
        return stored.contains { one in stored.count { $0.key == one.key && $0.replaced == one.replaced } > 1 }
    }

    mutating func note(_ output: SimulatedTab.Output, at node: NodeID) {
        if case .writing(let number, let key, let replaced) = output {
            writes[number] = Write(key: key, author: node, replaced: replaced)
        }
        if case .written(let number, let isDeletion) = output { writes[number]?.isStored = !isDeletion }
    }

    /// Returns how these tabs, which have had time to agree, fail a user.
    func objection(to tabs: [SimulatedTab]) -> String? {
        for key in SimulatedTab.ContestedKey.all {
            let stored: [(key: UInt64, value: Write)] = writes.filter { _, write in
                write.key == key.number && write.isStored && tabs.contains { $0.id == write.author }
            }
            for tab in tabs {
                let (shown, conflicts): (UInt64?, [UInt64]) = tab.writes(of: key)
                if shown != tabs[0].writes(of: key).shown { return "\(tab.id) and \(tabs[0].id) differ in \(key.name)" }
                for (number, write) in stored where number != shown {
                    if !conflicts.contains(number), !writes.values.contains(where: { $0.replaced == number }) {
                        return "#\(number) is lost at \(tab.id), although no page that had seen it has replaced it"
                    }
                    if !key.isEverDeleted, write.replaced != nil, let shown, writes[shown]?.replaced == nil {
                        return "\(tab.id) shows the creation #\(shown) instead of an edit"
                    }
                }
            }
        }
        return nil
    }
}
