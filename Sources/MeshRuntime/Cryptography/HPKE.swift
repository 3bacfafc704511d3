import COpenSSL
package import MeshCryptography

/// Single-shot hybrid public key encryption in base mode: DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM.
///
/// OpenSSL has an interface for it only since 3.2, so this composes the primitives of 3.0.
///
/// Source: RFC 9180, sections 4, 4.1, 5.1 and 6.1.
package enum HPKE {
    private static let kemSuite: [UInt8] = Array("KEM".utf8) + [0x00, 0x20]
    private static let suite: [UInt8] = Array("HPKE".utf8) + [0x00, 0x20, 0x00, 0x01, 0x00, 0x01]
    private static let version: [UInt8] = Array("HPKE-v1".utf8)

    /// Returns the encapsulated key followed by the ciphertext.
    ///
    /// - Parameter ephemeral: A random key that is used only once.
    package static func seal(
        _ plaintext: [UInt8], for recipient: [UInt8], ephemeral: X25519Key, info: [UInt8], associated: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        guard let agreed = ephemeral.sharedSecret(with: recipient) else { throw .invalidArgument }
        let (key, nonce) = try schedule(sharedSecret(agreed, kemContext: ephemeral.publicKey + recipient), info: info)
        return ephemeral.publicKey + (try AESGCM.seal(plaintext, key: key, nonce: nonce, associated: associated))
    }

    package static func open(
        _ sealed: [UInt8], with recipient: X25519Key, info: [UInt8], associated: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        let encapsulated = Array(sealed.prefix(32))
        guard let agreed = recipient.sharedSecret(with: encapsulated) else { throw .rejected }
        let (key, nonce) = try schedule(
            sharedSecret(agreed, kemContext: encapsulated + recipient.publicKey), info: info)
        return try AESGCM.open(Array(sealed.dropFirst(32)), key: key, nonce: nonce, associated: associated)
    }

    /// `ExtractAndExpand`, which turns the result of X25519 into the KEM's secret.
    package static func sharedSecret(_ agreed: [UInt8], kemContext: [UInt8]) throws(Cryptography.Failure) -> [UInt8] {
        try expand(kemSuite, extract(kemSuite, salt: [], "eae_prk", agreed), "shared_secret", kemContext, count: 32)
    }

    /// `KeySchedule` without a pre-shared key.
    package static func schedule(
        _ shared: [UInt8], info: [UInt8]
    ) throws(Cryptography.Failure) -> (key: [UInt8], nonce: [UInt8]) {
        var context: [UInt8] = [0]
        context += try extract(suite, salt: [], "psk_id_hash", [])
        context += try extract(suite, salt: [], "info_hash", info)
        let secret = try extract(suite, salt: shared, "secret", [])
        let key = try expand(suite, secret, "key", context, count: 16)
        return (key, try expand(suite, secret, "base_nonce", context, count: AESGCM.nonceByteCount))
    }

    private static func extract(
        _ suite: [UInt8], salt: [UInt8], _ label: String, _ material: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        let labeled: [UInt8] = [version, suite, Array(label.utf8), material].flatMap { $0 }
        return try HKDF.derive(EVP_KDF_HKDF_MODE_EXTRACT_ONLY, key: labeled, salt: salt, info: [], count: 32)
    }

    private static func expand(
        _ suite: [UInt8], _ key: [UInt8], _ label: String, _ info: [UInt8], count: Int
    ) throws(Cryptography.Failure) -> [UInt8] {
        let labeled: [UInt8] = [[0, UInt8(count)], version, suite, Array(label.utf8), info].flatMap { $0 }
        return try HKDF.derive(EVP_KDF_HKDF_MODE_EXPAND_ONLY, key: key, salt: [], info: labeled, count: count)
    }
}
