import MeshCore
import MeshTables

/// What a database tells the others, as the value of a key.
struct Card: Equatable, WireCodable {
    /// The computer and the file, for people.
    var place: Bytes
    /// The node and the file: a restored or lost file continues under another name at the same home.
    var home = Bytes()
    /// What it has taken.
    var progress = Progress()
    /// What it has forgotten, so that others can have it only as a part of its state.
    var forgotten = Progress()
    /// The database whose state it needs.
    var asked: NodeID?
    /// When it was written, in seconds since 1970.
    var time: UInt64 = 0
    /// Names the process that wrote it: a new one has nothing of a state that was on its way.
    var run = UInt64.random(in: 0...UInt64(UInt32.max))

    init(place: Bytes) { self.place = place }

    func encode(into writer: inout WireWriter) {
        writer.bytes(place)
        writer.bytes(home)
        progress.encode(into: &writer)
        forgotten.encode(into: &writer)
        writer.node(asked)
        writer.number(time)
        writer.number(run)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.place = try reader.bytes(limit: 65_536)
        self.home = try reader.bytes(limit: 65_536)
        self.progress = try Progress(from: &reader)
        self.forgotten = try Progress(from: &reader)
        self.asked = try reader.optionalNode()
        self.time = try reader.number()
        self.run = try reader.number()
    }
}
