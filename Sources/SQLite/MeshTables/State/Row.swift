import MeshCore

/// A shared row as `mesh_rows` stores it: its replicated state, and what the local table last held.
///
/// A local change is a difference between the table and `shown`. A remote change is a difference between `state` and
/// `shown`.
final class Row {
    /// Identifies a row within a database.
    struct Reference: Hashable {
        let table: Int64
        let id: EncodedKey
    }

    /// The row whose key an update changed, and whether no other write to either row was concurrent with that.
    typealias Predecessor = (id: EncodedKey, isExclusive: Bool)

    let table: Table
    /// The identity of the row on all replicas.
    let id: EncodedKey
    var state: RowState = RowState()
    /// The key under which the row is in the local table; `nil` if it is not there.
    var shownKey: [SQLValue]?
    /// The values that the local table last held, by column ID; a deleted row keeps them for its conflicts.
    var shown: [SQLValue?] = []
    /// The insertions and counters that a deleted row had, to which its conflicts add the increments that arrive later.
    var deletedCounters: RowState?

    /// The row that this one continues, because a remote update changed its key.
    var predecessor: Predecessor?
    /// What the author of the latest remote change had seen.
    var remoteContext: SyncProgress?
    /// Whether a deletion has just arrived, and the row had none before or was alive.
    var isNewlyDeleted: Bool = false

    init(_ table: Table, _ id: EncodedKey) {
        self.table = table
        self.id = id
    }

    /// Decodes the columns `k`, `alias` and `state` of `mesh_rows`.
    convenience init(_ table: Table, stored: Statement) throws(TablesError) {
        self.init(table, EncodedKey(stored[0]))
        var wasShown: Bool = false
        try stored[2].bytes.decoding { reader throws(WireError) in
            state = RowState(stored: try [Entry](entriesFrom: &reader, columnCount: table.columns.count))
            wasShown = try reader.flag()
            shown = writtenValues(count: try reader.count(each: 1, limit: table.columns.count))
            for column in shown.indices {
                switch try reader.byte() {
                case 0: shown[column] = .none
                case 1: break
                case _: shown[column] = .some(try SQLValue(from: &reader))
                }
            }
            guard reader.remaining > 0 else { return }
            deletedCounters = RowState(stored: try [Entry](entriesFrom: &reader, columnCount: table.columns.count))
        }
        let alias = stored[1]
        if wasShown { shownKey = try (alias == .null ? id : EncodedKey(alias)).parts(count: table.key.count) }
    }

    var reference: Reference { Reference(table: table.id, id: id) }

    /// The primary key, before any conversion by the types of the local table.
    var key: [SQLValue] {
        get throws(TablesError) {
            if let key = AutomaticIDs.newKey(in: state) { return key }
            return try id.parts(count: table.key.count)
        }
    }

    subscript(shown column: Int) -> SQLValue? {
        get { column < shown.count ? shown[column] : .none }
        set {
            while shown.count <= column { shown.append(.none) }
            shown[column] = newValue
        }
    }

    /// Returns the values that the table last held, which are all NULL unless the row is in it.
    func shownValues(_ layout: TableLayout) -> [SQLValue] {
        var values = layout.row(with: shownKey ?? [], at: layout.key)
        for index in layout.cells where shownKey != nil {
            values[index] = self[shown: layout.fields[index].id] ?? .null
        }
        return values
    }

    /// Returns the entries that have given some columns their values, which for the key are the insertions.
    func writes(of columns: [Int]) -> [Entry] {
        let insertions = state.liveInsertions
        return columns.flatMap { column -> [Entry] in
            if table.key.contains(column) { return insertions }
            guard let winner = state.winner(.value, column) else { return [] }
            // A row that continues another under a new identity has older values than its insertion.
            return [winner] + insertions.filter { $0.rank == .write && $0.version > winner.version }
        }
    }

    /// Returns those of some writes that are news to a database; one from before the sharing is not if it has a copy.
    func writes(among writes: [Entry], unseenBy progress: SyncProgress) -> [Entry] {
        let hasSeenCopy: Bool = state.entries.contains { entry in
            entry.rank < .write && progress.includes(entry.version)
                && writes.contains { $0.column == entry.column && $0.value == entry.value }
        }
        return writes.filter { !progress.includes($0.version) && !(hasSeenCopy && $0.rank < .write) }
    }

    /// The key in the local table, if it differs from the identity.
    var alias: SQLValue {
        guard let shownKey else { return .null }
        let local = EncodedKey(shownKey)
        return local == id ? .null : local.value
    }

    /// The stored form, which does not repeat shown values that an entry has.
    var encoded: SQLValue {
        var writer = WireWriter(appendingTo: Array(reserving: 256))
        state.entries.encodeEntries(into: &writer)
        writer.flag(shownKey != nil)
        writer.number(shown.count)
        for (value, written) in zip(shown, writtenValues(count: shown.count)) {
            guard let value else {
                writer.byte(0)
                continue
            }
            writer.byte(written == .some(value) ? 1 : 2)
            if written != .some(value) { value.encode(into: &writer) }
        }
        if let deletedCounters, !state.isAlive { deletedCounters.entries.encodeEntries(into: &writer) }
        return .blob(Bytes(writer.take()))
    }

    private func writtenValues(count: Int) -> [SQLValue?] {
        var values = [SQLValue?](repeating: .none, count: count)
        for entry in state.entries where entry.kind == .value && entry.isLive && entry.column < count {
            values[entry.column] = .some(entry.value)
        }
        return values
    }
}

extension Array {
    init(reserving capacity: Int) {
        self.init()
        reserveCapacity(capacity)
    }
}
