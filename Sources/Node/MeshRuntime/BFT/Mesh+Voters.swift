import MeshBFT
public import MeshCore
import MeshCryptography
import MeshHTTP

extension Mesh {
    /// Approves a change of the voters of Byzantine consensus, which takes effect once a quorum has approved the same.
    ///
    /// The approval replaces this node's earlier one, and lapses when the voters change. The others revoke the key of a
    /// removed voter, without a hand-over of its gossip writes, channels, DHT values or vault objects.
    ///
    /// - Parameters:
    ///   - newcomer: The key of a node that has never been a voter.
    ///   - leaver: The voter to remove.
    /// - Returns: Whether the change has taken effect; `false` if it needs more approvals.
    /// - Throws: ``MeshError/configuration(_:)`` if the change is impossible, if too few of the new voters are linked
    ///   for a quorum, or if the cluster runs Raft.
    @discardableResult
    public func approveVoters(
        adding newcomer: PublicKey? = nil, removing leaver: NodeID? = nil
    ) async throws(MeshError) -> Bool {
        let host = try bftHost
        // The change must apply to the current voters.
        _ = try await read("")
        let history = try await host.service.inspect { $0.configurations }
        let running = try await [id] + inspect { Array($0.linked) }
        let (change, approval): (BFT.VoterChange, BFT.Entry)
        do throws(BFT.VoterChange.Refusal) {
            change = try BFT.VoterChange(after: history, adding: newcomer.map { KeyedNode($0) }, removing: leaver)
            approval = try change.approval(running: running)
        } catch {
            throw .configuration(error.text)
        }
        if change.isDone { return true }
        _ = try await Self.awaitReply { host.submit(approval, $0) }
        try await host.service.wait { change.progress(at: $0) != .approved }
        let progress = try await host.service.inspect { change.progress(at: $0) }
        guard progress != .superseded else {
            throw .configuration("the voters have changed in another way meanwhile; check them and try again")
        }
        return progress == .done
    }

    fileprivate func changeRaftVoters<Value: Sendable>(
        _ request: (@escaping Reply<Value>) -> Request
    ) async throws(MeshError) -> Value {
        guard configuration.bft == nil else {
            throw .configuration("a cluster with Byzantine consensus has no learners; use \"mesh voters --add\"")
        }
        return try await submit(request)
    }

    fileprivate var bftHost: BFTHost {
        get throws(MeshError) {
            guard let host = configuration.bftHost else {
                throw .configuration(
                    "this cluster runs Raft, whose voters change by \"mesh join\", \"mesh remove\" and "
                        + "\"mesh voters --promote\"; \"mesh status\" shows them")
            }
            return host
        }
    }
}

extension BFT.VoterChange.Refusal {
    fileprivate var text: String {
        switch self {
        case .neverVoted(let node): "\(node) has never been a voter"
        case .hasVoted(let node): "\(node) has been a voter before; a node must return under a new key"
        case .invalidCount: "a cluster needs 1 to \(BFT.voterLimit) voters"
        case .noQuorum(let quorum, of: let count, let absent):
            "the new voters might have no quorum, which is \(quorum) of \(count), without "
                + "\(absent.map(\.description).joined(separator: ", ")); start or replace those first"
        }
    }
}

/// The routes for the voters of either consensus.
extension ControlHandler {
    static let voterRoutes: [Route] = [
        Route("GET /voters") { handler, _ in
            handler.respond { [mesh = handler.mesh] in
                let equivocations = try mesh.bftHost.equivocations.sorted { $0.key < $1.key }
                let history = try await mesh.bftHost.service.inspect { $0.configurations }
                let configuration = history[history.count - 1]
                let known = try await mesh.status.peerDetails.compactMap(\.contact)
                let voters = configuration.voters.compactMap { PublicKey($0.key) }.map { key -> JSON in
                    let contact = known.first { $0.key == key } ?? Contact(key: key, address: nil)
                    return ["id": .node(key.id), "contact": .text("\(contact)")]
                }
                return [
                    "epoch": .number(configuration.epoch), "quorum": .count(configuration.quorum),
                    "voters": .list(voters),
                    "equivocations": .list(equivocations.compactMap { $0.value.json(in: history) }),
                ]
            }
        },
        Route("POST /voters", options: ["add=", "remove="], access: .owner) { handler, request in
            let newcomer = try request.text("add").map { text in
                do { return try Contact(text).key } catch { throw RequestError("\(error)") }
            }
            let leaver = try request.text("remove").map { text in
                guard let node = NodeID(text: text) else { throw RequestError("write the node as n7") }
                return node
            }
            handler.respond {
                ["changed": .flag(try await handler.mesh.approveVoters(adding: newcomer, removing: leaver))]
            }
        },
        Route("PUT /voters/NODE") { handler, request in
            let node = try request.node(at: 1)
            handler.respond { ["promoted": .flag(try await handler.mesh.changeRaftVoters { .promote(node, $0) })] }
        },
        Route("PUT /voters?count=") { handler, request in
            let count = try request.number("count", in: 1...Raft.Settings.memberLimit) ?? 1
            handler.respond {
                try await handler.mesh.changeRaftVoters { .chooseVoterCount(count, $0) }
                return ["count": .count(count)]
            }
        },
    ]
}

extension BFT.Equivocation {
    /// The proof in a form that any implementation of Ed25519 can verify; `nil` if its epoch is unknown.
    fileprivate func json(in history: [BFT.Configuration]) -> JSON? {
        func hexadecimal(_ bytes: [UInt8]) -> JSON {
            let digits = bytes.flatMap { [hexadecimalDigit($0 >> 4), hexadecimalDigit($0 & 15)] }
            return .text(String(decoding: digits, as: UTF8.self))
        }
        guard let configuration = history.first(where: { $0.epoch == first.statement.epoch }) else { return nil }
        let votes = [first, second].map { vote -> JSON in
            let signed = Cryptography.signedBytes(vote.statement.signedBytes, context: configuration.voteContext)
            return [
                "statement": .text(vote.statement.description), "signed": hexadecimal(signed),
                "signature": hexadecimal(vote.signature.storage),
            ]
        }
        let voter = configuration.voters[first.voter]
        return ["id": .node(voter.node), "key": hexadecimal(voter.key.bytes), "votes": .list(votes)]
    }
}
