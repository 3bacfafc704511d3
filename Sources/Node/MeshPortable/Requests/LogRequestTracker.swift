import MeshCore

/// Tracks a node's requests to its Raft group: writes to the store, reads, and commands of a custom state machine.
///
/// Every write gets a sequence number in a client session (``Sessions``) and keeps it when it is resent, so it takes
/// effect once. A custom command has none, so it is resent only once it is certain to be in no log.
struct LogRequestTracker: Sendable {
    /// What a caller asks of the group.
    enum Kind: Sendable {
        case write(KeyValueStore.Operation)
        /// Without a key, the read only waits for the log.
        case read(Bytes?)
        case command(Bytes)
    }

    private struct Call: Sendable {
        let token: RequestToken
        let kind: Kind
        /// The place of a write in its session; `nil` while it waits for one.
        var stamp: Sessions.CommandID?
    }

    /// The most sessions of a node: 64 of them allow 4,096 writes at a time.
    private static var sessionLimit: Int { 64 }
    /// The waits before a write and a read are resent, several election timeouts each; a read costs the group less.
    private static var resendIntervals: (write: Interval, read: Interval) { (.seconds(2), .seconds(1)) }
    /// The time between checks for retries and timeouts, which is Raft's default interval of heartbeats.
    private static var checkInterval: Interval { .milliseconds(50) }
    /// The bits of a write's request id that hold its sequence number; the others hold its session.
    private static var sequenceBits: UInt64 { 40 }

    private var calls: RetryTracker<Call>
    /// The writes that wait for a sequence number.
    private var waiting: Ring<UInt64> = Ring()
    private var sessions: [ClientSession] = []
    /// The id of the last request for a session, which is random because every node sees its result.
    private var openingID: UInt64
    /// When that request was sent; `nil` once it is answered or given up.
    private var openingTime: Instant?
    /// The custom commands in a leader's log, where other entries may still overwrite them.
    private var placed: [(id: UInt64, index: Raft.LogIndex, term: Raft.Term)] = []
    private var nextCheck: Instant?
    /// Whether a result has made room for a waiting write.
    private var canSend: Bool = false
    /// The number of writes that were resent.
    private(set) var retryCount: UInt64 = 0

    init(random: Random) {
        calls = RetryTracker(seed: random.bits(.logRequest, 0))
        openingID = random.bits(.logRequest, 1)
    }

    var nextDeadline: Instant? { canSend ? .zero : nextCheck }

    // MARK: Sending

    /// Adds a request; writes wait for ``advance(at:_:)``, which sends them together.
    mutating func add(
        _ kind: Kind, for token: RequestToken, at now: Instant, until deadline: Instant,
        _ effects: inout RequestEffects
    ) {
        let call = Call(token: token, kind: kind)
        var batch = Batch()
        switch kind {
        case .write: enqueue(call, until: deadline)
        case .read:
            send(calls.add(call, .read(after: Self.resendIntervals.read), until: deadline), now, &batch, &effects)
        case .command: send(calls.add(call, .write, until: deadline), now, &batch, &effects)
        }
    }

    private mutating func enqueue(_ write: Call, until deadline: Instant) {
        waiting.append(calls.add(write, .deduplicatedWrite(after: Self.resendIntervals.write), until: deadline))
    }

    /// Sends the waiting writes, and retries or fails the other requests when a check is due.
    mutating func advance(at now: Instant, _ effects: inout RequestEffects) {
        canSend = false
        guard !calls.isEmpty else { return nextCheck = nil }
        if let nextCheck, nextCheck <= now { retry(at: now, mayBeLost: false, &effects) }
        if nextCheck == nil { nextCheck = now + Self.checkInterval }
        guard !waiting.isEmpty else { return }
        var batch = Batch()
        for index in sessions.indices {
            while sessions[index].hasRoom, let id = waiting.popFirst() {
                calls.update(id) { $0.content.stamp = sessions[index].stamp(id) }
                send(id, now, &batch, &effects)
            }
        }
        batch.close(&effects)
        guard !waiting.isEmpty, openingTime == nil, sessions.count < Self.sessionLimit else { return }
        // The ids of writes lie in the lower half of the range.
        (openingID, openingTime) = ((openingID &+ 1) | 1 << 63, now)
        effects.commands.append(.submit(KeyValueStore.Request(id: openingID, .openSession)))
    }

    /// Resends the rejected and unanswered requests, and fails those past their deadline.
    ///
    /// - Parameter mayBeLost: Whether every attempt may have been lost, as after a change of the leader.
    mutating func retry(at now: Instant, mayBeLost: Bool, _ effects: inout RequestEffects) {
        if let openingTime, mayBeLost || now - openingTime > Self.resendIntervals.write { self.openingTime = nil }
        let (expired, due) = calls.check(at: now, mayBeLost: mayBeLost)
        for request in expired {
            release(request.content.stamp)
            effects.complete(request.content.token, .failure(request.failure))
        }
        while let id = waiting.first, calls[id] == nil { _ = waiting.popFirst() }
        var batch = Batch()
        for id in due { send(id, now, &batch, &effects) }
        batch.close(&effects)
        (nextCheck, canSend) = (now + Self.checkInterval, !waiting.isEmpty)
    }

