extension Raft.Node {
    /// Appends a proposal, forwards it to the leader, or rejects it.
    mutating func handlePropose(_ command: Bytes, id proposal: UInt64, _ outbox: inout Effects) {
        guard role == .leader else { return handleProposeAll([command], firstID: proposal, &outbox) }
        if let reason = rejection(of: command, uncommitted: uncommittedBytes) {
            return outbox.output(.rejected(id: proposal, reason: reason))
        }
        let index = log.lastIndex.next
        // The output precedes the write so that it is not held back; it guarantees nothing yet.
        outbox.output(.proposed(id: proposal, index: index, term: term))
        append(Raft.Entries(term: term, index: index, command: command), &outbox)
    }

    /// Appends proposals, forwards them to the leader, or rejects them; each gets its own reply.
    ///
    /// - Complexity: O(number of commands), plus one message for each voter and one record for each
    ///   ``Raft/Settings/maxEntriesPerAppend`` of them.
    mutating func handleProposeAll(_ commands: [Bytes], firstID: UInt64, _ outbox: inout Effects) {
        switch role {
        case .leader where commands.count == 1:
            handlePropose(commands[0], id: firstID, &outbox)
        case .leader:
            var builder = BatchBuilder(next: log.lastIndex.next)
            builder.entries.reserveCapacity(commands.count < 1 << 10 ? commands.count : 1 << 10)
            var proposal = firstID
            for command in commands {
                if let reason = rejection(of: command, uncommitted: uncommittedBytes + builder.byteCount) {
                    outbox.output(.rejected(id: proposal, reason: reason))
                } else {
                    if !builder.hasRoom(for: command, settings) { flush(&builder, &outbox) }
                    outbox.output(.proposed(id: proposal, index: builder.next, term: term))
                    builder.add(command, term: term)
                }
                proposal &+= 1
            }
            flush(&builder, &outbox)
        case .follower:
            forward(commands, firstID: firstID, &outbox)
        case .preCandidate, .candidate:
            reject(commands.count, firstID: firstID, .noLeader, &outbox)
        }
    }

    private mutating func reject(
        _ count: Int, firstID: UInt64, _ reason: Raft.Rejection, _ outbox: inout Effects
    ) {
        for offset in 0..<UInt64(UInt(count)) { outbox.output(.rejected(id: firstID &+ offset, reason: reason)) }
    }

    /// The reason to reject a command while `waiting` bytes are uncommitted; `nil` to accept it.
    fileprivate func rejection(of command: Bytes, uncommitted waiting: Int) -> Raft.Rejection? {
        if command.count > settings.maxBytesPerAppend { return .tooLarge }
        if isTransferring { return .transferring }
        if waiting > 0 && waiting + command.count > settings.maxUncommittedBytes { return .busy }
        return nil
    }

    /// Appends the batch and starts the next one.
    private mutating func flush(_ builder: inout BatchBuilder, _ outbox: inout Effects) {
        guard !builder.entries.isEmpty else { return }
        append(Raft.Entries(builder.entries), &outbox)
        builder = BatchBuilder(next: builder.next)
    }

    /// Collects the entries for one message and one record.
    fileprivate struct BatchBuilder {
        var entries: [Raft.Entry] = []
        var byteCount = 0
        var next: Raft.LogIndex

        func hasRoom(for command: Bytes, _ settings: Raft.Settings) -> Bool {
            if entries.isEmpty { return true }
            return entries.count < settings.maxEntriesPerAppend
                && byteCount + command.count <= settings.maxBytesPerAppend
        }

        mutating func add(_ command: Bytes, term: Raft.Term) {
            entries.append(Raft.Entry(term: term, index: next, payload: .command(command)))
            byteCount += command.count
            next = next.next
        }
    }
}

/// Forwarding from a follower to the leader.
extension Raft.Node {
    /// Forwards proposals to the leader, as many in a message as it may carry.
    private mutating func forward(_ commands: [Bytes], firstID: UInt64, _ outbox: inout Effects) {
        guard let leader else { return reject(commands.count, firstID: firstID, .noLeader, &outbox) }
        // A witness never applies a command, so its clients would never get a result.
        if lacksState { return reject(commands.count, firstID: firstID, .notLeader(leader), &outbox) }
        var batch: [Bytes] = []
        var byteCount = 0
        var proposal = firstID
        for command in commands {
            let isTooLarge = command.count > settings.maxBytesPerAppend
            let isFull = batch.count == settings.maxEntriesPerAppend || batch.count == settings.maxForwards
            if isTooLarge || isFull || byteCount + command.count > settings.maxBytesPerAppend {
                send(&batch, before: proposal, to: leader, &outbox)
                byteCount = 0
            }
            if isTooLarge {
                outbox.output(.rejected(id: proposal, reason: .tooLarge))
            } else {
                batch.append(command)
                byteCount += command.count
            }
            proposal &+= 1
        }
        send(&batch, before: proposal, to: leader, &outbox)
    }

