import MeshCore

/// How new the contents of a file are, so that followers can tell which of them is ahead.
struct Position: Comparable, Sendable {
    /// That of contents which no writer is known to have had.
    static var unknown: Position { Position(term: 0, count: 0) }
    static var last: Position { Position(term: .max, count: .max) }

    var term: UInt64
    /// The writer's starts in the upper half, and the changes that it has seen since the last one in the lower.
    var count: UInt64

    /// The last position before the writer's next start.
    var endOfRun: Position { Position(term: term, count: count | 0xffff_ffff) }

    static func < (left: Position, right: Position) -> Bool { (left.term, left.count) < (right.term, right.count) }
}

extension Position: WireCodable {
    func encode(into output: inout WireWriter) { for value in [term, count] { output.number(value) } }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(term: try reader.number(), count: try reader.number())
    }
}

/// A checksum or a lineage, with the position at which the file has had it last.
struct Mark: Equatable, Sendable {
    let id: UInt64
    let position: Position
}

extension Mark: WireCodable {
    func encode(into output: inout WireWriter) {
        output.fixed64(id)
        position.encode(into: &output)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(id: try reader.fixed64(), position: try Position(from: &reader))
    }
}
