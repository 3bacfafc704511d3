package import MeshBFT
package import MeshCore
import MeshCryptography
package import Simulator

/// Checks the safety properties on what leaves honest nodes, for simulations and for enumerated cases.
package struct BFTMonitor: Sendable {
    private struct Sighting<Value: Sendable>: Sendable {
        let value: Value
        let context: EventContext
    }

    /// A view of one node, or of the whole group.
    private struct Place: Comparable, Sendable {
        let epoch: UInt64
        let view: UInt64
        let node: UInt64

        init(_ statement: BFT.Statement, node: UInt64) {
            (epoch, view, self.node) = (statement.epoch, statement.view, node)
        }

        static func < (left: Place, right: Place) -> Bool {
            (left.epoch, left.view, left.node) < (right.epoch, right.view, right.node)
        }
    }

    package private(set) var violations: [Violation] = []
    /// The nodes that are or have been Byzantine, or have lost their disks.
    private(set) var byzantine: [NodeID] = []
    /// The digest of the block and its results at each height.
    private var executions: SortedMap<UInt64, Sighting<UInt64>> = SortedMap()
    private var checkpoints: SortedMap<UInt64, Sighting<Hash256>> = SortedMap()
    /// The votes of each node, and under the node 0 the certified statements.
    private var statements: SortedMap<Place, [Sighting<BFT.Statement>]> = SortedMap()
    private var lastValid: BFT.Certificate?
    private(set) var lastVotes: SortedMap<NodeID, BFT.Statement> = SortedMap()
    /// How often each entry, by a digest with its origin, has been submitted and not applied.
    private var unapplied: SortedMap<UInt64, Int> = SortedMap()

    package init() {}

    package var hasExecuted: Bool { !executions.isEmpty }

    package func isHonest(_ node: NodeID) -> Bool { !byzantine.contains(node) }

    package mutating func distrust(_ node: NodeID) { if isHonest(node) { byzantine.append(node) } }

    /// - Complexity: O(votes of all nodes).
    func votes(of node: NodeID) -> [BFT.Statement] {
        var votes: [BFT.Statement] = []
        for (place, sightings) in statements where place.node == node.rawValue { votes += sightings.map { $0.value } }
        return votes
    }

    package mutating func report(_ property: Property, _ text: String, _ evidence: [Evidence], line: UInt = #line) {
        violations.addFirst(property, text, evidence, line: line)
    }

    private static func key(of entry: BFT.Entry, origin: NodeID) -> UInt64 {
        var digest = Digest()
        digest.fields(origin, entry)
        return digest.value
    }

    package mutating func didSubmit(_ entry: BFT.Entry, at node: NodeID) {
        unapplied[Self.key(of: entry, origin: node), default: 0] += 1
    }

    // MARK: - Messages

    /// Checks a message that leaves an honest node, and returns the node's own vote in it.
    @discardableResult
    package mutating func didSend(
        _ message: BFT.Message, _ configurations: [BFT.Configuration], _ context: EventContext
    ) -> BFT.Statement? {
        var vote: BFT.Statement?
        if case .vote(let signed) = message { vote = signed.statement }
        if case .proposal(let block, _, let certificates) = message {
            vote = BFT.Statement(.notarize, epoch: block.header.epoch, block.id)
            check(block.header.checkpoint, context)
            for certificate in certificates where certificate != lastValid {
                check(certificate, configurations, context)
            }
        }
        if case .certificate(let certificate) = message, certificate != lastValid {
            check(certificate, configurations, context)
        }
        guard let vote else { return nil }
        if let earlier = add(vote, at: Place(vote, node: context.node.rawValue), context) {
            report(
                BFTProperties.votes,
                "\(context.node.description) signs \(vote.description) after \(earlier.value.description)",
                [earlier.context.evidence("sends the first vote"), context.evidence("sends the second vote")])
        }
        // A node votes so only for a block whose notarization it has, but need not pass on.
        if vote.kind == .finalize { noteCertified(BFT.Statement(.notarize, epoch: vote.epoch, vote.block), context) }
        if lastVotes[context.node].map({ Place($0, node: 0) < Place(vote, node: 0) }) ?? true {
            lastVotes[context.node] = vote
        }
        return vote
    }

    /// Notes a statement, and returns an earlier one that excludes it.
    private mutating func add(_ statement: BFT.Statement, at place: Place, _ context: EventContext)
        -> Sighting<BFT.Statement>?
    {
        let earlier = statements[place] ?? []
        guard !earlier.contains(where: { $0.value == statement }) else { return nil }
        statements[place] = earlier + [Sighting(value: statement, context: context)]
        return earlier.first { other in
            let kinds = [other.value.kind, statement.kind]
            guard kinds.contains(.nullify) else {
                // A voter may finalize a notarized block for which it did not vote.
                return other.value.block != statement.block && (kinds[0] == kinds[1] || place.node == 0)
            }
            return kinds.contains(.finalize)
        }
    }

    private mutating func check(
        _ certificate: BFT.Certificate, _ configurations: [BFT.Configuration], _ context: EventContext
    ) {
        let statement = certificate.statement
        guard statement.epoch < UInt64(configurations.count) else { return }
        let configuration = configurations[Int(statement.epoch)]
        let (bytes, count) = (statement.signedBytes, configuration.voters.count)
        let signerCount = configuration.voters.indices.count { voter in
            certificate.signatures.contains { signature in
                signature.voter == voter
                    && signature.bytes
                        == SimulatedCryptography.signature(
                            of: bytes, context: configuration.voteContext, by: configuration.voters[voter].key)
            }
        }
        if signerCount < count - (count - 1) / 3 {
            report(
                BFTProperties.certificates,
                "\(context.node.description) accepts \(statement.description) from \(signerCount) of \(count) voters",
                [context.evidence("passes the certificate on")])
        }
        lastValid = certificate
        noteCertified(statement, context)
    }

    private mutating func noteCertified(_ statement: BFT.Statement, _ context: EventContext) {
        guard let earlier = add(statement, at: Place(statement, node: 0), context) else { return }
        report(
            BFTProperties.finality, "both \(earlier.value.description) and \(statement.description) are certified",
            [earlier.context.evidence("has the first certificate"), context.evidence("has the second certificate")])
    }

    private mutating func check(_ checkpoint: BFT.Checkpoint, _ context: EventContext) {
        guard let earlier = checkpoints[checkpoint.number] else {
            return checkpoints[checkpoint.number] = Sighting(value: checkpoint.hash, context: context)
        }
        guard earlier.value != checkpoint.hash else { return }
        report(
            BFTProperties.agreement, "checkpoint \(checkpoint.number) has two hashes",
            [earlier.context.evidence("proposes the first"), context.evidence("proposes the second")])
    }

    // MARK: - Outputs

    package mutating func didOutput(_ output: BFT.Output, _ context: EventContext) {
        switch output {
        case .applied(let height, let block, let entries): checkExecution(height, block, entries, context)
        case .equivocated(let accused, _), .rejected(let accused):
            guard isHonest(accused) else { return }
            report(
                BFTProperties.accusations,
                "\(context.node.description) accuses \(accused.description), which is honest",
                [context.evidence("reports \(output.description)")])
        case .halted:
            report(
                BFTProperties.resumption, "\(context.node.description) cannot read its snapshot",
                [context.evidence("halts")])
        case .reply, .outcomeUnknown, .installed, .reconfigured, .cryptographyFailed, .cryptography: break
        }
    }

    private mutating func checkExecution(
        _ height: UInt64, _ block: BFT.BlockID, _ entries: [BFT.AppliedEntry], _ context: EventContext
    ) {
        var digest = Digest()
        digest.fields(block, entries)
        if let earlier = executions[height] {
            guard earlier.value != digest.value else { return }
            return report(
                BFTProperties.agreement,
                "\(earlier.context.node.description) and \(context.node.description) differ at height \(height)",
                [earlier.context.evidence("executes a block"), context.evidence("executes \(block.description)")])
        }
        executions[height] = Sighting(value: digest.value, context: context)
        for applied in entries where isHonest(applied.origin) {
            let key = Self.key(of: applied.entry, origin: applied.origin)
            guard let count = unapplied[key] else {
                return report(
                    BFTProperties.authentic,
                    "height \(height) has an entry of \(applied.origin.description) that is forged or repeated",
                    [context.evidence("executes \(block.description)")])
            }
            unapplied[key] = count > 1 ? count - 1 : nil
        }
    }
}
