extension Trust {
    /// Returns the admins that a node's trust file does not list as revoked.
    package static func remainingAdmins(
        among admins: [PublicKey], in trustFile: String, of own: PublicKey
    ) throws(TransportError) -> [PublicKey] {
        let revoked = try TrustFile(path: trustFile).load(for: own).revoked
        return admins.filter { !revoked.contains($0) }
    }
}
