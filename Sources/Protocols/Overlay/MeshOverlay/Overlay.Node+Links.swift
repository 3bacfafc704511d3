import MeshCore

// Requesting, accepting, keeping and losing links.
extension Overlay.Node {
    /// What this node tells a peer about itself.
    func state(for peer: NodeID) -> Overlay.State {
        Overlay.State(
            region: region, needsLink: isRingNeighbour(peer), hasSurplus: neighbours.count > settings.minimum,
            hasRoom: neighbours.count < settings.maxPeers)
    }

    /// Whether a member may be asked for a link in this round.
    func isDue(_ node: NodeID) -> Bool {
        guard let attempt = attempts[node] else { return directory.contains(node) }
        #if MUTANTS
        if Mutant.failedMemberNeverRetried.isEnabled { return false }
        #endif
        return attempt.sentAt == nil && attempt.retryAt <= round
    }

    mutating func request(
        _ node: NodeID, _ reason: Overlay.Reason, replacing replaced: NodeID? = nil, into outbox: inout Effects
    ) {
        let failures = attempts[node]?.failures ?? 0
        attempts[node] = Overlay.Attempt(reason: reason, sentAt: round, failures: failures, replaced: replaced)
        var state = state(for: node)
        state.needsLink = reason == .ring
        outbox.send(.request(reason, state), to: node)
    }

    mutating func expireRequests() {
        for (node, attempt) in attempts {
            if let sentAt = attempt.sentAt, round - sentAt >= Overlay.Rounds.requestTimeout { backOff(node) }
        }
    }

    /// Postpones the next request to a member, with exponential backoff.
    private mutating func backOff(_ node: NodeID) {
        guard directory.contains(node) else { return }
        let failures = min((attempts[node]?.failures ?? 0) + 1, 8)
        let pause = min(Int64(1) << failures, Overlay.Rounds.longestRetry)
        attempts[node] = Overlay.Attempt(reason: .unknown, failures: failures, retryAt: round + pause)
    }

    mutating func handleRequest(
        _ reason: Overlay.Reason, _ state: Overlay.State, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard refresh(peer, state) || admit(peer, reason, state, at: now, into: &outbox) else { return }
        outbox.send(.heartbeat(self.state(for: peer)), to: peer)
    }

    mutating func handleHeartbeat(
        _ state: Overlay.State, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        guard !refresh(peer, state) else { return }
        guard let attempt = attempts[peer], attempt.sentAt != nil else {
            return outbox.send(.close(.unknown), to: peer)
        }
        if let replaced = attempt.replaced, let index = index(of: replaced), rank(of: neighbours[index]) == .spare {
            evict(at: index, .latency, into: &outbox)
        }
        if !admit(peer, attempt.reason, state, at: now, into: &outbox) { backOff(peer) }
    }

    /// Records the state of a neighbour; returns `false` if there is no such link.
    private mutating func refresh(_ peer: NodeID, _ state: Overlay.State) -> Bool {
        guard let index = index(of: peer) else { return false }
        (neighbours[index].state, neighbours[index].lastHeard) = (state, round)
        return true
    }

    /// Adds a link if there is room or another may be evicted for it, and otherwise refuses it.
    private mutating func admit(
        _ peer: NodeID, _ reason: Overlay.Reason, _ state: Overlay.State, at now: Instant, into outbox: inout Effects
    ) -> Bool {
        neighbours.append(
            Overlay.Neighbour(
                id: peer, position: directory.position(of: peer), reason: reason, state: state, lastHeard: round))
        let isFull = neighbours.count > capacity
        let victim = isFull ? victim(forLastLink: reason) : nil
        guard directory.contains(peer), !isFull || victim != nil else {
            neighbours.removeLast()
            outbox.send(.close(.full), to: peer)
            return false
        }
        attempts[peer] = nil
        let cause: Overlay.Reason = pinned.contains(peer) ? .pinned : isRingNeighbour(peer) ? .ring : reason
        #if MUTANTS
        if Mutant.ringNeighbourEvictsNobody.isEnabled, cause == .ring {
            outbox.output(.connected(peer, cause))
            return true
        }
        #endif
        if let victim { evict(at: victim, cause, into: &outbox) }
        trim(for: cause, into: &outbox)
        outbox.output(.connected(peer, cause))
        outbox.send(.probe(now), to: peer)
        return true
    }

    /// Ends a link or a request because of the peer.
    mutating func lose(_ peer: NodeID, _ reason: Overlay.Reason, into outbox: inout Effects) {
        guard let index = index(of: peer) else {
            if attempts[peer]?.sentAt != nil { backOff(peer) }
            return
        }
        neighbours.remove(at: index)
        outbox.output(.disconnected(peer, reason))
        backOff(peer)
        search.resume(after: round)
    }

    /// Gives up silent links, and sends the heartbeats and probes that are due.
    mutating func maintainLinks(at now: Instant, into outbox: inout Effects) {
        for neighbour in neighbours where round - neighbour.lastHeard > Overlay.Rounds.linkTimeout {
            #if MUTANTS
            if Mutant.silentNeighbourKept.isEnabled { continue }
            #endif
            outbox.send(.close(.silent), to: neighbour.id)
            lose(neighbour.id, .silent, into: &outbox)
        }
        guard round % Overlay.Rounds.heartbeat == 0 else { return }
        for neighbour in neighbours {
            outbox.send(.heartbeat(state(for: neighbour.id)), to: neighbour.id)
            if neighbour.latency == nil || round % Overlay.Rounds.measurement == 0 {
                outbox.send(.probe(now), to: neighbour.id)
            }
        }
    }
}
