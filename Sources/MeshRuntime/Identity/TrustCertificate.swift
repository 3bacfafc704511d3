/// A signed statement that a key is admitted or revoked, which any member can relay and none can forge.
struct TrustCertificate: Hashable, Sendable {
    let isRevocation: Bool
    let subject: PublicKey
    let issuer: PublicKey
    private let signature: [UInt8]

    /// The first byte of the encoding.
    static let version: UInt8 = 1
    /// The maximum size of a certificate of any future version.
    static let byteLimit: Int = 1_024
    /// The domain separation prefix, which no other signature of a node uses.
    private static let signingContext: [UInt8] = Array("mesh trust certificate\0".utf8)

    init(of subject: PublicKey, isRevocation: Bool, by issuer: Identity) {
        self.isRevocation = isRevocation
        self.subject = subject
        self.issuer = issuer.publicKey
        signature = issuer.sign(Self.signingContext + Self.content(isRevocation, subject, issuer.publicKey))
    }

    /// Decodes a certificate without verifying it; `nil` if it is malformed or has another version.
    init?(bytes: [UInt8]) {
        guard bytes.count == 130, bytes[0] == Self.version, bytes[1] < 2, let subject = PublicKey(Array(bytes[2..<34])),
            let issuer = PublicKey(Array(bytes[34..<66]))
        else { return nil }
        isRevocation = bytes[1] == 1
        self.subject = subject
        self.issuer = issuer
        signature = Array(bytes[66...])
    }

    var bytes: [UInt8] { Self.content(isRevocation, subject, issuer) + signature }

    /// Whether the issuer has signed this statement.
    var isGenuine: Bool {
        issuer.verifies(signature, of: Self.signingContext + Self.content(isRevocation, subject, issuer))
    }

    private static func content(_ isRevocation: Bool, _ subject: PublicKey, _ issuer: PublicKey) -> [UInt8] {
        [version, isRevocation ? 1 : 0] + subject.bytes + issuer.bytes
    }
}
