/// A signed statement that a key is admitted or revoked, which any member can relay and none can forge.
package struct TrustCertificate: Hashable, Sendable {
    package let isRevocation: Bool
    package let subject: PublicKey
    package let issuer: PublicKey
    package var signature: [UInt8] = []

    /// The first byte of the encoding.
    package static let version: UInt8 = 1
    /// The maximum size of a certificate of any future version.
    package static let byteLimit: Int = 1_024
    /// The domain separation prefix, which no other signature of a node uses.
    private static let signingContext: [UInt8] = Array("mesh trust certificate\0".utf8)

    /// Creates a certificate that still needs the issuer's ``signature`` of its ``signedMessage``.
    package init(of subject: PublicKey, isRevocation: Bool, unsignedBy issuer: PublicKey) {
        (self.isRevocation, self.subject, self.issuer) = (isRevocation, subject, issuer)
    }

    /// Decodes a certificate without verifying it; `nil` if it is malformed or has another version.
    package init?(bytes: [UInt8]) {
        guard bytes.count == 130, bytes[0] == Self.version, bytes[1] < 2, let subject = PublicKey(Array(bytes[2..<34])),
            let issuer = PublicKey(Array(bytes[34..<66]))
        else { return nil }
        isRevocation = bytes[1] == 1
        self.subject = subject
        self.issuer = issuer
        signature = Array(bytes[66...])
    }

    package var bytes: [UInt8] { Self.content(isRevocation, subject, issuer) + signature }

    package var signedMessage: [UInt8] { Self.signingContext + Self.content(isRevocation, subject, issuer) }

    /// What decides whether the issuer has signed this statement; `nil` if it cannot have.
    package var check: SignatureCheck? { issuer.check(signature, of: signedMessage) }

    private static func content(_ isRevocation: Bool, _ subject: PublicKey, _ issuer: PublicKey) -> [UInt8] {
        [version, isRevocation ? 1 : 0] + subject.bytes + issuer.bytes
    }
}
