package import MeshCore

/// A database whose ``Sidecar`` and ``Journal`` are missing, and which has noted increments that it may have sent already.
///
/// Only the transport knows which it has sent. Without that, they would be sent again under a new author ID.
package struct LostSidecar {
    package let group: String
    package let author: NodeID
    private let database: String

    /// Returns `nil` unless the database is in that state; it must not be opened as a ``SharedDatabase`` first.
    package init?(of path: String) throws(TablesError) {
        let connection = try Connection(path)
        var sidecar = Sidecar(database: connection.path)
        sidecar.reload()
        let counters: String = "SELECT 1 FROM sqlite_schema WHERE type = 'trigger' AND name GLOB 'mesh_*_counters*'"
        // The notes from before a copy was made count once in any case.
        let notes: String = "SELECT 1 FROM mesh_notes WHERE time > julianday(? / 1000.0, 'unixepoch') LIMIT 1"
        guard sidecar.content == nil, Sidecar.inode(of: connection.path + Journal.suffix) == 0,
            try connection.hasRows(counters), try connection.compilationError(notes) == nil,
            try connection.hasRows(notes, [.integer(sidecar.inheritedUntil)]),
            let group = try connection.setting("group").string
        else { return nil }
        (self.group, author, database) = (group, NodeID(try connection.setting("author").unsigned), connection.path)
    }

    /// Writes a sidecar by which the notes up to a Unix time in milliseconds count as sent.
    package func replace(sentUntil time: Int64) {
        var sidecar = Sidecar(database: database)
        sidecar.save(Sidecar.Content(token: 0, inode: sidecar.inode, noteTime: time))
    }
}
