import MeshCore

/// What a migration did to a table.
struct Migration {
    /// Whether it has at most added nullable columns, so that only the noted rows are compared instead of all.
    var isExtension: Bool = false
    /// Whether the table is shared for the first time.
    var isFirstShare: Bool = false
    /// Whether it is shared again, so that no remote change can have arrived between a copy and its use.
    var wasUnshared: Bool = false
    /// Whether it was rebuilt or unshared, so that rows may have changed without notes.
    var hasLostTriggers: Bool = false
    /// Whether SQLite chose its ids until this migration.
    var hadAutomaticIDs: Bool = false
    /// The new columns by ID, with their declared default and their most frequent value.
    var newColumns: [Int: (declared: SQLValue, frequent: SQLValue)] = [:]
    /// The IDs of the dropped columns, from which the new ones may have been computed.
    var droppedColumns: [Int] = []
    /// The IDs of the columns whose affinity changed.
    var convertedColumns: [Int] = []
    /// The record that the table had under another primary key.
    var former: Table?
    /// The version of the changes without a note, if the original of this file may have sent them too.
    var unnotedVersion: WriteVersion?
    /// The scan that has chosen the rows to compare, if the table is long.
    var scan: TableScan?

    var hasOtherColumns: Bool { !newColumns.isEmpty || !convertedColumns.isEmpty }
}
