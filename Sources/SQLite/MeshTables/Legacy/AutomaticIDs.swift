import MeshCore

/// Reading the rows of formats 2 and 3 whose ids SQLite chose; their tables pause, and are never written again.
///
/// Such a row has a random *origin* after its key, and may have a later id, which `mesh_numbers` lists by origin. A
/// reference to it holds the first id, and the origin as its tag.
enum AutomaticIDs {
    /// What is added to the ID of a column to store the origin of its reference in a conflict.
    static let originOffset: Int = 1 << 20

    static func newKey(in state: RowState) -> [SQLValue]? { state.winner(.number, Entry.wholeRow).map { [$0.value] } }

    /// Returns the later id of the row with an origin, if it has one.
    static func newID(ofOrigin origin: UInt64, in connection: Connection) throws(TablesError) -> SQLValue? {
        guard origin != 0 else { return .none }
        return try connection.value("SELECT number FROM mesh_numbers WHERE origin = ?", [SQLValue(unsigned: origin)])
    }

    /// Whether a table has stored such rows: a single integer is only encoded as a blob if an origin follows.
    static func exist(in table: Table, _ connection: Connection) throws(TablesError) -> Bool {
        let query: String = "SELECT 1 FROM mesh_rows WHERE t = ? AND k > x'01' AND k < x'02' LIMIT 1"
        return table.key.count == 1 ? try connection.hasRows(query, [table.sqlID]) : false
    }
}
