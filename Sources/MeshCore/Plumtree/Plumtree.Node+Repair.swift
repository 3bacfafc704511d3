/// Requests for missing messages.
extension Plumtree.Node {
    mutating func handleHave(
        _ notices: [Plumtree.Notice], from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        for notice in notices {
            guard let index = recent.index(of: notice.id) else {
                miss(notice.id, teller: peer, at: now, into: &outbox)
                continue
            }
            if recent[index].value.isMissing {
                hearAgain(of: index, from: peer, at: now, into: &outbox)
            } else {
                shorten(index, notice.hops, peer, into: &outbox)
            }
        }
    }

    /// Replaces the tree's link by a lazy one that is a much shorter route.
    ///
    /// Source: "Epidemic Broadcast Trees", 3.8.
    private mutating func shorten(_ index: Int, _ hops: Int, _ peer: NodeID, into outbox: inout Effects) {
        guard let parent = recent[index].value.parent, parent != peer,
            recent[index].value.hops - (hops + 1) >= settings.optimizationThreshold, isLinked(to: peer)
        else { return }
        recent[index].value.parent = peer
        recent[index].value.hops = hops + 1
        setEager(true, peer)
        setEager(false, parent)
        outbox.send(.graft(nil), to: peer)
        outbox.send(.prune, to: parent)
    }

    /// A comparison shows that a peer has a message.
    mutating func hear(of message: Broadcast.MessageID, from peer: NodeID, at now: Instant, into outbox: inout Effects)
    {
        guard let index = recent.index(of: message) else { return miss(message, teller: peer, at: now, into: &outbox) }
        if recent[index].value.isMissing { hearAgain(of: index, from: peer, at: now, into: &outbox) }
    }

    /// Remembers that a peer has a message which this node lacks.
    private mutating func miss(
        _ message: Broadcast.MessageID, teller: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard missing.count < settings.payloadLimit, !old.covers(message) else { return }
        var kept = Kept(isMissing: true, tellers: [teller])
        // The present period does not count.
        kept.due = period + 5
        keep(message, kept, at: now, into: &outbox)
        wait(for: message, at: now, into: &outbox)
    }

    private mutating func wait(for message: Broadcast.MessageID, at now: Instant, into outbox: inout Effects) {
        missing.append(message)
        guard !timers.graft else { return }
        timers.graft = true
        outbox.setTimer(.graft, at: now + settings.graftPeriod)
    }

    /// The number of requests for a missing message, after which the next announcement is awaited.
    private static var mostTries: Int { 6 }

    /// Another peer has announced a missing message: it is asked next when nobody else is going to answer.
    private mutating func hearAgain(
        of index: Int, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        if recent[index].value.tellers.count < Self.mostTries, !recent[index].value.tellers.contains(peer) {
            recent[index].value.tellers.append(peer)
        }
        let kept = recent[index].value
        // The waits after several requests grow beyond the time for which payloads are kept.
        let isOverdue = kept.tries > 0 && period - kept.asked >= wait(afterTries: 0)
        guard kept.due == UInt32.max || isOverdue else { return }
        recent[index].value.tellers.removeAll { $0 == peer }
        recent[index].value.tellers.insert(peer, at: 0)
        recent[index].value.due = period + 1
        recent[index].value.tries = 0
        // A message that is still asked for waits already.
        guard kept.due == UInt32.max else { return }
        wait(for: recent[index].id, at: now, into: &outbox)
    }

    /// Requests the messages that should have arrived by now, at most ``window`` at a time.
    ///
    /// Each answer is a whole payload, so a repetition before the first answer can have arrived would fill a slow link
    /// with copies. The wait grows with each request, and with each message that arrives twice. A silent peer gets one
    /// request at a time, outside of the window: what only it can send keeps nothing else back.
    ///
    /// - Complexity: O(missing messages).
    mutating func handleGraftTimer(at now: Instant, into outbox: inout Effects) {
        period += 1
        timers.graft = false
        let waiting = missing
        missing = []
        var underWay = 0
        var isAnyOverdue = false
        for message in waiting {
            guard let index = recent.index(of: message), recent[index].value.isMissing else { continue }
            let tries = recent[index].value.tries
            let isLate = tries > 0 && isOverdue(recent[index].value)
            if isLate {
                if !noteSilence(recent[index].value) { isAnyOverdue = true }
            } else if tries > 0, isAwaited(recent[index].value) {
                underWay += 1
            }
            if isLate || tries == 0 && recent[index].value.due <= period && underWay < window {
                let teller = nextTeller(recent[index].value)
                // The next peer that announces it is asked.
                guard tries < Self.mostTries, tries == 0 || isLinked(to: teller) else {
                    recent[index].value.due = UInt32.max
                    continue
                }
                if mayAsk(teller) {
                    if !isSilent(teller) { underWay += 1 }
                    recent[index].value.tries = tries + 1
                    recent[index].value.asked = period
                    recent[index].value.parent = teller
                    #if MUTANTS
                    if Mutant.graftNotSent.isPlanted { continue }
                    #endif
                    setEager(true, teller)
                    outbox.send(.graft(message), to: teller)
                } else if sweep - recent[index].sweep > Plumtree.Settings.sweeps {
                    // Nobody passes it on any more, unless somebody announces it again.
                    recent[index].value.due = UInt32.max
                    continue
                }
            }
            wait(for: message, at: now, into: &outbox)
        }
        if isAnyOverdue { window = window / 2 > Self.leastWindow ? window / 2 : Self.leastWindow }
    }

