import MeshCore

/// Signs a node's channel items, and verifies the signatures of other nodes.
///
/// Each signature is prefixed with the author's public key. A node ID is derived from the hash of that key, so any node
/// can verify batches of authors that it has never met or that have left.
struct ChannelSigner: Sendable {
    /// The signing identity; `nil` for in-process nodes, which trust each other.
    let identity: Identity?

    /// Signs the hash of a batch or acknowledgement for one channel.
    func signature(of hash: Channel.BatchHash, in channel: Bytes) -> Bytes {
        guard let identity else { return Bytes() }
        return Bytes(identity.publicKey.bytes + identity.sign(Self.signedBytes(hash, channel)))
    }

    func verify(_ claim: Channel.SignatureClaim, in channel: Bytes) -> Bool {
        guard identity != nil else { return true }
        let signature = claim.signature.slice
        guard let key = PublicKey(Array(signature.prefix(PublicKey.byteCount))), key.id == claim.author else {
            return false
        }
        return key.verifies(Array(signature.dropFirst(PublicKey.byteCount)), of: Self.signedBytes(claim.hash, channel))
    }

    /// Whether this node has signed a change of a role.
    func hasSigned(_ change: Channel.MembershipChange, in channel: Bytes) -> Bool {
        let signature = Array(change.signature.slice.dropFirst(PublicKey.byteCount))
        return identity?.publicKey.verifies(signature, of: Self.signedBytes(change.hash, channel)) ?? false
    }

    /// Returns the bytes to sign, which include the channel name so that a batch cannot be replayed in another channel.
    private static func signedBytes(_ hash: Channel.BatchHash, _ channel: Bytes) -> [UInt8] {
        var writer = WireWriter(appendingTo: Array("mesh channel ".utf8))
        writer.bytes(channel)
        hash.encode(into: &writer)
        return writer.take()
    }
}
