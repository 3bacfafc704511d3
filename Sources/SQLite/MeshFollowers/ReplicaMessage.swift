import MeshCore

/// The pages that turn a follower's file into the one that another member had at some commit.
package struct Transfer: Equatable, Sendable {
    /// The checksum of the result.
    let checksum: UInt64
    let position: Position
    /// See ``RoleRecord/lineage``.
    let lineage: UInt64
    /// The lineages that it continues, which a successor must know; empty if the follower has that lineage.
    let ancestors: [Mark]
    package let pageSize: Int
    package let pageCount: Int
    /// The size of the spool.
    let byteCount: Int
    /// Whether the sender's file continues the follower's, so that the follower loses nothing.
    let isContinuation: Bool
    /// Whether the connections to the follower's file must read the schema again.
    package let changesSchema: Bool
}

/// What the members of a database tell each other.
///
/// Any message may be lost, repeated or late.
struct ReplicaMessage: Sendable {
    /// The first byte.
    static var version: UInt8 { 3 }
    /// The bytes of a spool in one message.
    static var chunkSize: Int { 64 << 10 }
    /// The most chunks that one request asks for.
    static var windowLimit: Int { 32 }
    /// The most questions that a member remembers.
    static var questionLimit: Int { 8 }

    /// A member's state, which it sends regularly.
    struct Status: Equatable, Sendable {
        var isWriter: Bool = false
        var checksum: UInt64 = 0
        var position: Position = .unknown
        /// 0 unless the member has the contents of a writer.
        var pageSize: Int = 0
        var location: Location = Location()
        /// The writer's last request that its followers compare their files with its own; 0 if there was none.
        var question: UInt64 = 0
        /// The questions after which this member has been equal to the writer.
        var answered: [UInt64] = []
    }

    /// Asks for a part of a transfer, which the first such request creates.
    struct Request: Sendable {
        let id: UInt64
        let checksum: UInt64
        /// That of the follower's contents; 0 if they may have changes of their own.
        let lineage: UInt64
        let position: Position
        var summary: PageTable.Summary?
        var offset: Int = 0
        var chunkCount: Int = 1
    }

    enum Body: Sendable {
        case status(Status)
        case request(Request)
        case chunk(id: UInt64, Transfer, offset: Int, Bytes)
        /// The sender knows neither the transfer nor the checksum of a request, and needs a summary.
        case unknown(id: UInt64)
        /// Asks the writer of the message's term for its role.
        case takeOver
    }

    let database: UInt64
    let sender: UInt64
    /// 0 for every member.
    let receiver: UInt64
    let term: Term
    let body: Body

    var encoded: [UInt8] {
        var output: WireWriter = WireWriter()
        output.byte(Self.version)
        for value in [database, sender, receiver] { output.fixed64(value) }
        term.encode(into: &output)
        switch body {
        case .status(let status):
            output.byte(0)
            output.flag(status.isWriter)
            output.fixed64(status.checksum)
            status.position.encode(into: &output)
            output.number(status.pageSize)
            status.location.encode(into: &output)
            output.fixed64(status.question)
            Self.encode(status.answered, into: &output)
        case .request(let request):
            output.byte(1)
            for value in [request.id, request.checksum, request.lineage] { output.fixed64(value) }
            request.position.encode(into: &output)
            for value in [request.offset, request.chunkCount, request.summary?.blockSize ?? 0] { output.number(value) }
            Self.encode(request.summary?.hashes ?? [], into: &output)
        case .chunk(let id, let transfer, let offset, let bytes):
            output.byte(2)
            for value in [id, transfer.checksum] { output.fixed64(value) }
            transfer.position.encode(into: &output)
            output.fixed64(transfer.lineage)
            output.number(transfer.ancestors.count)
            for ancestor in transfer.ancestors { ancestor.encode(into: &output) }
            for value in [transfer.pageSize, transfer.pageCount, transfer.byteCount] { output.number(value) }
            for flag in [transfer.isContinuation, transfer.changesSchema] { output.flag(flag) }
            output.number(offset)
            output.bytes(bytes)
        case .unknown(let id):
            output.byte(3)
            output.fixed64(id)
        case .takeOver: output.byte(4)
        }
        return output.take()
    }

    private static func encode(_ values: [UInt64], into output: inout WireWriter) {
        output.number(values.count)
        for value in values { output.fixed64(value) }
    }
}

extension ReplicaMessage {
    /// Returns `nil` for anything but a well-formed message of this version.
    init?(decoding bytes: [UInt8]) {
        var reader: WireReader = WireReader(bytes)
        do throws(WireError) {
            guard try reader.byte() == Self.version else { return nil }
            (database, sender, receiver) = (try reader.fixed64(), try reader.fixed64(), try reader.fixed64())
            term = try Term(from: &reader)
            guard let body = try Self.body(from: &reader) else { return nil }
            self.body = body
            try reader.finish()
        } catch {
            return nil
        }
    }

    private static func body(from reader: inout WireReader) throws(WireError) -> Body? {
        switch try reader.byte() {
        case 0:
            return .status(
                Status(
                    isWriter: try reader.flag(), checksum: try reader.fixed64(), position: try Position(from: &reader),
                    pageSize: try size(&reader), location: try Location(from: &reader), question: try reader.fixed64(),
                    answered: try list(&reader, limit: questionLimit)))
        case 1:
            var request: Request = Request(
                id: try reader.fixed64(), checksum: try reader.fixed64(), lineage: try reader.fixed64(),
                position: try Position(from: &reader))
            (request.offset, request.chunkCount) = (try size(&reader), min(try size(&reader), windowLimit))
            let (blockSize, hashes) = (try size(&reader), try list(&reader, limit: PageTable.summaryLimit))
            if blockSize > 0 { request.summary = PageTable.Summary(blockSize: blockSize, hashes: hashes) }
            return .request(request)
        case 2:
            let id: UInt64 = try reader.fixed64()
            let transfer: Transfer = Transfer(
                checksum: try reader.fixed64(), position: try Position(from: &reader), lineage: try reader.fixed64(),
                ancestors: try reader.list(each: 10, limit: RoleRecord.ancestorLimit), pageSize: try size(&reader),
                pageCount: try size(&reader), byteCount: try size(&reader), isContinuation: try reader.flag(),
                changesSchema: try reader.flag())
            // The sizes that SQLite allows.
            guard (512...65_536).contains(transfer.pageSize), transfer.pageSize.nonzeroBitCount == 1,
                transfer.pageCount > 0, UInt32(exactly: transfer.pageCount) != nil
            else { return nil }
            return .chunk(id: id, transfer, offset: try size(&reader), try reader.bytes(limit: chunkSize))
        case 3: return .unknown(id: try reader.fixed64())
        case 4: return .takeOver
        case _: return nil
        }
    }

    /// Reads a number that can be added to another without an overflow.
    private static func size(_ reader: inout WireReader) throws(WireError) -> Int {
        min(Int(clamping: try reader.number()), .max / 4)
    }

    private static func list(_ reader: inout WireReader, limit: Int) throws(WireError) -> [UInt64] {
        var values: [UInt64] = []
        for _ in 0..<(try reader.count(each: 8, limit: limit)) { values.append(try reader.fixed64()) }
        return values
    }
}
