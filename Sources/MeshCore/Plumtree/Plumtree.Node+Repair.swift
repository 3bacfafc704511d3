/// Tree repair: grafting to request missing messages.
extension Plumtree.Node {
    mutating func handleHave(
        _ announcements: [Plumtree.Announcement], from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        for announcement in announcements {
            guard let index = recent.index(of: announcement.id) else {
                noteMissing(announcement.id, announcer: peer, at: now, into: &outbox)
                continue
            }
            if recent[index].value.isMissing {
                addAnnouncer(of: index, from: peer, at: now, into: &outbox)
            } else {
                optimizeTree(index, announcement.hops, peer, into: &outbox)
            }
        }
    }

    /// Notes that anti-entropy has shown a peer to have a message.
    mutating func noteAvailability(
        of message: Broadcast.MessageID, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard let index = recent.index(of: message) else {
            return noteMissing(message, announcer: peer, at: now, into: &outbox)
        }
        if recent[index].value.isMissing { addAnnouncer(of: index, from: peer, at: now, into: &outbox) }
    }

    /// Records that a peer has a message that this node lacks.
    private mutating func noteMissing(
        _ message: Broadcast.MessageID, announcer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard missing.count < settings.payloadLimit, !watermarks.covers(message) else { return }
        var state = MessageState(isMissing: true, announcers: [announcer])
        // Wait four full periods; the current one does not count.
        state.due = period + 5
        store(message, state, at: now, into: &outbox)
        wait(for: message, at: now, into: &outbox)
    }

    private mutating func wait(for message: Broadcast.MessageID, at now: Instant, into outbox: inout Effects) {
        missing.append(message)
        guard !timers.graft else { return }
        timers.graft = true
        outbox.setTimer(.graft, at: now + settings.graftPeriod)
    }

    /// The maximum number of requests for a missing message, after which the node waits for a new announcement.
    private static var maxAttempts: Int { 6 }

    /// Records another announcer of a missing message, and asks it next if requests are suspended or overdue.
    private mutating func addAnnouncer(
        of index: Int, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        if recent[index].value.announcers.count < Self.maxAttempts, !recent[index].value.announcers.contains(peer) {
            recent[index].value.announcers.append(peer)
        }
        let state = recent[index].value
        // After several requests the backoff would exceed the payload retention.
        let isOverdue = state.attempts > 0 && period - state.requestedAt >= wait(afterAttempts: 0)
        guard state.due == UInt32.max || isOverdue else { return }
        recent[index].value.announcers.removeAll { $0 == peer }
        recent[index].value.announcers.insert(peer, at: 0)
        recent[index].value.due = period + 1
        recent[index].value.attempts = 0
        // A message that is still being requested is already in the queue.
        guard state.due == UInt32.max else { return }
        wait(for: recent[index].id, at: now, into: &outbox)
    }

    /// Requests overdue messages, at most ``window`` at a time.
    ///
    /// Each reply is a full payload, so premature retries would fill a slow link with duplicates. The wait therefore
    /// grows with each retry and with each duplicate reply. An unresponsive peer gets one request at a time, outside
    /// the window, so messages that only it has cannot block others.
    ///
    /// - Complexity: O(missing messages).
    mutating func handleGraftTimer(at now: Instant, into outbox: inout Effects) {
        period += 1
        timers.graft = false
        let waiting = missing
        missing = []
        var inFlight = 0
        var isAnyOverdue = false
        for message in waiting {
            guard let index = recent.index(of: message), recent[index].value.isMissing else { continue }
            let attempts = recent[index].value.attempts
            let isLate = attempts > 0 && isOverdue(recent[index].value)
            if isLate {
                if !noteSilence(recent[index].value) { isAnyOverdue = true }
            } else if attempts > 0, isAwaited(recent[index].value) {
                inFlight += 1
            }
            if isLate || attempts == 0 && recent[index].value.due <= period && inFlight < window {
                let announcer = nextAnnouncer(recent[index].value)
                // Suspend requests until a peer announces the message again.
                guard attempts < Self.maxAttempts, attempts == 0 || isLinked(to: announcer) else {
                    recent[index].value.due = UInt32.max
                    continue
                }
                if mayAsk(announcer) {
                    if !isSilent(announcer) { inFlight += 1 }
                    recent[index].value.attempts = attempts + 1
                    recent[index].value.requestedAt = period
                    recent[index].value.parent = announcer
                    #if MUTANTS
                    if Mutant.graftNotSent.isEnabled { continue }
                    #endif
                    request(index, from: announcer, into: &outbox)
                } else if sweep - recent[index].sweep > Plumtree.Settings.sweeps {
                    // The payload's retention has passed; wait for a new announcement.
                    recent[index].value.due = UInt32.max
                    continue
                }
            }
            wait(for: message, at: now, into: &outbox)
        }
        pruneAfterRequests(into: &outbox)
        if isAnyOverdue { window = window / 2 > Self.minWindow ? window / 2 : Self.minWindow }
    }

