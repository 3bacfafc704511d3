package import MeshCore
package import MeshCryptography

extension BFT {
    /// The view and the hash of a block.
    package struct BlockID: Comparable, FieldListable, WireCodable, CustomStringConvertible {
        package var view: UInt64
        package var hash: Hash256

        package init(view: UInt64, hash: Hash256) {
            self.view = view
            self.hash = hash
        }

        package static func < (left: BlockID, right: BlockID) -> Bool {
            left.view != right.view ? left.view < right.view : left.hash < right.hash
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(view, hash) }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(view: try reader.number(), hash: try Hash256(from: &reader))
        }

        package var description: String { "\(view) \(hash.description)" }
    }

    /// The description of a snapshot of the ledger, which all honest nodes take after the same block.
    package struct Checkpoint: Equatable, FieldListable, WireCodable {
        /// How many checkpoints there have been; 0 stands for the empty ledger.
        package var number: UInt64 = 0
        /// The epoch and the view of the last block in the snapshot.
        package var epoch: UInt64 = 0
        package var view: UInt64 = 0
        package var hash: Hash256 = .zero
        package var byteCount: Int = 0
        /// The voters of the next epoch if this is the final state of its epoch, and otherwise none.
        package var successors: [KeyedNode] = []

        package init() {}

        init(number: UInt64, of ledger: Ledger, snapshot: [UInt8]) {
            (self.number, epoch, view) = (number, ledger.epoch, ledger.tip.view)
            (hash, byteCount, successors) = (Hash256(hashing: snapshot), snapshot.count, ledger.successors)
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(number, epoch, view)
            sink.fields(hash, byteCount, successors)
        }

        package init(from reader: inout WireReader) throws(WireError) {
            (number, epoch, view) = (try reader.number(), try reader.number(), try reader.number())
            hash = try Hash256(from: &reader)
            byteCount = try Int(from: &reader)
            successors = try reader.list(limit: BFT.voterLimit)
        }
    }

    /// The part of a block that its hash covers directly.
    package struct Header: Equatable, FieldListable, WireCodable {
        package var epoch: UInt64
        package var view: UInt64
        package var parent: BlockID
        /// A recent checkpoint, which each voter compares with its own.
        package var checkpoint: Checkpoint
        /// The hash of the submissions, which a ``Block`` fills in.
        package fileprivate(set) var payload: Hash256 = .zero

        package init(epoch: UInt64, view: UInt64, parent: BlockID, checkpoint: Checkpoint) {
            self.epoch = epoch
            self.view = view
            self.parent = parent
            self.checkpoint = checkpoint
        }

        /// - Complexity: That of hashing the header.
        var id: BlockID {
            var writer = WireWriter()
            list(into: &writer)
            return BlockID(view: view, hash: Hash256(hashing: writer.take()))
        }

        /// Whether finalizing the block ends its epoch.
        package var isSeal: Bool { checkpoint.epoch == epoch && !checkpoint.successors.isEmpty }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(epoch, view, parent)
            sink.fields(checkpoint, payload)
        }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(
                epoch: try reader.number(), view: try reader.number(), parent: try BlockID(from: &reader),
                checkpoint: try Checkpoint(from: &reader))
            payload = try Hash256(from: &reader)
        }
    }

    /// A leader's proposal for its view; its ID always follows from its contents.
    package struct Block: Equatable, FieldListable, WireCodable {
        package let header: Header
        package let submissions: [Submission]
        package let id: BlockID
        /// The size of the submissions, plus ``overhead``.
        package let byteCount: Int

        /// The nominal size of an empty block.
        package static var overhead: Int { 256 }

        package init(_ header: Header, submissions: [Submission]) {
            var writer = WireWriter()
            var byteCount = Self.overhead
            for submission in submissions {
                writer.fields(submission.hash, submission.signature)
                byteCount += submission.byteCount
            }
            var header = header
            header.payload = Hash256(hashing: writer.take())
            self.header = header
            self.submissions = submissions
            self.byteCount = byteCount
            id = header.id
        }

        func isWellFormed(in configuration: Configuration) -> Bool {
            header.epoch == configuration.epoch && header.parent.view < header.view && byteCount <= BFT.blockByteLimit
                && submissions.count <= BFT.listLimit && submissions.allSatisfy { $0.isWellFormed(in: configuration) }
        }

        package static func == (left: Block, right: Block) -> Bool { left.id == right.id }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(header, submissions) }

        package func digest(into digest: inout Digest) { digest.field(id) }

        package init(from reader: inout WireReader) throws(WireError) {
            let claimed = try Header(from: &reader)
            self.init(claimed, submissions: try reader.list(each: 6, limit: BFT.listLimit))
            guard header.payload == claimed.payload else { throw .invalid("a block with other submissions") }
        }
    }

    /// A finalized header, which proves its checkpoint to a node that has not executed the blocks before it.
    package struct Proof: Equatable, FieldListable, WireCodable {
        package var header: Header
        package var finalization: Certificate

        package init(_ header: Header, _ finalization: Certificate) {
            self.header = header
            self.finalization = finalization
        }

        func isWellFormed(in configuration: Configuration) -> Bool {
            finalization.statement == Statement(.finalize, epoch: header.epoch, header.id)
                && finalization.isWellFormed(in: configuration)
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(header, finalization) }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(try Header(from: &reader), try Certificate(from: &reader))
        }
    }
}
