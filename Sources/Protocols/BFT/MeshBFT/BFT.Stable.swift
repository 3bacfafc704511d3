package import MeshCore

extension BFT {
    /// One durable change.
    package enum Record: Traceable, FieldListable, WireCodable {
        /// The node is about to sign a statement.
        case vote(Statement)
        case certificate(Certificate)
        /// A block that the node votes for or has executed.
        indirect case block(Block)
        /// A block that can never be finalized.
        case abandoned(BlockID)
        /// A proved snapshot, which replaces the blocks in it.
        indirect case snapshot(Proof, Bytes)
        /// The end of an epoch, which replaces that epoch's votes, certificates and blocks.
        indirect case seal(Proof)

        package static var kinds: [StaticString] { ["vote", "certificate", "block", "abandoned", "snapshot", "seal"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .vote(let statement): sink.tag(0, statement)
            case .certificate(let certificate): sink.tag(1, certificate)
            case .block(let block): sink.tag(2, block)
            case .abandoned(let id): sink.tag(3, id)
            case .snapshot(let proof, let bytes): sink.tag(4, proof, bytes)
            case .seal(let proof): sink.tag(5, proof)
            }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .vote(try Statement(from: &reader))
            case 1: self = .certificate(try Certificate(from: &reader))
            case 2: self = .block(try Block(from: &reader))
            case 3: self = .abandoned(try BlockID(from: &reader))
            case 4:
                self = .snapshot(try Proof(from: &reader), try reader.bytes(limit: Storage.Settings.recordByteLimit))
            case 5: self = .seal(try Proof(from: &reader))
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }

    /// A snapshot of the ledger, with the proof of its hash.
    struct Snapshot: Sendable {
        let proof: Proof
        let bytes: Bytes

        var checkpoint: Checkpoint { proof.header.checkpoint }
    }

    /// What a node keeps across restarts.
    ///
    /// There is no record for amnesia: a node that has lost votes counts as faulty, and must return under a new key.
    package struct Stable: StableState {
        /// The seal of each past epoch.
        private(set) var seals: [Proof] = []
        private(set) var snapshot: Snapshot?
        /// The highest finalization of the current epoch.
        private(set) var finalization: Certificate?
        /// The other certificates, and the node's own votes, of the views after it.
        private(set) var certificates: [Certificate] = []
        package private(set) var votes: [Statement] = []
        private(set) var blocks: SortedMap<BlockID, Block> = SortedMap()

        package init() {}

        package var epoch: UInt64 { UInt64(seals.count) }

        package var finalizedView: UInt64 { finalization?.statement.view ?? 0 }

        package var records: [Record] {
            var records = seals.map { Record.seal($0) }
            if let snapshot { records.append(.snapshot(snapshot.proof, snapshot.bytes)) }
            if let finalization { records.append(.certificate(finalization)) }
            records += certificates.map { .certificate($0) }
            records += blocks.values.map { .block($0) }
            return records + votes.map { .vote($0) }
        }

        package mutating func apply(_ record: consuming Record) {
            switch record {
            case .vote(let statement): if isCurrent(statement) { votes.append(statement) }
            case .certificate(let certificate): add(certificate)
            case .block(let block): if block.header.epoch == epoch { blocks[block.id] = block }
            case .abandoned(let id): blocks[id] = nil
            case .snapshot(let proof, let bytes):
                snapshot = Snapshot(proof: proof, bytes: bytes)
                // One record holds both, so that the ledger is never ahead of the finalized view.
                if proof.header.epoch == epoch { add(proof.finalization) }
                if proof.header.checkpoint.epoch == epoch { blocks = blocks.after(view: proof.header.checkpoint.view) }
            case .seal(let proof):
                guard proof.header.epoch == epoch else { return }
                seals.append(proof)
                (finalization, certificates, votes, blocks) = (nil, [], [], SortedMap())
            }
        }

        private func isCurrent(_ statement: Statement) -> Bool {
            statement.epoch == epoch && statement.view > finalizedView
        }

        private mutating func add(_ certificate: Certificate) {
            #if MUTANTS
            if Mutant.bftOldEpochRestored.isEnabled, certificate.statement.epoch + 1 == epoch { seals.removeLast() }
            #endif
            guard isCurrent(certificate.statement) else { return }
            guard certificate.statement.kind == .finalize else { return certificates.append(certificate) }
            finalization = certificate
            certificates.removeAll { $0.statement.view <= certificate.statement.view }
            votes.removeAll { $0.view <= certificate.statement.view }
        }
    }
}

extension SortedMap where Key == BFT.BlockID {
    /// Returns the entries of later views.
    func after(view: UInt64) -> SortedMap {
        var later = SortedMap()
        for (id, value) in self where id.view > view { later[id] = value }
        return later
    }
}