    /// Sends proposals with consecutive IDs that end right before `end`.
    private mutating func send(
        _ batch: inout [Bytes], before end: UInt64, to leader: NodeID, _ outbox: inout Effects
    ) {
        guard !batch.isEmpty else { return }
        let firstID = end &- UInt64(UInt(batch.count))
        let sequence = forwards.add(firstID, count: batch.count, limit: settings.maxForwards)
        let message = Raft.Forward(term: term, id: firstID, sequence: sequence, commands: batch)
        announceForward(of: batch.reduce(0) { $0 + $1.count }, to: leader, &outbox)
        outbox.send(.forward(message), to: leader)
        batch = []
    }

    mutating func forward(_ change: Raft.ChangeRequest, id proposal: UInt64, to leader: NodeID, _ outbox: inout Effects)
    {
        let sequence = forwards.add(proposal, count: 1, limit: settings.maxForwards)
        let message = Raft.Forward(term: term, id: proposal, sequence: sequence, change: change)
        outbox.send(.forward(message), to: leader)
    }

    /// Handles proposals or a configuration change forwarded by a follower.
    ///
    /// A rejection guarantees that the attempt was not appended and never will be, so it is sent only when that is
    /// certain: in the term of the message, and not for a duplicate. Otherwise there is no reply and the outcome is
    /// unknown.
    mutating func handleForward(_ message: Raft.Forward, from: NodeID, _ outbox: inout Effects) {
        guard observeTerm(with: message.term, &outbox) else { return ignore(.staleTerm, &outbox) }
        guard let position = position(of: from) else { return ignore(.unknownPeer, &outbox) }
        // A node that voted for itself may have led this term before a crash and lost its entries.
        let mayHaveLed = votedFor == id && lastLedTerm != term
        guard !mayHaveLed, peers[position].replayWindow.admit(message.sequence) else {
            return ignore(.staleForward, &outbox)
        }
        if role == .leader { noteForward(from: position) }
        var outcomes: [Raft.ForwardOutcome] = []
        if role == .leader, let change = message.change {
            applyChange(
                change, for: Raft.ChangeRequester(id: message.id, origin: from, sequence: message.sequence), &outbox)
        } else if role == .leader {
            // The reply precedes the write so that it is not held back; it guarantees nothing yet.
            let batches = makeBatches(message.commands, &outcomes)
            sendReply(message, with: outcomes, to: from, &outbox)
            for entries in batches { append(Raft.Entries(entries), &outbox) }
        } else {
            let reason: Raft.Rejection = lastLedTerm == term ? .deposed : .notLeader(leader)
            outcomes.append(Raft.ForwardOutcome(count: message.count, result: .rejected(reason)))
            sendReply(message, with: outcomes, to: from, &outbox)
        }
    }

    /// Puts forwarded proposals into entries, one message's worth at a time, and notes the result of each.
    private func makeBatches(_ commands: [Bytes], _ outcomes: inout [Raft.ForwardOutcome]) -> [[Raft.Entry]] {
        var batches: [[Raft.Entry]] = []
        var builder = BatchBuilder(next: log.lastIndex.next)
        builder.entries.reserveCapacity(commands.count)
        var waiting = uncommittedBytes
        for command in commands {
            if let reason = rejection(of: command, uncommitted: waiting) {
                outcomes.note(.rejected(reason))
                continue
            }
            if !builder.hasRoom(for: command, settings) {
                batches.append(builder.entries)
                builder = BatchBuilder(next: builder.next)
            }
            outcomes.note(.appended(index: builder.next, term: term))
            builder.add(command, term: term)
            waiting += command.count
        }
        if !builder.entries.isEmpty { batches.append(builder.entries) }
        return batches
    }

    private mutating func sendReply(
        _ message: Raft.Forward, with outcomes: [Raft.ForwardOutcome], to origin: NodeID, _ outbox: inout Effects
    ) {
        let reply = Raft.ForwardReply(term: term, id: message.id, sequence: message.sequence, outcomes: outcomes)
        outbox.send(.forwarded(reply), to: origin)
    }

    /// Reports the results of forwarded proposals, each once.
    mutating func handleForwardReply(_ message: Raft.ForwardReply, _ outbox: inout Effects) {
        _ = observeTerm(with: message.term, &outbox)
        guard forwards.close(message.sequence, id: message.id, count: message.count) else {
            return ignore(.staleForward, &outbox)
        }
        var proposal = message.id
        for outcome in message.outcomes {
            for offset in 0..<outcome.count {
                switch outcome.result {
                case .appended(let index, let appendedTerm):
                    outbox.output(.proposed(id: proposal, index: index.advanced(by: offset), term: appendedTerm))
                case .rejected(let reason):
                    outbox.output(.rejected(id: proposal, reason: reason))
                }
                proposal &+= 1
            }
        }
    }
}

extension [Raft.ForwardOutcome] {
    /// Adds the result of the next proposal; consecutive proposals with one result share an element.
    fileprivate mutating func note(_ result: Raft.ForwardResult) {
        switch (last?.result, result) {
        case (.appended, .appended): self[count - 1].count += 1
        case (.rejected(let known), .rejected(let reason)) where known == reason: self[count - 1].count += 1
        case (.none, _), (.appended, .rejected), (.rejected, .appended), (.rejected, .rejected):
            append(Raft.ForwardOutcome(count: 1, result: result))
        }
    }
}
