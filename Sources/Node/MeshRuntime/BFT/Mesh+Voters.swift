import MeshBFT
public import MeshCore
import MeshCryptography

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

    package func changeRaftVoters<Value: Sendable>(
        _ request: (@escaping Reply<Value>) -> Request
    ) async throws(MeshError) -> Value {
        guard configuration.bft == nil else {
            throw .configuration("a cluster with Byzantine consensus has no learners; use \"mesh voters --add\"")
        }
        return try await submit(request)
    }

    package var bftHost: BFTHost {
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
