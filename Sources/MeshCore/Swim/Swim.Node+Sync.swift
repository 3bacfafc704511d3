// Anti-entropy: a rumor misses some node with probability N e^-c, and periodic view syncs repair that. Deviation: the
// paper has no anti-entropy. Source: Demers et al., PODC 1987, section 1.3; memberlist's push-pull.

extension Swim.Node {
    /// Sends a peer the hash of this node's view; the peer replies only if its own differs.
    mutating func requestSync(_ peer: NodeID, into effects: inout Effects) {
        send(.sync(viewHash: viewHash), to: peer, into: &effects)
    }

    /// Starts a sync with a random member if one is due.
    mutating func syncIfDue(into effects: inout Effects) {
        guard periodCount >= nextSync else { return }
        let salt = UInt64(bitPattern: periodCount)
        let bits = random.bits(.swimSyncDelay, startID, salt)
        let spread = Int64(Random.number(below: UInt64(syncDelay / 2 + 1), from: bits))
        nextSync = periodCount + syncDelay - spread
        syncDelay = min(syncDelay * 2, settings.periods(in: settings.syncInterval))
        // Prefer an alive member: a suspect has probably failed and would not reply.
        let partners = peers(2, .swimSyncPeer, salt, except: nil)
        let partner = partners.first { status(of: $0) == .alive } ?? partners.first
        if let partner { requestSync(partner, into: &effects) }
    }

    /// Schedules the next sync within two periods, and restarts the backoff.
    mutating func syncSoon() {
        syncDelay = 2
        nextSync = min(nextSync, periodCount + 2)
    }

    /// Replies with the full view if it differs from the peer's, in as many messages as necessary.
    ///
    /// Metadata is sent by reference, and the peer requests what it lacks.
    ///
    /// - Complexity: O(``memberCount``) if the views differ.
    mutating func handleSync(_ viewHash: UInt64, from peer: NodeID, into effects: inout Effects) {
        guard viewHash != self.viewHash else { return }
        #if MUTANTS
        if Mutant.viewNeverShown.isEnabled { return }
        #endif
        sendView(0, UInt64.max, isComplete: true, to: peer, into: &effects) { member, notice in
            (member, notice?.mention)
        }
    }

    /// The part of a peer's view that covers a range of ids.
    struct ViewPart {
        var lower: UInt64
        var upper: UInt64
        var updates: [Swim.Update]
        var notices: [Swim.MetadataNotice]
    }

    /// Merges part of a peer's view, requests missing metadata, and replies to a complete part with any newer claims.
    ///
    /// - Complexity: O(updates + known members in the range).
    mutating func handleSyncReply(
        _ part: ViewPart, _ isComplete: Bool, from peer: NodeID, at now: Instant, into effects: inout Effects
    ) {
        var hasChanged = false
        for update in part.updates where merge(update, from: peer, at: now, into: &effects) { hasChanged = true }
        var wanted: [Swim.MetadataNotice] = []
        for notice in part.notices
        where applyMetadata(notice, from: .view(peer), spreadsNewcomers: !isNewcomer, at: now, into: &effects) {
            hasChanged = true
            if notice.metadata == nil && notice.node != id { wanted.append(notice) }
        }
        if hasChanged { syncSoon() }
        ask(wanted, of: peer, into: &effects)
        guard isComplete, part.lower <= part.upper else { return }
        // Both sides are sorted by id, so one pass finds the claims that the peer lacks or has in an older version.
        var index = 0
        var noticeIndex = 0
        sendView(part.lower, part.upper, isComplete: false, to: peer, into: &effects) { member, notice in
            while index < part.updates.count && part.updates[index].node < member.node { index += 1 }
            while noticeIndex < part.notices.count && part.notices[noticeIndex].node < member.node { noticeIndex += 1 }
            let isKnown = index < part.updates.count && part.updates[index].node == member.node
            let isBetter = isKnown ? member.claim.overrides(part.updates[index].claim) : member.status.isLive
            let hasPeerNotice = noticeIndex < part.notices.count && part.notices[noticeIndex].node == member.node
            let peerStamp = hasPeerNotice ? part.notices[noticeIndex].stamp : Swim.MetadataVersion.none
            let isOlder = notice.map { peerStamp < $0.stamp } ?? false
            return (isBetter ? member : nil, isOlder ? notice : nil)
        }
    }

