package import MeshCore

/// What a member remembers across restarts.
///
/// It cannot be in the database, whose pages are the same everywhere.
///
/// Invariants: ``isWriter`` implies that ``term`` names ``member``, and that ``hasOwnChanges`` is false.
package struct RoleRecord: Equatable, Sendable {
    /// Another member, which a verification must wait for even if it has been silent since the start.
    struct KnownPeer: Equatable, Sendable {
        let member: UInt64
        let node: NodeID
        /// How long it has been silent while this member ran.
        let silentHours: UInt64
        var location: Location = Location()
    }

    /// The most lineages that a writer remembers; a guess at its restarts during a follower's absence.
    static var ancestorLimit: Int { 64 }

    /// A random number that identifies this copy of the database.
    package private(set) var member: UInt64
    /// A random number that the first writer has chosen; 0 until a follower has heard of it.
    package internal(set) var database: UInt64 = 0
    package internal(set) var term: Term = Term()
    /// A random number for a series of commits that were all seen to continue each other, by one writer or by several
    /// in turn.
    ///
    /// A file loses nothing if it takes later contents of its own lineage.
    package private(set) var lineage: UInt64 = 0
    /// The earlier lineages that the file continues, each up to a position.
    private(set) var ancestors: [Mark] = []
    /// The last two checksums whose positions were saved.
    private(set) var marks: [Mark] = []
    /// The node through which the member was last attached; 0 if it is unknown.
    var node: UInt64 = 0
    /// The number with which a writer has marked its file when it stopped; 0 while it runs, and after a crash.
    var stamp: UInt32 = 0
    /// Whether the member has begun to write in its term.
    package internal(set) var isWriter: Bool = false
    /// Whether the file may have changes that the writer has never had.
    package internal(set) var hasOwnChanges: Bool = false
    /// Whether the file has ever had the contents of a writer.
    package internal(set) var hasContents: Bool = false
    var knownPeers: [KnownPeer] = []

    /// Creates the record of a new follower; without a database, it joins the first one that it hears of.
    package init(member: UInt64, following database: UInt64 = 0) { (self.member, self.database) = (member, database) }

    /// Creates the record of a new database's first writer.
    package init(member: UInt64, founding database: UInt64) {
        self.member = member
        self.database = database
        term = Term(number: 1, writer: member, branch: database)
        (isWriter, hasContents) = (true, true)
    }

    /// Makes this the record of a follower, because its file is not the one for which it was written.
    mutating func becomeCopy(member new: UInt64) { (member, isWriter, hasOwnChanges) = (new, false, true) }

    /// - Parameter end: The position up to which the file continues the former lineage, if it does.
    mutating func setLineage(_ new: UInt64, continuingUpTo end: Position? = nil) {
        guard new != lineage else { return }
        let all: [Mark] = (ancestors + [Mark(id: lineage, position: .last)]).suffix(Self.ancestorLimit)
        // The file may have been set back to a position of an earlier lineage.
        ancestors = end.map { end in all.map { Mark(id: $0.id, position: min($0.position, end)) } } ?? []
        lineage = new
    }

    /// Saves the position of a checksum, together with that of the file as it still is.
    mutating func mark(_ checksum: UInt64, at position: Position, keeping present: UInt64? = nil) {
        marks =
            marks.filter { $0.id != checksum && $0.id == present ?? $0.id }.suffix(1) + [
                Mark(id: checksum, position: position)
            ]
    }

    mutating func takeLineage(of transfer: Transfer) {
        if transfer.lineage != lineage { (lineage, ancestors) = (transfer.lineage, transfer.ancestors) }
    }

    /// Whether the role was handed to this member, which has yet to fetch the last changes.
    package var isSuccessor: Bool { term.writer == member && !isWriter }

    package func encode(into output: inout WireWriter) {
        output.fixed64(member)
        output.fixed64(database)
        term.encode(into: &output)
        output.fixed64(lineage)
        for flag in [isWriter, hasOwnChanges, hasContents] { output.flag(flag) }
        output.number(UInt64(stamp))
        output.fixed64(node)
        for list in [ancestors, marks] {
            output.number(list.count)
            for mark in list { mark.encode(into: &output) }
        }
        for peer in knownPeers {
            for number in [peer.member, peer.node.rawValue, peer.silentHours] { output.fixed64(number) }
            peer.location.encode(into: &output)
        }
    }

    /// - Parameter hasPositions: False for version 1 of the role file, which also lacks the node and the locations.
    package init(from reader: inout WireReader, hasPositions: Bool = true) throws(WireError) {
        (member, database, term) = (try reader.fixed64(), try reader.fixed64(), try Term(from: &reader))
        lineage = try reader.fixed64()
        (isWriter, hasOwnChanges, hasContents) = (try reader.flag(), try reader.flag(), try reader.flag())
        guard reader.remaining > 0 else { return }
        stamp = UInt32(truncatingIfNeeded: try reader.number())
        if hasPositions { node = try reader.fixed64() }
        for _ in 0..<(try reader.count(each: 8, limit: Self.ancestorLimit)) {
            ancestors.append(hasPositions ? try Mark(from: &reader) : Mark(id: try reader.fixed64(), position: .last))
        }
        if hasPositions { marks = try reader.list(each: 10, limit: 2) }
        while reader.remaining > 0 {
            let (member, node, hours) = (try reader.fixed64(), try reader.fixed64(), try reader.fixed64())
            let location: Location = hasPositions ? try Location(from: &reader) : Location()
            knownPeers.append(KnownPeer(member: member, node: NodeID(node), silentHours: hours, location: location))
        }
    }
}
