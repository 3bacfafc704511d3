package import MeshCore

/// What a node remembers of a peer, which it tells that peer in its hello frame.
package struct PeerRecord: Hashable, Sendable {
    /// The count and the random number of the peer's last known start.
    var startCount: UInt64
    var startNumber: UInt64
    /// The peer's ``IncarnationHistory/repairIndex`` at the time.
    var repairIndex: UInt64 = 0
    var mark: LogMark = LogMark()
}

extension PeerRecord: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [startCount, startNumber, repairIndex] + mark.numbers { writer.number(number) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            startCount: try reader.number(), startNumber: try reader.number(), repairIndex: try reader.number(),
            mark: try LogMark(from: &reader))
    }
}

/// The state of a node's log, sent once the node has acted on the peer's ``PeerRecord``, and when its amnesia changes.
///
/// The peer keeps its old record until then, so a crash cannot destroy the evidence of a loss.
package struct LogReport: Sendable {
    var repairIndex: UInt64
    var mark: LogMark
    var end: LogEnd
    var isAmnesiac: Bool
    /// A checksum of the voters in the node's configuration.
    var voters: UInt64
    var summary: LogSummary?
    /// Whether the sender had taken part in Raft again before the receiver's record revealed its loss.
    var wasRevealedLate: Bool = false
}

extension LogReport {
    init(_ status: Raft.Status, repairIndex: UInt64) {
        self.init(
            repairIndex: repairIndex, mark: LogMark(status), end: LogEnd(status.lastTerm, status.lastIndex),
            isAmnesiac: status.isAmnesiac, voters: Self.checksum(of: status.configuration.voters))
    }

    static func checksum(of voters: [NodeID]) -> UInt64 {
        UInt64(Checksum.crc32c(Array(voters.map { "\($0.rawValue)" }.joined(separator: " ").utf8)))
    }
}

extension LogReport: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [repairIndex] + mark.numbers + [end.term, end.index, isAmnesiac ? 1 : 0, voters] {
            writer.number(number)
        }
        writer.flag(summary != nil)
        summary?.encode(into: &writer)
        if wasRevealedLate { writer.flag(true) }
    }

    /// Reads the fields of this version, and ignores additional ones of later versions.
    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            repairIndex: try reader.number(), mark: try LogMark(from: &reader),
            end: LogEnd(term: try reader.number(), index: try reader.number()), isAmnesiac: try reader.number() != 0,
            voters: try reader.number())
        if reader.remaining > 0, try reader.flag() { summary = try LogSummary(from: &reader) }
        if reader.remaining > 0 { wasRevealedLate = try reader.flag() }
        _ = reader.rest()
    }
}
