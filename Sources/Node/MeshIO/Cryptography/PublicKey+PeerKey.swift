import MeshCore
package import MeshCryptography

// Conversions between the key of the runtime's interface and that of the state machines.

extension PeerKey {
    package init(_ key: PublicKey) {
        guard let converted = PeerKey(bytes: key.bytes) else { fatalError("a public key has 32 bytes") }
        self = converted
    }
}

extension KeyedNode {
    package init(_ key: PublicKey) { self.init(key.id, key: PeerKey(key)) }
}

extension PublicKey {
    /// Returns `nil` if the key has the reserved id 0.
    package init?(_ key: PeerKey) { self.init(key.bytes) }
}

extension Mesh {
    /// The node's public key; `nil` for a node that was created without an identity.
    public var publicKey: PublicKey? { services.identity?.publicKey }
}
