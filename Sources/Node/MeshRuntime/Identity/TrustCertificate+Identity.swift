extension TrustCertificate {
    init(of subject: PublicKey, isRevocation: Bool, by issuer: Identity) {
        self.init(of: subject, isRevocation: isRevocation, unsignedBy: issuer.publicKey)
        signature = issuer.sign(signedMessage)
    }

    /// Whether the issuer has signed this statement.
    var isGenuine: Bool { check?.passes == true }
}
