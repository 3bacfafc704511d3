import MeshCore

/// Single-shot hybrid public key encryption in base mode: DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM.
///
/// This derives the cipher's key. The platform supplies X25519 and AES-GCM.
///
/// Source: RFC 9180, sections 4, 4.1, 5.1 and 6.1.
package enum HPKE {
    /// The input of AES-GCM.
    package struct Keys {
        package let key: [UInt8]
        package let nonce: [UInt8]
    }

    /// The `info` of everything that nodes seal.
    package static var sealInfo: [UInt8] { ("mesh seal 1" as Bytes).storage }

    private static var kemSuite: [UInt8] { ("KEM" as Bytes).storage + [0x00, 0x20] }
    private static var suite: [UInt8] { ("HPKE" as Bytes).storage + [0x00, 0x20, 0x00, 0x01, 0x00, 0x01] }

    /// Derives the keys from the result of X25519, and from the public keys of the sender and of the recipient.
    package static func keys(agreed: [UInt8], encapsulated: [UInt8], recipient: [UInt8], info: [UInt8]) -> Keys {
        schedule(sharedSecret(agreed, kemContext: encapsulated + recipient), info: info)
    }

    /// `ExtractAndExpand`, which turns the result of X25519 into the KEM's secret.
    package static func sharedSecret(_ agreed: [UInt8], kemContext: [UInt8]) -> [UInt8] {
        expand(kemSuite, extract(kemSuite, salt: [], "eae_prk", agreed), "shared_secret", kemContext, count: 32)
    }

    /// `KeySchedule` without a pre-shared key.
    package static func schedule(_ shared: [UInt8], info: [UInt8]) -> Keys {
        var context: [UInt8] = [0]
        context += extract(suite, salt: [], "psk_id_hash", [])
        context += extract(suite, salt: [], "info_hash", info)
        let secret = extract(suite, salt: shared, "secret", [])
        return Keys(
            key: expand(suite, secret, "key", context, count: 16),
            nonce: expand(suite, secret, "base_nonce", context, count: 12))
    }

    private static func extract(_ suite: [UInt8], salt: [UInt8], _ label: Bytes, _ material: [UInt8]) -> [UInt8] {
        hmac(key: salt, labeled(material, suite, label))
    }

    /// - Parameter count: At most 32, which is one block of HKDF.
    private static func expand(_ suite: [UInt8], _ key: [UInt8], _ label: Bytes, _ info: [UInt8], count: UInt8)
        -> [UInt8]
    {
        Array(hmac(key: key, [0, count] + labeled(info + [1], suite, label)).prefix(Int(count)))
    }

    private static func labeled(_ bytes: [UInt8], _ suite: [UInt8], _ label: Bytes) -> [UInt8] {
        ("HPKE-v1" as Bytes).storage + suite + label.storage + bytes
    }

    /// HMAC-SHA256 (RFC 2104) with a key of at most 64 bytes.
    private static func hmac(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        let block = key + [UInt8](repeating: 0, count: 64 - key.count)
        return SHA256.hash(block.map { $0 ^ 0x5c } + SHA256.hash(block.map { $0 ^ 0x36 } + message))
    }
}
