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
        try rows("SELECT batch FROM mesh_log WHERE author = ? ORDER BY n", [value]) { bytes += $0.bytes(0).slice }
        return Bytes(bytes)
    }

    func loggedBatch(at number: Int64) throws(TablesError) -> Batch {
        try Batch(stored: try loggedBytes(try value("SELECT batch FROM mesh_log WHERE n = ?", [.integer(number)])))
    }
}

extension SharedDatabase {
    /// Whether an entry of the log has its bytes in parts; an index answers that unless there are any.
    var hasLongValues: Bool {
        get throws(TablesError) {
            guard try connection.hasRows("SELECT 1 FROM mesh_log WHERE author >= '' LIMIT 1") else { return false }
            return try connection.hasRows("SELECT 1 FROM mesh_log WHERE typeof(batch) = 'text' LIMIT 1")
        }
    }

    /// Writes each part of a value in a transaction of its own; `nil` if the value is short.
    func storeParts(of bytes: Bytes) throws(TablesError) -> LongValue? {
        guard bytes.count > pace.partSize else { return nil }
        let name = SQLValue("part \(try connection.integer("SELECT random()"))")
        let starts = Array(stride(from: 0, to: bytes.count, by: pace.partSize))
        for start in starts {
            let part = bytes.part(start..<min(start + pace.partSize, bytes.count))
            try runSlice("INSERT INTO mesh_log (author, batch) VALUES (?, ?)", [name, .blob(part)])
        }
        return LongValue(name: name, partCount: starts.count)
    }

    /// Returns the name of a value, unless another process or a restore has since removed any of its parts.
    func name(ifWhole value: LongValue?) throws(TablesError) -> SQLValue? {
        guard let value else { return .none }
        let count = try connection.integer("SELECT count(*) FROM mesh_log WHERE author = ?", [value.name])
        return count == value.partCount ? .some(value.name) : .none
    }

    /// Deletes the parts of the values that have left the log, or that a crash has kept from entering it.
    func removeUnusedParts() throws(TablesError) {
        // All texts sort after all numbers.
        let isUnused = "author >= '' AND author NOT IN (SELECT batch FROM mesh_log WHERE typeof(batch) = 'text')"
        for found in try connection.all("SELECT n FROM mesh_log WHERE \(isUnused)") {
            try runSlice("DELETE FROM mesh_log WHERE n = ? AND \(isUnused)", found)
        }
    }

    private func runSlice(_ statement: String, _ values: [SQLValue]) throws(TablesError) {
        try sidecar.checkDatabase()
        try connection.run(statement, values)
        _ = try pace.pause(0, .zero)
    }
}
