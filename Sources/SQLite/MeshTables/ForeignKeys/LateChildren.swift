import MeshCore

/// Tells the receiver of a snapshot which children its deletions had not seen.
///
/// A *late child* arrives after the deletion of its parent. Its action is left to the databases that had it first, but
/// the version vector of a snapshot includes both, as if the application had left the orphan on purpose.
final class LateChildren: DatabasePart, UsesCatalog, UsesStore, UsesTombstones {
    /// Records the late children among the rows that were just written to their tables, which are given by table ID.
    func note(among rows: [Int64: [Row]]) throws(TablesError) {
        let earlier: SyncProgress = transaction.earlierProgress
        for link in catalog.links {
            guard let children = rows[link.child.id] else { continue }
            let deleted: [Row] = (rows[link.parent.id] ?? []).filter { $0.isNewlyDeleted && !$0.state.isAlive }
            let contexts: Set<SyncProgress> = Set(deleted.compactMap { $0.remoteContext })
            for child in children where child.shownKey != nil {
                guard let context = child.remoteContext, !deleted.isEmpty || !context.covers(earlier) else { continue }
                var writes: [Entry] = child.writes(among: child.writes(of: link.childColumns), unseenBy: earlier)
                guard !writes.isEmpty, let reference = link.shownReference(of: child),
                    try !link.hasParent(reference, in: connection)
                else { continue }
                // A deletion that has arrived together with the child may have seen it.
                var seen: Set<SyncProgress> = contexts
                if link.refersToKey, case let meant = try store.row(link.parentID(of: reference), of: link.parent),
                    meant.state.hasDeletion
                {
                    seen = meant.isNewlyDeleted ? Set([meant.remoteContext].compactMap { $0 }) : []
                }
                for context in seen { writes = child.writes(among: writes, unseenBy: context) }
                for write in writes { try tombstones.addLateChild(CompactionState.hash(of: write, to: child.id)) }
            }
        }
    }
}
