package import MeshCore
import MeshCryptography

/// A signature of a channel's item, in the parts that an implementation of Ed25519 verifies.
///
/// Each signature is prefixed with the author's public key. A node ID is derived from the hash of that key, so any node
/// can verify batches of authors that it has never met or that have left.
package struct ChannelSignature: Sendable {
    package let key: [UInt8]
    package let signature: [UInt8]
    /// The bytes that were signed.
    package let message: [UInt8]

    /// Returns `nil` if the claim is false whatever a library says: the key is not the author's, or a part is weak.
    package init?(_ claim: Channel.SignatureClaim, in channel: Bytes) {
        key = Array(claim.signature.slice.prefix(PeerKey.byteCount))
        signature = Array(claim.signature.slice.dropFirst(PeerKey.byteCount))
        guard Ed25519.isAcceptable(signature: signature, key: key), NodeID(ofKey: key) == claim.author else {
            return nil
        }
        message = Self.message(of: claim.hash, in: channel)
    }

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
}

extension NodeID {
    /// The first eight bytes of a key's SHA-256, big-endian; `nil` for the reserved id 0, and unless there are 32 bytes.
    package init?(ofKey key: [UInt8]) {
        guard key.count == PeerKey.byteCount, case let id = Hash256(hashing: key).word0, id != 0 else { return nil }
        self.init(id)
    }
}
