/// Eager push of payloads and lazy push of message ids.
extension Plumtree.Node {
    mutating func broadcast(_ payload: Bytes, at now: Instant, into outbox: inout Effects) {
        guard payload.count <= settings.maxPayloadBytes else { return outbox.output(.tooLong(payload.count)) }
        if numbers == nil { numbers = Broadcast.SequenceGenerator(random, id, at: now) }
        let message = Broadcast.MessageID(origin: id, number: numbers?.take() ?? 0)
        store(message, MessageState(payload: payload), at: now, into: &outbox)
        outbox.output(.sent(message, payload: payload))
        push(message, .payload(message, hops: 1, age: 0, payload), hops: 0, notTo: nil, at: now, into: &outbox)
    }

    /// - Parameter isPushedToAll: Whether the message is only announced, because all nodes get it from its origin.
    mutating func handlePayload(
        _ message: Broadcast.MessageID, _ copy: MessageState, isPushedToAll: Bool = false, from peer: NodeID,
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
        guard let payload = copy.payload, payload.count <= settings.maxPayloadBytes,
            (1..<Plumtree.Announcement.hopLimit).contains(copy.hops)
        else { return }
        var state: MessageState = copy
        state.attempts = index.map { recent[$0].value.attempts } ?? 0
        if let index {
            if state.attempts > 0 { noteAnswer(state.attempts, requestedAt: recent[index].value.requestedAt) }
            recent[index].value = state
        } else {
            store(message, state, at: now, into: &outbox)
        }
        if !carriesEnvelopes { outbox.output(.delivered(message, payload: payload, hops: state.hops)) }
        if state.attempts == 0, !isPushedToAll { adoptParent(peer, of: message, into: &outbox) }
        let next: Plumtree.Message? = isPushedToAll ? nil : state.copy(of: message, age: state.age, waited: .zero)
        push(message, next, hops: state.hops, notTo: peer, at: now, into: &outbox)
    }

    /// Pushes a copy of a message over eager links, and queues its announcement for the links that get none.
    ///
    /// - Parameter hops: Those that the message has made to reach this node.
    mutating func push(
        _ message: Broadcast.MessageID, _ copy: Plumtree.Message?, hops: Int, notTo peer: NodeID?, at now: Instant,
        into outbox: inout Effects
    ) {
        var hasLazy = false
        for index in links.indices where links[index].peer != peer {
            if let copy, links[index].isEager {
                outbox.send(copy, to: links[index].peer)
            } else if links[index].isNear == true {
                (links[index].needsAnnouncements, hasLazy) = (true, true)
            }
        }
        guard hasLazy else { return }
        announcements.append(Plumtree.Announcement(id: message, hops: hops))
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
        for index in links.indices
        where !links[index].isEager && links[index].isNear == true || links[index].needsAnnouncements {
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
        let index: Int = recent.indices.lowerBound + droppedPayloadCount
        (recent[index].value.payload, recent[index].value.route) = (nil, nil)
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
