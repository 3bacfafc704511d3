import COpenSSL
package import MeshCore
package import MeshCryptography

/// Performs the cryptographic requests of a node's state machines with OpenSSL.
///
/// An encrypted value is the nonce, the ciphertext and the tag of AES-256-GCM. A sealed one is the encapsulated key and
/// the ciphertext of ``HPKE``. In both, the context is the associated data.
package struct OpenSSLCryptography: Sendable {
    private let identity: Identity
    /// The X25519 form of the identity; `nil` if OpenSSL lacks the algorithm.
    private let agreementKey: X25519Key?

    package init(_ identity: Identity) {
        self.identity = identity
        self.agreementKey = X25519Key(identity)
    }

    package func perform(_ operation: Cryptography.Operation) -> Result<Bytes, Cryptography.Failure> {
        // A failure leaves entries in the thread's error queue, which TLS would take for its own.
        defer { ERR_clear_error() }
        do throws(Cryptography.Failure) { return .success(Bytes(try result(of: operation))) } catch {
            return .failure(error)
        }
    }

    private func result(of operation: Cryptography.Operation) throws(Cryptography.Failure) -> [UInt8] {
        switch operation {
        case .sign(let bytes, let context):
            return identity.sign(Cryptography.signedBytes(bytes, context: context))
        case .verify(let bytes, let context, let signature, let signer):
            let signed = Cryptography.signedBytes(bytes, context: context)
            guard PublicKey(signer)?.verifies(signature.storage, of: signed) == true else { throw .rejected }
            return []
        case .encrypt(let bytes, let context, let key):
            guard key.count == Cryptography.keyByteCount else { throw .invalidArgument }
            let nonce = try Self.random(count: AESGCM.nonceByteCount)
            return nonce + (try AESGCM.seal(bytes.storage, key: key.storage, nonce: nonce, associated: context.storage))
        case .decrypt(let bytes, let context, let key):
            guard key.count == Cryptography.keyByteCount else { throw .invalidArgument }
            guard bytes.count >= AESGCM.nonceByteCount else { throw .rejected }
            return try AESGCM.open(
                Array(bytes.slice.dropFirst(AESGCM.nonceByteCount)), key: key.storage,
                nonce: Array(bytes.slice.prefix(AESGCM.nonceByteCount)), associated: context.storage)
        case .seal(let bytes, let context, let recipient):
            guard let ephemeral = X25519Key(secret: try Self.random(count: 32)) else { throw .unavailable }
            return try HPKE.seal(
                bytes.storage, for: try X25519Key.publicKey(fromEd25519: recipient.bytes), ephemeral: ephemeral,
                info: HPKE.sealInfo, associated: context.storage)
        case .open(let bytes, let context):
            guard let agreementKey else { throw .unavailable }
            return try HPKE.open(bytes.storage, with: agreementKey, info: HPKE.sealInfo, associated: context.storage)
        case .random(let count):
            return try Self.random(count: count)
        }
    }

    static func random(count: Int) throws(Cryptography.Failure) -> [UInt8] {
        guard (0...Cryptography.randomByteLimit).contains(count) else { throw .invalidArgument }
        var bytes = [UInt8](repeating: 0, count: count)
        guard unsafe RAND_bytes(&bytes, Int32(count)) == 1 else { throw .unavailable }
        return bytes
    }
}
