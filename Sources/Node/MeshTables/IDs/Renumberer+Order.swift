import MeshCore

/// Keeping the rows of each author in the order of their first ids, which is the order of their insertion.
///
/// A row that gets a new id *leads*: all later rows of its author must end above it. Any replica that finds one below
/// it moves that one too, because the row may only arrive, or be inserted, after the renumbering.
extension Renumberer {
    /// A live row for which SQLite has chosen the id.
    private struct Member {
        let row: Row
        let author: NodeID
        let firstID: Int64
        let id: Int64
        let isLeader: Bool
        /// Whether this transaction has received the row, and so also the later ones of its author.
        let isArriving: Bool
    }

    /// How far below the highest id an old row takes the later ones along; moving those takes about one slice.
    private var reach: Int { file.pace.rowCount / 4 }

    private func member(_ row: Row) throws(TablesError) -> Member? {
        guard let insertion = row.state.insertion, try row.id.hasOrigin,
            let firstID = try row.firstKey[0].integer, let id = try idIndex.key(of: row)[0].integer
        else { return nil }
        // Rows that were set aside return as a snapshot, although the version vector includes them.
        let isNew =
            transaction.hasSnapshot && row.remoteContext != nil
            || !transaction.earlierProgress.includes(insertion.version)
        let isArriving = row.shownKey == nil && isNew
        return Member(
            row: row, author: insertion.version.author, firstID: firstID, id: id, isLeader: row.leadsLaterRows,
            isArriving: isArriving)
    }

    /// Returns those of the moving rows that will lead.
    ///
    /// A row does not if it has left its place before without leading, as by the restoration of a conflict. Nor does an
    /// old row far below the highest id, or one row on a new machine would change all ids of a large table.
    private func leaders(among moving: [Member], highest: Int64) throws(TablesError) -> [Member] {
        let contexts = Set(moving.compactMap { $0.row.remoteContext })
        let compacted = moving.isEmpty ? SyncProgress() : try batchLog.compactedBatches()
        return moving.filter { member in
            if member.row.state.isRenumbered { return member.isLeader }
            guard highest &- member.firstID > reach, let insertion = member.row.state.insertion else {
                return true
            }
            let isNewHere = transaction.hasSnapshot && transaction.earlierProgress[member.author] == .zero
            let isNewToRival = compacted.includes(insertion.version) && contexts.contains { $0[member.author] == .zero }
            return insertion.rank == .write && !isNewHere && !isNewToRival
        }
    }

    /// Adds the rows that must follow to those that have to move, and puts them in the order of their new ids.
    func keepingOrder(_ moving: [Row], changed: [Row], highest: Int64, _ table: Table, _ layout: TableLayout)
        throws(TablesError) -> (rows: [Row], leaders: Set<EncodedKey>)
    {
        var known: [EncodedKey: Member] = [:]
        func add(_ row: Row) throws(TablesError) { known[row.id] = try member(row) }
        let id = layout.integerID
        func addRows(above low: Int64, where condition: String = "1") throws(TablesError) {
            let condition = "\(id) > ? AND \(condition)"
            for row in try store.shownRows(of: table, layout, where: condition, [.integer(low)]) { try add(row) }
        }
        for row in changed + moving { try add(row) }
        // A row that arrives or moves can be below a leader, or be a leader that has passed other rows.
        let placed = known.values.filter { $0.row.shownKey?[0].referencedID?.integer != $0.id }
        if let lowest = placed.map({ $0.id }).min(), try idIndex.hasNumbers {
            try addRows(above: lowest, where: "+\(id) IN (SELECT number FROM mesh_numbers)")
        }
        var end = Int64.min
        let passed = placed.filter { $0.isLeader && !$0.isArriving }.map {
            (from: $0.row.shownKey?[0].referencedID?.integer ?? $0.firstID, to: $0.id)
        }
        for range in passed.sorted(by: <) where range.to > end {
            try addRows(above: max(end, range.from), where: "\(id) <= \(range.to)")
            end = range.to
        }
        let leaders = try leaders(among: moving.compactMap { known[$0.id] }, highest: highest)
        // The table has no followers of an arriving row, apart from the highest ones that an earlier slice has merged.
        let first = (leaders + followers(among: known, of: leaders)).filter {
            !$0.isArriving || highest &- $0.id <= reach
        }
        if let lowest = first.map({ $0.id }).min() { try addRows(above: lowest) }
        let (listed, following) = (Set(moving.map { $0.id }), followers(among: known, of: leaders))
        let all = moving + following.map { $0.row }.filter { !listed.contains($0.id) }
        let leading = leaders + following.filter { $0.isLeader || !$0.row.state.isRenumbered }
        let ids = Set(leading.map { $0.row.id })
        if all.contains(where: { !ids.contains($0.id) && !$0.state.isRenumbered }) {
            notify("old rows of \(table.name) get new ids without the many rows after them, which changes their order")
        }
        // Each author's rows are sorted within the places that they have in the list.
        var byAuthor = Dictionary(grouping: sorted(all.compactMap { known[$0.id] }).reversed()) { $0.author }
        return (all.map { row in known[row.id].flatMap { byAuthor[$0.author]?.popLast()?.row } ?? row }, ids)
    }

    /// Returns the rows that are below an earlier leader of their author, or will be when the given ones have moved.
    private func followers(among members: [EncodedKey: Member], of moving: [Member]) -> [Member] {
        let movingIDs = Set(moving.map { $0.row.id })
        var highest: [NodeID: (firstID: Int64, id: Int64)] = [:]
        return sorted(Array(members.values)).filter { member in
            let leader = highest[member.author]
            // Two rows of an author have the same first id only if SQLite has reused it, or after a restore.
            let follows = leader.map { $0.firstID < member.firstID && member.id < $0.id } ?? false
            let id = follows || movingIDs.contains(member.row.id) ? .max : member.isLeader ? member.id : .min
            if id > leader?.id ?? .min { highest[member.author] = (member.firstID, id) }
            return follows
        }
    }

    private func sorted(_ members: [Member]) -> [Member] {
        members.sorted {
            ($0.firstID, $0.id) == ($1.firstID, $1.id)
                ? $0.row.id < $1.row.id : ($0.firstID, $0.id) < ($1.firstID, $1.id)
        }
    }
}
