import MeshCore

/// A row before and after a rebuild.
struct SampledRow {
    let before: Row
    let after: [SQLValue]
    /// Whether the application changed the row before the rebuild, so that any of its values may differ.
    let isEdited: Bool
}

/// Decides which columns of a migrated table are the former ones, by their names and, after a rebuild, their values.
///
/// It changes no bookkeeping, and logs each decision that rests on values. In doubt a column counts as new, which loses
/// nothing, whereas a wrong match would mix two columns.
final class ColumnRecognizer: DatabasePart {
    /// Returns the ID that each column had before, or `nil` if the primary key has changed.
    ///
    /// - Parameter tracked: The current names of the former columns; `nil` if the table has lost its triggers.
    @_optimize(none)
    func matchColumns(_ table: Table, _ definition: TableDefinition, tracked: [String]?) throws(TablesError) -> [Int?]?
    {
        let old = table.presentColumns
        var ids = [Int?](repeating: nil, count: definition.columns.count)
        guard !old.isEmpty else {
            for (index, id) in zip(definition.key, table.key) { ids[index] = id }
            return definition.key.count == table.key.count ? ids : nil
        }
        let recorded = old.map { table.name(of: $0) }
        let current = tracked?.count == old.count ? tracked ?? recorded : recorded
        // A renamed column may have taken the name of a dropped one.
        for isRenamed in [true, false] {
            for position in old.indices where (current[position] != recorded[position]) == isRenamed {
                if let index = definition.index(of: current[position]), ids[index] == nil { ids[index] = old[position] }
            }
        }
        guard definition.key.count == table.key.count else { return nil }
        var isKeyRenamed = false
        for (index, id) in zip(definition.key, table.key) where ids[index] != id {
            guard ids[index] == nil, !ids.contains(id) else { return nil }
            (ids[index], isKeyRenamed) = (id, true)
        }
        // Peers match equal lists of names one to one, so values that have moved between those are writes.
        guard tracked == nil, recorded.map({ $0.folded }) != definition.columns.map({ $0.name.folded }),
            try definition.readError(connection) == nil
        else { return ids }
        // A rebuild leaves no trace of a rename but the values.
        let (layout, noted) = (TableLayout(definition), try tableRecognizer.notedKeys(of: table))
        let rows = try store.sampleRows(of: table)
        var sample: [SampledRow] = []
        for row in rows {
            guard let key = row.shownKey, let values = try connection.row(matching: key, layout) else { continue }
            sample.append(SampledRow(before: row, after: values, isEdited: noted.contains(EncodedKey(key))))
        }
        if isKeyRenamed, sample.isEmpty, rows.contains(where: { !noted.contains(EncodedKey($0.shownKey ?? [])) }) {
            // The rows have other keys, unless they were all deleted.
            if try connection.hasRows("\(layout.selectAll) LIMIT 1") { return nil }
        }
        try followMovedValues(in: table, definition, &ids, sample)
        let vanished = old.filter { !ids.contains($0) }
        for id in vanished {
            var matches: [Int] = []
            for index in ids.indices where ids[index] == nil {
                if try isRenamed(id, of: table, to: index, of: definition, ids, sample) { matches.append(index) }
            }
            if let index = matches.first(where: { $0 == table.records[id].position }) ?? matches.first {
                ids[index] = id
                let (name, new) = (table.name(of: id), definition.columns[index].name)
                notify("after the rebuild, \(table.name).\(new) counts as \(name) renamed")
            }
        }
        if let id = vanished.first(where: { !ids.contains($0) }), let index = ids.firstIndex(of: nil) {
            let (name, new) = (table.name(of: id), definition.columns[index].name)
            notify(
                "\(table.name).\(new) counts as a new column and not as \(name) renamed, judging by its values"
            )
        }
        return ids
    }

