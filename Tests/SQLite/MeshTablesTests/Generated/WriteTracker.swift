import MeshCore
import MeshTables

/// Accounts for the writes of concurrent writers, using only the contents of their tables.
///
/// A value from ``SyncScenario/uniqueValues`` identifies its write. The tables before and after a local transaction
/// therefore show what it wrote and what it knowingly overwrote. Other values are checked only for convergence.
struct WriteTracker {
    typealias Tables = [Int: TableContents]

    private struct Write {
        var column: Int
        var author: Int
        /// The replicas whose transactions have overwritten or deleted the value.
        var overwriters: Set<Int> = []
        /// Whether the write may be lost without a trace, because its only copy was lost.
        var mayBeLost: Bool = false
        /// Whether the value may outlive its overwriting, as when a concurrent change of the key has moved it.
        var mayReturn: Bool = false
        /// Whether a replica has listed the value before its migration or restore.
        var isListed: Bool = false
        /// Whether a restored backup may bring the value back, provided that it lists this.
        var mayReturnIfListed: Bool = false
        var isPreexisting: Bool = false
        var isCaptured: Bool = true
    }

    /// The marker of the parent that a child's author chose, and that of the parent which it joins instead.
    private struct Mismatch: Hashable {
        var chosen: Int64
        var joined: Int64
    }

    private let scenario: SyncScenario
    private var writes: [Int64: Write] = [:]
    /// The mismatches that applications have made themselves.
    private var localMismatches: Set<Mismatch> = []
    /// The bits that have been added to the tally, and those of them that must arrive.
    private var increments: (all: Int64, durable: Int64) = (0, 0)
    /// The losing values that each replica lists now.
    private var openConflicts: [Int: [Int64]] = [:]
    /// The columns in which a replica has listed a losing value.
    private(set) var contestedColumns: Set<Int> = []
    /// The replicas that may have lost their own writes.
    private var restored: Set<Int> = []
    /// Whether no change has bypassed capture, or may have been sent twice.
    private var checksIdentity: Bool = true

    /// Whether a restored file may have changes that cannot be told from those of its original.
    private var hasUncertainChanges: Bool = false
    /// Whether a replica has listed such a change.
    private var hasListedUncertainty: Bool = false
    /// Whether two replicas have sent the same changes without notes, of which an increment may count twice if listed.
    private var hasRepeatedUncertainty: Bool = false
    /// Whether no value that marks a row can have been inserted twice.
    private var checksDuplicates: Bool = true

    init(_ scenario: SyncScenario) { self.scenario = scenario }

    /// The number of writes that lost to concurrent ones.
    var listedCount: Int { writes.keys.count(where: isListed) }

    private func isListed(_ value: Int64) -> Bool {
        writes[value]?.isListed == true || openConflicts.values.contains { $0.contains(value) }
    }

    /// Lets the conflicts that a replica lists disappear, as they may if it migrates or is restored.
    mutating func resolveConflicts(at replica: Int) {
        for value in openConflicts[replica] ?? [] { writes[value]?.isListed = true }
    }

    // MARK: - Recording

    /// Records a local transaction or migration.
    mutating func record(
        from before: Tables, to after: Tables, at replica: Int, changesKeys: Bool = false, isCaptured: Bool = true
    ) {
        let (old, new) = (uniqueValues(in: before), uniqueValues(in: after))
        for (value, column) in new where writes[value] == nil {
            writes[value] = Write(
                column: column, author: replica, isPreexisting: before.isEmpty, isCaptured: isCaptured)
        }
        for value in old.keys where new[value] == nil { writes[value]?.overwriters.insert(replica) }
        for (id, table) in before where changesKeys || !isCaptured {
            let changedRows = table.rows.subtracting(after[id]?.rows ?? [])
            for value in changedRows.joined().compactMap(Self.uniqueValue) { writes[value]?.mayReturn = true }
        }
        localMismatches.formUnion(mismatches(in: after).subtracting(mismatches(in: before)))
        let added = tally(in: after) - tally(in: before)
        increments.all |= added
        if isCaptured { increments.durable |= added } else { checksIdentity = false }
    }

