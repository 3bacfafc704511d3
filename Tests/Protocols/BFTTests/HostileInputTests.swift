import BFTSimulation
import MeshBFT
import MeshCore
import MeshCryptography
import Simulator
import Testing

@Suite("A node of Byzantine consensus under bad input")
struct HostileInputTests {
    private let settings = BFT.Settings()

    private func genesis(_ group: Bytes = "test") throws -> BFT.Configuration {
        try #require(BFT.Configuration(group: group, voters: (1...4).map { contact($0) }, settings: settings))
    }

    private func vote(_ statement: BFT.Statement, by voter: Int, in configuration: BFT.Configuration) -> BFT.Vote {
        let signature = SimulatedCryptography.signature(
            of: statement.signedBytes, context: configuration.voteContext, by: configuration.voters[voter].key)
        return BFT.Vote(statement, voter: voter, signature: signature)
    }

    /// Delivers a message, and returns the outputs; the provider's requests are among them unless it answers.
    @discardableResult
    private func deliver(_ message: BFT.Message, from peer: UInt64, to node: inout BFT.Node, answers: Bool = true)
        -> [BFT.Output]
    {
        step(.receive(message, from: NodeID(peer)), of: &node, answers: answers)
    }

    private func step(_ input: Input<BFT.Node>, of node: inout BFT.Node, answers: Bool) -> [BFT.Output] {
        var inputs: [Input<BFT.Node>] = [input]
        var outputs: [BFT.Output] = []
        var outbox = BFT.Node.Effects()
        while !inputs.isEmpty {
            node.step(inputs.removeFirst(), at: .zero, into: &outbox)
            while !outbox.isEmpty {
                guard case .output(let output) = outbox.take() else { continue }
                if answers, let request = BFT.Node.cryptographyRequest(in: output) {
                    let answer = SimulatedCryptography(identity: node.own.key).answer(request, entropy: 0)
                    inputs.append(.command(BFT.Node.command(answer: answer)))
                } else {
                    outputs.append(output)
                }
            }
        }
        return outputs
    }

    @Test("Two conflicting votes convince a node that saw neither, and only in their group")
    func equivocation() throws {
        let configuration = try genesis()
        var witness = BFT.Node(contact(1), genesis: configuration, settings: settings, nonce: 1)
        let block = BFT.BlockID(view: 2, hash: Hash256(1, 2, 3, 4))
        let votes = [BFT.Statement(nullifying: 2, epoch: 0), BFT.Statement(.notarize, epoch: 0, block)].map {
            vote($0, by: 3, in: configuration)
        }
        for vote in votes { #expect(deliver(.vote(vote), from: 4, to: &witness).isEmpty) }
        let finalize = vote(BFT.Statement(.finalize, epoch: 0, block), by: 3, in: configuration)
        guard case .equivocated(NodeID(4), let proof)? = deliver(.vote(finalize), from: 4, to: &witness).first else {
            throw WireError.invalid("a conflict without an accusation")
        }
        var other = BFT.Node(contact(2), genesis: configuration, settings: settings, nonce: 2)
        #expect(deliver(.equivocation(BFT.Equivocation(votes[0], votes[1])), from: 1, to: &other).isEmpty)
        #expect(
            deliver(.equivocation(proof), from: 1, to: &other).first?.description.hasPrefix("equivocated n4") == true)
        var foreign = BFT.Node(contact(2), genesis: try genesis("other"), settings: settings, nonce: 2)
        #expect(deliver(.equivocation(proof), from: 1, to: &foreign).map { $0.description } == ["rejected n1"])
    }

    @Test("Neither a voter nor any number of outsiders can crowd out the verification of another voter's vote")
    func verificationLimit() throws {
        let configuration = try genesis()
        var node = BFT.Node(contact(1), genesis: configuration, settings: settings, nonce: 1)
        var requestCount = 0
        for number: UInt64 in 1...300 {
            let submission = BFT.Submission(epoch: 0, origin: 1, sequence: number, nonce: 0, entries: [])
            requestCount +=
                deliver(.submission(submission), from: number & 1 == 0 ? 4 : 9 + number, to: &node, answers: false)
                .count
        }
        #expect(requestCount == 2 * BFT.verificationLimit && node.footprint.unverified == requestCount)
        let honest = vote(BFT.Statement(nullifying: 1, epoch: 0), by: 1, in: configuration)
        deliver(.vote(honest), from: 2, to: &node)
        #expect(node.footprint.votes == 1)
    }

