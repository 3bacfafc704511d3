package import MeshCore

/// A database whose ``Sidecar`` and ``Journal`` are missing, and which has noted changes that it may have sent already.
///
/// Only the transport knows which it has sent. Without that, they would be sent again under a new author ID.
package struct LostSidecar {
    package let group: String
    package let author: NodeID
    private let connection: Connection

    /// The token of a replaced sidecar, which no database has.
    static let token: Int64 = 0
    /// The milliseconds within which a batch follows its last note; an attachment sends at least once a second.
    private static let captureDelay: Int64 = 5_000

    /// Returns `nil` unless the database is in that state; it must not be opened as a ``SharedDatabase`` first.
    package init?(of path: String) throws(TablesError) {
        let connection = try Connection(path)
        var sidecar = Sidecar(database: connection.path)
        sidecar.reload()
        guard sidecar.content == nil, Sidecar.inode(of: connection.path + Journal.suffix) == 0,
            try connection.compilationError("SELECT time, value FROM mesh_notes, mesh_state") == nil,
            let group = try connection.setting("group").string
        else { return nil }
        (self.group, author, self.connection) = (group, NodeID(try connection.setting("author").unsigned), connection)
        // The notes from before a copy was made count once in any case.
        guard try hasNote(after: sidecar.inheritedUntil, until: 1 << 47) else { return nil }
    }

    /// Writes a sidecar with the last batch that the transport has, and the Unix time of that in milliseconds.
    package func replace(lastBatch stamp: HybridLogicalClock.Stamp, at time: Int64) throws(TablesError) {
        var sidecar = Sidecar(database: connection.path)
        // A restored backup lacks the notes of that batch, and must not override it.
        let isCopy: Bool = try hasNote(after: 0, until: sidecar.inheritedUntil)
        let hasNotesOfBatch: Bool = try hasNote(after: time - Self.captureDelay, until: time)
        let last: HybridLogicalClock.Stamp = hasNotesOfBatch && !isCopy ? stamp : .zero
        sidecar.save(Sidecar.Content(token: Self.token, inode: sidecar.inode, stamp: last, noteTime: time))
    }

    private func hasNote(after start: Int64, until end: Int64) throws(TablesError) -> Bool {
        let day: String = "julianday(? / 1000.0, 'unixepoch')"
        let query: String = "SELECT 1 FROM mesh_notes WHERE time > \(day) AND time <= \(day) LIMIT 1"
        return try connection.hasRows(query, [.integer(start), .integer(end)])
    }
}
