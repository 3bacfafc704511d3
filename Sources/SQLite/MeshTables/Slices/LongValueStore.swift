import MeshCore

/// A long batch or snapshot that `mesh_log` holds in parts, so that no single transaction writes or deletes all of it.
///
/// A part is a row without a timestamp, whose author is the name of its value. The parts count for nothing until an
/// entry of the log has that name in place of its bytes.
struct LongValue {
    let name: SQLValue
    let partCount: Int
}

extension Connection {
    /// Returns the bytes of an entry of `mesh_log`, given its column `batch`.
    func loggedBytes(_ value: SQLValue?) throws(TablesError) -> Bytes {
        guard let value, case .text = value else { return value?.bytes ?? Bytes() }
        var bytes: [UInt8] = []
        try rows("SELECT batch FROM mesh_log WHERE author = ? ORDER BY n", [value]) { bytes += $0[0].bytes.slice }
        return Bytes(bytes)
    }

    func loggedBatch(at number: Int64) throws(TablesError) -> Batch {
        try Batch(stored: try loggedBytes(try value("SELECT batch FROM mesh_log WHERE n = ?", [.integer(number)])))
    }
}

/// Writes long values and redo logs to `mesh_log` in parts, each in a short transaction of its own.
///
/// The caller must have no transaction open. A crash leaves at most unused parts, which ``removeUnusedParts()`` frees.
final class LongValueStore: DatabasePart {

    /// Writes each part of a value in a transaction of its own; `nil` if the value is short.
    func storeParts(of bytes: Bytes) throws(TablesError) -> LongValue? {
        guard bytes.count > file.pace.partSize else { return nil }
        let name = try newPartName()
        let starts = Array(stride(from: 0, to: bytes.count, by: file.pace.partSize))
        for start in starts {
            try write(parts: [bytes.part(start..<min(start + file.pace.partSize, bytes.count))], as: name)
        }
        return LongValue(name: name, partCount: starts.count)
    }

    func newPartName() throws(TablesError) -> SQLValue { SQLValue("part \(try connection.integer("SELECT random()"))") }

    func write(parts: [Bytes], as name: SQLValue) throws(TablesError) {
        try runSlice("INSERT INTO mesh_log (author, batch) VALUES (?, ?)", with: parts.map { [name, .blob($0)] })
    }

    /// Whether no other process or restore has removed any of the parts of a value.
    func isWhole(_ value: LongValue) throws(TablesError) -> Bool {
        try connection.integer("SELECT count(*) FROM mesh_log WHERE author = ?", [value.name]) == value.partCount
    }

    /// Deletes the parts of the values that have left the log, or that a crash has kept from entering it.
    func removeUnusedParts() throws(TablesError) {
        // `author >= ''` selects the parts: their author is a text, and SQLite sorts texts after numbers.
        try removeParts(
            where: """
                author >= '' AND author NOT IN (SELECT batch FROM mesh_log WHERE typeof(batch) = 'text')
                AND NOT EXISTS (SELECT 1 FROM mesh_state WHERE name = '\(RedoLog.setting)')
                """)
    }

    func removeParts(of value: LongValue) throws(TablesError) { try removeParts(where: "author = ?", [value.name]) }

    private func removeParts(where condition: String, _ values: [SQLValue] = []) throws(TablesError) {
        var parts = try connection.all("SELECT n, length(batch) FROM mesh_log WHERE \(condition)", values)
        while !parts.isEmpty {
            var (slice, size): ([[SQLValue]], Int64) = ([], 0)
            while let length = parts.last.map({ $0[1].integer ?? 0 }),
                slice.isEmpty || size + length <= file.pace.partSize
            {
                slice.append([parts.removeLast()[0]] + values)
                size += length
            }
            try runSlice("DELETE FROM mesh_log WHERE n = ? AND \(condition)", with: slice)
        }
    }

    /// Runs a statement for each list of values, in one transaction.
    private func runSlice(_ statement: String, with lists: [[SQLValue]]) throws(TablesError) {
        try file.sidecar.checkDatabase()
        try connection.run("BEGIN IMMEDIATE")
        defer { connection.rollBack() }
        for values in lists { try connection.run(statement, values) }
        try connection.run("COMMIT")
        _ = try file.pace.pause(0, .zero)
    }

    /// Replays the committed ``RedoLog`` in slices; the next ordinary transaction removes its setting.
    func replayRedoLog() throws(TablesError) { try file.pace.repeating(replaySlice) }

    private func replaySlice(rowCount: Int) throws(TablesError) -> Bool {
        try file.begin("BEGIN IMMEDIATE", Transaction())
        defer { file.end() }
        guard try connection.hasAllBookkeeping else { return false }
        // Parts have no timestamp, and the index has them in this order.
        let query = "SELECT n, batch FROM mesh_log WHERE author = ? ORDER BY stamp, n LIMIT 1"
        let name = try connection.committedRedoLog
        var (weight, size) = (0, 0)
        while weight < rowCount, let part = try connection.all(query, [name]).first,
            size == 0 || size + part[1].bytes.count <= file.pace.partSize
        {
            try connection.run("DELETE FROM mesh_log WHERE n = ?", [part[0]])
            size += part[1].bytes.count
            for write in try part[1].bytes.decodingAll(BookkeepingWrite.self) {
                weight += try write.run(on: connection)
            }
        }
        guard size > 0 else { return false }
        try connection.run("COMMIT")
        file.pace.longestSlice = max(file.pace.longestSlice, weight)
        return true
    }

    /// Like ``DatabaseFile/takeJournal(hasLostNotes:)``, by a ``RedoLog``, unless another process is faster.
    func moveJournalInSlices() throws(TablesError) {
        func markOfJournal() throws(TablesError) -> UInt64? {
            try file.begin("BEGIN", Transaction())
            defer { file.end() }
            guard let journal = file.journal, !journal.isEmpty, try !file.hasPartsToReplay else { return nil }
            if try journal.matches(connection) { return try journal.mark }
            journal.clear()
            try journal.commit()
            return nil
        }
        guard let mark = try markOfJournal(), let moved = file.journal else { return }
        let log = try RedoLog(in: self)
        try moved.forEachWrite(log.add)
        try log.deleteNotes(upTo: moved.lastNote)
        try log.commit { () throws(TablesError) in
            try file.journal?.mark == mark ? moved.matches(connection) : false
        } then: { () throws(TablesError) in
            file.journal?.clear()
            try file.journal?.commit()
        }
        try replayRedoLog()
    }
}
