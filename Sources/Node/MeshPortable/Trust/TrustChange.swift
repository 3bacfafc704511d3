public import MeshCore

/// A change of a node's trusted keys.
public enum TrustChange: Hashable, Sendable {
    /// Trusts a key, with the address of its node.
    case trust(Contact)
    /// Revokes a key permanently.
    case revoke(PublicKey)
    /// Excludes a node permanently; a node that leaves permanently revokes its own key.
    case shutOut(NodeID)
}

extension TrustChange {
    /// Returns the changes that a peer must be allowed to make, if a message forwards a change of the Raft group.
    ///
    /// Whoever may remove members may also add and promote them, and every node may change itself.
    package static func implied(by message: MeshNode.Message, from peer: NodeID) -> [TrustChange] {
        guard case .raft(.forward(let forward)) = message, case .change(let changes, _)? = forward.change else {
            return []
        }
        return changes.filter { $0.node != peer }.map { .shutOut($0.node) }
    }
}
