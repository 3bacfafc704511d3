public import MeshCore

extension JoinToken {
    /// Issues a token.
    ///
    /// - Parameters:
    ///   - issuer: The inviting member, to which the joining node must connect.
    ///   - lifetime: How long the token is valid.
    ///   - now: The current wall-clock time.
    ///   - isReusable: Whether several nodes may join with the token.
    public init(by issuer: Identity, for lifetime: Interval, at now: Instant, isReusable: Bool = false) {
        let serial = UInt64.random(in: 0...UInt64.max)
        self.init(unsignedBy: issuer.publicKey, until: now + lifetime, isReusable: isReusable, serial: serial)
        signature = issuer.sign(signedMessage)
    }

    /// Decodes a token and verifies its signature.
    ///
    /// - Throws: ``IdentityError/notAToken`` without a valid signature.
    package init(bytes: [UInt8]) throws(IdentityError) {
        guard Self.check(of: bytes)?.passes == true else { throw .notAToken }
        do { self = try JoinToken(verified: bytes) } catch {
            throw error == .newerVersion ? .file(.newer("this join token")) : .notAToken
        }
    }

    /// Parses the string form and verifies the signature.
    ///
    /// - Throws: ``IdentityError/notAToken`` without a valid signature.
    public init(_ text: some StringProtocol) throws(IdentityError) {
        guard let bytes = Self.bytes(in: text) else { throw .notAToken }
        try self.init(bytes: bytes)
    }
}
