import MeshCore

/// Recognizing the columns that a rebuild has renamed although a name suggests otherwise.
///
/// Another column may have taken the former name, or may have had the new one. Matching by name would turn the values
/// of one column into writes to the other.
extension SharedDatabase {
    /// Corrects the IDs that were matched by name.
    @_optimize(none)
    func followMovedValues(in table: Table, _ definition: TableDefinition, _ ids: inout [Int?], _ sample: [SampledRow])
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
                    // Without a namesake, it is an ordinary rename.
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
            let (name, new) = (table.columns[move.id].names.current, definition.columns[move.target].name)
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

/// The supposition that a rebuild has put a column at an index of the new table.
private struct Move {
    typealias SampledRow = SharedDatabase.SampledRow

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