    /// Whether an answer may be on its way: not from a silent peer, nor from one that has lost the message.
    private func isAwaited(_ kept: Kept) -> Bool {
        guard let peer = kept.parent, !isSilent(peer) else { return false }
        #if MUTANTS
        if Mutant.silentRequestsAwaited.isPlanted { return true }
        #endif
        return period - kept.asked <= wait(afterTries: 0)
    }

    /// Whether an answer is overdue, or cannot come because the requested peer is no neighbour any more.
    private func isOverdue(_ kept: Kept) -> Bool {
        if period - kept.asked >= wait(afterTries: kept.tries - 1) { return true }
        guard let peer = kept.parent, !isLinked(to: peer) else { return false }
        return isLinked(to: nextTeller(kept))
    }

    /// The peer to request a missing message from: the next one that is a neighbour and answers, if any.
    private func nextTeller(_ kept: Kept) -> NodeID {
        let tellers = kept.tellers
        var neighbour: NodeID?
        for offset in tellers.indices {
            let teller = tellers[(kept.tries + offset) % tellers.count]
            guard isLinked(to: teller) else { continue }
            if !isSilent(teller) { return teller }
            if neighbour == nil { neighbour = teller }
        }
        return neighbour ?? tellers[kept.tries % tellers.count]
    }

    // MARK: - Silent peers

    /// Whether a peer left its last request unanswered, or is no neighbour.
    private func isSilent(_ peer: NodeID) -> Bool {
        #if MUTANTS
        if Mutant.silentRequestsAwaited.isPlanted { return false }
        #endif
        return links.first { $0.peer == peer }?.isSilent ?? true
    }

    /// Notes that an answer is overdue.
    ///
    /// - Returns: Whether the peer is silent: it has sent no message since it was asked.
    private mutating func noteSilence(_ kept: Kept) -> Bool {
        guard let peer = kept.parent else { return false }
        for index in links.indices where links[index].peer == peer && links[index].heard < kept.asked {
            links[index].isSilent = true
        }
        return isSilent(peer)
    }

    /// Whether a peer can be asked now: a silent one only after the wait for its last answer.
    private mutating func mayAsk(_ peer: NodeID) -> Bool {
        guard isSilent(peer) else { return true }
        for index in links.indices where links[index].peer == peer {
            guard links[index].nextProbe <= period else { return false }
            links[index].nextProbe = period + wait(afterTries: 0)
        }
        return true
    }

    /// A message arrived from a peer.
    mutating func noteSign(of peer: NodeID) {
        for index in links.indices where links[index].peer == peer {
            links[index].isSilent = false
            links[index].heard = period
        }
    }

    // MARK: - Waiting

    /// The initial and smallest number of missing messages that are requested at a time.
    static var usualWindow: Int { 32 }
    static var leastWindow: Int { 4 }

    /// The number of periods to wait for an answer: twice as many with each request from the third on.
    private func wait(afterTries tries: Int) -> UInt32 {
        let usual = settings.retryPeriods
        let wait = usual < patience ? patience : usual
        #if MUTANTS
        if Mutant.payloadsAskedAgain.isPlanted { return usual }
        #endif
        return wait << UInt32(tries < 2 ? 0 : tries - 1)
    }

    /// A requested message has arrived.
    mutating func noteAnswer(_ tries: Int, asked: UInt32) {
        if window < settings.payloadLimit { window += 1 }
        if tries == 1, patience > 0, (period - asked) * 2 < patience { patience /= 2 }
    }

    /// Waits longer for answers, at most 6 s with the default periods, so that a lost request is repeated in time.
    mutating func beMorePatient() {
        let wait = patience < settings.retryPeriods ? settings.retryPeriods : patience
        patience = wait < 32 ? wait * 2 : wait
    }

    mutating func handleGraft(_ message: Broadcast.MessageID?, from peer: NodeID, into outbox: inout Effects) {
        setEager(true, peer)
        guard let message, let index = recent.index(of: message), let payload = recent[index].value.payload else {
            return
        }
        let age = age(at: index)
        guard age <= Plumtree.Settings.sweeps else { return }
        outbox.send(
            .payload(message, hops: recent[index].value.hops + 1, age: UInt8(clamping: age), payload), to: peer)
    }
}
