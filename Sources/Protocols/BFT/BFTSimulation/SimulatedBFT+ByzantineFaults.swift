package import MeshBFT
package import MeshCore
import MeshCryptography

/// The ways in which a node sends what its machine did not. It cannot sign with another node's key.
///
/// Source of the mutations: Winter et al., "Randomized Testing of Byzantine Fault Tolerant Algorithms", OOPSLA 2023.
extension SimulatedBFT {
    /// The faults under which a node is Byzantine.
    static var byzantineFaults: [StaticString] { ["withholds", "replays", "mutates", "floods"] }

    /// What a Byzantine node remembers.
    struct Adversary: Sendable {
        var sentCount: UInt64 = 0
        /// A sample of the messages that it has sent.
        var sample: [BFT.Message] = []
        /// Its last proposal, and the one before.
        var proposals: [BFT.Block] = []
        var floodCount: UInt64 = 0
    }

    /// Sends a message of the node, or whatever the node's faults make of it.
    package mutating func send(_ message: BFT.Message, to peer: NodeID, _ outbox: inout Effects) {
        adversary.sentCount += 1
        if outbox.fault("replays") { replay(beside: message, to: peer, &outbox) }
        if outbox.fault("floods"), case .vote(let vote) = message { flood(after: vote, to: peer, &outbox) }
        if outbox.fault("withholds"),
            random.bits(.bftWithholding, peer.rawValue, UInt64(message.kind.rawValue), node.view / 8) & 1 == 0
        {
            return
        }
        guard outbox.fault("mutates") else { return outbox.send(message, to: peer) }
        var digest = Digest()
        message.digest(into: &digest)
        // Half of the mutations are the same for all peers, so that they can gather a quorum.
        var bits = random.bits(.bftMutation, digest.value)
        if bits & 1 == 0 { bits = Random.further(bits, peer.rawValue) }
        if bits & 6 != 0 { outbox.send(mutation(of: message, Random.further(bits, 0) >> 8), to: peer) }
        if bits & 4 == 0 { outbox.send(message, to: peer) }
        guard case .proposal(let block, _, _) = message, adversary.proposals.last != block else { return }
        adversary.proposals = adversary.proposals.suffix(1) + [block]
    }

    private mutating func replay(beside message: BFT.Message, to peer: NodeID, _ outbox: inout Effects) {
        let bits = random.bits(.bftReplay, adversary.sentCount)
        let slot = Int(bits >> 8 & 31)
        guard slot < adversary.sample.count else { return adversary.sample.append(message) }
        outbox.send(bits & 1 == 0 ? adversary.sample[slot] : message, to: peer)
        if bits & 6 == 0 { adversary.sample[slot] = message }
    }

    /// Sends valid votes for ever later views, and valid submissions with ever later sequence numbers.
    private mutating func flood(after vote: BFT.Vote, to peer: NodeID, _ outbox: inout Effects) {
        for _ in 0..<3 {
            adversary.floodCount += 1
            let view = vote.statement.view + adversary.floodCount
            outbox.send(.vote(signed(BFT.Statement(nullifying: view, epoch: node.epoch))), to: peer)
        }
        guard let origin = node.ownIndex, adversary.floodCount < 300 else { return }
        var submission = BFT.Submission(
            epoch: node.epoch, origin: origin, sequence: 1_000 + adversary.floodCount, nonce: 0, entries: [])
        submission.signature = signature(of: submission.signedBytes, node.configuration.submissionContext)
        outbox.send(.submission(submission), to: peer)
    }

    // MARK: - Mutations

    private func signature(of bytes: Bytes, _ context: Bytes) -> Bytes {
        SimulatedCryptography.signature(of: bytes, context: context, by: node.own.key)
    }

    private func signed(_ statement: BFT.Statement) -> BFT.Vote {
        let signature = signature(of: statement.signedBytes, node.configuration.voteContext)
        return BFT.Vote(statement, voter: node.ownIndex ?? 0, signature: signature)
    }

