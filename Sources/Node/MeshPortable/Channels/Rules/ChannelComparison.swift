package import MeshCore

/// Compares a replica with those of the linked peers by means of ``ChannelProbe``s, until a goal is reached.
///
/// Each side is measured against the batches that the other had at the start, so it ends even under constant edits.
package struct ChannelComparison: Sendable {
    /// The time between questions to a peer that is fetching batches.
    package static var pollInterval: Interval { .milliseconds(50) }

    /// What is known about each peer that was asked.
    package typealias Answers = SortedMap<NodeID, Progress>

    package enum Goal: Equatable, Sendable {
        /// This node has the batches of one peer, or no peer has any; optionally waits for links that may come up.
        case catchUp(awaitsLinks: Bool)
        /// Only collects answers, until the deadline.
        case observe
        /// Each of the given peers has answered, unless it ignores probes.
        case answers([NodeID])
        /// This node and the given peer, or every peer, have each other's batches.
        case sync(NodeID?)
        /// One peer has this node's batches, and so have the ``ChannelComparison/successors``.
        case handOver
    }

    /// What is known about one peer.
    package struct Progress: Sendable {
        /// The latest answer.
        package fileprivate(set) var answer: ChannelProbe.Kind?
        /// The heads in the peer's first answer as a member.
        package fileprivate(set) var heads: [Channel.BatchReference]?
        /// The number of the peer's checkpoint in its latest answer.
        package fileprivate(set) var checkpoint: UInt64 = 0
        /// Whether this node has the peer's batches.
        var isFetched: Bool = false
        var firstQuestionTime: Instant
        var nextQuestionTime: Instant
        /// When the peer was asked to reconcile because it ignores probes.
        var reconciliationTime: Instant?

        package var isMatched: Bool { isFetched && answer == .hasBatches }
    }

    package let goal: Goal
    /// The only peers that may be asked; `nil` means all.
    package var audience: SortedSet<NodeID>?
    /// The peers that must confirm a handover.
    package var successors: [NodeID] = []
    /// The other nodes that have reported a copy, for whose answers a sync or a handover waits.
    package var holders: [NodeID] = []
    /// The peers of which one must confirm a handover without successors; `nil` means all.
    package var keepers: SortedSet<NodeID>?
    /// Whether to fetch from peers that ignore probes, which costs a wait if they have nothing.
    package var fetchesWithoutProbes: Bool = false
    package private(set) var ticket: UInt64
    private let startTime: Instant
    private let deadline: Instant
    private var heads: [Channel.BatchReference]
    /// The checkpoint that the peers must have reached, if the goal includes the exchange of checkpoints.
    private let checkpoint: UInt64?
    package private(set) var progress: Answers = Answers()
    /// Whether this node has fetched all batches of a peer that has some.
    package private(set) var hasCaughtUp: Bool = false
    package private(set) var isExtended: Bool = false

    /// - Parameter ticket: A random number, which pairs the answers with this comparison.
    package init(_ goal: Goal, of machine: Channel.Node, ticket: UInt64, at now: Instant, timeout: Interval) {
        self.goal = goal
        self.heads = machine.heads
        if case .sync = goal { self.checkpoint = machine.checkpointNumber } else { self.checkpoint = nil }
        (startTime, deadline) = (now, now + timeout)
        self.ticket = ticket
    }

    /// Discards all answers, because the batches that they name may have been withdrawn.
    package mutating func restart(heads: [Channel.BatchReference], ticket: UInt64) {
        (self.heads, progress, self.ticket) = (heads, Answers(), ticket)
    }

    /// Starts afresh if the replica has other heads than at the start, and returns whether it did; only once.
    package mutating func extend(to heads: [Channel.BatchReference], ticket: UInt64) -> Bool {
        guard !exchange(&isExtended, with: true), heads != self.heads else { return false }
        restart(heads: heads, ticket: ticket)
        return true
    }

    /// The peers with which all batches were exchanged, in ascending order.
    package var matchedPeers: [NodeID] { progress.filter { $0.value.isMatched }.map { $0.key } }

    /// Whether the peers must receive this node's batches, which should not wait for the next round.
    package var isUrgent: Bool {
        switch goal {
        case .sync, .handOver: true
        case .catchUp, .observe, .answers: false
        }
    }

    /// Whether a request waits for a peer's checkpoint and the later batches, which would otherwise take two rounds.
    package var awaitsCheckpoint: Bool {
        guard case .catchUp = goal else { return false }
        return progress.values.contains { $0.checkpoint > 0 }
    }

    /// - Parameter roster: The hash of this node's roster, if the channel is closed.
    package mutating func take(
        _ answer: ChannelProbe, from peer: NodeID, under roster: Channel.BatchHash?, at now: Instant
    ) {
        guard var known = progress[peer], known.answer != .hasBatches else { return }
        if let theirs = answer.roster, theirs != roster {
            (known.answer, known.nextQuestionTime) = (.lacksBatches, now + Self.pollInterval)
            progress[peer] = known
            return
        }
        (known.answer, known.checkpoint) = (answer.kind, answer.checkpoint)
        if answer.kind == .lacksBatches || answer.kind == .hasBatches { known.heads = known.heads ?? answer.heads }
        if answer.kind == .lacksBatches, isUrgent { known.nextQuestionTime = now + Self.pollInterval }
        progress[peer] = known
    }

    /// Records that a peer's anti-entropy digest equals this node's, which is all that earlier releases reveal.
    package mutating func noteEqualDigest(of peer: NodeID, isEmpty: Bool) {
        hasCaughtUp = hasCaughtUp || !isEmpty
        guard progress[peer] != nil else { return }
        progress[peer]?.answer = .hasBatches
        progress[peer]?.isFetched = true
    }

    /// Asks the peers that are due, and notes whose batches have arrived.
    package mutating func advance(_ name: Bytes, _ machine: Channel.Node, _ peers: inout ChannelLinks, at now: Instant)
        -> [ChannelEnvelope]
    {
        var outgoing: [ChannelEnvelope] = []
        for peer in candidates(peers) {
            var known = progress[peer] ?? Progress(firstQuestionTime: now, nextQuestionTime: now)
            if !known.isFetched, let heads = known.heads, heads.allSatisfy({ machine.contains(reference: $0) }),
                checkpoint == nil || machine.checkpointNumber >= known.checkpoint
            {
                known.isFetched = true
                hasCaughtUp = hasCaughtUp || !heads.isEmpty
            }
            if known.answer != .hasBatches, known.nextQuestionTime <= now {
                let question = ChannelProbe(
                    channel: name, ticket: ticket, kind: .question, heads: heads, checkpoint: checkpoint ?? 0,
                    isUrgent: isUrgent, roster: machine.roster?.hash)
                outgoing.append(question.envelope(to: peer))
                known.nextQuestionTime = now + .seconds(1)
            }
            if peers.answersProbes[peer] == nil, now - known.firstQuestionTime >= ChannelLinks.gracePeriod / 2 {
                peers.answersProbes[peer] = false
            }
            if fetchesWithoutProbes, peers.answersProbes[peer] == false, known.reconciliationTime == nil {
                known.reconciliationTime = now
                outgoing.append(
                    ChannelEnvelope(machine.enclosed(machine.reconciliationRequest), of: name, to: peer))
            }
            progress[peer] = known
        }
        return outgoing
    }

    private func candidates(_ peers: ChannelLinks) -> [NodeID] {
        let all =
            switch goal {
            case .sync(let peer?): [peer]
            case .answers(let asked): asked.filter { peers.linked.contains($0) }
            case _: peers.linked
            }
        return all.filter { audience?.contains($0) ?? true }
    }

    /// Returns the peers that are members of the channel, or may be, and do not match yet.
    package func unmatchedPeers(_ machine: Channel.Node, _ peers: ChannelLinks, at now: Instant) -> [NodeID] {
        let online = machine.onlineMembers.map { $0.node }
        let needsAnyPeer = !progress.values.contains { $0.isMatched }
        return candidates(peers).filter { peer in
            guard let known = progress[peer] else { return true }
            let isNamed = goal == .sync(peer)
            switch known.answer {
            case .absent: return false
            case .lacksBatches, .hasBatches: return !known.isMatched
            case .unavailable: return isNamed || (needsAnyPeer && online.contains(peer))
            case nil, .question, .conflict:
                if holders.contains(peer) { return true }
                // A peer that ignores probes confirms a match only by chance, so one such match is enough.
                if peers.answersProbes[peer] == false { return online.contains(peer) && (isNamed || needsAnyPeer) }
                return isNamed || online.contains(peer) || now - known.firstQuestionTime < ChannelLinks.gracePeriod
            }
        }
    }

    /// Whether a peer that ignores probes may still be answering the request to reconcile.
    private func isFetchingWithoutProbes(at now: Instant) -> Bool {
        progress.values.contains { known in
            known.answer == nil && known.reconciliationTime.map { now - $0 < ChannelLinks.gracePeriod / 2 } == true
        }
    }

    /// Returns whether the goal was reached, or `nil` if the comparison continues.
    package func outcome(_ machine: Channel.Node, _ peers: ChannelLinks, at now: Instant) -> Bool? {
        let unmatched = unmatchedPeers(machine, peers, at: now)
        switch goal {
        case .observe: break
        case .answers:
            if candidates(peers).allSatisfy({ progress[$0]?.answer != nil || peers.answersProbes[$0] == false }) {
                return true
            }
        case .catchUp(let awaitsLinks):
            if hasCaughtUp { return true }
            if isFetchingWithoutProbes(at: now) { break }
            if unmatched.allSatisfy({ progress[$0]?.isFetched == true }), !(awaitsLinks && peers.isConnecting(at: now))
            {
                return true
            }
        case .sync(let peer):
            let mayFindMember = peer == nil && machine.members.count > 1 && peers.isConnecting(at: now)
            if unmatched.isEmpty, !(mayFindMember && matchedPeers.isEmpty && now < deadline) { return true }
        case .handOver:
            let confirmed = progress.filter { $0.value.answer == .hasBatches }.map { $0.key }
            let isKept = confirmed.contains { !successors.isEmpty || keepers?.contains($0) ?? true }
            if isKept, successors.allSatisfy({ confirmed.contains($0) }) { return true }
            // A holder answers probes however slow it is, and one that has just restarted is about to be linked.
            let isEarly = now - startTime < ChannelLinks.gracePeriod
            let awaitsHolder = holders.contains {
                progress[$0]?.answer == nil && (isEarly || peers.linked.contains($0))
            }
            if unmatched.isEmpty, !awaitsHolder, !peers.isConnecting(at: now) { return false }
        }
        return now < deadline ? nil : false
    }
}
