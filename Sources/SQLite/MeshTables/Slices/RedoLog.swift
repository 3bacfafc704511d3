import MeshCore

/// Changes any amount of bookkeeping atomically, in short transactions.
///
/// The writes are stored like the parts of a ``LongValue``, and one setting commits them. From then on no process uses
/// the bookkeeping before it has replayed the remaining parts. All that is in the file, so a backup is always whole.
final class RedoLog {
    /// The name of the parts that are committed.
    static let setting: String = "redo"

    private let file: DatabaseFile
    private let longValues: LongValueStore
    private let name: SQLValue
    /// The part that is being filled, and the number of its writes.
    private var part: (writer: WireWriter, count: Int) = (WireWriter(), 0)
    private var unstored: (parts: [Bytes], size: Int) = ([], 0)
    private var partCount: Int = 0
    private var longBatches: [LongValue] = []

    /// A slice replays several parts, so that it can adapt to a slow machine.
    private var writesPerPart: Int { max(1, file.pace.rowCount / 8) }

    init(in longValues: LongValueStore) throws(TablesError) {
        self.file = longValues.file
        self.longValues = longValues
        self.name = try longValues.newPartName()
    }

    func add(_ write: BookkeepingWrite) throws(TablesError) {
        var write = write
        if write.isLogEntry, let long = try longValues.storeParts(of: write.values[2].bytes) {
            longBatches.append(long)
            write.values[2] = long.name
        }
        write.encode(into: &part.writer)
        part.count += 1
        if part.count >= writesPerPart || part.writer.count >= file.pace.partSize / 8 { try endPart() }
    }

    /// Deletes notes in ascending order, because SQLite would reuse the numbers if the highest went first.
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
        if unstored.size + bytes.count > file.pace.partSize { try store() }
        unstored.parts.append(bytes)
        unstored.size += bytes.count
    }

    private func store() throws(TablesError) {
        guard !unstored.parts.isEmpty else { return }
        try longValues.write(parts: unstored.parts, as: name)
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
        let (connection, values) = (file.connection, longBatches + [LongValue(name: name, partCount: partCount)])
        func attempt() throws(TablesError) -> Bool {
            try file.begin("BEGIN IMMEDIATE", Transaction())
            defer { file.end() }
            guard try connection.hasAllBookkeeping, try !file.hasPartsToReplay else { return false }
            for value in values where try !longValues.isWhole(value) { return false }
            guard try prepare() else { return false }
            try connection.remove(Rehearsal.setting)
            try connection.set(Self.setting, to: name)
            try connection.raiseFormat(to: Bookkeeping.layoutFormat)
            try connection.run("COMMIT")
            try finish()
            return true
        }
        if try attempt() { return true }
        if try connection.hasAllBookkeeping { for value in values { try longValues.removeParts(of: value) } }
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
