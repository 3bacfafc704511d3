package import MeshCore

/// Who has yet to confirm that it has all of a leaving node's channel, or why nobody can.
package enum ChannelDepartureObstacle: CaseIterable, Sendable {
    case anyMember, creator, allMembers, noMemberLeft, withdrawnEdits
}

/// Making sure that no edit is lost when a node leaves a channel or its cluster.
extension ChannelSituation {
    /// Whether a healthy replica has anything that another member must confirm.
    package var hasDataToHandOver: Bool {
        // Nobody but the creator can repeat a change of roles.
        let hasAssignedRoles =
            isCreator && readers?.contains { $0 != machine.id && !links.revoked.contains($0) } == true
        return standing != .removed && (!machine.heads.isEmpty || hasAssignedRoles)
    }

    /// Returns the peers that must have this node's batches before it leaves; if there are none, any member will do.
    ///
    /// Any member of a closed channel but its creator may have been removed without knowing it, or be removed later.
    /// Without the creator, all remaining members are needed, so that no removal can cut off the only copy.
    package func successors(given answers: ChannelComparison.Answers) -> [NodeID] {
        guard let creator, !isCreator else { return [] }
        func isGone(_ node: NodeID) -> Bool {
            if links.revoked.contains(node) { return true }
            let answer = answers[node]?.answer
            // A node without a folder publishes no records.
            guard let record = records[node] else { return answer == .absent }
            // The record is outdated if the node answers as a member.
            return record.state == .left && (answer == nil || answer == .absent)
        }
        guard isGone(creator) else { return [creator] }
        let members = (machine.roster?.entries ?? []).filter { $0.role != .outsider }.map { $0.member.id }
        return members.filter { $0 != machine.id && !isGone($0) && answers[$0]?.answer != .absent }
    }

    /// Returns why a handover has failed, unless that is because of withdrawn edits.
    package func obstacle(given answers: ChannelComparison.Answers) -> ChannelDepartureObstacle {
        if standing == .restored { return .noMemberLeft }
        let successors = successors(given: answers)
        // Only the creator's key could add a member.
        if successors.isEmpty { return creator == nil || isCreator ? .anyMember : .noMemberLeft }
        return successors.first == creator ? .creator : .allMembers
    }

    /// Why a handover would fail whatever the linked peers answer; `nil` if it may succeed.
    package var certainObstacle: ChannelDepartureObstacle? {
        let (obstacle, needed) = (obstacle(given: SortedMap()), successors(given: SortedMap()))
        return obstacle == .noMemberLeft || !needed.allSatisfy { links.linked.contains($0) } ? obstacle : nil
    }
}
