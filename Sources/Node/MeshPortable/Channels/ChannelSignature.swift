package import MeshCore

/// The signatures of a channel's items.
///
/// Each signature is prefixed with the author's public key. A node ID is derived from the hash of that key, so any node
/// can verify batches of authors that it has never met or that have left.
package enum ChannelSignature {
    /// Returns the bytes to sign, which include the channel name so that a batch cannot be replayed in another channel.
    package static func message(of hash: Channel.BatchHash, in channel: Bytes) -> [UInt8] {
        let context: Bytes = "mesh channel "
        var writer = WireWriter(appendingTo: context.storage)
        writer.bytes(channel)
        hash.encode(into: &writer)
        return writer.take()
    }

    /// Returns a signature in the form that a channel stores.
    package static func encoded(_ signature: [UInt8], key: [UInt8]) -> Bytes { Bytes(key + signature) }

    /// Returns what decides a claim; `nil` if it is false in any case, for example because the key is not the author's.
    package static func check(of claim: Channel.SignatureClaim, in channel: Bytes) -> SignatureCheck? {
        let bytes = claim.signature.slice
        guard let key = PublicKey(Array(bytes.prefix(PublicKey.byteCount))), key.id == claim.author else { return nil }
        return key.check(Array(bytes.dropFirst(PublicKey.byteCount)), of: message(of: claim.hash, in: channel))
    }
}
