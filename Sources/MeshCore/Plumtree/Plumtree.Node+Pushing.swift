/// Eager push of payloads and lazy push of message ids.
extension Plumtree.Node {
    mutating func broadcast(_ payload: Bytes, at now: Instant, into outbox: inout Effects) {
        guard payload.count <= settings.maxPayloadBytes else { return outbox.output(.tooLong(payload.count)) }
        if numbers == nil { numbers = Broadcast.SequenceGenerator(random, id, at: now) }
        let message = Broadcast.MessageID(origin: id, number: numbers?.take() ?? 0)
        store(message, MessageState(payload: payload), at: now, into: &outbox)
        outbox.output(.sent(message, payload: payload))
        push(message, hops: 1, age: 0, payload, notTo: nil, at: now, into: &outbox)
    }

    mutating func handlePayload(
        _ message: Broadcast.MessageID, _ hops: Int, _ age: UInt32, _ payload: Bytes, from peer: NodeID,
        at now: Instant, into outbox: inout Effects
    ) {
        noteActivity(of: peer)
        let index = recent.index(of: message)
        if let index, !recent[index].value.isMissing {
            #if MUTANTS
            if Mutant.duplicatesNotPruned.isEnabled { return }
            #endif
            // Two requests were answered, so the retry was premature.
            if recent[index].value.attempts > 1 {
                increaseRetryWait()
                // Do not back off again for further duplicates, which come from other neighbours.
                recent[index].value.attempts = 1
            }
            return pruneIfRedundant(peer, duplicateOf: index, at: now, into: &outbox)
        }
        // An old message says nothing about the current tree, so leave the link unchanged.
        if index == nil, watermarks.covers(message) { return }
        guard payload.count <= settings.maxPayloadBytes, hops >= 1, hops < Plumtree.Announcement.hopLimit else {
            return
        }
        let attempts = index.map { recent[$0].value.attempts } ?? 0
        if let index {
            if attempts > 0 { noteAnswer(attempts, requestedAt: recent[index].value.requestedAt) }
            recent[index].value = MessageState(payload: payload, hops: hops, age: age, parent: peer, attempts: attempts)
        } else {
            store(message, MessageState(payload: payload, hops: hops, age: age, parent: peer), at: now, into: &outbox)
        }
        outbox.output(.delivered(message, payload: payload, hops: hops))
        if attempts == 0 { adoptParent(peer, of: message, into: &outbox) }
        push(message, hops: hops + 1, age: age, payload, notTo: peer, at: now, into: &outbox)
    }

    /// Pushes a message over eager links and queues its announcement for lazy links.
    private mutating func push(
        _ message: Broadcast.MessageID, hops: Int, age: UInt32, _ payload: Bytes, notTo peer: NodeID?,
        at now: Instant, into outbox: inout Effects
    ) {
        var hasLazy = false
        for index in links.indices where links[index].peer != peer {
            guard links[index].isEager else {
                links[index].needsAnnouncements = true
                hasLazy = true
                continue
            }
            outbox.send(.payload(message, hops: hops, age: UInt8(clamping: age), payload), to: links[index].peer)
        }
        guard hasLazy else { return }
        announcements.append(Plumtree.Announcement(id: message, hops: hops - 1))
        if announcements.count >= Plumtree.Message.wireListLimit { return handleLazy(into: &outbox) }
        guard !timers.lazy else { return }
        timers.lazy = true
        outbox.setTimer(.lazy, at: now + settings.lazyDelay)
    }

    /// Sends the queued announcements over every link that is lazy, or was when one of the messages was pushed.
    mutating func handleLazy(into outbox: inout Effects) {
        timers.lazy = false
        guard !announcements.isEmpty else { return }
        #if MUTANTS
        if Mutant.treeWithoutLazyRepair.isEnabled { return announcements = [] }
        #endif
        for index in links.indices where !links[index].isEager || links[index].needsAnnouncements {
            links[index].needsAnnouncements = false
            outbox.send(.have(announcements), to: links[index].peer)
        }
        announcements = []
    }
}

// MARK: - Message retention

extension Plumtree.Node {
    mutating func store(
        _ message: Broadcast.MessageID, _ state: MessageState, at now: Instant, into outbox: inout Effects
    ) {
        var state = state
        state.isReference = references.note(message, at: now, window: settings.referenceWindow)
        recent.append(message, state, sweep: sweep)
        if recent.count > settings.seenLimit {
            watermarks.raise(to: recent.dropFirst())
            if droppedPayloadCount > 0 { droppedPayloadCount -= 1 }
        }
        while recent.count - droppedPayloadCount > settings.payloadLimit { dropPayload() }
        if !timers.sweep {
            timers.sweep = true
            outbox.setTimer(.sweep, at: now + settings.sweepInterval)
        }
        guard !timers.compare else { return }
        timers.compare = true
        let phase = random.bits(.treePhase, id.rawValue, UInt64(bitPattern: now.nanoseconds))
        outbox.setTimer(.compare, at: now + Random.interval(.zero, settings.compareInterval, from: phase))
    }

    private mutating func dropPayload() {
        recent[recent.indices.lowerBound + droppedPayloadCount].value.payload = nil
        droppedPayloadCount += 1
    }

    /// The age of a message in sweeps.
    func age(at index: Int) -> UInt32 { recent[index].value.age + (sweep - recent[index].sweep) }

    /// Drops payloads that are too old to forward, and evicts ids after their longer retention.
    mutating func handleSweep(at now: Instant, into outbox: inout Effects) {
        sweep += 1
        while droppedPayloadCount < recent.count,
            recent[recent.indices.lowerBound + droppedPayloadCount].sweep + Plumtree.Settings.sweeps < sweep
        {
            dropPayload()
        }
        let before = recent.count
        if sweep > settings.seenSweeps { recent.drop(before: sweep - settings.seenSweeps, into: &watermarks) }
        #if MUTANTS
        if Mutant.namesForgottenWithPayloads.isEnabled, sweep > 1 {
            var lost = Broadcast.Watermarks(limit: 1)
            recent.drop(before: sweep - 1, into: &lost)
        }
        #endif
        let removedCount = before - recent.count
        droppedPayloadCount = droppedPayloadCount > removedCount ? droppedPayloadCount - removedCount : 0
        timers.sweep = recent.count > 0
        if timers.sweep { outbox.setTimer(.sweep, at: now + settings.sweepInterval) }
    }
}
