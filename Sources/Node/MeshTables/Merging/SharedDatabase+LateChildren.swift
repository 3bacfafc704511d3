import MeshCore

/// Telling the receiver of a snapshot which children its deletions had not seen.
///
/// A *late child* arrives after the deletion of its parent. Its action is left to the databases that had it first, but
/// the version vector of a snapshot includes both, as if the application had left the orphan on purpose.
extension SharedDatabase {
    private static let lateChildPrefix: String = "late child "

    /// The hashes of the writes by which late children refer to their parents.
    var lateChildren: Set<UInt64> {
        get throws(TablesError) {
            let names = try connection.strings("SELECT name FROM mesh_state WHERE name GLOB '\(Self.lateChildPrefix)*'")
            return Set(names.compactMap { UInt64($0.dropFirst(Self.lateChildPrefix.count)) })
        }
    }

    func addLateChild(_ hash: UInt64) throws(TablesError) {
        try connection.run(
            "INSERT OR IGNORE INTO mesh_state VALUES (?, ?)",
            [SQLValue("\(Self.lateChildPrefix)\(hash)"), .integer(today)])
    }

    func forgetLateChildren(before day: Int64) throws(TablesError) {
        try connection.run(
            "DELETE FROM mesh_state WHERE name GLOB '\(Self.lateChildPrefix)*' AND value < ?", [.integer(day)])
    }

    /// Records the late children among the rows that were just written to their tables.
    func noteLateChildren(among rows: [Int64: [Row]]) throws(TablesError) {
        let earlier = transaction.earlierProgress
        for link in links {
            guard let children = rows[link.child.id], let layout = link.child.writableLayout,
                let parent = link.parent.writableLayout
            else { continue }
            let deleted: [Row] = (rows[link.parent.id] ?? []).filter { $0.isNewlyDeleted && !$0.state.isAlive }
            let contexts = Set(deleted.compactMap { $0.remoteContext })
            let writer = TableWriter(self, link.child, layout)
            let columns = link.childFields.map { layout.fields[$0].id }
            let condition = link.parentFields.map { parent.fields[$0].name }.condition
            let query = "SELECT 1 FROM \(parent.quotedName) WHERE \(condition)"
            for child in children where child.shownKey != nil {
                guard let context = child.remoteContext, !deleted.isEmpty || !context.covers(earlier) else { continue }
                var writes = child.writes(among: child.writes(of: columns), unseenBy: earlier)
                let values = writer.shownValues(of: child)
                let reference = link.childFields.map { values[$0] }
                guard !writes.isEmpty, !reference.contains(.null), try !connection.hasRows(query, reference) else {
                    continue
                }
                // A deletion that has arrived together with the child may have seen it.
                var seen: Set<SyncProgress> = contexts
                if link.parentFields == parent.key,
                    case let meant = try row(try identity(ofParentOf: child, reference, link, layout), of: link.parent),
                    meant.state.has(.deletion, Entry.wholeRow)
                {
                    seen = meant.isNewlyDeleted ? Set([meant.remoteContext].compactMap { $0 }) : []
                }
                for context in seen { writes = child.writes(among: writes, unseenBy: context) }
                for write in writes { try addLateChild(CompactionState.hash(of: write, to: child.id)) }
            }
        }
    }
}
