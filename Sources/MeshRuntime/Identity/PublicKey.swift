import COpenSSL
public import MeshCore
import MeshCryptography

/// The public half of a node's identity: a 32-byte Ed25519 key.
///
/// Its string form has 56 letters and digits, of which the last five are a checksum, so a mistyped or truncated key is
/// detected instead of being taken for an unknown node's.
public struct PublicKey: Hashable, Sendable {
    /// The key as RFC 8032 encodes it.
    public let bytes: [UInt8]
    /// The node's id: the first eight bytes of the key's SHA-256, big-endian.
    ///
    /// Two keys may have the same id; an accidental collision is expected among about 2^32 nodes. Trust is based on
    /// keys: a node keeps the key that it saw first and refuses the other with ``Refusal/idTaken``.
    public let id: NodeID

    /// The size of a key in bytes.
    public static let byteCount = 32

    /// Returns `nil` unless there are 32 bytes, or if the key has the reserved id 0 (one key in 2^64).
    public init?(_ bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        let digest = SHA256.digest(of: bytes)
        let id = digest.prefix(8).reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
        guard id != 0 else { return nil }
        self.bytes = bytes
        self.id = NodeID(id)
    }

    /// - Throws: ``IdentityError/notAKey(text:)`` for an invalid key.
    public init(_ text: some StringProtocol) throws(IdentityError) {
        guard let bytes = Base32.bytes(text), bytes.count == Self.byteCount + 3 else {
            throw .notAKey(text: String(text))
        }
        let key = Array(bytes.prefix(Self.byteCount))
        guard Array(bytes.suffix(3)) == Self.check(key), let value = PublicKey(key) else {
            throw .notAKey(text: String(text))
        }
        self = value
    }

    /// Whether `signature` is a signature of `bytes` by the matching private key.
    public func verifies(_ signature: [UInt8], of bytes: [UInt8]) -> Bool {
        guard Ed25519.isAcceptable(signature: signature, key: self.bytes),
            let key = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, self.bytes, self.bytes.count)
        else { return false }
        defer { unsafe EVP_PKEY_free(key) }
        guard let context = unsafe EVP_MD_CTX_new() else { return false }
        defer { unsafe EVP_MD_CTX_free(context) }
        guard unsafe EVP_DigestVerifyInit(context, nil, nil, nil, key) == 1 else { return false }
        let isGood = unsafe EVP_DigestVerify(context, signature, signature.count, bytes, bytes.count) == 1
        ERR_clear_error()
        return isGood
    }

    private static func check(_ key: [UInt8]) -> [UInt8] {
        let checksum = Checksum.crc32c(key)
        return [0, 8, 16].map { UInt8(truncatingIfNeeded: checksum >> ($0 as UInt32)) }
    }
}

extension PublicKey: CustomStringConvertible {
    /// The string form, for another node's configuration.
    public var description: String { Base32.text(bytes + Self.check(bytes)) }
}

/// The hash for ids and tokens.
enum SHA256 {
    static func digest(of bytes: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        _ = unsafe COpenSSL.SHA256(bytes, bytes.count, &digest)
        return digest
    }
}
