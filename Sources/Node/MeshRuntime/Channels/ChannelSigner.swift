import MeshCore

/// Signs a node's channel items, and verifies the signatures of other nodes.
struct ChannelSigner: Sendable {
    /// The signing identity; `nil` for in-process nodes, which trust each other.
    let identity: Identity?

    /// Returns the signature, or no bytes if a verification succeeds; otherwise `nil`.
    func perform(_ operation: ChannelSigning.Operation) -> [UInt8]? {
        switch operation {
        case .sign(_, let message): identity?.sign(message)
        case .verify(_, _, _, let check): check.passes ? [] : nil
        }
    }

    /// Whether this node has signed a change of a role.
    func hasSigned(_ change: Channel.MembershipChange, in channel: Bytes) -> Bool {
        let signature = Array(change.signature.slice.dropFirst(PublicKey.byteCount))
        return identity?.publicKey.verifies(signature, of: ChannelSignature.message(of: change.hash, in: channel))
            ?? false
    }
}
