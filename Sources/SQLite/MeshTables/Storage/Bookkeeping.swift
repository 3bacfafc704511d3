import MeshCore

/// The tables that this module keeps in the application's file.
enum Bookkeeping {
    /// The value of `format` in `mesh_state`; format 1 has none.
    static let format: Int64 = 5
    /// The first format with these tables, which a file keeps if it pauses before it was ever followed.
    static let layoutFormat: Int64 = 4
    /// The table in which applications read the conflicts; it is derived from the others, and missing before format 4.
    static let lostValues: String = "mesh_lost_values"

    /// The tables that a ``Journal`` also has.
    static let overlaidTables: String = """
        CREATE TABLE IF NOT EXISTS mesh_state (name TEXT PRIMARY KEY, value) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS mesh_log (n INTEGER PRIMARY KEY, author, stamp, batch BLOB);
        CREATE UNIQUE INDEX IF NOT EXISTS mesh_log_stamps ON mesh_log (author, stamp);
        CREATE TABLE IF NOT EXISTS mesh_rows (t, k, alias, deleted, state BLOB);
        CREATE UNIQUE INDEX IF NOT EXISTS mesh_rows_keys ON mesh_rows (t, k);
        CREATE INDEX IF NOT EXISTS mesh_rows_deleted ON mesh_rows (deleted) WHERE deleted IS NOT NULL;
        CREATE INDEX IF NOT EXISTS mesh_rows_aliases ON mesh_rows (t, alias) WHERE alias IS NOT NULL;
        """

    static let allTables: String = """
        \(overlaidTables)
        CREATE TABLE IF NOT EXISTS mesh_tables (t INTEGER PRIMARY KEY, name TEXT, definition BLOB);
        CREATE TABLE IF NOT EXISTS mesh_authors (author INTEGER PRIMARY KEY, stamp, forgotten DEFAULT 0);
        CREATE TABLE IF NOT EXISTS mesh_waiting (
            author, stamp, previous, reason TEXT, batch BLOB, PRIMARY KEY (author, stamp)) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS mesh_notes (n INTEGER PRIMARY KEY, t, event, time, k0);
        CREATE TABLE IF NOT EXISTS mesh_parked (t, k, reason TEXT, PRIMARY KEY (t, k)) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS mesh_numbers (origin INTEGER PRIMARY KEY, number);
        CREATE TABLE IF NOT EXISTS mesh_deleted (hash INTEGER PRIMARY KEY, day);
        CREATE TABLE IF NOT EXISTS mesh_conflicts (n INTEGER PRIMARY KEY, t, k, c, lost BLOB, stamp, author);
        CREATE INDEX IF NOT EXISTS mesh_conflicts_rows ON mesh_conflicts (t, k);
        CREATE TABLE IF NOT EXISTS mesh_lost_values (
            conflict INTEGER, table_name TEXT, row_key, column_name TEXT, lost_value, reason TEXT);
        CREATE INDEX IF NOT EXISTS mesh_lost_values_conflicts ON mesh_lost_values (conflict);
        """

    /// Each table with the columns that it has in every format.
    static let columns: [(table: String, columns: String)] = [
        ("mesh_state", "name, value"), ("mesh_log", "author, stamp, batch"), ("mesh_rows", "t, k"),
        ("mesh_tables", "t, name"), ("mesh_authors", "author, stamp, forgotten"), ("mesh_waiting", "previous, batch"),
        ("mesh_notes", "t, event, k0"), ("mesh_parked", "t, k, reason"), ("mesh_numbers", "origin, number"),
        ("mesh_deleted", "hash, day"), ("mesh_conflicts", "t, k, c, lost"),
    ]

    static func hasTable(_ name: String) -> Bool { name == lostValues || columns.contains { $0.table == name } }

    static let saveRow: String = """
        INSERT INTO mesh_rows (t, k, alias, deleted, state) VALUES (?1, ?2, ?3, ?4, ?5)
        ON CONFLICT DO UPDATE SET alias = ?3, deleted = ?4, state = ?5
        """
    static let logBatch: String = "INSERT INTO mesh_log (stamp, author, batch) VALUES (?, ?, ?)"
    static let advanceAuthor: String =
        "INSERT INTO mesh_authors (stamp, author) VALUES (?1, ?2) ON CONFLICT DO UPDATE SET stamp = max(stamp, ?1)"
}

