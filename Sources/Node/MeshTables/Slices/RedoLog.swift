import MeshCore

/// Changes any amount of bookkeeping atomically, in short transactions.
///
/// The writes are stored like the parts of a ``LongValue``, and one setting commits them. From then on no process uses
/// the bookkeeping before it has replayed the remaining parts. All that is in the file, so a backup is always whole.
final class RedoLog {
    /// The name of the parts that are committed.
    static let setting: String = "redo"

    private let database: SharedDatabase
    private let name: SQLValue
    /// The part that is being filled, and the number of its writes.
    private var part: (writer: WireWriter, count: Int) = (WireWriter(), 0)
    private var unstored: (parts: [Bytes], size: Int) = ([], 0)
    private var partCount: Int = 0
    private var longBatches: [LongValue] = []

    /// A slice replays several parts, so that it can adapt to a slow machine.
    private var writesPerPart: Int { max(1, database.pace.rowCount / 8) }

    init(in database: SharedDatabase) throws(TablesError) {
        self.database = database
        self.name = try database.newPartName()
    }

    func add(_ write: BookkeepingWrite) throws(TablesError) {
        var write = write
        if write.isLogEntry, let long = try database.storeParts(of: write.values[2].bytes) {
            longBatches.append(long)
            write.values[2] = long.name
        }
        write.encode(into: &part.writer)
        part.count += 1
        if part.count >= writesPerPart || part.writer.count >= database.pace.partSize / 8 { try endPart() }
    }

    /// The last note goes last, because SQLite would give its number to a new one.
    func deleteNotes(upTo last: Int64) throws(TablesError) {
        for number in stride(from: last, to: 0, by: -writesPerPart * BookkeepingWrite.notesPerRow).reversed() {
            try add(.deletingNotes(upTo: number))
            try endPart()
        }
    }

    private func endPart() throws(TablesError) {
        guard part.count > 0 else { return }
        let bytes = Bytes(part.writer.take())
        part = (WireWriter(), 0)
        if unstored.size + bytes.count > database.pace.partSize { try store() }
        unstored.parts.append(bytes)
        unstored.size += bytes.count
    }

    private func store() throws(TablesError) {
        guard !unstored.parts.isEmpty else { return }
        try database.store(unstored.parts, as: name)
        (partCount, unstored) = (partCount + unstored.parts.count, ([], 0))
    }

    /// Commits the writes, or discards them and returns false.
    ///
    /// - Parameters:
    ///   - prepare: Runs in the committing transaction, and returns whether the writes still fit the file.
    ///   - finish: Runs after the commit, while other processes still wait for the journal.
    @discardableResult
    func commit(if prepare: () throws(TablesError) -> Bool, then finish: () throws(TablesError) -> Void)
        throws(TablesError) -> Bool
    {
        try endPart()
        try store()
        let (connection, values) = (database.connection, longBatches + [LongValue(name: name, partCount: partCount)])
        func attempt() throws(TablesError) -> Bool {
            try database.begin("BEGIN IMMEDIATE", Transaction())
            defer { database.end() }
            guard try connection.hasAllBookkeeping, try !database.hasPartsToReplay else { return false }
            for value in values where try database.name(ifWhole: value) == nil { return false }
            guard try prepare() else { return false }
            try connection.remove(Rehearsal.setting)
            try connection.set(Self.setting, to: name)
            try connection.set("format", to: .integer(Bookkeeping.slicedFormat))
            try connection.run("COMMIT")
            try finish()
            return true
        }
        if try attempt() { return true }
        if try connection.hasAllBookkeeping { for value in values { try database.removeParts(of: value) } }
        return false
    }
}

extension Connection {
    /// The name of the ``RedoLog`` that has to be replayed before the bookkeeping is read, or NULL.
    var committedRedoLog: SQLValue {
        get throws(TablesError) {
            do throws(TablesError) {
                return try setting(RedoLog.setting)
            } catch {
                // The file has no bookkeeping yet.
                guard error.rejection != nil else { throw error }
                return .null
            }
        }
    }
}

extension SharedDatabase {
    var hasPartsToReplay: Bool {
        get throws(TablesError) {
            guard try connection.hasAllBookkeeping else { return false }
            return try connection.hasRows(
                "SELECT 1 FROM mesh_log WHERE author = ? LIMIT 1", [connection.committedRedoLog])
        }
    }

    /// Replays the committed ``RedoLog`` in slices; the next ordinary transaction removes its setting.
    func replayRedoLog() throws(TablesError) {
        var pace = pace
        while case let rowCount = pace.rowCount,
            try pace.run({ () throws(TablesError) in try replaySlice(rowCount: rowCount) })
        {}
    }

    private func replaySlice(rowCount: Int) throws(TablesError) -> Bool {
        try begin("BEGIN IMMEDIATE", Transaction())
        defer { end() }
        guard try connection.hasAllBookkeeping else { return false }
        // Parts have no timestamp, and the index has them in this order.
        let query = "SELECT n, batch FROM mesh_log WHERE author = ? ORDER BY stamp, n LIMIT 1"
        let name = try connection.committedRedoLog
        var (weight, size) = (0, 0)
        while weight < rowCount, let part = try connection.all(query, [name]).first,
            size == 0 || size + part[1].bytes.count <= pace.partSize
        {
            try connection.run("DELETE FROM mesh_log WHERE n = ?", [part[0]])
            var reader = WireReader(part[1].bytes)
            size += reader.remaining
            while reader.remaining > 0 {
                weight += try decoded { () throws(WireError) in try BookkeepingWrite(from: &reader) }.run(
                    on: connection)
            }
        }
        guard size > 0 else { return false }
        try connection.set("format", to: .integer(Bookkeeping.slicedFormat))
        try connection.run("COMMIT")
        longestSlice = max(longestSlice, weight)
        return true
    }
}
