extension Raft {
    /// What a leader has measured about the link to a peer in its term; times are in heartbeat rounds.
    struct LinkEstimate: Sendable {
        /// The bytes that the link has been seen to carry in a fraction of the minimum election timeout.
        var messageBytes: Int = 0
        /// The shortest round trip of any message.
        var minLag: UInt64 = .max
        /// The round trip of entries without a queue, which includes the peer's disk.
        var baseLag: UInt64 = .max
        /// The round in which the window was last reduced.
        var reducedRound: UInt64 = 0

        /// The current rate sample: bytes that were sent from `sampleStart` to `sampleEnd` and are acknowledged.
        var sampleBytes: Int64 = 0
        var sampleStart: UInt64 = 0
        var sampleEnd: UInt64 = 0

        /// The last round in which enough was in flight to delay heartbeats.
        var loadedRound: UInt64 = 0
        /// The round in which the peer was last heard from through a loaded link.
        var heardRound: UInt64 = 0
        /// The longest announced transmission to the peer since the link became loaded, in minimum election timeouts.
        var outboundTimeouts: UInt64 = 0
        /// The transmission that the peer has announced, in minimum election timeouts.
        var inboundTimeouts: UInt64 = 0
    }
}

/// Keeps a leader in office while its links are saturated.
///
/// A link delivers whole messages in order, so load delays heartbeats and their replies. Three rules keep that from
/// being mistaken for a failure:
///
/// 1. Batches and snapshot chunks are no larger than what the link has been seen to carry well within an election
///    timeout, so a follower hears from its leader often enough however long the queue is.
/// 2. A command cannot be split. A larger message is announced, and its receiver waits correspondingly longer.
/// 3. While a link is loaded, check-quorum counts a reply or a forwarded proposal by its arrival, as etcd always does,
///    instead of by the age of the heartbeat that it answers.
///
/// Safety does not depend on them: they only postpone elections and step-downs, and neither reads nor leases use them.
/// An announcement is an ordinary message that has no effect on a node that does not know its meaning.
extension Raft.Node {
    /// The longest wait that an announcement can cause, in minimum election timeouts; it covers the largest message.
    private static var maxAnnouncedTimeouts: UInt64 { 1 << 10 }

    /// Whether the rules for saturated links apply.
    private var toleratesLoad: Bool {
        #if MUTANTS
        if Mutant.heartbeatsBehindEntries.isEnabled { return false }
        #endif
        return true
    }

    /// The most bytes of commands or of a snapshot that are sent to a peer in one unannounced message.
    func messageLimit(for position: Int) -> Int {
        toleratesLoad ? max(peers[position].link.messageBytes, smallMessageBytes) : Raft.Settings.messageByteLimit
    }

    // MARK: - Measuring

    /// Adapts the message size and the window to an acknowledgement.
    ///
    /// - Parameters:
    ///   - byteCount: The newly acknowledged bytes.
    ///   - sent: The heartbeat round in which the first of them was sent.
    ///   - load: The bytes that were in flight.
    mutating func noteDelivery(of byteCount: Int, sent: UInt64, load: Int, to position: Int) {
        guard sent <= round, toleratesLoad || peers[position].window < settings.maxInflightBytes else { return }
        peers[position].adaptWindow(
            sent: sent, round: round, load: load, maxLag: timeoutRounds / 2, limit: settings.maxInflightBytes)
        var link = peers[position].link
        if sent > link.sampleEnd || sent < link.sampleStart {
            (link.sampleBytes, link.sampleStart, link.sampleEnd) = (0, sent, round)
        }
        link.sampleBytes += Int64(byteCount)
        // Both are lower bounds of the bytes per round. The second ignores the round trip, if the bytes did not add to
        // it.
        var rate = link.sampleBytes / Int64(clamping: round - link.sampleStart + 1)
        if round - sent <= link.minLag { rate = max(rate, Int64(byteCount) * 3 / 2) }
        let limit = Int64(Raft.Settings.messageByteLimit)
        let bytes = min(min(rate, limit) * min(Int64(clamping: minTimeoutRounds), limit) / 3, limit)
        link.messageBytes = max(link.messageBytes, Int(bytes))
        peers[position].link = link
    }

    /// Records the arrival of a reply to a message of the given round.
    mutating func noteArrival(answering answered: UInt64, from position: Int) {
        if round - answered < peers[position].link.minLag { peers[position].link.minLag = round - answered }
        peers[position].link.inboundTimeouts = 0
        if answered <= peers[position].link.loadedRound {
            peers[position].link.heardRound = round
        } else {
            peers[position].link.outboundTimeouts = 0
        }
    }

