package import MeshCore

/// Decides when a node that has lost batches of a channel has fetched them all again.
package struct ChannelRecovery: Sendable {
    /// The longest wait for further links, because on-demand links never stop opening; a few grace periods.
    private static var linkWaitLimit: Interval { .seconds(5) }

    /// When the replica was first found to have reached the node's mark.
    private var reachedTime: Instant?
    /// Whether the replica has lacked part of the node's mark.
    package var wasBehind: Bool = false
    /// The members that had more than this node when all linked peers had last answered.
    package private(set) var sources: [NodeID]?

    package init() {}

    /// Returns whether the replica has all that this node is known to have had, and all that the linked members have.
    ///
    /// The latter covers the batches that the node had stored after its last mark.
    ///
    /// - Parameter hasCaughtUp: Whether the node has had all batches of a peer since it opened the channel.
    package mutating func review(
        _ situation: ChannelSituation, _ answers: ChannelComparison.Answers, hasCaughtUp: Bool, at now: Instant
    ) -> Bool {
        let (machine, links) = (situation.machine, situation.links)
        let haveAllAnswered = situation.askedPeers.allSatisfy {
            answers[$0]?.answer != nil || links.answersProbes[$0] == false
        }
        if haveAllAnswered { sources = situation.membersWithMore(given: answers) }
        guard let membership = situation.membership,
            situation.records[machine.id]?.progress.isReached(by: machine) != false
        else {
            (wasBehind, reachedTime) = (true, nil)
            return false
        }
        let since = reachedTime ?? now
        reachedTime = since
        // A peer whose link is about to open may have a later mark.
        let awaitsLinks = !links.isLinkedToAll && links.isConnecting(at: now) && now - since < Self.linkWaitLimit
        guard haveAllAnswered, sources == [], !awaitsLinks else { return false }
        #if MUTANTS
        if RuntimeMutant.removedMemberWaits.isEnabled, machine.hasRemoved(machine.id) {
            return membership.latestOwn == nil
        }
        #endif
        // No member sends anything to a removed one.
        if machine.hasRemoved(machine.id) { return true }
        let hasFetched = hasCaughtUp || wasBehind
        guard let latestOwn = membership.latestOwn else { return hasFetched && machine.waitingCount == 0 }
        let isAlone =
            latestOwn != Channel.BatchReference.none && machine.members.count == 1 && machine.waitingCount == 0
        return membership.isOwnHistory(in: machine) && (hasFetched || isAlone)
    }
}

extension ChannelSituation {
    /// The linked peers that have batches which the replica lacks, or that cannot say; in ascending order.
    package func membersWithMore(given answers: ChannelComparison.Answers) -> [NodeID] {
        askedPeers.filter { peer in
            let known = answers[peer]
            if known?.answer == .absent || known?.isFetched == true { return false }
            if let heads = known?.heads { return !heads.allSatisfy { machine.contains(reference: $0) } }
            // A member that cannot read a closed channel does not know who may have its record.
            let isUnavailable = known?.answer == .unavailable
            guard let record = records[peer] else { return isUnavailable && creator != nil }
            return record.mark.isEmpty
                ? isUnavailable && record.state == .stored : !record.progress.isReached(by: machine)
        }.sorted()
    }

    /// Whether an edit of a node that returns to the channel cannot reuse the numbers of its earlier ones.
    package func hasRejoined(given answers: ChannelComparison.Answers) -> Bool {
        guard let membership else { return false }
        // The batches are gone if every former member has confirmed that it has nothing more.
        // A removed member cannot be asked, but brings its copy back if it is added again.
        return membership.isOwnHistory(in: machine)
            || membership.members.allSatisfy {
                links.revoked.contains($0) || machine.hasRemoved($0) && membership.latestOwn == nil
                    || answers[$0]?.answer == .absent || answers[$0]?.isFetched == true
            }
    }

    /// A revoked member that may have earlier edits of this node, which it lacks.
    package var revokedHolderOfOwnEdits: NodeID? {
        guard let membership, membership.latestOwn != nil, !membership.isOwnHistory(in: machine) else { return nil }
        return membership.members.first { links.revoked.contains($0) }
    }
}
