import MeshCore

/// Accounts for the unsent changes in a restored or copied file, which its original may have sent since.
///
/// The file sends them under the original's author ID, so they occupy the same entries and count once. But the original
/// may have changed the row further or never sent it, and without triggers a change may also be from after the restore.
/// Each such change therefore stays recorded until a batch of the original confirms it, or it is listed as a conflict.
final class InheritedChanges: DatabasePart, UsesClock, UsesCatalog, UsesStore, UsesConflictLog, UsesEditor {
    /// A cache for one transaction.
    private var knownToHaveRows: Bool?
    /// Whether this transaction has added an inherited change.
    private var hasNewRows: Bool = false

    override func resetForTransaction() { (knownToHaveRows, hasNewRows) = (nil, false) }

    private static let explanation: String =
        "the restored or copied file had a change that its original does not confirm"
    /// The days for which a listed change can still be confirmed.
    private static let confirmationDays: Int64 = 7
    private static let originalPrefix: String = "inherited from "
    private static let unnotedPrefix: String = "inherited without notes "

    /// Whether any inherited change waits for its confirmation.
    var hasInheritedRows: Bool {
        get throws(TablesError) {
            try knownToHaveRows.cached(connection.hasSettings(startingWith: Self.originalPrefix))
        }
    }

    // MARK: - Sending

    /// Remembers the original for the tables whose rows are only compared later, such as unshared ones.
    func deferInheritance() throws(TablesError) {
        guard let inheritance = clock.inheritance, inheritance.includesUnnoted else { return }
        for table in catalog.tables where table.wasCaptured && table.layout == nil {
            guard try connection.setting("inherits \(table.id)") == .null else { continue }
            try connection.set("inherits \(table.id)", to: .encoding(inheritance.version.encode))
        }
    }

    /// Returns the version for the changes without a note in a migrated table, if the original may have sent them.
    func takeUnnotedVersion(of table: Table) throws(TablesError) -> WriteVersion? {
        guard let version = try connection.setting("inherits \(table.id)").decoding(WriteVersion.init(from:)) else {
            return clock.inheritance?.includesUnnoted == true ? clock.inheritance?.version : nil
        }
        try connection.remove("inherits \(table.id)")
        return version
    }

    /// Records entries that are about to be written in the name of the original.
    @_optimize(none)
    func recordInherited(_ entries: [Entry], of row: Row, version: WriteVersion, isNoted: Bool) throws(TablesError) {
        let own = entries.filter {
            $0.version == version && ($0.isLive && $0.rank == .write || $0.kind == .count && $0.rank == .backfill)
        }
        guard !own.isEmpty else { return }
        var inherited = InheritedRow(
            table: row.table.id, id: row.id, version: version, entries: own,
            values: ConflictLog.encodeLostRow(row.shown))
        if transaction.progress[version.author] > version.stamp {
            inherited.confirm(by: row.state.entries)
            store.markChanged(row)
        }
        guard !inherited.entries.isEmpty else { return }
        if !hasNewRows {
            notify(
                "sending changes that the original of this file may have sent or undone, starting in \(row.table.name)")
        }
        if !isNoted, !transaction.isUpgrade {
            try connection.set(Self.unnotedPrefix + "\(row.table.id)", to: SQLValue(unsigned: version.stamp.rawValue))
        }
        try listIfRepeated(&inherited, row)
        try add(inherited, for: row)
    }

    /// Lists an increment without a note if another database has made a later one, until the original confirms it.
    ///
    /// That database may have restored the same backup, and have sent the increment as its own.
    private func listIfRepeated(_ inherited: inout InheritedRow, _ row: Row) throws(TablesError) {
        let version = inherited.version
        let hasLaterIncrement = inherited.entries.contains { own in
            own.kind == .count
                && row.state[own.column].contains {
                    $0.kind == .count && $0.version.stamp > version.stamp
                        && ![version.author, clock.author].contains($0.version.author)
                }
        }
        guard hasLaterIncrement, inherited.listingDay == 0,
            try connection.setting(Self.unnotedPrefix + "\(row.table.id)").unsigned == version.stamp.rawValue
        else { return }
        try conflictLog.recordConflict(row, explanation: Self.explanation, lost: inherited.values)
        inherited.listingDay = max(1, clock.today)
    }

    /// Records that a row was inserted before the backup and deleted after the restore, in case the original sent it.
    func recordUndoneInsertion(_ touch: TouchedRows.Touch, of table: Table) throws(TablesError) {
        guard touch.isInsertionInherited, !touch.isInherited, let tag = touch.insertion else { return }
        let (row, version) = (Row(table, EncodedKey(touch.key)), clock.version(isInherited: true))
        try addDeletion(of: row, version: version, tag: tag, values: Bytes())
    }

