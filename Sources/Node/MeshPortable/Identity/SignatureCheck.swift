import MeshCryptography

/// The question whether a signature is valid, which the platform's implementation of Ed25519 answers.
package struct SignatureCheck: Sendable {
    package let key: [UInt8]
    package let signature: [UInt8]
    /// The bytes that were signed.
    package let message: [UInt8]

    /// Returns `nil` if the signature is invalid whatever a library says, because libraries disagree about its kind.
    package init?(key: [UInt8], signature: [UInt8], message: [UInt8]) {
        guard Ed25519.isAcceptable(signature: signature, key: key) else { return nil }
        (self.key, self.signature, self.message) = (key, signature, message)
    }
}
