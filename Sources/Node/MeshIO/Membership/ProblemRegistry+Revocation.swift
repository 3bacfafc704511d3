import MeshCore

extension Mesh.Problem.Kind {
    /// A member refuses this node's key as revoked; the subject is that member.
    static let revokedByMember: Self = Self("revoked-by-member")
}

extension ProblemRegistry {
    /// Reports a revocation that does not stop the node, because the member may not revoke.
    ///
    /// Any member can cause it, so it is only a warning.
    func raiseRevocation(by member: NodeID) {
        raise(
            .revokedByMember, subject: "\(member)", severity: .warning,
            "\(member) has revoked the key of this node, but is not one of the admins. If it was recovered with "
                + "\"mesh recover\", stop this node, and keep its folder. Otherwise remove \(member)")
    }
}