    private mutating func send(_ id: UInt64, _ now: Instant, _ batch: inout Batch, _ effects: inout RequestEffects) {
        calls.update(id) { request in
            switch request.content.kind {
            case .write(let operation):
                guard let stamp = request.content.stamp else { return }
                if request.attemptCount > 0 { retryCount += 1 }
                let id = stamp.session << Self.sequenceBits | stamp.sequence
                batch.add(KeyValueStore.Request(id: id, operation, in: stamp), &effects)
            case .read(let key?): effects.commands.append(.read(key: key, id: id))
            case .read(nil): effects.commands.append(.raft(.read(id: id)))
            case .command(let command): effects.commands.append(.raft(.propose(command, id: id)))
            }
            request.noteSent(at: now)
        }
    }

    /// Writes with consecutive request ids, which are proposed together.
    private struct Batch {
        private var commands: [Bytes] = []
        private var firstID: UInt64 = 0

        mutating func add(_ write: KeyValueStore.Request, _ effects: inout RequestEffects) {
            if write.id != firstID + UInt64(commands.count) { close(&effects) }
            if commands.isEmpty { firstID = write.id }
            commands.append(write.command)
        }

        mutating func close(_ effects: inout RequestEffects) {
            guard !commands.isEmpty else { return }
            effects.commands.append(.raft(.proposeAll(exchange(&commands, with: []), firstID: firstID)))
        }
    }

    // MARK: Results

    /// Handles a command that the store has applied, which may be another node's.
    mutating func handleApplied(_ request: UInt64, _ result: KeyValueStore.Result, _ effects: inout RequestEffects) {
        if openingTime != nil, request == openingID {
            openingTime = nil
            if case .session(let number) = result { sessions.append(ClientSession(number: number)) }
            return canSend = !waiting.isEmpty
        }
        guard let (session, id) = write(withID: request) else { return }
        switch result {
        case .done, .value, .mismatch, .session: finish(id, .success(.result(result)), &effects)
        case .refused(.answered), .refused(.full): finish(id, .failure(.outcomeUnknown), &effects)
        case .refused(.expired):
            sessions[session].isExpired = true
            calls.update(id) { $0.noteRejected(.busy) }
            // The write can move to another session only if no other attempt may have taken effect in this one.
            guard let write = calls[id], !write.mayHaveEffect else {
                return finish(id, .failure(.outcomeUnknown), &effects)
            }
            calls.remove(id)
            enqueue(Call(token: write.content.token, kind: write.content.kind), until: write.deadline)
            release(write.content.stamp)
        }
    }

    /// Handles an attempt that was rejected and had no effect.
    mutating func handleRejected(_ request: UInt64, _ reason: Raft.Rejection, _ effects: inout RequestEffects) {
        guard request != openingID else { return openingTime = nil }
        let id = write(withID: request)?.id ?? request
        calls.update(id) { $0.noteRejected(reason) }
        if reason == .tooLarge, calls[id]?.mayHaveEffect == false { finish(id, .failure(.tooLarge), &effects) }
    }

    /// Handles an attempt that a leader has appended.
    mutating func handleProposed(_ id: UInt64, _ index: Raft.LogIndex, _ term: Raft.Term) {
        if calls[id] != nil { placed.append((id, index, term)) }
    }

    /// Completes the custom commands whose places the node has applied.
    mutating func completeCommands(_ node: borrowing MeshNode, _ effects: inout RequestEffects) {
        guard !placed.isEmpty, let raft = node.raft else { return }
        for place in exchange(&placed, with: []) where calls[place.id] != nil {
            guard place.index <= raft.appliedIndex else {
                placed.append(place)
                continue
            }
            // If the log is compacted, a later entry of the same term also proves that its leader's entry is committed.
            let index = max(place.index, raft.log.baseIndex)
            if raft.log.term(at: index) == place.term {
                finish(place.id, .success(.index(place.index)), &effects)
            } else if index == place.index {
                // Another entry was committed at that index, so this attempt can never be.
                calls.update(place.id) { $0.noteRejected(.deposed) }
            } else {
                finish(place.id, .failure(.outcomeUnknown), &effects)
            }
        }
    }

    /// Completes a request, unless that has happened.
    mutating func finish(_ id: UInt64, _ result: Result<RequestAnswer, RequestFailure>, _ effects: inout RequestEffects)
    {
        guard let call = calls.remove(id)?.content else { return }
        release(call.stamp)
        effects.complete(call.token, result)
    }

    /// Fails all requests because the node is stopping.
    mutating func failAll(_ effects: inout RequestEffects) {
        for id in calls.ids {
            finish(id, .failure(calls[id]?.mayHaveEffect == true ? .outcomeUnknown : .stopped), &effects)
        }
    }

    /// Finds an open write by the id under which it was proposed.
    private func write(withID request: UInt64) -> (session: Int, id: UInt64)? {
        guard let session = sessions.firstIndex(where: { $0.number == request >> Self.sequenceBits }),
            let id = sessions[session].request(at: request & (1 << Self.sequenceBits - 1))
        else { return nil }
        return (session, id)
    }

    /// Frees a write's place in its session.
    private mutating func release(_ stamp: Sessions.CommandID?) {
        guard let stamp, let index = sessions.firstIndex(where: { $0.number == stamp.session }) else { return }
        sessions[index].close(stamp.sequence)
        if sessions[index].isExpired, sessions[index].isIdle { sessions.remove(at: index) }
        canSend = !waiting.isEmpty
    }
}

extension Random.Purpose {
    fileprivate static var logRequest: Random.Purpose { Random.Purpose(0x07a0) }
}
