package import MeshCryptography

/// Sealing with OpenSSL's X25519 and AES-GCM; OpenSSL has an interface for HPKE only since 3.2.
extension HPKE {
    /// Returns the encapsulated key followed by the ciphertext.
    ///
    /// - Parameter ephemeral: A random key that is used only once.
    package static func seal(
        _ plaintext: [UInt8], for recipient: [UInt8], ephemeral: X25519Key, info: [UInt8], associated: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        guard let agreed = ephemeral.sharedSecret(with: recipient) else { throw .invalidArgument }
        let keys = keys(agreed: agreed, encapsulated: ephemeral.publicKey, recipient: recipient, info: info)
        let ciphertext = try AESGCM.seal(plaintext, key: keys.key, nonce: keys.nonce, associated: associated)
        return ephemeral.publicKey + ciphertext
    }

    package static func open(
        _ sealed: [UInt8], with recipient: X25519Key, info: [UInt8], associated: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        let encapsulated = Array(sealed.prefix(32))
        guard let agreed = recipient.sharedSecret(with: encapsulated) else { throw .rejected }
        let keys = keys(agreed: agreed, encapsulated: encapsulated, recipient: recipient.publicKey, info: info)
        return try AESGCM.open(Array(sealed.dropFirst(32)), key: keys.key, nonce: keys.nonce, associated: associated)
    }
}
