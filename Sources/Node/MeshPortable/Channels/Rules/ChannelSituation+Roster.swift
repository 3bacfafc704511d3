package import MeshCore

/// Never acting on a roster that is older than one that this node has known; see ``KeptRoster``.
extension ChannelSituation {
    /// Whether a rollback of the node's folder may have undone a removal, even if no peer remembers more.
    ///
    /// The only peer that can be reached may be the member whose removal was rolled back.
    package var mayHaveLostRemoval: Bool {
        phase == .stored && standing == .member && machine.roster?.entries.contains { $0.role != .outsider } == true
    }

    /// Returns whether the roster allows a recovery that has all batches to end, which also confirms the roster.
    package func isRosterCurrent(given answers: ChannelComparison.Answers, at now: Instant) -> Bool {
        guard let keptRoster, !machine.hasRemoved(machine.id) else { return true }
        // Only the batches show whether a node that is a writer again has earlier edits.
        if phase == .rejoining, machine.role != .writer, machine.batchCount == 0 { return false }
        return !keptRoster.isUnconfirmed || hasHeardFromMajority(given: answers, at: now)
    }

    /// Returns whether removals may be among the changes that an operator gives up by accepting a loss.
    package func isRosterDoubtful(given answers: ChannelComparison.Answers, at now: Instant) -> Bool {
        records[machine.id]?.progress.hasLaterRoster(than: machine) == true
            || keptRoster?.isUnconfirmed == true && !hasHeardFromMajority(given: answers, at: now)
    }

    /// Whether most other nodes have returned this node's marks, and the members among them have the same roster.
    ///
    /// A single member may have been removed without knowing it. This majority overlaps any that has kept a mark.
    private func hasHeardFromMajority(given answers: ChannelComparison.Answers, at now: Instant) -> Bool {
        // The record of a node that has left has no mark.
        guard phase == .recovering else { return false }
        let (others, members) = (links.others, readers ?? [])
        let linked = others.filter { links.linked.contains($0) }
        let heardCount: Int = linked.count { !links.unanswered.contains($0) }
        guard others.isEmpty || 2 * heardCount > others.count, links.hasHeardFromPeers(at: now) else { return false }
        return linked.filter { members.contains($0) }.allSatisfy {
            answers[$0]?.heads != nil || answers[$0]?.answer == .absent
        }
    }
}
