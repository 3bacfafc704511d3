import MeshCore
import MeshTables

/// A request or reply in the comparison of two databases.
struct ComparisonMessage: WireCodable {
    /// What is requested or returned.
    enum Body {
        /// Requests the digests of the same tables, if the receiver has applied exactly these batches.
        case compare(SyncProgress, [TableDigest], isPeriodic: Bool, isLast: Bool)
        /// The digests of those requested tables that the sender shares.
        case digests([TableDigest])
        /// The sender lacks some of the batches, or has used up its budget for periodic work.
        case unavailable
        /// The sender has applied more batches, and keeps its digests for a request with this progress.
        case ahead(SyncProgress)
        /// Requests coded symbols of a table's row hashes.
        case encode(table: String, first: Int, count: Int)
        case symbols([Reconciliation.Symbol])
        /// Requests that the rows with these hashes be sent again; `nil` stands for all rows.
        case resend(table: String, hashes: [UInt64]?)
        /// The number of rows that were sent again, and the first few keys for display.
        case resent(count: Int, keys: [String])
    }

    /// The format version, which differs from that of envelopes so that no build mistakes one for the other.
    static let version: UInt8 = 2
    /// The maximum number of symbols or hashes in a message, so that it fits in one channel batch.
    static let itemLimit: Int = 1_500

    /// Identifies an attempt to compare, and is the salt of its symbols.
    let session: UInt64
    /// The number of the request within the session, which its reply repeats.
    let step: UInt64
    let body: Body

    init(session: UInt64, step: UInt64, _ body: Body) {
        self.session = session
        self.step = step
        self.body = body
    }

    func isReply(to request: ComparisonMessage) -> Bool { session == request.session && step == request.step }

    func encode(into writer: inout WireWriter) {
        func list(_ items: [some WireCodable]) {
            writer.number(items.count)
            for item in items { item.encode(into: &writer) }
        }
        writer.fixed64(session)
        writer.number(step)
        switch body {
        case .compare(let progress, let digests, let isPeriodic, let isLast):
            writer.byte(0)
            progress.encode(into: &writer)
            list(digests)
            writer.flag(isPeriodic)
            writer.flag(isLast)
        case .digests(let digests):
            writer.byte(1)
            list(digests)
        case .unavailable: writer.byte(2)
        case .encode(let table, let first, let count):
            writer.byte(3)
            writer.bytes(Bytes(table))
            writer.number(first)
            writer.number(count)
        case .symbols(let symbols):
            writer.byte(4)
            list(symbols)
        case .resend(let table, let hashes):
            writer.byte(5)
            writer.bytes(Bytes(table))
            writer.flag(hashes != nil)
            writer.number(hashes?.count ?? 0)
            for hash in hashes ?? [] { writer.fixed64(hash) }
        case .resent(let count, let keys):
            writer.byte(6)
            writer.number(count)
            writer.number(keys.count)
            for key in keys { writer.bytes(Bytes(key)) }
        case .ahead(let progress):
            writer.byte(7)
            progress.encode(into: &writer)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let limit = Self.itemLimit
        self.session = try reader.fixed64()
        self.step = try reader.number()
        switch try reader.byte() {
        case 0:
            self.body = .compare(
                try SyncProgress(from: &reader), try reader.list(each: 4, limit: limit), isPeriodic: try reader.flag(),
                isLast: try reader.flag())
        case 1: self.body = .digests(try reader.list(each: 4, limit: limit))
        case 2: self.body = .unavailable
        case 3:
            self.body = .encode(
                table: try reader.string(), first: try reader.number(limit: Reconciliation.Sketch.limit - limit),
                count: try reader.number(limit: limit))
        case 4: self.body = .symbols(try reader.list(each: Reconciliation.Symbol.byteCount, limit: limit))
        case 5:
            let (table, hasHashes) = (try reader.string(), try reader.flag())
            var hashes: [UInt64] = []
            for _ in 0..<(try reader.count(each: 8, limit: limit)) { hashes.append(try reader.fixed64()) }
            self.body = .resend(table: table, hashes: hasHashes ? hashes : nil)
        case 6:
            let count = try reader.number(limit: Int(Int32.max))
            var keys: [String] = []
            for _ in 0..<(try reader.count(limit: limit)) { keys.append(try reader.string()) }
            self.body = .resent(count: count, keys: keys)
        case 7: self.body = .ahead(try SyncProgress(from: &reader))
        default: throw .invalid("the kind of a comparison message")
        }
    }
}

extension WireReader {
    fileprivate mutating func string() throws(WireError) -> String {
        String(decoding: try bytes(limit: Envelope.byteLimit).slice, as: UTF8.self)
    }

    fileprivate mutating func number(limit: Int) throws(WireError) -> Int {
        let value = try number()
        guard value <= UInt64(limit) else { throw .tooLong(value) }
        return Int(value)
    }
}
