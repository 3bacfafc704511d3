package import MeshCore

// Which of the nodes that the failure detector knows belong to this cluster.
//
// Nodes that trust each other share their member lists even if they were founded apart. Each therefore names, in its
// metadata, one voter of its replicated log, or the member through which it joins until it has a log.
extension MeshNode {
    private static var logPrefix: String { "log:" }
    private static var sponsorPrefix: String { "joins:" }

    /// The capability by which other nodes recognise this node's replicated log; `nil` if it has none.
    ///
    /// - Parameter sponsor: The issuer of the node's join token.
    package func logCapability(sponsor: NodeID?) -> Bytes? {
        if let voter = raft?.configuration.voters.first { return Bytes("\(Self.logPrefix)\(voter)") }
        return sponsor.map { Bytes("\(Self.sponsorPrefix)\($0)") }
    }

    /// The members of this node's Raft group; `nil` if it knows of none.
    var groupMembers: Set<NodeID>? {
        guard let group = raft?.configuration.members, !group.isEmpty else { return nil }
        return Set(group.map(\.id))
    }

    /// The members that belong to another replicated log than this node, sorted.
    package var separateLogMembers: [NodeID] {
        guard let swim, let group = raft?.configuration.members.map(\.id), !group.isEmpty else { return [] }
        var outsiders: [NodeID] = []
        var own = Set(group + [id])
        swim.forEachMember { member, _, _ in if !own.contains(member) { outsiders.append(member) } }
        guard !outsiders.isEmpty else { return [] }
        // This node's configuration may be out of date, so the voters that its members name count as well.
        own.formUnion(group.compactMap { node(after: Self.logPrefix, in: swim.metadata(of: $0)) })
        func isSeparate(_ member: NodeID) -> Bool {
            guard !own.contains(member), let voter = node(after: Self.logPrefix, in: swim.metadata(of: member))
            else { return false }
            return !own.contains(voter)
        }
        return outsiders.filter { isSeparate(node(after: Self.sponsorPrefix, in: swim.metadata(of: $0)) ?? $0) }
            .sorted()
    }

    /// The running members that certainly belong to another replicated log, sorted.
    ///
    /// - Returns: `nil` while this node's configuration may be outdated, as after a lost log or a long absence.
    func liveSeparateLogMembers(revoked: Set<NodeID>) -> [NodeID]? {
        guard let raft, let swim else { return [] }
        let group = raft.configuration.members.map(\.id)
        guard !raft.isAmnesiac, let leader = raft.leader, group.contains(leader) else { return nil }
        return separateLogMembers.filter { member in
            let metadata = swim.metadata(of: member)
            let named = node(after: Self.logPrefix, in: metadata) ?? node(after: Self.sponsorPrefix, in: metadata)
            // A revoked voter seems to be running for a while, and a member that names one is merely behind.
            return swim.status(of: member)?.isLive == true && !revoked.contains(member)
                && !revoked.contains(named ?? member)
        }
    }

    /// Returns which of the trusted nodes belong to this node's cluster, whether they run or not.
    ///
    /// A node outside the Raft group counts once its metadata leads to a member of the group. While this node has no
    /// log to rely on, all count that are not known to have another, because too few would make a minority a majority.
    func clusterMembers(among trusted: [NodeID]) -> Set<NodeID> {
        guard let raft, let group = groupMembers, !raft.isAmnesiac, raft.log.lastIndex > .zero else {
            return Set(trusted).subtracting(separateLogMembers)
        }
        let own = group.union(group.compactMap { node(after: Self.logPrefix, in: swim?.metadata(of: $0)) } + [id])
        func leadsToGroup(_ member: NodeID) -> Bool {
            let chain = sequence(first: member) { named in
                let metadata = swim?.metadata(of: named)
                return node(after: Self.logPrefix, in: metadata) ?? node(after: Self.sponsorPrefix, in: metadata)
            }
            // A voter may name itself, so the chain need not end.
            return chain.prefix(16).contains(where: own.contains)
        }
        return Set(trusted.filter(leadsToGroup))
    }

    private func node(after prefix: String, in metadata: Swim.Metadata?) -> NodeID? {
        guard let capability = metadata?.capabilities.first(where: { $0.slice.starts(with: prefix.utf8) }) else {
            return nil
        }
        return NodeID(text: String(decoding: capability.slice.dropFirst(prefix.utf8.count), as: UTF8.self))
    }

    /// Whether another node has left, was removed or is revoked.
    ///
    /// A node that is merely stopped also announces that it has left, but stays in the Raft group.
    func hasDeparted(_ member: NodeID, revoked: Set<NodeID>) -> Bool {
        guard member != id else { return false }
        guard !revoked.contains(member) else { return true }
        guard swim?.status(of: member) == .left, let group = raft?.configuration.members, !group.isEmpty else {
            return false
        }
        return !group.contains { $0.id == member }
    }
}