    private func mutation(of message: BFT.Message, _ bits: UInt64) -> BFT.Message {
        switch message {
        case .submission(var submission):
            guard bits & 1 == 0 else { return .submission(forgery(of: submission)) }
            submission.signature = signature(of: submission.signedBytes, node.configuration.voteContext)
            return .submission(submission)
        case .proposal(let genuine, _, let certificates):
            let block = mutation(of: genuine, bits)
            let vote = signed(BFT.Statement(.notarize, epoch: node.epoch, block.id))
            return .proposal(block, signature: vote.signature, certificates)
        case .vote(let vote):
            guard bits % 5 == 0 else { return .vote(signed(mutation(of: vote.statement, bits / 5))) }
            var pair = (vote, signed(mutation(of: vote.statement, 2)))
            (pair.0.voter, pair.1.voter) = (0, 0)
            return .equivocation(BFT.Equivocation(pair.0, pair.1))
        case .certificate(var certificate):
            certificate.statement = mutation(of: certificate.statement, bits / 2)
            let own = signed(certificate.statement)
            if bits & 1 == 0 {
                certificate.signatures = certificate.signatures.map { _ in .init(voter: own.voter, own.signature) }
            }
            return .certificate(certificate)
        case .status(var status):
            (status.view, status.finalized, status.gap) = (0, 0, .max)
            // A later epoch is answered by a status, so two Byzantine nodes that always claimed one would never stop.
            if Random.further(bits, adversary.sentCount) & 7 == 0 { status.epoch += 1 }
            return .status(status)
        case .blocks(let blocks): return .blocks(blocks.map { mutation(of: $0, bits) })
        case .proof(var proof):
            proof.header.checkpoint = forgery(of: proof.header.checkpoint)
            return .proof(proof)
        case .read(let checkpoint, let offset, _): return .read(checkpoint: checkpoint, offset: offset, count: .max)
        case .chunk(let checkpoint, let offset, var bytes):
            if !bytes.isEmpty { bytes.storage[Int(bits % UInt64(bytes.count))] ^= 1 }
            return .chunk(checkpoint: checkpoint, offset: offset, bytes)
        case .equivocation, .fetch: return message
        }
    }

    private func mutation(of genuine: BFT.Statement, _ bits: UInt64) -> BFT.Statement {
        var statement = genuine
        switch bits % 4 {
        case 0: statement.block.view += 1
        case 1: statement.block.view -= 1
        case 2 where genuine.kind == .nullify: statement.kind = .finalize
        case 2: statement.block.hash = node.finalized.hash
        case _ where genuine.kind == .notarize: statement.kind = .finalize
        case _: statement = BFT.Statement(nullifying: genuine.view, epoch: genuine.epoch)
        }
        return statement
    }

    private func mutation(of genuine: BFT.Block, _ bits: UInt64) -> BFT.Block {
        var (header, submissions) = (genuine.header, genuine.submissions)
        let earlier = adversary.proposals.last { $0 != genuine }
        switch bits % 7 {
        case 0: header.parent = node.finalized
        case 1: header.parent = earlier?.header.parent ?? node.configuration.root
        case 2: submissions = Array(submissions.dropFirst())
        case 3: submissions = submissions.reversed() + (earlier?.submissions ?? []) + submissions
        case 4: submissions = submissions.map { forgery(of: $0) }
        case 5: header.checkpoint = forgery(of: header.checkpoint)
        case _: header.view += UInt64(node.configuration.voters.count)
        }
        return BFT.Block(header, submissions: submissions)
    }

    /// Returns a submission that writes another value in the name of the first voter, with this node's signature.
    private func forgery(of genuine: BFT.Submission) -> BFT.Submission {
        let entry = BFT.Entry.request(KeyValueStore.Request(id: 0, .put(key: "forged", value: "forged")))
        var submission = BFT.Submission(
            epoch: genuine.epoch, origin: 0, sequence: genuine.sequence + 50, nonce: 0, entries: [entry])
        submission.signature = signature(of: submission.signedBytes, node.configuration.submissionContext)
        return submission
    }

    /// Returns a checkpoint that makes this node the only voter.
    private func forgery(of genuine: BFT.Checkpoint) -> BFT.Checkpoint {
        var checkpoint = genuine
        (checkpoint.number, checkpoint.epoch, checkpoint.successors) = (genuine.number + 1, node.epoch, [node.own])
        return checkpoint
    }
}

extension Random.Purpose {
    fileprivate static var bftWithholding: Random.Purpose { Random.Purpose(0x0bf4) }
    fileprivate static var bftMutation: Random.Purpose { Random.Purpose(0x0bf5) }
    fileprivate static var bftReplay: Random.Purpose { Random.Purpose(0x0bf6) }
}
