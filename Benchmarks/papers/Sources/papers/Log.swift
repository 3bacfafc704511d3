import MeshHarness

/// The durable state of a node in Viewstamped Replication, Zab and Raft.
struct Log: StableState {
    struct Entry: Equatable, FieldListable, WireCodable {
        var term: Int
        var request: KeyValueStore.Request?
        /// Raft's new configuration, if this entry changes it.
        var voters: [NodeID]?

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(term, request, voters) }
    }

    /// One atomic write, which replaces the numbers and all entries after the first `kept`.
    struct Change: Traceable, FieldListable, WireCodable {
        var term: Int
        var syncedTerm: Int
        var vote: NodeID?
        var kept: Int
        var entries: [Entry]

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(term, syncedTerm, vote, kept, entries) }
    }

    /// The highest view, epoch or term that the node has entered.
    private(set) var term = 0
    /// The last view or epoch whose leader's log the node has adopted.
    private(set) var syncedTerm = 0
    private(set) var vote: NodeID?
    private(set) var entries: [Entry] = []

    var count: Int { entries.count }
    var records: [Change] { [Change(term: term, syncedTerm: syncedTerm, vote: vote, kept: 0, entries: entries)] }
    /// A change that changes nothing.
    var unchanged: Change { Change(term: term, syncedTerm: syncedTerm, vote: vote, kept: count, entries: []) }

    mutating func apply(_ change: consuming Change) {
        (term, syncedTerm, vote) = (change.term, change.syncedTerm, change.vote)
        entries.removeLast(max(0, count - change.kept))
        entries += change.entries
    }

    /// Returns the term of the last of the first `count` entries.
    func term(at count: Int) -> Int { count == 0 ? 0 : entries[count - 1].term }

    func entries(after count: Int) -> [Entry] { Array(entries.dropFirst(count)) }

    /// Returns how many of `others` the log already has, in order, after its first `count` entries.
    func matches(of others: [Entry], after count: Int = 0) -> Int {
        zip(entries.dropFirst(count), others).prefix { $0 == $1 }.count { _ in true }
    }
}

extension Log.Entry {
    init(from reader: inout WireReader) throws(WireError) {
        self.init(term: try reader.field(), request: try reader.field(), voters: try reader.field())
    }
}

extension Log.Change {
    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            term: try reader.field(), syncedTerm: try reader.field(), vote: try reader.field(),
            kept: try reader.field(), entries: try reader.field())
    }
}
