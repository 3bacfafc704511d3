import MeshCore

extension Overlay {
    /// The search for a shortcut, which probes a few members of one bucket and asks the best for a link.
    struct Search: Sendable {
        struct Candidate: Sendable {
            let id: NodeID
            var state: State?
            /// The round-trip time of the second probe; the first may have waited for a connection.
            var latency: Interval?
        }

        var candidates: [Candidate] = []
        /// The round in which the search in progress ends; `nil` if there is none.
        var deadline: Int64?
        /// The costly neighbour for which a replacement is sought.
        var replaced: NodeID?
        /// The round of the next search; the first waits for the ring.
        var next: Int64 = 3
        var pause: Int64 = 1
        /// Whether a search has failed below the minimum, so that a member of any bucket will do.
        var isWide: Bool = false

        /// Ends the backoff, because the links, the limits or the members have changed.
        mutating func resume(after round: Int64) { (next, pause) = (min(next, round + 2), 1) }
    }
}

// The links beyond the ring, which shorten routes.
extension Overlay.Node {
    private var candidateCount: Int { search.isWide ? 16 : 3 }
    /// The least cost that a replacement must save, besides halving it, so that jitter causes no churn.
    private static var leastGain: Interval { .milliseconds(25) }

    mutating func maintainShortcuts(at now: Instant, into outbox: inout Effects) {
        if let deadline = search.deadline {
            guard round >= deadline || search.candidates.allSatisfy({ $0.latency != nil }) else { return }
            return finishSearch(into: &outbox)
        }
        guard round >= search.next else { return }
        let bits = random.bits(.overlaySearch, UInt64(round))
        search.replaced = nil
        if neighbours.count >= settings.minimum { search.isWide = false }
        guard let range = neighbours.count < settings.maxPeers ? bucketToFill(bits) : bucketToImprove() else {
            return postponeSearch()
        }
        search.deadline = round + Overlay.Rounds.search
        let first = pick(below: range.count, Random.further(bits, 1))
        let stride = max(1, range.count / candidateCount)
        for offset in 0..<min(range.count, candidateCount) {
            let node = directory.members[range.lowerBound + (first + offset * stride) % range.count].node
            guard !isLinked(to: node), isDue(node) else { continue }
            search.candidates.append(Overlay.Search.Candidate(id: node))
            outbox.send(.probe(now), to: node)
        }
    }

    /// Chooses a random bucket without a link, which makes the lengths of shortcuts log-uniform.
    ///
    /// If there is none, or after several failures, any bucket with an unlinked member will do.
    private func bucketToFill(_ bits: UInt64) -> Range<Int>? {
        guard !search.isWide else { return directory.count > neighbours.count ? 0..<directory.count : nil }
        let linked = neighbours.map { directory.index(from: $0.position) }
        let open = directory.buckets(of: position).filter { range in linked.count { range.contains($0) } < range.count }
        let empty = open.filter { range in !linked.contains { range.contains($0) } }
        let choices = empty.isEmpty || search.pause >= 4 && bits >> 63 == 0 ? open : empty
        return choices.isEmpty ? nil : choices[pick(below: choices.count, bits)]
    }

    /// Chooses the bucket of the costliest shortcut, unless all are too fast for a replacement to matter.
    private mutating func bucketToImprove() -> Range<Int>? {
        var highest = Self.leastGain
        for neighbour in neighbours where rank(of: neighbour) == .spare {
            guard let latency = neighbour.latency, cost(latency, neighbour.state) > highest else { continue }
            (highest, search.replaced) = (cost(latency, neighbour.state), neighbour.id)
        }
        guard let index = search.replaced.map({ directory.index(from: directory.position(of: $0)) }) else { return nil }
        return directory.buckets(of: position).first { $0.contains(index) }
    }

    func handleProbe(_ time: Instant, from peer: NodeID, into outbox: inout Effects) {
        var state = state(for: peer)
        state.canMakeRoom = neighbours.contains { $0.state.hasSurplus && rank(of: $0) == .spare }
        outbox.send(.reply(time, state), to: peer)
    }

    mutating func handleReply(
        _ time: Instant, _ state: Overlay.State, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        // The clock may have jumped.
        guard time <= now, now - .seconds(60) < time else { return }
        if let index = index(of: peer) { neighbours[index].measure(now - time) }
        guard let index = search.candidates.firstIndex(where: { $0.id == peer }) else { return }
        if search.candidates[index].state == nil {
            outbox.send(.probe(now), to: peer)
        } else {
            search.candidates[index].latency = now - time
        }
        search.candidates[index].state = state
    }

    private mutating func finishSearch(into outbox: inout Effects) {
        let isBelowMinimum = neighbours.count < settings.minimum
        var limit = Interval.seconds(3_600)
        if neighbours.count >= settings.maxPeers {
            let replaced = search.replaced.flatMap { index(of: $0) }.map { neighbours[$0] }
            let current = replaced.map { cost($0.latency ?? .zero, $0.state) } ?? .zero
            limit = min(current / 2, current - Self.leastGain)
        } else {
            search.replaced = nil
        }
        var best: NodeID?
        for candidate in search.candidates where !isLinked(to: candidate.id) && isDue(candidate.id) {
            guard let state = candidate.state, state.hasRoom || isBelowMinimum && state.canMakeRoom else { continue }
            // A candidate whose second reply is late comes after the measured ones, and a full one comes last.
            let cost = cost(candidate.latency ?? .seconds(60), state) + (state.hasRoom ? .zero : .seconds(120))
            if cost < limit { (best, limit) = (candidate.id, cost) }
        }
        (search.candidates, search.deadline) = ([], nil)
        guard let best else { return postponeSearch() }
        let reason: Overlay.Reason = isBelowMinimum ? .minimum : search.replaced == nil ? .shortcut : .latency
        request(best, reason, replacing: search.replaced, into: &outbox)
        (search.next, search.pause) = (round + Overlay.Rounds.hedge, 1)
    }

    private mutating func postponeSearch() {
        search.next = round + search.pause
        search.isWide = neighbours.count < settings.minimum
        let longest = search.isWide ? Overlay.Rounds.heartbeat : Overlay.Rounds.longestSearchPause
        search.pause = min(search.pause * 2, longest)
    }
}
