import MeshCore

/// Accounting for the changes that a restored or copied file has sent in the name of its original.
///
/// Such a change occupies the entries of the original's own, and so counts once. But the original may have changed the
/// row further or never sent it, and without triggers a change may as well be from after the restore. Whatever the
/// original's batches do not confirm is therefore listed as a conflict.
extension SharedDatabase {
    private static let explanation: String =
        "the restored or copied file had a change that its original does not confirm"
    /// The days for which a listed change can still be confirmed.
    private static let confirmationDays: Int64 = 7
    private static let originalPrefix: String = "inherited from "
    private static let unnotedPrefix: String = "inherited without notes "

    /// Whether any inherited change waits for its confirmation.
    var hasInheritedRows: Bool {
        get throws(TablesError) {
            if transaction.hasInheritedRows == nil {
                transaction.hasInheritedRows = try !connection.settings(startingWith: Self.originalPrefix).isEmpty
            }
            return transaction.hasInheritedRows == true
        }
    }

    // MARK: - Sending

    /// Remembers the original for the tables whose rows are only compared later, such as unshared ones.
    func deferInheritance() throws(TablesError) {
        guard let inheritance = transaction.inheritance, inheritance.includesUnnoted else { return }
        for table in tables where table.wasCaptured && table.layout == nil {
            guard try connection.setting("inherits \(table.id)") == .null else { continue }
            var writer = WireWriter()
            inheritance.version.encode(into: &writer)
            try connection.set("inherits \(table.id)", to: .blob(Bytes(writer.take())))
        }
    }

    /// Returns the version for the changes without a note in a migrated table, if the original may have sent them.
    func takeUnnotedVersion(of table: Table) throws(TablesError) -> WriteVersion? {
        guard case .blob(let bytes) = try connection.setting("inherits \(table.id)") else {
            return transaction.inheritance?.includesUnnoted == true ? transaction.inheritance?.version : nil
        }
        try connection.remove("inherits \(table.id)")
        var reader = WireReader(bytes)
        return try decoded { () throws(WireError) in try WriteVersion(from: &reader) }
    }

