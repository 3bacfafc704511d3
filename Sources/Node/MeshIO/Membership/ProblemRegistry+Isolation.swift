import MeshCore

extension Mesh.Problem.Kind {
    /// The node has no link with any other member.
    static let noMemberReachable: Self = Self("no-member-reachable")
    /// A running member does not trust this node's key.
    static let memberStranded: Self = Self("member-stranded")
}

extension ProblemRegistry {
    /// Raises and clears what ``Isolation`` decides.
    func check(
        _ isolation: inout Isolation, _ node: borrowing MeshNode, _ peers: PeerTable, _ overview: TransportOverview,
        at now: Instant
    ) {
        let (id, before): (NodeID, [NodeID]) = (node.id, isolation.stranded)
        isolation.check(
            id,
            members: node.clusterMembers(among: overview.connections.keys.filter { !peers.suspension.contains($0) }),
            linked: peers.linked, refusing: overview.connections.filter(\.value.refusesKey).map(\.key), at: now)
        for member in before where !isolation.stranded.contains(member) {
            if member == id { clear(.noMemberReachable) } else { clear(.memberStranded, subject: "\(member)") }
        }
        let remedy: String =
            "run \"mesh keys FOLDER --trust KEY@ADDRESS\" on it, with what \"mesh keys\" prints on a current member. "
            + "With \"admins\" or without introductions, update \"peers\" and \"admins\" in its settings instead"
        for member in isolation.stranded where member != id {
            raise(
                .memberStranded, subject: "\(member)", severity: .warning,
                "the member \(member) does not trust this node, so its writes may not spread; " + remedy)
        }
        guard isolation.stranded.contains(id) else { return }
        raise(
            .noMemberReachable, severity: .warning,
            "this node reaches no other member, so its new writes are only on its own disk; start the others, or "
                + "check the network. If they were replaced while this node was away, " + remedy)
    }
}
