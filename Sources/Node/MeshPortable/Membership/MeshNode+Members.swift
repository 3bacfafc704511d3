package import MeshCore

// Which of the nodes that the failure detector knows belong to this cluster.
//
// Nodes that trust each other share their member lists even if they were founded apart. Each therefore names, in its
// metadata, one voter of its replicated log, or the member through which it joins until it has a log.
extension MeshNode {
    private static var logPrefix: Bytes { "log:" }
    private static var sponsorPrefix: Bytes { "joins:" }

    /// The capability by which other nodes recognise this node's replicated log; `nil` if it has none.
    ///
    /// - Parameter sponsor: The issuer of the node's join token.
    package func logCapability(sponsor: NodeID?) -> Bytes? {
        if let voter = raft?.configuration.voters.first { return Self.capability(Self.logPrefix, voter) }
        return sponsor.map { Self.capability(Self.sponsorPrefix, $0) }
    }

    /// The members of this node's Raft group; empty if it knows of none.
    private var group: [NodeID] { raft?.configuration.members.map { $0.id } ?? [] }

    /// Whether a node other than this one is a member of the Raft group.
    package func isOtherMember(_ member: NodeID) -> Bool { member != id && group.contains(member) }

    /// This node, its group and the voters that the members name, because its configuration may be out of date.
    private var knownMembers: SortedSet<NodeID> {
        SortedSet(group + group.compactMap { node(after: Self.logPrefix, of: $0) } + [id])
    }

    /// The members that belong to another replicated log than this node, sorted.
    package var separateLogMembers: [NodeID] {
        guard let swim, case let group = SortedSet(self.group), !group.isEmpty else { return [] }
        var outsiders: [NodeID] = []
        swim.forEachMember { member, _, _ in if member != id, !group.contains(member) { outsiders.append(member) } }
        guard !outsiders.isEmpty else { return [] }
        let own = knownMembers
        func isSeparate(_ member: NodeID) -> Bool {
            guard !own.contains(member), let voter = node(after: Self.logPrefix, of: member) else { return false }
            return !own.contains(voter)
        }
        return outsiders.filter { isSeparate(node(after: Self.sponsorPrefix, of: $0) ?? $0) }.sorted()
    }

    /// The running members that certainly belong to another replicated log, sorted.
    ///
    /// - Returns: `nil` while this node's configuration may be outdated, as after a lost log or a long absence.
    package func liveSeparateLogMembers(revoked: some Sequence<NodeID>) -> [NodeID]? {
        guard let raft, let swim else { return [] }
        guard !raft.isAmnesiac, let leader = raft.leader, group.contains(leader) else { return nil }
        return separateLogMembers.filter { member in
            // A revoked voter seems to be running for a while, and a member that names one is merely behind.
            return swim.status(of: member)?.isLive == true && !revoked.contains(member)
                && !revoked.contains(nodeNamed(by: member) ?? member)
        }
    }

    /// Returns which of the trusted nodes belong to this node's cluster, whether they run or not, sorted.
    ///
    /// A node outside the Raft group counts once its metadata leads to a member of the group. While this node has no
    /// log to rely on, all count that are not known to have another, because too few would make a minority a majority.
    package func clusterMembers(among trusted: [NodeID]) -> [NodeID] {
        guard let raft, !group.isEmpty, !raft.isAmnesiac, raft.log.lastIndex > .zero else {
            let separate = separateLogMembers
            return SortedSet(trusted).filter { !separate.contains($0) }
        }
        let own = knownMembers
        return SortedSet(trusted).filter { member in
            // A voter may name itself, so the chain need not end.
            sequence(first: member) { nodeNamed(by: $0) }.prefix(16).contains { own.contains($0) }
        }
    }

    private func nodeNamed(by member: NodeID) -> NodeID? {
        node(after: Self.logPrefix, of: member) ?? node(after: Self.sponsorPrefix, of: member)
    }

    private static func capability(_ prefix: Bytes, _ node: NodeID) -> Bytes {
        Bytes(prefix.storage + Array(node.description.utf8))
    }

    /// The node in a member's capability with this prefix, where it has the form `n3`.
    private func node(after prefix: Bytes, of member: NodeID) -> NodeID? {
        let capability = swim?.metadata(of: member)?.capabilities.first { $0.hasPrefix(prefix) }
        return capability.flatMap { UInt64(digits: $0.slice.dropFirst(prefix.count + 1)) }.map { NodeID($0) }
    }

    /// Whether another node has left, was removed or is revoked.
    ///
    /// A node that is merely stopped also announces that it has left, but stays in the Raft group.
    package func hasDeparted(_ member: NodeID, revoked: some Sequence<NodeID>) -> Bool {
        guard member != id else { return false }
        return revoked.contains(member)
            || swim?.status(of: member) == .left && !group.isEmpty && !group.contains(member)
    }
}

extension UInt64 {
    /// Parses a decimal number without a `String`, whose Unicode tables Embedded Swift would link.
    init?(digits: ArraySlice<UInt8>) {
        guard !digits.isEmpty else { return nil }
        self = 0
        for digit in digits {
            let value = UInt64(digit &- UInt8(ascii: "0"))
            guard value < 10, self <= (.max - value) / 10 else { return nil }
            self = self * 10 + value
        }
    }
}