    @Test("A vote beyond the quorum is verified only if another turns out to be invalid", arguments: [false, true])
    func surplusVote(hasForgery: Bool) throws {
        let configuration = try genesis()
        // An outsider has no vote of its own.
        var node = BFT.Node(contact(9), genesis: configuration, settings: settings, nonce: 1)
        var votes = (0..<4).map { vote(BFT.Statement(nullifying: 1, epoch: 0), by: $0, in: configuration) }
        if hasForgery { votes[1].signature = votes[0].signature }
        var outputs = votes.flatMap { deliver(.vote($0), from: UInt64($0.voter + 1), to: &node, answers: false) }
        var outbox = BFT.Node.Effects()
        var requestCount = 0
        while !outputs.isEmpty {
            guard let request = BFT.Node.cryptographyRequest(in: outputs.removeFirst()) else { continue }
            requestCount += 1
            let answer = SimulatedCryptography(identity: node.own.key).answer(request, entropy: 0)
            node.step(.command(BFT.Node.command(answer: answer)), at: .zero, into: &outbox)
            while !outbox.isEmpty { if case .output(let output) = outbox.take() { outputs.append(output) } }
        }
        #expect(node.view == 2 && node.footprint.unverified == 0 && requestCount == (hasForgery ? 4 : 3))
    }

    @Test("A submission with an invalid signature is never passed on, although its origin's link vouches for it")
    func unsignedSubmission() {
        let group = Group()
        let submission = BFT.Submission(epoch: 0, origin: 3, sequence: 9, nonce: 0, entries: [.opaque("unsigned")])
        for number: UInt64 in 1...3 {
            var node = group[number]
            deliver(.submission(submission), from: 4, to: &node)
            // Only the leader verifies it at once.
            #expect(node.footprint.submissions == (number == 1 ? 0 : 1))
            var outbox = BFT.Node.Effects()
            node.step(.timer(.view), at: .zero, into: &outbox)
            outbox.forEach { if case .send(.submission, _) = $0 { Issue.record("n\(number) passes it on") } }
            #expect(node.footprint.submissions == 0)
        }
    }

    @Test("A quorum of links decides a block, one voter does not, and invalid signatures leave work to do")
    func earlyExecution() {
        var group = Group()
        var node = group[4]
        group.ask(.put(key: "k", value: "v"), at: 1)
        var finalizes: [BFT.Vote] = []
        for sent in group.recorder.messages where sent.to == NodeID(4) {
            if case .certificate = sent.message { continue }
            if case .vote(var vote) = sent.message, vote.statement.kind == .finalize {
                vote.signature = Bytes([UInt8](repeating: 0, count: 64))
                finalizes.append(vote)
            } else {
                deliver(sent.message, from: sent.from.rawValue, to: &node)
            }
        }
        // The second vote counts only from its own voter's link.
        for vote in [finalizes[0], finalizes[0], finalizes[1]] {
            deliver(.vote(vote), from: UInt64(finalizes[0].voter + 1), to: &node)
        }
        #expect(node.view == 2 && node.ledger.height == 0)
        deliver(.vote(finalizes[1]), from: UInt64(finalizes[1].voter + 1), to: &node)
        #expect(node.ledger.store.value(of: "k") == "v" && node.finalized.view == 0 && !node.hasWork)
        let outputs = step(.timer(.proof), of: &node, answers: true)
        #expect(outputs.count == 2 && outputs.allSatisfy { $0.description.hasPrefix("rejected") })
        #expect(node.finalized.view == 0 && node.hasWork)
    }

    @Test("A node notices a finalized chain that lacks its last block")
    func divergence() {
        var (group, other) = (Group(), Group())
        group.ask(.put(key: "k", value: "one"), at: 1)
        other.ask(.put(key: "k", value: "other"), at: 1)
        other.recorder = Group.Recorder()
        other.ask(.get(key: "k"), at: 1)
        var node = group[4]
        #expect(!node.hasDiverged)
        for sent in other.recorder.messages where sent.to == NodeID(4) {
            deliver(sent.message, from: sent.from.rawValue, to: &node)
        }
        #expect(node.hasDiverged && node.ledger.store.value(of: "k") == "one")
    }

