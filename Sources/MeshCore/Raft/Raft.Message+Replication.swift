extension Raft {
    /// Entries for a follower (paper, figure 2, AppendEntries).
    public struct Append: Hashable, FieldListable, WireCodable {
        public var term: Term
        /// The index before the first entry.
        public var prevIndex: LogIndex
        public var prevTerm: Term
        /// Consecutive entries from the index after ``prevIndex``; none in a heartbeat.
        public var entries: Entries
        public var commit: LogIndex
        /// The leader's heartbeat round when this was sent; the reply echoes it, which proves that the follower was
        /// alive at that time.
        public var round: UInt64
        /// The leader's latest read confirmation round, which the reply echoes.
        public var read: UInt64
        /// Whether success needs a reply; a message that only announces a commit does not.
        public var wantsReply: Bool
        /// Whether the group has been idle long enough for an up-to-date follower to quiesce.
        public var offersQuiescence: Bool

        public init(
            term: Term, prevIndex: LogIndex, prevTerm: Term, entries: Entries = [], commit: LogIndex,
            round: UInt64, read: UInt64 = 0, wantsReply: Bool = true,
            offersQuiescence: Bool = false
        ) {
            self.term = term
            self.prevIndex = prevIndex
            self.prevTerm = prevTerm
            self.entries = entries
            self.commit = commit
            self.round = round
            self.read = read
            self.wantsReply = wantsReply
            self.offersQuiescence = offersQuiescence
        }

        /// Lists the fields; the indices of the entries follow from ``prevIndex``.
        public func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(term, prevIndex, prevTerm, commit)
            sink.fields(round, read)
            sink.byte((wantsReply ? 1 : 0) | (offersQuiescence ? 2 : 0))
            sink.field(entries)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            self.term = try reader.term()
            self.prevIndex = try reader.logIndex()
            self.prevTerm = try reader.term()
            self.commit = try reader.logIndex()
            self.round = try reader.number()
            self.read = try reader.number()
            let flags = try reader.byte()
            guard flags < 4 else { throw .invalid("an unknown flag of an append") }
            self.wantsReply = flags & 1 != 0
            self.offersQuiescence = flags & 2 != 0
            self.entries = try reader.entries(at: prevIndex.next)
        }

        var text: String {
            if isAnnouncement { return "term \(term) announces a message of up to \(read) timeouts" }
            return "term \(term) after \(prevIndex)/\(prevTerm) +\(entries.count) commit \(commit)"
                + (offersQuiescence ? " sleep" : "")
        }
    }

    /// A reply to ``Append``.
    public struct AppendReply: Hashable, FieldListable, WireCodable {
        public var term: Term
        /// The round of the message that is answered.
        public var round: UInt64
        /// The read round of the message that is answered; 0 if the leader's term is over.
        public var read: UInt64
        public var result: AppendResult

        public init(term: Term, round: UInt64, read: UInt64 = 0, result: AppendResult) {
            self.term = term
            self.round = round
            self.read = read
            self.result = result
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(term, round, read, result) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.init(
                term: try reader.term(), round: try reader.number(), read: try reader.number(),
                result: try AppendResult(from: &reader))
        }

        var text: String {
            switch result {
            case .accepted(let match): "term \(term) match \(match)"
            case .rejected(let prevIndex, let hintIndex, let hintTerm):
                "term \(term) rejects \(prevIndex) hint \(hintIndex)/\(hintTerm)"
            case .stale where read > 0: "term \(term) announces a message of up to \(read) timeouts"
            case .stale: "term \(term) stale"
            }
        }
    }

    /// The result of an ``Append``.
    public enum AppendResult: Hashable, FieldListable, WireCodable {
        /// The follower's log matches the leader's up to this index.
        case accepted(match: LogIndex)
        /// The follower's log does not hold the leader's entry at `prevIndex`; the hint is the last index that might
        /// match, and the follower's term there.
        case rejected(prevIndex: LogIndex, hintIndex: LogIndex, hintTerm: Term)
        /// The leader's term is over.
        case stale

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .accepted(let match): sink.tag(0, match)
            case .rejected(let prevIndex, let hintIndex, let hintTerm): sink.tag(1, prevIndex, hintIndex, hintTerm)
            case .stale: sink.tag(2)
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .accepted(match: try reader.logIndex())
            case 1:
                self = .rejected(
                    prevIndex: try reader.logIndex(), hintIndex: try reader.logIndex(), hintTerm: try reader.term())
            case 2: self = .stale
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }

    /// A snapshot chunk for a follower whose next entry the leader has compacted (paper, section 7, InstallSnapshot).
    public struct Snapshot: Hashable, FieldListable, WireCodable {
        public var term: Term
        /// The leader's heartbeat round when this was sent.
        public var round: UInt64
        /// The last index the snapshot covers.
        public var index: LogIndex
        /// The term at that index.
        public var indexTerm: Term
        /// The configuration in effect at that index.
        public var configuration: Configuration
        /// The size of the application's whole state after that index, in bytes.
        public var size: Int
        /// The CRC-32C of the whole state.
        public var checksum: UInt32
        /// The offset of the chunk in the state, in bytes.
        public var offset: Int
        /// A part of the state; empty only if the whole state is.
        public var chunk: Bytes

        /// Creates a message with a whole snapshot.
        ///
        /// - Complexity: O(size of the state), for the checksum.
        public init(
            term: Term, round: UInt64, index: LogIndex, indexTerm: Term, configuration: Configuration, state: Bytes
        ) {
            self.init(
                term: term, round: round, index: index, indexTerm: indexTerm, configuration: configuration,
                size: state.count, checksum: Checksum.crc32c(state), offset: 0, chunk: state)
        }

        public init(
            term: Term, round: UInt64, index: LogIndex, indexTerm: Term, configuration: Configuration, size: Int,
            checksum: UInt32, offset: Int, chunk: Bytes
        ) {
            self.term = term
            self.round = round
            self.index = index
            self.indexTerm = indexTerm
            self.configuration = configuration
            self.size = size
            self.checksum = checksum
            self.offset = offset
            self.chunk = chunk
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(term, round, index, indexTerm, configuration)
            sink.field(size)
            sink.fixed32(checksum)
            sink.fields(offset, chunk)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            self.init(
                term: try reader.term(), round: try reader.number(), index: try reader.logIndex(),
                indexTerm: try reader.term(), configuration: try Configuration(from: &reader),
                size: try reader.snapshotSize(), checksum: try reader.fixed32(), offset: try reader.snapshotSize(),
                chunk: try reader.sharedBytes(limit: Frame.byteLimit))
        }

        var text: String {
            let part = chunk.count == size ? "" : "\(offset)+\(chunk.count) of "
            return "term \(term) at \(index)/\(indexTerm) \(part)\(size) bytes"
        }
    }

    /// A reply to ``Snapshot``.
    public struct SnapshotReply: Hashable, FieldListable, WireCodable {
        public var term: Term
        /// The round of the message that is answered.
        public var round: UInt64
        /// The follower's log matches the leader's up to here; 0 if the leader's term is over.
        public var match: LogIndex
        /// The snapshot that is answered; 0 if the leader's term is over.
        public var index: LogIndex
        /// The number of bytes received so far; also 0 when the snapshot is installed or not needed.
        public var received: Int

        public init(term: Term, round: UInt64, match: LogIndex, index: LogIndex = .zero, received: Int = 0) {
            self.term = term
            self.round = round
            self.match = match
            self.index = index
            self.received = received
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(term, round, match, index, received) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.init(
                term: try reader.term(), round: try reader.number(), match: try reader.logIndex(),
                index: try reader.logIndex(), received: try reader.snapshotSize())
        }

        var text: String { "term \(term) match \(match)\(received > 0 ? " has \(received) bytes of \(index)" : "")" }
    }
}

extension WireReader {
    /// Rejects sizes beyond ``Raft/Settings/snapshotSizeLimit``.
    fileprivate mutating func snapshotSize() throws(WireError) -> Int {
        let size = try number()
        guard size <= UInt64(UInt(Raft.Settings.snapshotSizeLimit)) else { throw .tooLong(size) }
        return Int(size)
    }
}
