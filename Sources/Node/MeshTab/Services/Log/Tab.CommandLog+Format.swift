import MeshCore
import MeshRoom

/// The values that the log keeps in Raft's store.
extension Tab.CommandLog {
    /// The size at which a segment is full; an append sends the open segment twice, so it is a few packets.
    static var segmentByteLimit: Int { 2 << 10 }
    /// The most bytes of a command, so that two heads with the batches of several tabs fit in one request.
    static var commandByteLimit: Int { 64 << 10 }
    /// The most bytes of the application's state, which leaves room for the sessions in one value of the store.
    static var stateByteLimit: Int { 1_000_000 }
    /// A snapshot precedes a segment whose number is a multiple of this; a newcomer reads about so many segments.
    static var snapshotPeriod: UInt64 { 16 }
    /// The segments that are kept before the snapshot, so that a tab which lags a little need not restore it.
    static var trailingSegments: UInt64 { 8 }

    /// No key of a page begins like this, because it is not UTF-8.
    static var headKey: Bytes { Bytes([0xff] + ("mesh-log-1" as Bytes).slice) }

    static func key(ofSegment number: UInt64) -> Bytes { Bytes(headKey.storage + [0] + Room.encode(number).slice) }

    static func key(ofSnapshot number: UInt64) -> Bytes { Bytes(headKey.storage + [1] + Room.encode(number).slice) }

    struct Entry: Sendable {
        /// Names one run of the author's tab.
        let session: UInt64
        /// Increases with each command of the session.
        let number: UInt64
        let author: NodeID
        let command: Bytes

        /// The size that counts towards a segment, with a fixed amount for the numbers.
        var byteCount: Int { command.count + 24 }
    }

    /// An entry that is not among the first `since` of the log.
    struct Proposal: Sendable {
        let entry: Entry
        let since: UInt64
    }

    struct Segment: Sendable {
        var entries: [Entry] = []

        var byteCount: Int { entries.reduce(0) { $0 + $1.byteCount } }
        /// A full segment never changes, so every tab that stores it stores the same.
        var isFull: Bool { byteCount >= Tab.CommandLog.segmentByteLimit }
    }

    /// The only value that changes, and only by compare-and-swap; it never has the same content twice.
    struct Head: Sendable {
        /// The number of the last segment, which is `tail`.
        var segment: UInt64 = 0
        /// The segment that the latest snapshot precedes; 0 without one.
        var base: UInt64 = 0
        /// The segments and snapshots below this number are deleted.
        var swept: UInt64 = 0
        var writer: NodeID?
        var tail: Segment = Segment()
    }

    /// The number of applied entries, and the last one of each recent session.
    ///
    /// Source: Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 6.3.
    struct Progress: Sendable {
        struct Session: Sendable {
            let id: UInt64
            let number: UInt64
            let index: UInt64
        }

        enum Status { case absent, applied, unknown }

        /// Twice as many as a room has peers.
        static var sessionLimit: Int { 1_024 }

        var index: UInt64 = 0
        /// The index of the last entry whose session is forgotten.
        var horizon: UInt64 = 0
        /// By ascending index.
        var sessions: [Session] = []

        mutating func apply(_ entry: Entry) {
            index &+= 1
            if let place = sessions.lastIndex(where: { $0.id == entry.session }) { sessions.remove(at: place) }
            sessions.append(Session(id: entry.session, number: entry.number, index: index))
            if sessions.count > Self.sessionLimit { horizon = sessions.remove(at: 0).index }
        }

        func status(of proposal: Proposal) -> Status {
            guard let session = sessions.last(where: { $0.id == proposal.entry.session }) else {
                return proposal.since < horizon ? .unknown : .absent
            }
            return proposal.entry.number <= session.number ? .applied : .absent
        }
    }

    struct Snapshot: Sendable {
        let progress: Progress
        let state: Bytes
    }
}

extension Tab.CommandLog.Entry: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(session, number, author, command) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            session: try reader.number(), number: try reader.number(), author: try reader.node(),
            command: try reader.bytes(limit: Tab.CommandLog.commandByteLimit))
    }
}

extension Tab.CommandLog.Proposal: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(entry, since) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(entry: try Tab.CommandLog.Entry(from: &reader), since: try reader.number())
    }
}

extension Tab.CommandLog.Segment: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(entries) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(entries: try reader.list(each: 4, limit: KeyValueStore.valueByteLimit))
    }
}

extension Tab.CommandLog.Head: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(segment, base, swept, writer, tail) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            segment: try reader.number(), base: try reader.number(), swept: try reader.number(),
            writer: try reader.optionalNode(), tail: try Tab.CommandLog.Segment(from: &reader))
        // JavaScript holds integers of 53 bits.
        guard swept <= base, base <= segment, segment < 1 << 53 else { throw .invalid("segments out of order") }
    }
}

extension Tab.CommandLog.Progress.Session: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(id, number, index) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(id: try reader.number(), number: try reader.number(), index: try reader.number())
    }
}

extension Tab.CommandLog.Snapshot: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.fields(progress.index, progress.horizon, progress.sessions, state)
    }

    init(from reader: inout WireReader) throws(WireError) {
        progress = Tab.CommandLog.Progress(
            index: try reader.number(), horizon: try reader.number(),
            sessions: try reader.list(limit: Tab.CommandLog.Progress.sessionLimit))
        state = try reader.bytes(limit: Tab.CommandLog.stateByteLimit)
    }
}