extension Connection {
    /// Returns a *setting*: a named value in `mesh_state`, or NULL if there is none.
    func setting(_ name: String) throws(TablesError) -> SQLValue {
        try value("SELECT value FROM mesh_state WHERE name = ?", [SQLValue(name)]) ?? .null
    }

    func set(_ name: String, to value: SQLValue) throws(TablesError) {
        try run("INSERT OR REPLACE INTO mesh_state (name, value) VALUES (?, ?)", [SQLValue(name), value])
    }

    func raiseFormat(to format: Int64) throws(TablesError) {
        if try setting("format").integer ?? 0 < format { try set("format", to: .integer(format)) }
    }

    /// Returns the list of names that a setting holds, which is empty if there is none.
    func names(inSetting name: String) throws(TablesError) -> [String] {
        try setting(name).decoding { reader throws(WireError) in try reader.strings() } ?? []
    }

    func set(_ name: String, toNames names: [String]) throws(TablesError) {
        try set(name, to: .encoding { $0.strings(names) })
    }

    /// Returns whether the setting existed.
    @discardableResult
    func remove(_ name: String) throws(TablesError) -> Bool {
        try run("DELETE FROM mesh_state WHERE name = ?", [SQLValue(name)])
        return changeCount > 0
    }

    /// Returns names and values.
    func settings(startingWith prefix: String) throws(TablesError) -> [[SQLValue]] {
        try all("SELECT name, value FROM mesh_state WHERE name > ?1 AND name < ?1 || '~'", [SQLValue(prefix)])
    }

    func hasSettings(startingWith prefix: String) throws(TablesError) -> Bool {
        try hasRows("SELECT 1 FROM mesh_state WHERE name > ?1 AND name < ?1 || '~' LIMIT 1", [SQLValue(prefix)])
    }

    func removeSettings(startingWith prefix: String) throws(TablesError) {
        try run("DELETE FROM mesh_state WHERE name > ?1 AND name < ?1 || '~'", [SQLValue(prefix)])
    }

    /// The number and time of the last note, which a restore would remove.
    var lastNote: [SQLValue]? {
        get throws(TablesError) { try all("SELECT n, time FROM mesh_notes ORDER BY n DESC LIMIT 1").first }
    }

    /// Whether the file still has a former ``lastNote``, if there was one.
    func has(note: [SQLValue]?) throws(TablesError) -> Bool {
        guard let note else { return true }
        return try hasRows("SELECT 1 FROM mesh_notes WHERE n = ? AND time = ?", note)
    }

    var hasAllBookkeeping: Bool {
        get throws(TablesError) { try bookkeepingTables().count == Bookkeeping.columns.count }
    }

    /// Returns the bookkeeping tables that exist, and throws if this version cannot use them.
    func bookkeepingTables() throws(TablesError) -> Set<String> {
        let names = Set(try strings("SELECT lower(name) FROM sqlite_schema WHERE type IN ('table', 'view')"))
        var found: Set<String> = []
        for (table, columns) in Bookkeeping.columns where names.contains(table) {
            guard try compilationError("SELECT \(columns) FROM \(table)") == nil else { throw .nameClash(table) }
            if table == "mesh_state", let format = try setting("format").integer, format > Bookkeeping.format {
                throw .newerFormat(Int(format))
            }
            found.insert(table)
        }
        if names.contains(Bookkeeping.lostValues),
            try compilationError("SELECT lost_value FROM mesh_lost_values") != nil
        {
            throw .nameClash(Bookkeeping.lostValues)
        }
        return found
    }
}

extension SyncProgress {
    /// Creates a vector from rows of an author and a timestamp.
    init(_ rows: [[SQLValue]]) {
        self.init()
        for row in rows { self[NodeID(row[0].unsigned)] = HybridLogicalClock.Stamp(row[1].unsigned) }
    }
}
