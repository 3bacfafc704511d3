/// The leader's side of snapshots.
extension Raft.Node {
    /// Begins to send the snapshot to a peer that needs entries this leader no longer has.
    mutating func sendSnapshot(to position: Int, _ outbox: inout Effects) {
        let peer = peers[position].id
        endSending(to: peer)
        peers[position].becomeSnapshot()
        let (state, checksum) = snapshotToSend(to: position)
        peers[position].isCatchingUp = true
        senders.append(
            Raft.SnapshotSender(
                peer: peer, index: log.snapshotIndex, indexTerm: log.snapshotTerm,
                configuration: history.configuration(at: log.snapshotIndex), state: state, checksum: checksum,
                acknowledgedRound: round, sentRound: round))
        sendChunks(to: senders.count - 1, at: position, &outbox)
    }

    /// The state for a peer, with its checksum; empty for a witness.
    private mutating func snapshotToSend(to position: Int) -> (state: Bytes, checksum: UInt32) {
        if peers[position].isWitness { return (Bytes(), Checksum.crc32c([])) }
        let checksum = snapshotChecksum ?? Checksum.crc32c(snapshotState)
        snapshotChecksum = checksum
        return (snapshotState, checksum)
    }

    /// Sends as many chunks as the window has room for, in number and in bytes.
    ///
    /// - Complexity: O(bytes sent).
    private mutating func sendChunks(to senderIndex: Int, at position: Int, _ outbox: inout Effects) {
        let size = senders[senderIndex].state.count
        while senders[senderIndex].isNew || senders[senderIndex].sent < size {
            let start = senders[senderIndex].sent
            let unacknowledged = start - senders[senderIndex].acknowledged
            guard unacknowledged / settings.snapshotChunkBytes < settings.snapshotWindow else { return }
            let room = peers[position].window - unacknowledged
            let messageLimit = messageLimit(for: position)
            guard room > 0, unacknowledged / messageLimit < max(settings.maxInflight, settings.snapshotWindow) else {
                return
            }
            let limit = min(room, messageLimit, settings.snapshotChunkBytes)
            let end = size - start > limit ? start + limit : size
            let state = senders[senderIndex].state
            let chunk = state.part(start..<end)
            senders[senderIndex].sent = end
            senders[senderIndex].sentRound = round
            senders[senderIndex].isNew = false
            announce(end - start, load: unacknowledged + end - start, to: position, &outbox)
            let message = Raft.Snapshot(
                term: term, round: round, index: senders[senderIndex].index, indexTerm: senders[senderIndex].indexTerm,
                configuration: senders[senderIndex].configuration, size: size, checksum: senders[senderIndex].checksum,
                offset: start, chunk: chunk)
            #if MUTANTS
            if Mutant.snapshotNeverSent.isEnabled { continue }
            #endif
            outbox.send(.snapshot(message), to: senders[senderIndex].peer)
        }
    }

    /// Resends lost chunks as soon as the reply to a later heartbeat reveals the loss.
    mutating func resendSnapshot(to position: Int, answered: UInt64, _ outbox: inout Effects) {
        guard let senderIndex = sender(to: peers[position].id) else { return }
        #if MUTANTS
        if Mutant.lostSnapshotWaitsLonger.isEnabled,
            round < senders[senderIndex].sentRound + quorumRounds
                << UInt64(min(senders[senderIndex].retransmissions, 10))
        {
            return
        }
        #endif
        guard senders[senderIndex].isLost(answered: answered) else { return }
        senders[senderIndex].retransmissions += 1
        senders[senderIndex].rewind(to: senders[senderIndex].acknowledged)
        peers[position].resetWindow(limit: settings.maxInflightBytes)
        sendChunks(to: senderIndex, at: position, &outbox)
    }

    mutating func handleSnapshotReply(_ reply: Raft.SnapshotReply, from: NodeID, _ outbox: inout Effects) {
        guard let position = position(of: from) else { return ignore(.unknownPeer, &outbox) }
        guard observeTerm(with: reply.term, &outbox) else { return ignore(.staleTerm, &outbox) }
        guard role == .leader else { return }
        if reply.match == .zero && reply.index == .zero { return }
        guard acceptsOrdinaryReply(reply.round, of: position) else { return ignore(.otherLife, &outbox) }
        // A peer that has installed a snapshot has a match index; such a reply cannot belong to an earlier term of this
        // node.
        if reply.match > .zero || reply.index > .zero { noteRound(reply.round, of: position) }
        if peers[position].state == .snapshot { noteReceived(reply, from: position, &outbox) }
        if reply.match > .zero { handleAppendAccepted(reply.match, from: position, &outbox) }
    }

    /// Records how much of a snapshot has arrived, and sends the next chunks.
    mutating func noteReceived(_ reply: Raft.SnapshotReply, from position: Int, _ outbox: inout Effects) {
        guard let senderIndex = sender(to: peers[position].id), senders[senderIndex].index == reply.index else {
            return
        }
        guard reply.received <= senders[senderIndex].state.count else { return ignore(.malformed, &outbox) }
        if reply.received > senders[senderIndex].acknowledged {
            let load = senders[senderIndex].sent - senders[senderIndex].acknowledged
            let byteCount = reply.received - senders[senderIndex].acknowledged
            senders[senderIndex].acknowledged = reply.received
            if senders[senderIndex].sent < reply.received { senders[senderIndex].sent = reply.received }
            senders[senderIndex].acknowledgedRound = round
            senders[senderIndex].retransmissions = 0
            noteDelivery(of: byteCount, sent: reply.round, load: load, to: position)
        } else if reply.received < senders[senderIndex].acknowledged,
            reply.round > senders[senderIndex].acknowledgedRound
        {
            // Usually a late message. But a reply to a heartbeat round after the acknowledgement means that the peer
            // has lost the chunks: it has restarted, or the checksum did not match.
            senders[senderIndex].rewind(to: reply.received)
        } else {
            return
        }
        senders[senderIndex].sentRound = round
        sendChunks(to: senderIndex, at: position, &outbox)
    }

    /// Handles a transport's hint that a peer is unreachable by probing it with the next heartbeat (etcd's
    /// ReportUnreachable).
    mutating func handleUnreachable(_ peer: NodeID, _ outbox: inout Effects) {
        guard role == .leader, let position = position(of: peer), position != ownPosition else { return }
        guard peers[position].state == .replicate else { return }
        peers[position].becomeProbe(next: peers[position].match.next)
        peers[position].resetWindow(limit: settings.maxInflightBytes)
        peers[position].isWaiting = true
    }

    /// Ends a snapshot transfer that is complete or unnecessary.
    mutating func endSending(to peer: NodeID) {
        if let senderIndex = sender(to: peer) { senders.remove(at: senderIndex) }
    }

    /// Ends snapshot transfers to removed peers and to peers that have caught up in another way.
    ///
    /// - Complexity: O(snapshots in transit × log members).
    mutating func endIdleSending() {
        for senderIndex in senders.indices.reversed() {
            if let position = position(of: senders[senderIndex].peer), peers[position].state == .snapshot { continue }
            senders.remove(at: senderIndex)
        }
    }

    /// The index in `senders` of the snapshot transfer to a peer.
    ///
    /// - Complexity: O(snapshots in transit).
    func sender(to peer: NodeID) -> Int? { senders.firstIndex { $0.peer == peer } }
}
