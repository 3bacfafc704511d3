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
