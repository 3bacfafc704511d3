import MeshBFT
import MeshCore
import MeshCryptography
import Scenarios

/// Follows whether a run stays within the faults under which the protocol promises anything.
struct BFTTolerance: Sendable {
    /// The configurations that honest nodes have reached.
    private var configurations: [BFT.Configuration] = []
    /// The nodes that are crashed or paused.
    private var stopped: [NodeID] = []

    mutating func observe(_ node: BFT.Node) {
        if node.configurations.count > configurations.count { configurations = node.configurations }
    }

    mutating func note(_ node: NodeID, isStopped: Bool) {
        stopped.removeAll { $0 == node }
        if isStopped { stopped.append(node) }
    }

    /// Why no property need hold; `nil` if at most f voters of each epoch are Byzantine.
    func excess(of byzantine: [NodeID]) -> UntestedReason? {
        for configuration in configurations {
            let (count, voters) = (byzantine.count { configuration.index(of: $0) != nil }, configuration.voters.count)
            guard count > voters - configuration.quorum else { continue }
            return UntestedReason(
                reason:
                    "\(count) of \(voters) voters were Byzantine or lost stored data, and such nodes are not checked",
                advice: "keep to \(voters - configuration.quorum)")
        }
        return nil
    }

    /// Whether a quorum of the last epoch is running, apart from some nodes.
    func hasQuorum(without absent: [NodeID]) -> Bool {
        guard let last = configurations.last else { return false }
        return last.voters.count { !stopped.contains($0.node) && !absent.contains($0.node) } >= last.quorum
    }
}
