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
    /// - Throws: ``MeshError/configuration(_:)`` if the change is impossible, or if the cluster runs Raft.
    @discardableResult
    public func approveVoters(
        adding newcomer: PublicKey? = nil, removing leaver: NodeID? = nil
    ) async throws(MeshError) -> Bool {
        let host = try bftHost
        // The change must apply to the current voters.
        _ = try await read("")
        let history = try await host.service.inspect { $0.configurations }
        let current = history[history.count - 1]
        let voters = try Self.voters(after: history, adding: newcomer.map { KeyedNode($0) }, removing: leaver)
        if voters == current.voters, newcomer != nil || leaver != nil { return true }
        // An approval of the current voters withdraws the earlier one.
        _ = try await Self.awaitReply { host.submit(.approval(epoch: current.epoch, voters: voters), $0) }
        let (epoch, decided) = try await host.service.inspect { node in
            (node.epoch, node.epoch == current.epoch ? node.ledger.successors : node.configuration.voters)
        }
        guard decided == voters || decided.isEmpty && epoch == current.epoch else {
            throw .configuration("the voters have changed in another way meanwhile; check them and try again")
        }
        return decided == voters
    }

    private static func voters(
        after history: [BFT.Configuration], adding newcomer: KeyedNode?, removing leaver: NodeID?
    ) throws(MeshError) -> [KeyedNode] {
        let (current, everyone) = (history[history.count - 1].voters, history.flatMap(\.voters))
        if let leaver, !everyone.contains(where: { $0.node == leaver }) {
            throw .configuration("\(leaver) has never been a voter")
        }
        var voters = current.filter { $0.node != leaver }
        if let newcomer, !voters.contains(newcomer) {
            guard !everyone.contains(where: { $0.node == newcomer.node }) else {
                throw .configuration("\(newcomer.node) has been a voter before; a node must return under a new key")
            }
            voters = (voters + [newcomer]).sorted { $0.node < $1.node }
        }
        guard BFT.Configuration.areValid(voters) else {
            throw .configuration("a cluster needs 1 to \(BFT.voterLimit) voters")
        }
        return voters
    }

    fileprivate var bftHost: BFTHost {
        get throws(MeshError) {
            guard let host = configuration.bftHost else {
                throw .configuration("this cluster runs Raft, whose voters change by \"mesh join\" and \"mesh remove\"")
            }
            return host
        }
    }
}

/// The routes for the voters of Byzantine consensus.
extension ControlHandler {
    static let voterRoutes: [Route] = [
        Route("GET /voters") { handler, _ in
            handler.respond { [mesh = handler.mesh] in
                let configuration = try await mesh.bftHost.service.inspect { $0.configuration }
                let known = try await mesh.status.peerDetails.compactMap(\.contact)
                let voters = configuration.voters.compactMap { PublicKey($0.key) }.map { key -> JSON in
                    let contact = known.first { $0.key == key } ?? Contact(key: key, address: nil)
                    return ["id": .node(key.id), "contact": .text("\(contact)")]
                }
                return [
                    "epoch": .number(configuration.epoch), "quorum": .count(configuration.quorum),
                    "voters": .list(voters),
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
    ]
}
