/// Anti-entropy: reconciliation of recent messages with neighbours.
///
/// Each origin numbers its messages consecutively, so a summary of a few runs usually lists them all. With too many
/// origins or messages the summary is truncated, and ``Reconciliation`` finds the difference.
extension Plumtree.Node {
    mutating func handleCompare(at now: Instant, into outbox: inout Effects) {
        let runs = summary()
        timers.compare = recent.count > droppedPayloadCount
        if timers.compare { outbox.setTimer(.compare, at: now + settings.compareInterval) }
        if !reconcilers.isEmpty {
            reconcilers[0].nextRound(into: &outbox)
            if reconcilers[0].sessions.isEmpty, !Self.isFull(runs) { reconcilers = [] }
        }
        guard !runs.isEmpty, !links.isEmpty else { return }
        #if MUTANTS
        if Mutant.treeWithoutLazyRepair.isEnabled { return }
        #endif
        if exchange(&hasNews, with: false) { offerToFarLinks(runs, into: &outbox) }
        syncLinkIndex = (syncLinkIndex + 1) % links.count
        offer(runs, to: links[syncLinkIndex].peer, wantsAnswer: true, into: &outbox)
    }

    /// Tells a peer which messages this node can forward.
    mutating func offer(_ runs: [Plumtree.Run], to peer: NodeID, wantsAnswer: Bool, into outbox: inout Effects) {
        guard !runs.isEmpty else { return }
        // Send even a truncated summary: peers on wire version 1 understand nothing else.
        outbox.send(.summary(runs, wantsAnswer: wantsAnswer), to: peer)
        guard Self.isFull(runs) else { return }
        prepareReconciler()
        if reconcilers[0].isFree(peer) { reconcilers[0].open(with: peer, into: &outbox) }
    }

    /// Returns whether a summary may be truncated.
    private static func isFull(_ runs: [Plumtree.Run]) -> Bool {
        runs.count >= Plumtree.Message.wireListLimit || runs.reduce(0) { $0 + $1.count } >= Plumtree.Run.limit
    }

    mutating func handleSummary(
        _ runs: [Plumtree.Run], _ wantsAnswer: Bool, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        for run in runs where missing.count < settings.payloadLimit {
            for offset in 0..<UInt64(UInt(run.count)) {
                let message = Broadcast.MessageID(origin: run.first.origin, number: run.first.number &+ offset)
                noteAvailability(of: message, from: peer, at: now, into: &outbox)
            }
        }
        cancelLostRequests(unless: runs, from: peer)
        if wantsAnswer { offer(summary(), to: peer, wantsAnswer: false, into: &outbox) }
    }

    /// Stops requesting messages that a peer's summary shows it has lost, for example in a restart.
    ///
    /// An unresponsive peer gets one request at a time, so futile requests would delay the messages that it does have.
    ///
    /// - Complexity: O(m log n) for m missing messages and n runs.
    private mutating func cancelLostRequests(unless runs: [Plumtree.Run], from peer: NodeID) {
        #if MUTANTS
        if Mutant.lostMessagesAskedFor.isEnabled { return }
        #endif
        guard !Self.isFull(runs) else { return }
        missing.removeAll { message in
            guard let index = recent.index(of: message), recent[index].value.announcers.contains(peer) else {
                return false
            }
            let next = runs.indices.partitionPoint { !(message < runs[$0].first) }
            if next > 0, runs[next - 1].first.origin == message.origin,
                message.number &- runs[next - 1].first.number < UInt64(UInt(runs[next - 1].count))
            {
                return false
            }
            if recent[index].value.announcers.count > 1 {
                recent[index].value.announcers.removeAll { $0 == peer }
                return false
            }
            // Suspend requests until a peer announces the message again.
            recent[index].value.due = UInt32.max
            return true
        }
    }

    /// Returns the ids of the newest messages that this node can forward.
    private func offered(atMost limit: Int) -> [Broadcast.MessageID] {
        var messageIDs: [Broadcast.MessageID] = []
        for index in recent.indices.dropFirst(droppedPayloadCount).reversed() {
            guard recent[index].value.payload != nil, age(at: index) <= Plumtree.Settings.sweeps else { continue }
            messageIDs.append(recent[index].id)
            if messageIDs.count == limit { break }
        }
        return messageIDs
    }

    /// Returns as many of the forwardable messages as fit in one summary, as runs.
    ///
    /// - Complexity: O(n log n) for n messages.
    func summary() -> [Plumtree.Run] {
        var messageIDs = offered(atMost: Plumtree.Run.limit)
        messageIDs.sort()
        var runs: [Plumtree.Run] = []
        for messageID in messageIDs {
            if let last = runs.last, last.first.origin == messageID.origin,
                last.first.number &+ UInt64(UInt(last.count)) == messageID.number
            {
                runs[runs.count - 1] = Plumtree.Run(first: last.first, count: last.count + 1)
            } else if runs.count < Plumtree.Message.wireListLimit {
                runs.append(Plumtree.Run(first: messageID, count: 1))
            }
        }
        return runs
    }
}

// MARK: - Set reconciliation

extension Plumtree.Node {
    /// Loads the current message ids into the reconciler on demand, so that broadcasts do not have to maintain it.
    ///
    /// - Complexity: O(n log n) for n messages.
    private mutating func prepareReconciler() {
        let limits = Reconciliation.Limits(bodyLimit: 16 << 10, nameLimit: 20, maxSymbols: 8_192, key: .open)
        if reconcilers.isEmpty { reconcilers.append(Reconciliation.Reconciler(limits)) }
        reconcilers[0].replica = Reconciliation.Replica(limits.key)
        for messageID in offered(atMost: .max) { reconcilers[0].replica.put(Plumtree.OfferedMessage(messageID)) }
    }

    mutating func handleReconciliation(
        _ step: Plumtree.ReconciliationMessage, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        if case .digest = step { prepareReconciler() } else if reconcilers.isEmpty { prepareReconciler() }
        switch step {
        case .digest(let hash, let ask): reconcilers[0].handleDigest(hash, ask: ask, from: peer, into: &outbox)
        case .ranges(let spans): _ = reconcilers[0].handleSummary(spans, from: peer, into: &outbox)
        case .symbols(let batch): reconcilers[0].handleSymbols(batch, from: peer, into: &outbox)
        case .more(let request): reconcilers[0].handleMore(request, from: peer, into: &outbox)
        case .want(let hashes): reconcilers[0].handleWant(hashes, from: peer, into: &outbox)
        case .names(let messageIDs):
            if reconcilers[0].replica.count / 2 > settings.seenLimit { prepareReconciler() }
            let offers = messageIDs.map { Plumtree.OfferedMessage($0) }
            for offer in offers {
                // A session ends when both sides have the same ids; payloads are then fetched as for any announcement.
                reconcilers[0].replica.put(offer)
                noteAvailability(of: offer.id, from: peer, at: now, into: &outbox)
            }
            reconcilers[0].handleItems(offers, from: peer, into: &outbox)
        }
    }
}