    @Test("One certificate takes a node past a thousand views, and a vote past none")
    func farViews() throws {
        let configuration = try genesis()
        var node = BFT.Node(contact(1), genesis: configuration, settings: settings, nonce: 1)
        let votes = (1...3).map { vote(BFT.Statement(nullifying: 1_000, epoch: 0), by: $0, in: configuration) }
        for vote in votes { deliver(.vote(vote), from: UInt64(vote.voter + 1), to: &node) }
        #expect(node.view == 1 && node.footprint.views == 0)
        let certificate = BFT.Certificate(
            votes[0].statement, signatures: votes.map { .init(voter: $0.voter, $0.signature) })
        deliver(.certificate(certificate), from: 2, to: &node)
        #expect(node.view == 1_001 && node.footprint.views == 1)
    }

    /// Returns the bytes cut at each length, with each byte changed, and with the largest number at each place.
    private func corruptions<Value: WireCodable>(of value: Value) -> [[UInt8]] {
        var writer = WireWriter()
        value.encode(into: &writer)
        return corruptions(writer.take())
    }

    private func corruptions(_ bytes: [UInt8]) -> [[UInt8]] {
        let largest = [UInt8](repeating: 0xff, count: 9) + [1]
        return bytes.indices.flatMap { index -> [[UInt8]] in
            let (head, tail) = (Array(bytes[..<index]), Array(bytes[(index + 1)...]))
            return [
                head, head + [bytes[index] ^ 1] + tail, head + largest + tail, head + largest[1..<9] + [0x7f] + tail,
            ]
        }
    }

    @Test("Corrupt messages, records and snapshots of every kind are refused or handled without a trap")
    func decoders() throws {
        var group = Group(nodes: 5, checkpointBytes: 1 << 10)
        group.simulation.crash(NodeID(4))
        group.ask(.openSession, at: 1)
        group.simulation.start(NodeID(4))
        let early = group[2]
        for voter: UInt64 in 1...3 { group.decide(.approval(epoch: 0, voters: (2...5).map { contact($0) }), at: voter) }
        let conflict = (1...2).map {
            vote(
                BFT.Statement(.notarize, epoch: 0, .init(view: 3, hash: Hash256($0, 0, 0, 0))), by: 0,
                in: early.configuration)
        }
        let messages = group.recorder.messages.map { $0.message } + [.equivocation(.init(conflict[0], conflict[1]))]
        var (accepted, refused) = (0, 0)
        for kind in BFT.Message.kinds.indices {
            let message = try #require(messages.last { Int($0.kind.rawValue) == kind }, "\(BFT.Message.kinds[kind])")
            #expect(message.roundTripError == nil)
            for bytes in corruptions(of: message) {
                var reader = WireReader(bytes)
                guard let decoded = try? BFT.Message(from: &reader) else {
                    refused += 1
                    continue
                }
                accepted += 1
                for var node in [early, group[2]] {
                    let height = node.ledger.height
                    deliver(decoded, from: 1, to: &node)
                    #expect(node.ledger.height == height || decoded == message)
                }
            }
        }
        #expect(accepted > 1_000 && refused > 1_000)
        for kind in BFT.Record.kinds where kind.description != "abandoned" {
            let record = try #require(group.recorder.records.first { $0.description.hasPrefix(kind.description) })
            for bytes in corruptions(of: record) {
                var reader = WireReader(bytes)
                var stable = BFT.Stable()
                if let decoded = try? BFT.Record(from: &reader) { stable.apply(decoded) }
                #expect(stable.records.count <= 2)
            }
            guard case .snapshot(_, let snapshot) = record else { continue }
            let readable = corruptions(snapshot.storage).count { (try? BFT.Ledger(snapshot: Bytes($0))) != nil }
            #expect(readable <= 3 * snapshot.count && (try? BFT.Ledger(snapshot: snapshot)) != nil)
        }
    }
}