    /// Records that a row is deleted whose insertion a restored file has made in the name of its original.
    ///
    /// The original's own insertion has yet to arrive, and is too late for the deletion to cover it.
    func recordDeletionOfInherited(_ row: Row) throws(TablesError) {
        guard let insertion = row.state.insertion, insertion.rank == .write,
            ![clock.author, .legacyWriter].contains(insertion.version.author),
            !transaction.progress.includes(insertion.version)
        else { return }
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        let values = ConflictLog.encodeLostRow(try store.values(of: row.state, row.table))
        try addDeletion(of: row, version: insertion.version, tag: insertion.tag, values: values)
    }

    private func addDeletion(of row: Row, version: WriteVersion, tag: UInt64, values: Bytes) throws(TablesError) {
        let entries = [Entry(kind: .deletion, version: version, tag: tag)]
        var inherited = InheritedRow(
            table: row.table.id, id: row.id, version: version, entries: entries, values: values)
        inherited.listingDay = max(1, clock.today)
        try add(inherited, for: row)
    }

    private func add(_ inherited: InheritedRow, for row: Row) throws(TablesError) {
        invariant(!transaction.isDeferred, "inherited changes are recorded in the file itself")
        let version = inherited.version
        try connection.set(try InheritedRow.name(of: row), to: .encoding(inherited.encode))
        try connection.set(
            Self.originalPrefix + "\(version.author.rawValue)", to: SQLValue(unsigned: version.author.rawValue))
        (knownToHaveRows, hasNewRows) = (true, true)
    }

    // MARK: - Receiving

    /// Compares the entries that have arrived for a row with its inherited change, if it has one.
    func confirmInherited(_ entries: [Entry], of row: Row) throws(TablesError) {
        guard try hasInheritedRows, case let name = try InheritedRow.name(of: row),
            var inherited = try connection.setting(name).decoding(InheritedRow.init(from:))
        else { return }
        if let undone = inherited.entries.first, undone.kind == .deletion {
            guard let insertion = row.state.insertion, insertion.tag == undone.tag,
                insertion.version.author == undone.version.author
            else { return }
            let sent = try store.values(of: row.state, row.table)
            // Notes hold no values, so it may be unknown what the application saw when it deleted the row.
            if inherited.values != ConflictLog.encodeLostRow(sent) { try conflictLog.recordLostRow(sent, row) }
            // Later changes of the row are concurrent with its deletion.
            try editor.write(row.state.deletion { $0.version == insertion.version }, to: row)
            return try forget(inherited, name)
        }
        inherited.confirm(by: entries)
        guard !inherited.entries.isEmpty else { return try forget(inherited, name) }
        try listIfRepeated(&inherited, row)
        try connection.set(name, to: .encoding(inherited.encode))
    }

    private func forget(_ inherited: InheritedRow, _ name: String) throws(TablesError) {
        try connection.remove(name)
        guard inherited.listingDay > 0 else { return }
        try conflictLog.remove(
            where: "t = ? AND k = ? AND c = ?",
            [.integer(inherited.table), inherited.id.value, SQLValue(Self.explanation)])
    }

    /// Lists the inherited changes that their original should have confirmed by now.
    @_optimize(none)
    func reviewInheritedRows() throws(TablesError) {
        guard hasNewRows || transaction.progress != transaction.earlierProgress,
            try hasInheritedRows
        else { return }
        let originals = try connection.settings(startingWith: Self.originalPrefix).map { NodeID($0[1].unsigned) }
        let hasNews = originals.contains { transaction.progress[$0] > transaction.earlierProgress[$0] }
        guard hasNews || hasNewRows else { return }
        hasNewRows = false
        var (waiting, count): (Set<NodeID>, Int) = ([], 0)
        for found in try connection.settings(startingWith: InheritedRow.prefix) {
            var inherited = try found[1].bytes.decoding(InheritedRow.init(from:))
            let (name, original) = (found[0].string ?? "", inherited.version.author)
            if inherited.listingDay == 0, transaction.progress[original] > inherited.version.stamp,
                let table = catalog.table(inherited.table)
            {
                try conflictLog.recordConflict(
                    Row(table, inherited.id), explanation: Self.explanation, lost: inherited.values)
                inherited.listingDay = max(1, clock.today)
                try connection.set(name, to: .encoding(inherited.encode))
                count += 1
            }
            if inherited.listingDay > 0, inherited.listingDay + Self.confirmationDays < clock.today {
                try connection.remove(name)
            } else {
                waiting.insert(original)
            }
        }
        for original in originals where !waiting.contains(original) {
            try connection.remove(Self.originalPrefix + "\(original.rawValue)")
        }
        guard count > 0 else { return }
        notify("\(count) rows of this restored or copied file differ from what its original sent; see the conflicts")
    }

}