    /// Records entries that are about to be written in the name of the original.
    @_optimize(none)
    func recordInherited(_ entries: [Entry], of row: Row, version: WriteVersion, isNoted: Bool) throws(TablesError) {
        let own = entries.filter {
            $0.version == version && ($0.isLive && $0.rank == .write || $0.kind == .count && $0.rank == .backfill)
        }
        guard !own.isEmpty else { return }
        var inherited = InheritedRow(
            table: row.table.id, id: row.id, version: version, entries: own, values: Self.encodeLostRow(row.shown))
        if transaction.progress[version.author] > version.stamp {
            inherited.confirm(by: row.state.entries)
            transaction.markChanged(row)
        }
        guard !inherited.entries.isEmpty else { return }
        if !transaction.reviewsInheritedRows {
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
                        && ![version.author, author].contains($0.version.author)
                }
        }
        guard hasLaterIncrement, inherited.listingDay == 0,
            try connection.setting(Self.unnotedPrefix + "\(row.table.id)").unsigned == version.stamp.rawValue
        else { return }
        try recordConflict(row, explanation: Self.explanation, lost: inherited.values)
        inherited.listingDay = max(1, today)
    }

    /// Records that a row was inserted before the backup and deleted after the restore, in case the original sent it.
    func recordUndoneInsertion(_ touch: TouchedRows.Touch, of table: Table) throws(TablesError) {
        guard touch.isInsertionInherited, !touch.isInherited, let tag = touch.insertion else { return }
        let (row, version) = (Row(table, EncodedKey(touch.key)), version(isInherited: true))
        let deletion = Entry(kind: .deletion, version: version, tag: tag)
        try add(
            InheritedRow(
                table: table.id, id: row.id, version: version, entries: [deletion], values: Bytes(),
                listingDay: max(1, today)),
            for: row)
    }

    /// Records that a row is deleted whose insertion a restored file has made in the name of its original.
    ///
    /// The original's own insertion has yet to arrive, and is too late for the deletion to cover it.
    func recordDeletionOfInherited(_ row: Row) throws(TablesError) {
        guard let insertion = row.state.insertion, insertion.rank == .write,
            ![author, .legacyWriter].contains(insertion.version.author),
            !transaction.progress.includes(insertion.version)
        else { return }
        guard !transaction.isDeferred else { return transaction.needsLock = true }
        let deletion = Entry(kind: .deletion, version: insertion.version, tag: insertion.tag)
        try add(
            InheritedRow(
                table: row.table.id, id: row.id, version: insertion.version, entries: [deletion],
                values: Self.encodeLostRow(try values(of: row.state, row.table)), listingDay: max(1, today)), for: row)
    }

    private func add(_ inherited: InheritedRow, for row: Row) throws(TablesError) {
        let version = inherited.version
        try connection.set(try InheritedRow.name(of: row), to: inherited.encoded)
        try connection.set(
            Self.originalPrefix + "\(version.author.rawValue)", to: SQLValue(unsigned: version.author.rawValue))
        (transaction.hasInheritedRows, transaction.reviewsInheritedRows) = (true, true)
    }

    // MARK: - Receiving

    /// Compares the entries that have arrived for a row with its inherited change, if it has one.
    func confirmInherited(_ entries: [Entry], of row: Row) throws(TablesError) {
        guard try hasInheritedRows, case let name = try InheritedRow.name(of: row),
            case let stored = try connection.setting(name), stored != .null
        else { return }
        var inherited = try InheritedRow(stored: stored)
        if let undone = inherited.entries.first, undone.kind == .deletion {
            guard let insertion = row.state.insertion, insertion.tag == undone.tag,
                insertion.version.author == undone.version.author
            else { return }
            let sent = try values(of: row.state, row.table)
            // Notes hold no values, so it may be unknown what the application saw when it deleted the row.
            if inherited.values != Self.encodeLostRow(sent) { try recordLostRow(sent, row) }
            // Later changes of the row are concurrent with its deletion.
            try write(row.state.deletion { $0.version == insertion.version }, to: row)
            return try forget(inherited, name)
        }
        if inherited.id != row.id {
            let isSentByOriginal = entries.contains {
                $0.isUnnotedInsertion && $0.version.author == inherited.version.author && $0.version > inherited.version
            }
            guard isSentByOriginal, row.state.isAlive, inherited.entries.contains(where: { $0.isUnnotedInsertion }),
                try replace(try self.row(inherited.id, of: row.table), by: row)
            else { return }
            return try forget(inherited, name)
        }
        inherited.confirm(by: entries)
        guard !inherited.entries.isEmpty else { return try forget(inherited, name) }
        try listIfRepeated(&inherited, row)
        try connection.set(name, to: inherited.encoded)
    }

    private func forget(_ inherited: InheritedRow, _ name: String) throws(TablesError) {
        try connection.remove(name)
        guard inherited.listingDay > 0 else { return }
        try connection.run(
            "DELETE FROM mesh_conflicts WHERE t = ? AND k = ? AND c = ?",
            [.integer(inherited.table), inherited.id.value, SQLValue(Self.explanation)])
    }

    /// Deletes a new row if it is the one that the original has sent with the same id but partly other values.
    ///
    /// No trigger saw either insertion, so only the values can tell; without this, every such restore would double the
    /// row. The rows count as one if more of the cells that both have filled agree than differ. The copy is listed as a
    /// conflict unless it is equal, so a wrong guess can be undone. Cells that only the copy has filled are kept.
    @_optimize(none)
    private func replace(_ copy: Row, by row: Row) throws(TablesError) -> Bool {
        guard let layout = row.table.layout, copy.state.isAlive else { return false }
        let (ours, theirs) = (try values(of: copy.state, row.table), try values(of: row.state, row.table))
        var (balance, filled): (Int, [Int]) = (0, [])
        for field in layout.cells.map({ layout.fields[$0] }) {
            let fill = try connection.evaluate(default: field.defaultValue)
            guard let own = ours[field.id], own != .null, !own.isEquivalent(to: fill) else { continue }
            if let other = theirs[field.id], other != .null, !other.isEquivalent(to: fill) {
                if field.rule != .counter { balance += other.isEquivalent(to: own) ? 1 : -1 }
            } else if field.rule == .lastWriterWins {
                filled.append(field.id)
            }
        }
        // Rows that only differ in the origin of a parent are equal too.
        guard balance > 0 || ours == theirs else { return false }
        for column in filled {
            if let entry = copy.state.winner(.value, column) { try rewrite(entry, in: row) }
        }
        if ours != theirs { try recordConflict(row, explanation: Self.explanation, lost: Self.encodeLostRow(ours)) }
        var deletion = copy.state.deletion()
        for index in deletion.indices { deletion[index].value = Entry.duplicate }
        try write(deletion, to: copy)
        transaction.markChanged(copy)
        if layout.hasAutomaticIDs, let origin = try copy.id.parts(count: 1).origins.first {
            transaction.replacedOrigins[origin] = try row.id.parts(count: 1).origins.first ?? 0
        }
        return true
    }

    /// Writes a value over all others of its cell.
    private func rewrite(_ entry: Entry, in row: Row) throws(TablesError) {
        var entry = entry
        (entry.version, entry.rank) = (version(), .write)
        let seen = row.state[entry.column].filter { $0.kind == .value && $0.isLive && $0.version.author != author }
        try write(seen.map { $0.overwritten } + [entry], to: row)
        transaction.markChanged(row)
    }

    // MARK: - Listing

    /// Lists a counter for which two files have sent different sums in the name of one original.
    ///
    /// Only one of them counts, and nothing tells whether the other had increments that no third entry includes.
    func listRivalCounts(of row: Row, before: RowState, joined: [Entry]) throws(TablesError) {
        for entry in joined where entry.kind == .count && entry.version.author != .implicitWriter {
            let rival: Entry? = before[entry.column].first {
                $0.kind == .count && $0.version == entry.version && $0.tag == entry.tag
            }
            guard let rival, rival.value != entry.value else { continue }
            let (kept, lost): (Entry, Entry) = entry.replaces(rival) ? (entry, rival) : (rival, entry)
            let difference: Int64 = (lost.value.integer ?? 0) &- (kept.value.integer ?? 0)
            let name: String = row.table.columns[entry.column].names.current
            try recordConflict(
                row,
                explanation: "two restored or copied files disagree on \(name), to which one would add \(difference)")
        }
    }

    /// Lists the inherited changes that their original should have confirmed by now.
    @_optimize(none)
    func reviewInheritedRows() throws(TablesError) {
        guard transaction.reviewsInheritedRows || transaction.progress != transaction.earlierProgress,
            try hasInheritedRows
        else { return }
        try redirectReplacedOrigins()
        let originals = try connection.settings(startingWith: Self.originalPrefix).map { NodeID($0[1].unsigned) }
        let hasNews = originals.contains { transaction.progress[$0] > transaction.earlierProgress[$0] }
        guard hasNews || transaction.reviewsInheritedRows else { return }
        transaction.reviewsInheritedRows = false
        var (waiting, count): (Set<NodeID>, Int) = ([], 0)
        for found in try connection.settings(startingWith: InheritedRow.prefix) {
            var inherited = try InheritedRow(stored: found[1])
            let (name, original) = (found[0].string ?? "", inherited.version.author)
            if inherited.listingDay == 0, transaction.progress[original] > inherited.version.stamp,
                let table = table(inherited.table)
            {
                try recordConflict(Row(table, inherited.id), explanation: Self.explanation, lost: inherited.values)
                inherited.listingDay = max(1, today)
                try connection.set(name, to: inherited.encoded)
                count += 1
            }
            if inherited.listingDay > 0, inherited.listingDay + Self.confirmationDays < today {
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

    /// Makes the references to replaced rows name the rows that have taken their place.
    @_optimize(none)
    private func redirectReplacedOrigins() throws(TablesError) {
        let origins = transaction.replacedOrigins
        transaction.replacedOrigins = [:]
        for table in tables where !origins.isEmpty {
            let columns =
                table.layout?.fields.filter { $0.idSource != nil && !table.key.contains($0.id) }.map { $0.id } ?? []
            guard !columns.isEmpty else { continue }
            var rows: [Row] = []
            try forEachRow(of: table) { row in
                if row.state.entries.contains(where: { $0.kind == .value && origins[$0.tag] != nil }) {
                    rows.append(row)
                }
            }
            for row in rows where row.state.isAlive {
                for column in columns {
                    guard var entry = row.state.winner(.value, column), let origin = origins[entry.tag] else {
                        continue
                    }
                    entry.tag = origin
                    try rewrite(entry, in: row)
                }
            }
        }
    }
}