    /// Whether a new column of a rebuilt table has the values of a vanished one, or its place and nothing against it.
    @_optimize(none)
    private func isRenamed(
        _ id: Int, of table: Table, to index: Int, of definition: TableDefinition, _ ids: [Int?], _ sample: [SampledRow]
    ) throws(TablesError) -> Bool {
        // A peer that had renamed the column would not have it waiting as a new one.
        let name = definition.columns[index].name.folded
        let isAwaited = table.columns.contains { $0.presence == .awaited && $0.names.folded == name }
        let old = table.presentColumns
        let fill = try connection.evaluate(default: definition.columns[index].defaultValue)
        var (equal, different, hasOwnValue): ([SQLValue], Int, Bool) = ([], 0, false)
        for row in sample {
            let (before, after) = (row.before[shown: id] ?? .null, row.after[index])
            let isOwn = after != .null && !after.isEquivalent(to: fill)
            if before.isEquivalent(to: after) {
                if before != .null { equal.append(after) }
            } else if !row.isEdited || !isOwn {
                different += 1
            }
            hasOwnValue = hasOwnValue || isOwn
        }
        // If other columns came or went, the place is that behind the same column, which says less.
        let predecessor = old.prefix { $0 != id }.last { ids.contains($0) }
        let hasPlace =
            old.count == ids.count && table.records[id].position == index
            || hasOwnValue && predecessor == (index == 0 ? nil : ids[index - 1] ?? -1)
        let isInPlace = hasPlace && table.records[id].affinity == definition.columns[index].affinity
        // The values of a counter or set may all have changed since the rebuild, but hardly to one constant.
        let changed = sample.filter { !($0.before[shown: id] ?? .null).isEquivalent(to: $0.after[index]) }
        let isConstant = Dictionary(grouping: changed) { $0.after[index] }.values.contains { rows in
            rows.count * 2 > sample.count && Set(rows.map { $0.before[shown: id] }).count > 1
        }
        if !isAwaited, !isConstant, table.columns[id].rule != .lastWriterWins,
            isInPlace && (hasOwnValue || different == 0)
                || different == 0 && equal.contains(where: { $0 != 0 && $0 != "[]" && $0 != fill })
        {
            return true
        }
        // Taking a column for a new one loses nothing, whereas a wrong guess mixes two. One value may be a backfill.
        let values = Set(sample.map { $0.after[index] })
        let isDistinctive = values.count > 1 || sample.count == 1 && hasOwnValue && values.isDisjoint(with: [0, 1, ""])
        guard isDistinctive || table.columns[id].names.former.contains(name) else { return false }
        return equal.count >= different && (isInPlace && !isAwaited || Set(equal).count > 1)
    }
}

/// Recognizing the columns that a rebuild has renamed although a name suggests otherwise.
///
/// Another column may have taken the former name, or may have had the new one. Matching by name would turn the values
/// of one column into writes to the other.
extension ColumnRecognizer {
    /// Corrects the IDs that were matched by name.
    @_optimize(none)
    private func followMovedValues(
        in table: Table, _ definition: TableDefinition, _ ids: inout [Int?], _ sample: [SampledRow]
    )
        throws(TablesError)
    {
        let awaited = table.columns.filter { $0.presence == .awaited }.map { $0.names.folded }
        var open = table.presentColumns.filter { !table.key.contains($0) }
        var targets: [(index: Int, fill: SQLValue)] = []
        // A peer that had renamed a column would not have its new name waiting as a new column.
        for (index, column) in definition.columns.enumerated()
        where !definition.key.contains(index) && (ids[index] != nil || !awaited.contains(column.name.folded)) {
            targets.append((index, try connection.evaluate(default: column.defaultValue)))
        }
        func nextMove() -> Move? {
            for id in open {
                let namesake = ids.firstIndex(of: id)
                let isAnnounced = namesake != nil && awaited.contains(table.columns[id].names.folded)
                let moves = targets.filter { $0.index != namesake }.map {
                    Move(id: id, target: $0.index, fill: $0.fill, namesake: namesake, sample: sample)
                }
                let free = moves.filter { ids[$0.target] == nil }
                if let move = free.first(where: { $0.isEvident }) {
                    // If no column has the former name, `isRenamed` decides.
                    if namesake != nil { return move }
                    continue
                }
                if isAnnounced, let move = free.first(where: { $0.isPossible }) { return move }
                for move in moves where move.target == table.records[id].position {
                    if let owner = ids[move.target], move.displaces(owner) { return move }
                }
            }
            return nil
        }
        func perform(_ move: Move) {
            let displaced = ids[move.target]
            if let namesake = move.namesake { ids[namesake] = nil }
            ids[move.target] = move.id
            open.removeAll { $0 == move.id }
            targets.removeAll { $0.index == move.target }
            let (name, new) = (table.name(of: move.id), definition.columns[move.target].name)
            notify("after the rebuild, \(table.name).\(new) counts as \(name) renamed")
            // In a swap, the values of one column are enough evidence.
            guard let displaced, let namesake = move.namesake, table.records[displaced].position == namesake,
                case let reverse = Move(id: displaced, target: namesake, fill: .null, namesake: nil, sample: sample),
                reverse.isPossible
            else { return }
            perform(reverse)
        }
        while let move = nextMove() { perform(move) }
    }
}

