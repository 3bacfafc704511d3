// A claim does not say how old it is. It may come from a node that slept or was cut off, or may have waited in a queue,
// so it does not prove that a dead member is back. The ack of a ping that was sent after the death does. Deviation: in
// the paper death is final, and memberlist accepts any claim about a member that it has removed.

extension Swim {
    /// The origin of a claim.
    enum Source: Sendable {
        /// A peer's claim about itself, or a rumor that it passes on.
        case message(NodeID)
        /// A peer's view, whose entries may be of any age.
        case view(NodeID)
        /// The answer to a challenge.
        case answer
    }

    /// A ping that a member must answer before it counts as live again.
    struct Challenge: Sendable {
        let sequence: UInt32
        /// The time of the first ping on the elapsed clock.
        let start: Interval
        /// The time of the latest ping on the elapsed clock.
        var sentAt: Interval
        /// The latest peer to claim that the member is live, which may be the member itself.
        var informant: NodeID
        /// The incarnation in that claim.
        var incarnation: Incarnation = .zero
        /// Whether a peer's view has listed the member as live.
        var isFromView: Bool = false
        /// The number of probe timeouts without an answer.
        var timeoutCount: Int64 = 0
    }

    /// The ids of the most recent members whose tombstones have expired.
    struct FormerMembers: Sendable {
        /// The number of each id's latest entry in ``entries``.
        private var numbers: SortedMap<NodeID, UInt64> = SortedMap()
        private var entries: Ring<NodeID> = Ring()
        /// The number of entries that were evicted, which is also the number of the first one.
        private var evicted: UInt64 = 0

        /// The limit keeps a node below 100 kB for these ids, however many members come and go.
        static var limit: Int { 4_096 }

        func contains(_ node: NodeID) -> Bool { numbers.contains(node) }

        mutating func insert(_ node: NodeID) {
            numbers[node] = evicted + UInt64(entries.count)
            entries.append(node)
            guard entries.count > Self.limit, let oldest = entries.popFirst() else { return }
            if numbers[oldest] == evicted { remove(oldest) }
            evicted += 1
        }

        mutating func remove(_ node: NodeID) { _ = numbers.removeValue(forKey: node) }
    }
}

extension Swim.Node {
    /// Whether the tombstone of a member's latest death or departure has expired, even if it has returned since.
    package func hasExpiredTombstone(of node: NodeID) -> Bool { formerMembers.contains(node) }

    /// Whether an unknown node must answer a challenge, because it is a former member and not a new one.
    func mustVerifyUnknown(_ node: NodeID, from source: Swim.Source) -> Bool {
        #if MUTANTS
        if Mutant.formerMemberRevived.isEnabled { return false }
        #endif
        if case .answer = source { return false }
        return formerMembers.contains(node)
    }

    /// Whether a member must answer a challenge although a claim overrides its tombstone.
    ///
    /// A refutation that a live member gossips is accepted, so that a restarted member is not pinged by the whole
    /// group. So is a mass return, which means that a partition has healed.
    func mustVerifyReturn(_ update: Swim.Update, from source: Swim.Source) -> Bool {
        switch source {
        case .answer: return false
        case .message(let peer) where update.status == .alive && status(of: peer)?.isLive == true: return false
        case .message, .view: return challenges.count < Self.massReturnThreshold
        }
    }

    /// The number of open challenges from which a mass return is assumed.
    private static var massReturnThreshold: Int { 64 }

    /// Pings a member that is claimed to be live again, at most once per gossip interval.
    mutating func challenge(
        _ update: Swim.Update, from source: Swim.Source, at now: Instant, into effects: inout Effects
    ) {
        let reading = clock.reading(at: now)
        let earlier = challenges[update.node]
        if earlier == nil { advanceSequence() }
        var open = earlier ?? Swim.Challenge(sequence: sequence, start: reading, sentAt: reading, informant: id)
        switch source {
        case .message(let peer): open.informant = peer
        case .view(let peer): (open.informant, open.isFromView) = (peer, true)
        case .answer: return
        }
        open.incarnation = update.incarnation
        challenges[update.node] = open
        if earlier == nil {
            send(.ping(sequence: open.sequence, requester: nil), to: update.node, into: &effects)
            if !isChallengeTimerSet { effects.setTimer(.challenge, at: now + settings.probeTimeout) }
            isChallengeTimerSet = true
        } else if reading - open.sentAt >= min(settings.gossipInterval, settings.period) {
            repeatChallenge(of: update.node, at: now, into: &effects)
        }
    }