    /// Applies a claim from a sync, downgrading a death to a suspicion.
    ///
    /// After a partition each side considers the other dead. Accepting deaths directly would let one sync kill half of
    /// the group, whereas suspects have time to refute. Source: memberlist, `mergeState`.
    private mutating func merge(
        _ update: Swim.Update, from peer: NodeID, at now: Instant, into effects: inout Effects
    ) -> Bool {
        guard update.status == .dead, update.node != id else {
            return apply(update, from: .view(peer), spreadsNewcomers: !isNewcomer, at: now, into: &effects)
        }
        guard let status = status(of: update.node), status.isLive else { return false }
        let suspicion = Swim.Update(update.node, .suspect, update.incarnation)
        let hasChanged = apply(suspicion, from: .view(peer), at: now, into: &effects)
        // Shorten an existing suspicion in the same way as a new one.
        if suspicions[update.node]?.incarnation == update.incarnation {
            confirmFully(update.node, at: now, into: &effects)
        }
        return hasChanged
    }

    /// Whether this node has just started, in which case the group already knows what its first syncs teach it.
    ///
    /// Without this rule each new member would gossip the whole list: 16 copies of 5,000 rumors in a group of 5,000.
    private var isNewcomer: Bool { periodCount <= 2 }

    /// Sends selected entries of the view, in messages that each state their range of ids.
    ///
    /// - Parameter choose: Selects the claim and the metadata to send for a member; metadata of dead members is
    ///   omitted.
    private func sendView(
        _ lower: UInt64, _ upper: UInt64, isComplete: Bool, to peer: NodeID, into effects: inout Effects,
        choose: (Swim.Update, Swim.MetadataNotice?) -> (Swim.Update?, Swim.MetadataNotice?)
    ) {
        var part = ViewPart(lower: lower, upper: upper, updates: [], notices: [])
        let room = settings.maxPayloadBytes - Swim.Message.headerBytes
        var budget = room
        var cursor = members.cursor(from: lower)
        while let member = members.next(&cursor) {
            guard member.node.rawValue <= upper else { break }
            let storedNotice = notices.isEmpty || !member.status.isLive ? nil : notices[member.node]
            let (update, notice) = choose(member, storedNotice)
            guard update != nil || notice != nil else { continue }
            let size = deltaEncodedSize(of: update, after: part.updates.last)
            let noticeSize = notice?.byteCount ?? 0
            if size + noticeSize > budget {
                part.upper = member.node.rawValue - 1
                sendPart(part, isComplete, to: peer, into: &effects)
                part = ViewPart(lower: member.node.rawValue, upper: upper, updates: [], notices: [])
                budget = room - deltaEncodedSize(of: update, after: nil) - noticeSize
            } else {
                budget -= size + noticeSize
            }
            if let update { part.updates.append(update) }
            if let notice { part.notices.append(notice) }
        }
        if isComplete || !part.updates.isEmpty || !part.notices.isEmpty {
            sendPart(part, isComplete, to: peer, into: &effects)
        }
    }

    private func sendPart(_ part: ViewPart, _ isComplete: Bool, to peer: NodeID, into effects: inout Effects) {
        let purpose = Swim.Message.Purpose.syncReply(lower: part.lower, upper: part.upper, isComplete: isComplete)
        effects.send(
            Swim.Message(purpose, sender: members.ownClaim, updates: part.updates, notices: part.notices), to: peer)
    }

    private func deltaEncodedSize(of update: Swim.Update?, after previous: Swim.Update?) -> Int {
        guard let update else { return 0 }
        return Swim.varintSize(update.node.rawValue - (previous?.node.rawValue ?? 0)) + update.sizeAfterID
    }
}
