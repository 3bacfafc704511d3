package import MeshCore
package import MeshCryptography

extension BFT {
    /// What a voter signs.
    package struct Statement: Equatable, Traceable, FieldListable, WireCodable {
        package enum Kind: UInt8, Tagged {
            /// The block is the first valid proposal that the voter saw in its view.
            case notarize
            /// The view timed out.
            case nullify
            /// The block is notarized, and the voter will never nullify its view.
            case finalize
        }

        package var kind: Kind
        package var epoch: UInt64
        /// The block; for `nullify`, only the view and a hash of zero.
        package var block: BlockID

        package init(_ kind: Kind, epoch: UInt64, _ block: BlockID) {
            self.kind = kind
            self.epoch = epoch
            self.block = block
        }

        package init(nullifying view: UInt64, epoch: UInt64) {
            self.init(.nullify, epoch: epoch, BlockID(view: view, hash: .zero))
        }

        package var view: UInt64 { block.view }

        package var signedBytes: Bytes {
            var writer = WireWriter()
            list(into: &writer)
            return Bytes(writer.take())
        }

        var isWellFormed: Bool { view > 0 && view <= BFT.viewLimit && (kind != .nullify || block.hash == .zero) }

        /// Returns whether no honest voter signs both statements.
        package func conflicts(with other: Statement) -> Bool {
            guard epoch == other.epoch, view == other.view else { return false }
            if kind == other.kind { return block != other.block }
            return kind != .notarize && other.kind != .notarize
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(kind, epoch, block) }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(try Kind(from: &reader), epoch: try reader.number(), try BlockID(from: &reader))
        }

        package var description: String {
            switch kind {
            case .notarize: "notarize \(epoch).\(block.description)"
            case .nullify: "nullify \(epoch).\(view)"
            case .finalize: "finalize \(epoch).\(block.description)"
            }
        }
    }

    /// A signed statement.
    package struct Vote: Equatable, FieldListable, WireCodable {
        package var statement: Statement
        /// The index of the voter in the statement's epoch.
        package var voter: Int
        package var signature: Bytes

        package init(_ statement: Statement, voter: Int, signature: Bytes) {
            self.statement = statement
            self.voter = voter
            self.signature = signature
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(statement, voter, signature) }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(try Statement(from: &reader), voter: try Int(from: &reader), signature: try reader.signature())
        }
    }

    /// The signatures of a quorum on one statement: a notarization, a nullification or a finalization.
    package struct Certificate: Equatable, FieldListable, WireCodable {
        package struct Signature: Equatable, FieldListable, WireCodable {
            package var voter: Int
            package var bytes: Bytes

            package init(voter: Int, _ bytes: Bytes) {
                self.voter = voter
                self.bytes = bytes
            }

            package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(voter, bytes) }

            package init(from reader: inout WireReader) throws(WireError) {
                self.init(voter: try Int(from: &reader), try reader.signature())
            }
        }

        package var statement: Statement
        /// The signatures in the order of their voters.
        package var signatures: [Signature]

        package init(_ statement: Statement, signatures: [Signature]) {
            self.statement = statement
            self.signatures = signatures
        }

        package var votes: [Vote] { signatures.map { Vote(statement, voter: $0.voter, signature: $0.bytes) } }

        /// Returns whether it names exactly a quorum of distinct voters; the signatures remain to be verified.
        func isWellFormed(in configuration: Configuration) -> Bool {
            guard statement.isWellFormed, statement.epoch == configuration.epoch,
                signatures.count == configuration.quorum, signatures.allSatisfy({ configuration.hasVoter($0.voter) })
            else { return false }
            #if MUTANTS
            if Mutant.bftSignerCountedTwice.isEnabled { return true }
            #endif
            return signatures.indices.dropFirst().allSatisfy { signatures[$0 - 1].voter < signatures[$0].voter }
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(statement, signatures) }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(try Statement(from: &reader), signatures: try reader.list(limit: BFT.voterLimit))
        }
    }

    /// Two conflicting votes of one voter, which prove to anyone with the configuration that the voter is faulty.
    package struct Equivocation: Equatable, FieldListable, WireCodable {
        package var first: Vote
        package var second: Vote

        package init(_ first: Vote, _ second: Vote) {
            self.first = first
            self.second = second
        }

        /// Returns the operations that must all succeed for the proof to hold; `nil` if the votes prove nothing.
        package func verifications(in configuration: Configuration) -> [Cryptography.Operation]? {
            guard first.voter == second.voter, configuration.hasVoter(first.voter),
                first.statement.epoch == configuration.epoch, first.statement.conflicts(with: second.statement)
            else { return nil }
            return [configuration.verification(of: first), configuration.verification(of: second)]
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(first, second) }

        package init(from reader: inout WireReader) throws(WireError) {
            self.init(try Vote(from: &reader), try Vote(from: &reader))
        }
    }
}

extension WireReader {
    mutating func signature() throws(WireError) -> Bytes { try bytes(limit: Cryptography.signatureByteCount) }
}
