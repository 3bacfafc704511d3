import CSQLite
public import MeshCore

/// An error in sharing a database or applying a batch.
public enum TablesError: Error, Equatable, Sendable {
    /// A SQLite error, with its extended result code.
    case sqlite(code: Int32, String, statement: String)
    case noTable(String)
    /// The table has no primary key, so replicas cannot identify its rows.
    case noKey(table: String)
    /// The table uses a feature that cannot be replicated.
    case unsupported(table: String, String)
    case noColumn(table: String, column: String)
    /// The table is already shared with different rules.
    case otherRules(table: String)
    /// A column's merge expression is invalid, or depends on more than its two arguments.
    case noMerge(table: String, column: String, String)
    /// A row of an append-only table was updated or deleted.
    case appendOnly(table: String)
    /// The columns of a table have changed since a conflict was read.
    case schemaAndRows(table: String)
    /// A statement ended the transaction that ``SharedDatabase/write(_:)`` started, or started one outside it.
    case ownTransaction
    /// The bytes are not a valid batch or snapshot.
    case malformed(WireError)
    /// A conflict cannot be restored yet, or a snapshot merged; the text says what it waits for.
    case heldBack(String)
    /// This database has compacted batches that the other one lacks; use a snapshot or a copy of the file.
    case forgotten
    /// The file was moved, deleted or replaced while it was open; open it again.
    case replaced
    /// The file's bookkeeping has this format, which only a newer version can read.
    case newerFormat(Int)
    /// The application has a table with a name that the bookkeeping needs.
    case nameClash(String)
    /// The file cannot be upgraded while an older `mesh attach` is running for it.
    case attachedByOlderVersion
    /// A conflict cannot be restored, because its row is parked or deleted.
    case noRow(table: String, key: [SQLValue])

    /// The tables cannot be merged safely; the text has the reasons, and the SQL that removes them.
    case refused(String)
    /// Syncing is paused; see ``SharedDatabase/pauseReason``.
    case paused(String)

    /// Creates an error from a connection's last error message.
    init(_ code: Int32, _ database: OpaquePointer?, _ statement: String) {
        var text = unsafe sqlite3_errmsg(database).map { unsafe String(cString: $0) } ?? "out of memory"
        if text.hasPrefix("malformed database schema") {
            let version = unsafe String(cString: sqlite3_libversion())
            text += " (Mesh uses SQLite version \(version); the schema may need a newer one)"
        }
        self = .sqlite(code: code, text, statement: statement)
    }

    /// SQLite's message if it refused a row because of its values, and `nil` for any other error.
    var rejection: String? {
        guard case .sqlite(let code, let text, _) = self else { return nil }
        // A function in a constraint, index or generated column reports a bad argument as a generic error.
        return [SQLITE_CONSTRAINT, SQLITE_MISMATCH, SQLITE_TOOBIG, SQLITE_ERROR].contains(code & 0xff) ? text : nil
    }
}

extension TablesError: CustomStringConvertible {
    public var description: String {
        switch self {
        // Whichever statement is first meets this error.
        case .sqlite(SQLITE_NOTADB, let text, _): text
        case .sqlite(_, let text, let statement): "\(text), in: \(statement)"
        case .noTable(let name): "there is no table \(name)"
        case .noKey(let table):
            "the table \(table) has no primary key; give it one, or use one writer, which needs no --tables"
        case .refused(let text): text
        case .paused(let reason): "syncing is paused: \(reason)"
        case .unsupported(let table, let what): "the table \(table) has \(what), which cannot be shared"
        case .noColumn(let table, let column): "the table \(table) has no column \(column)"
        case .otherRules(let table):
            "the table \(table) is already shared with different rules; repeat those, or stop sharing it to change them"
        case .noMerge(let table, let column, let reason): "values of \(table).\(column) cannot be merged: \(reason)"
        case .appendOnly(let table): "rows of \(table) can only be added"
        case .schemaAndRows(let table):
            "the columns of \(table) have changed; list the conflicts again"
        case .ownTransaction: "write(_:) begins and ends transactions; do not use BEGIN or COMMIT"
        case .malformed(let reason): "the batch cannot be read: \(reason)"
        case .heldBack(let what): "waits for \(what)"
        case .forgotten: "the other database lacks batches that were compacted here; start from a copy of this file"
        case .noRow(let table, let key): "the row \(key.listed) of \(table) is parked or deleted"
        case .attachedByOlderVersion: "an older \"mesh attach\" is running for this file; stop it first"
        case .replaced: "the file was moved, deleted or replaced while it was open"
        case .newerFormat(let format): "the file was written by a newer mesh, in format \(format)"
        case .nameClash(let name): "the table \(name) has a name that Mesh needs for its bookkeeping; rename it"
        }
    }
}
