import MeshCore

/// Signs a node's channel items, and verifies the signatures of other nodes.
struct ChannelSigner: Sendable {
    /// The signing identity; `nil` for in-process nodes, which trust each other.
    let identity: Identity?

    /// Signs the hash of a batch or acknowledgement for one channel.
    func signature(of hash: Channel.BatchHash, in channel: Bytes) -> Bytes {
        guard let identity else { return Bytes() }
        let signature = identity.sign(ChannelSignature.message(of: hash, in: channel))
        return ChannelSignature.encoded(signature, key: identity.publicKey.bytes)
    }

    func verify(_ claim: Channel.SignatureClaim, in channel: Bytes) -> Bool {
        identity == nil || ChannelSignature.check(of: claim, in: channel)?.passes == true
    }

    /// Whether this node has signed a change of a role.
    func hasSigned(_ change: Channel.MembershipChange, in channel: Bytes) -> Bool {
        let signature = Array(change.signature.slice.dropFirst(PublicKey.byteCount))
        return identity?.publicKey.verifies(signature, of: ChannelSignature.message(of: change.hash, in: channel))
            ?? false
    }
}