    /// Returns whether a reply may still be in flight: the peer is responsive and the base timeout has not passed.
    private func isAwaited(_ state: MessageState) -> Bool {
        guard let peer = state.parent, !isSilent(peer) else { return false }
        #if MUTANTS
        if Mutant.silentRequestsAwaited.isEnabled { return true }
        #endif
        return period - state.requestedAt <= wait(afterAttempts: 0)
    }

    /// Returns whether a reply is overdue, or the requested peer has disconnected and another announcer is linked.
    private func isOverdue(_ state: MessageState) -> Bool {
        if period - state.requestedAt >= wait(afterAttempts: state.attempts - 1) { return true }
        guard let peer = state.parent, !isLinked(to: peer) else { return false }
        return isLinked(to: nextAnnouncer(state))
    }

    /// Chooses the announcer to ask next, preferring a responsive neighbour.
    private func nextAnnouncer(_ state: MessageState) -> NodeID {
        let announcers = state.announcers
        var neighbour: NodeID?
        for offset in announcers.indices {
            let announcer = announcers[(state.attempts + offset) % announcers.count]
            guard isLinked(to: announcer) else { continue }
            if !isSilent(announcer) { return announcer }
            if neighbour == nil { neighbour = announcer }
        }
        return neighbour ?? announcers[state.attempts % announcers.count]
    }

    // MARK: - Unresponsive peers

    /// Returns whether a peer left its last request unanswered or is not a neighbour.
    private func isSilent(_ peer: NodeID) -> Bool {
        #if MUTANTS
        if Mutant.silentRequestsAwaited.isEnabled { return false }
        #endif
        return links.first { $0.peer == peer }?.isSilent ?? true
    }

    /// Records that a reply is overdue.
    ///
    /// - Returns: Whether the peer is unresponsive, having sent no payload since the request.
    private mutating func noteSilence(_ state: MessageState) -> Bool {
        guard let peer = state.parent else { return false }
        for index in links.indices where links[index].peer == peer && links[index].lastHeardAt < state.requestedAt {
            links[index].isSilent = true
        }
        return isSilent(peer)
    }

    /// Returns whether a request may be sent now; an unresponsive peer gets one per retry timeout.
    private mutating func mayAsk(_ peer: NodeID) -> Bool {
        guard isSilent(peer) else { return true }
        for index in links.indices where links[index].peer == peer {
            guard links[index].nextProbe <= period else { return false }
            links[index].nextProbe = period + wait(afterAttempts: 0)
        }
        return true
    }

    /// Records that a payload arrived from a peer.
    mutating func noteActivity(of peer: NodeID) {
        for index in links.indices where links[index].peer == peer {
            links[index].isSilent = false
            links[index].lastHeardAt = period
        }
    }

    // MARK: - Timeouts

    /// The initial number of missing messages that may be requested at a time.
    static var initialWindow: Int { 32 }
    static var minWindow: Int { 4 }

    /// Returns the number of periods to wait for a reply, which doubles with each request from the third on.
    private func wait(afterAttempts attempts: Int) -> UInt32 {
        let configured = settings.retryPeriods
        let wait = configured < adaptiveRetryPeriods ? adaptiveRetryPeriods : configured
        #if MUTANTS
        if Mutant.payloadsAskedAgain.isEnabled { return configured }
        #endif
        return wait << UInt32(attempts < 2 ? 0 : attempts - 1)
    }

    /// Widens the window and may shorten the retry timeout when a requested message arrives.
    mutating func noteAnswer(_ attempts: Int, requestedAt: UInt32) {
        if window < settings.payloadLimit { window += 1 }
        if attempts == 1, adaptiveRetryPeriods > 0, (period - requestedAt) * 2 < adaptiveRetryPeriods {
            adaptiveRetryPeriods /= 2
        }
    }

    /// Doubles the retry timeout, up to 6 s with the default periods so that a lost request is still retried in time.
    mutating func increaseRetryWait() {
        let wait = adaptiveRetryPeriods < settings.retryPeriods ? settings.retryPeriods : adaptiveRetryPeriods
        adaptiveRetryPeriods = wait < 32 ? wait * 2 : wait
    }

    mutating func handleGraft(
        _ message: Broadcast.MessageID?, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        setEager(true, peer)
        guard let message, let index = recent.index(of: message), age(at: index) <= Plumtree.Settings.sweeps,
            let copy = recent[index].value.copy(of: message, age: age(at: index), waited: waitingTime(at: index, now))
        else { return }
        outbox.send(copy, to: peer)
    }
}
