import MeshCore
import MeshTables

/// The responder's side of one session of a ``Comparison``.
final class ComparisonResponder {
    /// The seconds to wait for batches that the initiator has applied and this database has not.
    private static let catchUpTimeout: Double = 5

    let session: UInt64
    private(set) var activeTime: Double = Clocks.now
    /// Whether the initiator's digests match all shared tables of this database; `nil` until it has sent them all.
    private(set) var isEqual: Bool?
    private var hasMismatch: Bool = false
    private(set) var comparedTables: Set<String> = []
    private var digests: LocalContents.Digests?
    private var rows: RowSketch?

    init(session: UInt64) { self.session = session }

    /// Returns the reply to a request, or `nil` if it has to wait.
    func reply(to request: ComparisonMessage.Body, _ database: SharedDatabase, _ contents: LocalContents) throws
        -> ComparisonMessage.Body?
    {
        switch request {
        case .compare(let progress, let theirs, let isPeriodic, let isLast):
            if digests == nil {
                let own = try database.progress
                guard own.covers(progress) else {
                    return Clocks.now - activeTime < Self.catchUpTimeout ? nil : .unavailable
                }
                if !isPeriodic { contents.invalidate(isUnexplained: false) }
                digests = try contents.digests(database, isPeriodic: isPeriodic)
            }
            guard let digests else { return .unavailable }
            guard digests.progress == progress else { return .ahead(digests.progress) }
            var mine: [TableDigest] = []
            for name in theirs.map({ $0.table }) {
                guard let own = digests.tables.first(where: { $0.table.folded == name.folded }) else { continue }
                comparedTables.insert(own.table)
                // The reply uses the initiator's spelling of the name.
                mine.append(TableDigest(table: name, columns: own.columns, rowCount: own.rowCount, hash: own.hash))
            }
            hasMismatch = hasMismatch || mine != theirs
            let isComplete = try comparedTables.count == digests.tables.count && database.unreadableTables.isEmpty
            isEqual = isLast ? !hasMismatch && isComplete && !comparedTables.isEmpty : nil
            return .digests(mine)
        case .encode(let table, let first, let count):
            guard try shares(table, database), first == 0 || rows?.table == table else {
                return .unavailable
            }
            if first == 0 { rows = try RowSketch(of: table, in: database, salt: session) }
            rows?.extend(to: first + count)
            activeTime = Clocks.now
            return rows.map { .symbols(Array($0.sketch.symbols[first..<(first + count)])) }
        case .resend(let table, let hashes):
            guard try shares(table, database) else { return .unavailable }
            var resent = TableRepair.Resent()
            try resent.resend(hashes, of: table, in: database)
            activeTime = Clocks.now
            return .resent(count: resent.count, keys: resent.keys)
        case .digests, .unavailable, .ahead, .symbols, .resent: return .unavailable
        }
    }

    private func shares(_ table: String, _ database: SharedDatabase) throws -> Bool {
        try database.sharedTables.contains { $0.folded == table.folded }
    }
}