    /// Records the conflicts that a replica lists.
    mutating func record(_ conflicts: [Conflict], at replica: Int) throws {
        openConflicts[replica] = conflicts.flatMap { $0.lost.compactMap(Self.uniqueValue) }
        for conflict in conflicts {
            if conflict.explanation?.contains("restored") == true { hasListedUncertainty = true }
            if let column = conflict.column.flatMap({ scenario.ids[$0] }) { contestedColumns.insert(column) }
            if checksIdentity, let column = conflict.column.flatMap({ scenario.ids[$0] }),
                scenario.markers.contains(column)
            {
                throw SyncFailure(.rowIdentity, "two inserted rows were merged: \(conflict)")
            }
        }
    }

    /// Records that a replica was replaced by a backup, and so may have lost changes that it had not sent.
    mutating func recordRestore(of replica: Int, leaving replicas: [Tables]) {
        let surviving = Set(replicas.flatMap { uniqueValues(in: $0).keys })
        restored.insert(replica)
        resolveConflicts(at: replica)
        for (value, write) in writes {
            if restored.contains(write.author), !surviving.contains(value) { writes[value]?.mayBeLost = true }
            if write.overwriters.contains(replica) { writes[value]?.mayReturn = true }
        }
        increments.durable &= replicas.reduce(0) { $0 | tally(in: $1) }
    }

    /// Records that a restored backup has changes which its original may have sent in another form, or not at all.
    ///
    /// They must count once. Values may return and increments may be lost only if a conflict is listed.
    mutating func recordUncertainChanges() {
        hasUncertainChanges = true
        checksIdentity = false
        for value in writes.keys { writes[value]?.mayReturnIfListed = true }
    }

    /// Records a restore whose sidecar file cannot show that the backup has no unsent changes.
    ///
    /// What follows an unseen rebuild may then count as such a change, so increments may be lost if that is listed.
    mutating func recordUnknownBackup() { hasUncertainChanges = true }

    /// Records a restore that only undoes changes without notes, and so leaves the same files as another such change.
    mutating func recordUndoneBypasses(at replica: Int) {
        for (value, write) in writes where write.author == replica && !write.isCaptured {
            writes[value]?.mayBeLost = true
        }
    }

    /// Records that a second replica has restored a backup with unsent changes that have no notes.
    mutating func recordSecondRestore() { hasRepeatedUncertainty = true }

    /// Records that a restored backup will send changes again which the original file has already sent.
    mutating func recordRepeatedChanges() {
        for value in writes.keys { writes[value]?.mayReturn = true }
        increments = (all: -1, durable: 0)
        (checksIdentity, checksDuplicates) = (false, false)
    }

    /// Records that a replica writes under an author ID of which it lacks batches, so that its writes replace them.
    mutating func recordFork(of replica: Int) {
        recordRepeatedChanges()
        for (value, write) in writes where write.author == replica { writes[value]?.mayBeLost = true }
    }

    // MARK: - Checking

