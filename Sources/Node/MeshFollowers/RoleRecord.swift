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
    /// The lineages that have ended with a stop of their writer, which has then continued their file.
    private(set) var ancestors: [UInt64] = []
    /// The number with which a writer has marked its file when it stopped; 0 while it runs, and after a crash.
    var stamp: UInt32 = 0
    /// Whether the member has begun to write in its term.
    package internal(set) var isWriter: Bool = false
    /// Whether the file may have changes that the writer has never had.
    package internal(set) var hasOwnChanges: Bool = false
    /// Whether the file has ever had the contents of a writer.
    package internal(set) var hasContents: Bool = false
    var knownPeers: [KnownPeer] = []

    /// Creates the record of a new follower.
    package init(member: UInt64) { self.member = member }

    /// Creates the record of a new database's first writer.
    package init(member: UInt64, founding database: UInt64) {
        self.member = member
        self.database = database
        term = Term(number: 1, writer: member, branch: database)
        (isWriter, hasContents) = (true, true)
    }

    /// Makes this the record of a follower, because its file is not the one for which it was written.
    package mutating func becomeCopy(member new: UInt64, isEmpty: Bool) {
        (member, isWriter, hasOwnChanges, hasContents) = (new, false, true, hasContents && !isEmpty)
    }

    mutating func setLineage(_ new: UInt64, continuing: Bool = false) {
        guard new != lineage else { return }
        (lineage, ancestors) = (new, continuing ? Array((ancestors + [lineage]).suffix(Self.ancestorLimit)) : [])
    }

    mutating func takeLineage(of transfer: Transfer) {
        if transfer.lineage != lineage { (lineage, ancestors) = (transfer.lineage, transfer.ancestors) }
    }

    /// Whether the file continues all contents of a lineage.
    func descends(from other: UInt64) -> Bool { other != 0 && (other == lineage || ancestors.contains(other)) }

    /// Whether the role was handed to this member, which has yet to fetch the last changes.
    package var isSuccessor: Bool { term.writer == member && !isWriter }

    package func encode(into output: inout WireWriter) {
        output.fixed64(member)
        output.fixed64(database)
        term.encode(into: &output)
        output.fixed64(lineage)
        for flag in [isWriter, hasOwnChanges, hasContents] { output.flag(flag) }
        output.number(UInt64(stamp))
        output.number(ancestors.count)
        for ancestor in ancestors { output.fixed64(ancestor) }
        for peer in knownPeers {
            for number in [peer.member, peer.node.rawValue, peer.silentHours] { output.fixed64(number) }
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (member, database, term) = (try reader.fixed64(), try reader.fixed64(), try Term(from: &reader))
        lineage = try reader.fixed64()
        (isWriter, hasOwnChanges, hasContents) = (try reader.flag(), try reader.flag(), try reader.flag())
        guard reader.remaining > 0 else { return }
        stamp = UInt32(truncatingIfNeeded: try reader.number())
        for _ in 0..<(try reader.count(each: 8, limit: Self.ancestorLimit)) { ancestors.append(try reader.fixed64()) }
        while reader.remaining > 0 {
            let (member, node, hours) = (try reader.fixed64(), try reader.fixed64(), try reader.fixed64())
            knownPeers.append(KnownPeer(member: member, node: NodeID(node), silentHours: hours))
        }
    }
}