    /// Challenges a dead member that asks for a sync, as it does after a restart.
    ///
    /// The ping tells it of its death, so the refutation and the proof take one round trip together.
    mutating func challengeIfRestarted(_ sender: Swim.Update, at now: Instant, into effects: inout Effects) {
        guard sender.status.isLive, status(of: sender.node)?.isLive == false else { return }
        challenge(sender, from: .message(sender.node), at: now, into: &effects)
    }

    /// Pings a member again, and also through the informant, since only the direct path may be broken.
    private mutating func repeatChallenge(of node: NodeID, at now: Instant, into effects: inout Effects) {
        guard var open = challenges[node] else { return }
        open.sentAt = clock.reading(at: now)
        challenges[node] = open
        send(.ping(sequence: open.sequence, requester: nil), to: node, into: &effects)
        guard open.informant != node, settings.indirectProbes > 0 else { return }
        send(.pingRequest(sequence: open.sequence, target: node), to: open.informant, into: &effects)
    }

    /// Repeats unanswered challenges after each probe timeout, and tells the informants of those that have failed.
    ///
    /// - Complexity: O(open challenges).
    mutating func handleChallengeTimeout(at now: Instant, into effects: inout Effects) {
        isChallengeTimerSet = false
        guard lifecycle == .active else { return }
        let reading = clock.reading(at: now)
        var wait: Interval?
        for (node, var open) in challenges where open.timeoutCount < Self.challengeTimeouts {
            if reading >= deadline(of: open) {
                open.timeoutCount += 1
                challenges[node] = open
                let isLast = open.timeoutCount == Self.challengeTimeouts
                // A view is likely to be stale, whereas a rumor is likely to report a real return.
                if isLast || open.isFromView && open.timeoutCount == 1 {
                    let accuser: NodeID? = settings.lifeguard == nil ? nil : id
                    correct(open.informant, Swim.Update(node, .suspect, open.incarnation, by: accuser), into: &effects)
                }
                if isLast { continue }
                repeatChallenge(of: node, at: now, into: &effects)
            }
            wait = min(wait ?? settings.probeTimeout, deadline(of: open) - reading)
        }
        guard let wait else { return }
        isChallengeTimerSet = true
        // The lower bound handles challenges that are due at about the same time together.
        effects.setTimer(.challenge, at: now + max(wait, settings.probeTimeout / 4))
    }

    /// The number of probe timeouts after which a challenge has failed.
    private static var challengeTimeouts: Int64 { 4 }

    private func deadline(of challenge: Swim.Challenge) -> Interval {
        challenge.start + settings.probeTimeout * (challenge.timeoutCount + 1)
    }

    /// Drops the challenges whose answers would come too late even for a probe and a suspicion of a live member.
    ///
    /// - Complexity: O(open challenges).
    mutating func expireChallenges(at now: Instant) {
        let lifetime = settings.period * 8 + settings.suspicionTimeout(liveCount: memberCount, confirmations: 0)
        let reading = clock.reading(at: now)
        for (node, open) in challenges where reading - open.start > lifetime { challenges[node] = nil }
    }

    /// Tells an informant that its claim is stale; otherwise it would find out only in its next round of probes.
    private func correct(_ informant: NodeID, _ update: Swim.Update, into effects: inout Effects) {
        guard informant != update.node else { return }
        let purpose = Swim.Message.Purpose.syncReply(lower: 1, upper: 0, isComplete: false)
        effects.send(Swim.Message(purpose, sender: members.ownClaim, updates: [update]), to: informant)
    }

    /// Applies the claim about a challenged member if the message is its direct or relayed ack.
    ///
    /// - Returns: Whether the message answers a challenge.
    mutating func acceptAnswer(
        _ message: borrowing Swim.Message, from sender: NodeID, at now: Instant, into effects: inout Effects
    ) -> Bool {
        guard case .ack(let sequence, let target, let requester) = message.purpose, requester ?? id == id,
            let open = challenges[target], open.sequence == sequence
        else { return false }
        let claim = target == sender ? message.sender : message.updates.first { $0.node == target }?.claim
        // A helper that does not consider the member live itself cannot supply its incarnation.
        guard let claim, claim.status != .dead else { return true }
        challenges[target] = nil
        let update = Swim.Update(target, claim.status, claim.incarnation)
        if claim.status == .left { correct(open.informant, update, into: &effects) }
        let wasUnknown = status(of: target) == nil
        // The metadata of a former member was dropped, including any that arrived during the challenge.
        if apply(update, from: .answer, at: now, into: &effects) && wasUnknown { syncSoon() }
        return true
    }
}