    /// Records the arrival of forwarded proposals, behind which the peer's replies may be waiting.
    mutating func noteForward(from position: Int) {
        guard !peers[position].isAmnesiac else { return }
        peers[position].link.heardRound = round
        peers[position].link.inboundTimeouts = 0
    }

    /// Whether a quorum is responsive if the load on its links is taken into account.
    ///
    /// - Complexity: as ``quorumMatch()``.
    mutating func isQuorumDelayedByLoad() -> Bool {
        guard toleratesLoad else { return false }
        let roundsPerTimeout = minTimeoutRounds + 1
        let excused = quorumValue(by: round) { peer in
            max(peer.ackedRound, peer.link.heardRound)
                + (peer.link.outboundTimeouts + peer.link.inboundTimeouts) * roundsPerTimeout
        }
        return round <= excused + timeoutRounds
    }

    // MARK: - Announcing

    /// Prepares a peer for a message with this many bytes, which brings the bytes in flight to `load`.
    mutating func announce(_ byteCount: Int, load: Int, to position: Int, _ outbox: inout Effects) {
        guard load > smallMessageBytes else { return }
        peers[position].link.loadedRound = round
        let limit = messageLimit(for: position)
        guard byteCount > limit else { return }
        let timeouts = UInt64(UInt(byteCount / limit))
        peers[position].link.outboundTimeouts = max(peers[position].link.outboundTimeouts, timeouts)
        outbox.send(.append(.announcement(term: term, round: round, timeouts: timeouts)), to: peers[position].id)
    }

    /// Waits longer for the leader's next message; that message, or a report that the leader is down, ends the wait.
    mutating func handleAnnouncement(timeouts: UInt64, _ outbox: inout Effects) {
        awaitsAnnouncedMessage = true
        let factor = backoffFactor + Int64(min(timeouts, Self.maxAnnouncedTimeouts))
        outbox.setTimer(.election, at: now + settings.electionTimeoutMin * factor)
    }

    /// Prepares the leader for forwarded proposals with this many bytes.
    mutating func announceForward(of byteCount: Int, to leader: NodeID, _ outbox: inout Effects) {
        guard byteCount > smallMessageBytes * 2, toleratesLoad else { return }
        let timeouts = UInt64(UInt(byteCount / smallMessageBytes))
        outbox.send(.appendReply(.announcement(term: term, timeouts: timeouts)), to: leader)
    }

    /// Waits longer for a follower's next message.
    mutating func handleAnnouncement(timeouts: UInt64, from position: Int) {
        guard timeouts > 0, !peers[position].isAmnesiac else { return }
        peers[position].link.heardRound = round
        peers[position].link.inboundTimeouts = min(timeouts, Self.maxAnnouncedTimeouts)
    }
}

extension Raft.Settings {
    /// The size of a message that is assumed to pass any link within the minimum election timeout: 2 KiB for each 150
    /// ms, which needs 14 KiB/s, and at least 2 KiB.
    package var smallMessageBytes: Int {
        let milliseconds = min(max(electionTimeoutMin.nanoseconds / 1_000_000, 150), 150_000)
        return Int(milliseconds * 2_048 / 150)
    }
}

extension Raft.Append {
    /// Announces a message that may take this many minimum election timeouts to transmit.
    ///
    /// It matches every log and wants no reply, so its `read` field is never echoed and can carry the number.
    static func announcement(term: Raft.Term, round: UInt64, timeouts: UInt64) -> Raft.Append {
        Raft.Append(
            term: term, prevIndex: .zero, prevTerm: .zero, commit: .zero, round: round, read: timeouts,
            wantsReply: false)
    }

    /// Whether this is an announcement; every other append without a reply carries a commit index.
    package var isAnnouncement: Bool { !wantsReply && commit == .zero && prevIndex == .zero && entries.isEmpty }
}

extension Raft.AppendReply {
    /// Announces a message that may take this many minimum election timeouts to transmit.
    ///
    /// A leader takes neither a round nor a read from a stale reply, so its `read` field can carry the number.
    static func announcement(term: Raft.Term, timeouts: UInt64) -> Raft.AppendReply {
        Raft.AppendReply(term: term, round: 0, read: timeouts, result: .stale)
    }
}