    /// Checks the tables on which the replicas have converged.
    func check(_ tables: Tables) throws {
        let present = uniqueValues(in: tables)
        let columns = Set(tables.values.flatMap { $0.columnIDs })
        for (value, write) in writes.sorted(by: { $0.key < $1.key }) where columns.contains(write.column) {
            if let column = present[value] {
                guard column == write.column else { throw SyncFailure(.misplacedValue, "\(value) has moved") }
                // A restored file that undoes an unsent change looks like a backup from before that change.
                // One that writes a row again sends all its unsent changes as new, and what they displace is listed.
                let isReported =
                    isListed(value) || !write.overwriters.isDisjoint(with: restored)
                    || contestedColumns.contains(column)
                guard write.overwriters.isEmpty || write.mayReturn || write.mayReturnIfListed && isReported else {
                    throw SyncFailure(.staleValue, "\(value) was overwritten or deleted, and is in the tables")
                }
            } else if write.overwriters.isEmpty, !write.mayBeLost, !isListed(value) {
                throw SyncFailure(.lostWrite, "\(value) is not in the tables or the conflicts")
            }
        }
        if checksIdentity, let mismatch = mismatches(in: tables).subtracting(localMismatches).first {
            throw SyncFailure(.rowIdentity, "a child of the row \(mismatch.chosen) belongs to \(mismatch.joined)")
        }
        for marker in scenario.markers where checksDuplicates {
            let values = tables.values.flatMap { $0.values(of: marker) }.compactMap(Self.uniqueValue).sorted()
            for (value, next) in zip(values, values.dropFirst()) where value == next && !isListed(value) {
                guard writes[value]?.isPreexisting == false, writes[value]?.mayReturn == false else { continue }
                throw SyncFailure(.rowIdentity, "the row \(value) exists twice")
            }
        }
        let total = tally(in: tables)
        let durable = hasUncertainChanges && hasListedUncertainty ? 0 : increments.durable
        let allowed = increments.all | (hasRepeatedUncertainty && hasListedUncertainty ? increments.all << 1 : 0)
        guard columns.contains(scenario.tally), total & ~allowed != 0 || ~total & durable != 0 else { return }
        throw SyncFailure(.counter, "the total is \(total), and the increments add up to \(increments.all)")
    }

    private func tally(in tables: Tables) -> Int64 {
        guard let tally = scenario.tally else { return 0 }
        return tables.values.flatMap { $0.values(of: tally) }.first?.integer ?? 0
    }

    private func mismatches(in tables: Tables) -> Set<Mismatch> {
        var mismatches: Set<Mismatch> = []
        for link in scenario.links {
            guard let child = tables[link.child], let parent = tables[link.parent] else { continue }
            // A rebuild may have made either column a text.
            func id(_ value: SQLValue) -> SQLValue { value.string.flatMap { Int64($0) }.map { .integer($0) } ?? value }
            let keys = parent.values(of: link.key).map(id)
            let markers = Dictionary(zip(keys, parent.values(of: link.marker))) { one, _ in one }
            for (reference, witness) in zip(child.values(of: link.reference), child.values(of: link.witness)) {
                guard let chosen = witness.integer, let joined = markers[id(reference)]?.integer else { continue }
                if -chosen != joined { mismatches.insert(Mismatch(chosen: -chosen, joined: joined)) }
            }
        }
        return mismatches
    }

    /// The unique values in the tables, each with the id of its column.
    private func uniqueValues(in tables: Tables) -> [Int64: Int] {
        var values: [Int64: Int] = [:]
        // A statement that names a former column `rowid` writes its value to the id, which references then repeat.
        let repeating = scenario.generatedColumns.union(scenario.links.flatMap { [$0.key, $0.reference] })
        for table in tables.values {
            for row in table.rows {
                for (cell, column) in zip(row, table.columnIDs) {
                    guard let column, !repeating.contains(column) else { continue }
                    if let value = Self.uniqueValue(cell) { values[value] = column }
                }
            }
        }
        return values
    }

    /// Recognizes a unique value in any storage class, after any affinity has been applied to it.
    private static func uniqueValue(_ value: SQLValue) -> Int64? {
        var number: Int64?
        switch value {
        case .null: break
        case .integer(let integer): number = integer
        case .real(let real): number = Int64(exactly: real.rounded(.down))
        case .text(let bytes), .blob(let bytes):
            guard (7...9).contains(bytes.count) else { return nil }
            let text = String(decoding: bytes.slice, as: UTF8.self)
            number = Int64(text.drop { $0 == "w" }.prefix { $0 != "." })
        }
        return number.flatMap { SyncScenario.uniqueValues.contains($0) ? $0 : nil }
    }
}
