package import MeshCore

/// A database whose ``Sidecar`` and ``Journal`` are missing, and which has noted changes that it may have sent already.
///
/// Without the transport's ``SidecarCopy``, they would be sent again under a new author ID.
package struct LostSidecar {
    package let group: String
    package let author: NodeID
    private let connection: Connection

    /// Returns `nil` unless the database is in that state; it must not be opened as a ``SharedDatabase`` first.
    package init?(of path: String) throws(TablesError) { try self.init(Connection(path)) }

    init?(_ connection: Connection) throws(TablesError) {
        var sidecar = Sidecar(database: connection.path)
        sidecar.reload()
        // The notes from before a copy was made count once in any case.
        let newNotes: String = "SELECT 1 FROM mesh_notes WHERE time > julianday(? / 1000.0, 'unixepoch') LIMIT 1"
        guard sidecar.content == nil, Sidecar.inode(of: connection.path + Journal.suffix) == 0,
            try connection.compilationError("SELECT time, value FROM mesh_notes, mesh_state") == nil,
            let group = try connection.setting("group").string,
            try connection.hasRows(newNotes, [.integer(sidecar.inheritedUntil)])
        else { return nil }
        (self.group, author, self.connection) = (group, NodeID(try connection.setting("author").unsigned), connection)
    }

    /// Returns the table ID and the values of each note of a counter's update, which begin with the row's key.
    func counterNotes() throws(TablesError) -> [(table: Int64, values: [SQLValue])] {
        let event: SQLValue = .integer(CaptureTriggers.Event.counter.rawValue)
        return try connection.all("SELECT * FROM mesh_notes WHERE event = ?", [event])
            .map { ($0[1].integer ?? 0, Array($0.dropFirst(4))) }
    }

    /// Writes the sidecar again, if it belongs here and knows of batches that the database lacks.
    ///
    /// - Parameter isSamePlace: Whether the copy was made at this path on this machine. If not, the database must be
    ///   the same file, because another one may be a copy whose original still writes.
    package func restore(_ copy: SidecarCopy, isSamePlace: Bool) throws(TablesError) {
        var sidecar = Sidecar(database: connection.path)
        let query: String = "SELECT stamp FROM mesh_authors WHERE author = ?"
        let stamp = UInt64(bitPattern: try connection.integer(query, [SQLValue(unsigned: author.rawValue)]))
        let hasLastNote: Bool = try connection.hasNote(markedAs: copy.content.journalMark)
        let isMoved: Bool = hasLastNote && copy.content.inode == sidecar.inode
        if isSamePlace || isMoved, copy.stamp.rawValue > stamp { sidecar.save(copy.content) }
    }
}

/// The content of a ``Sidecar``, which a transport stores before the batches that it covers leave the machine.
package struct SidecarCopy: WireCodable {
    let content: Sidecar.Content

    /// The timestamp of the last batch that it covers.
    package var stamp: HybridLogicalClock.Stamp { content.stamp }

    init(_ content: Sidecar.Content) { self.content = content }

    package func encode(into writer: inout WireWriter) {
        writer.fields(UInt64(bitPattern: content.token), content.inode, content.stamp)
        writer.fields(UInt64(bitPattern: content.noteTime), content.unnotedStamp, content.journalMark)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.content = Sidecar.Content(
            token: Int64(bitPattern: try reader.number()), inode: try reader.number(),
            stamp: HybridLogicalClock.Stamp(try reader.number()), noteTime: Int64(bitPattern: try reader.number()),
            unnotedStamp: HybridLogicalClock.Stamp(try reader.number()), journalMark: try reader.number())
    }
}
