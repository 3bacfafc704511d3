/// What a migration did to a table.
struct Migration {
    /// Whether it has at most added columns, so that only the noted rows are compared instead of all.
    var isExtension: Bool = false
    /// Whether the table is shared for the first time.
    var isFirstShare: Bool = false
    /// Whether it was rebuilt or unshared, so that rows may have changed without notes.
    var hasLostTriggers: Bool = false
    /// Whether the ``ApplicationVersion`` has changed, so that updates may be conversions which every machine makes.
    var converts: Bool = false
    /// Whether the operator has chosen to undo the updates and deletions that were not sent.
    var keepsSharedRows: Bool = false
    /// The new columns by ID, with their declared default and their most frequent value.
    var newColumns: [Int: (declared: SQLValue, frequent: SQLValue)] = [:]
    /// The IDs of the dropped columns, from which the new ones may have been computed.
    var droppedColumns: [Int] = []
    /// The version of the changes without a note, if the original of this file may have sent them too.
    var unnotedVersion: WriteVersion?
}
