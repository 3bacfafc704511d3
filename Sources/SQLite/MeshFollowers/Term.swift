import MeshCore

/// A period with one writer.
///
/// All members adopt the latest term that they hear of.
package struct Term: Equatable, Sendable {
    /// Keeps a successor from overflowing.
    private static var numberLimit: UInt64 { 1 << 62 }

    /// 0 until a follower has heard of a writer.
    package var number: UInt64 = 0
    /// The member that may write.
    package var writer: UInt64 = 0
    /// A random number that a hand-over keeps and a forced one replaces.
    ///
    /// Terms with the same one share a history.
    package var branch: UInt64 = 0
    /// The checksum of the file with which the writer must begin.
    package var base: UInt64 = 0

    /// Two members that force a hand-over at the same time choose the same number, so the rest breaks ties.
    func supersedes(_ other: Term) -> Bool { (number, writer, branch) > (other.number, other.writer, other.branch) }

    func encode(into output: inout WireWriter) {
        output.number(number)
        for value in [writer, branch, base] { output.fixed64(value) }
    }
}

extension Term {
    init(from reader: inout WireReader) throws(WireError) {
        number = min(try reader.number(), Self.numberLimit)
        (writer, branch, base) = (try reader.fixed64(), try reader.fixed64(), try reader.fixed64())
    }
}