/// The hypothesis that a rebuild has moved a column to an index of the new table.
private struct Move {
    let id: Int
    let target: Int
    /// The default value at the target.
    let fill: SQLValue
    /// The index of the column that has the former name.
    let namesake: Int?
    let sample: [SampledRow]

    /// The values that any column may have, and that therefore identify none.
    private static var commonValues: [SQLValue] { [.null, 0, ""] }

    private func before(_ row: SampledRow) -> SQLValue { row.before[shown: id] ?? .null }

    private func isAt(_ index: Int?, _ row: SampledRow) -> Bool {
        index.map { before(row).isEquivalent(to: row.after[$0]) } == true
    }

    /// The value that the namesake has in most rows, as a new column does.
    @_optimize(none)
    private var namesakeFill: SQLValue? {
        guard let namesake else { return .none }
        return Dictionary(grouping: sample) { $0.after[namesake] }.first { $0.value.count * 2 > sample.count }?.key
    }

    /// Whether at least half of the unedited rows have the column's value at the target.
    @_optimize(none)
    var isPossible: Bool {
        let rows = sample.filter { !$0.isEdited }
        return rows.count { isAt(target, $0) } * 2 >= rows.count
    }

    /// Whether most of the column's distinctive values have left its name for the target, which is a new column.
    ///
    /// The application may instead have added the target and edited some rows, so a rename needs more evidence unless
    /// the target precedes the namesake, as it does if that was added later.
    @_optimize(none)
    var isEvident: Bool {
        let (constant, isInOrder) = (namesakeFill, namesake.map { target < $0 } == true)
        let isVaried = Set(sample.map { $0.after[target] }).count > 1
        var (moved, count): ([SQLValue], Int) = ([], 0)
        for row in sample where !Self.commonValues.contains(before(row)) && before(row) != fill {
            let value = row.after[target]
            if isAt(namesake, row) {
                // A new column can have the former value by chance.
                if constant != .some(before(row)) || sample.count == 1 { count += 1 }
            } else if isAt(target, row) {
                if !row.isEdited || isVaried { moved.append(value) }
                count += 1
            } else if !row.isEdited {
                count += 1
            } else if isInOrder, isVaried, !Self.commonValues.contains(value), value != fill,
                constant == namesake.map({ row.after[$0] })
            {
                // The value was edited before the rebuild, and the namesake has not got it.
                moved.append(value)
                count += 1
            }
        }
        guard moved.count * 2 > count, Set(moved) != [1] else { return false }
        if isInOrder { return isVaried || !sample.contains { isAt(namesake, $0) } }
        return Set(moved).count > 1 && (namesake == nil || constant != .none && moved.count * 2 > sample.count)
    }

    /// Whether most of the column's values have replaced those of the column that had the target's name.
    @_optimize(none)
    func displaces(_ owner: Int) -> Bool {
        let replaced = Move(id: owner, target: target, fill: fill, namesake: nil, sample: sample)
        let rows = sample.filter { !$0.isEdited && !before($0).isEquivalent(to: replaced.before($0)) }
        let moved = rows.filter { isAt(target, $0) && !isAt(namesake, $0) }
        return moved.count * 2 > rows.count && Set(moved.map(before)).count > 1
    }
}
