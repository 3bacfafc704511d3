import MeshBFT
import MeshCore
import MeshCryptography
import MeshHTTP
import MeshRuntime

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
