import MeshCore

/// Running the entry: its timers, its signatures, the application's appends, and the effects that wait for the disk.
extension DurableChannel {
    struct Append: Sendable {
        let caller: Platform.Caller
        let deadline: Instant
        /// The answer of a change of a role, instead of the number of acknowledgements.
        var changeCount: Int?
        /// The ID of the first edit, once it has been applied.
        var firstEdit: Channel.EntryID?
    }

    /// What ends with the machine.
    struct Running: Sendable {
        /// The deadlines in elapsed time, in the order in which they were set.
        fileprivate var timers: [(timer: Channel.Timer, time: Instant)] = []
        /// The sends and outputs that wait for the next commit.
        var held: [Effect<ChannelHostMachine>] = []
        fileprivate var appends: SortedMap<UInt64, Append> = SortedMap()
        /// The appends that the machine has not seen yet, so that they can share a batch and its signature.
        fileprivate var queued: [Channel.Append] = []
        /// The requests that the next commit answers; one that changes nothing may rely on an edit that it stores.
        fileprivate var decided: [(caller: Platform.Caller, count: Int)] = []
        /// The peers that have offered a conflicting checkpoint since this was last emptied.
        var rejectedPeers: [NodeID] = []
        /// The peers whose snapshots were rejected since one was last installed, and when.
        var rejectedSnapshots: SortedMap<NodeID, Instant> = SortedMap()
        /// Only on the creator of a closed channel; up to date after a commit.
        var unsharedSeal: UnsharedSeal?
        /// Whether the ``CheckpointClearance`` lets the machine sign checkpoints and seals of its own accord.
        var isCleared: Bool = false
        /// The newest checkpoint that the machine was offered, and when a peer last offered it or sent a part.
        var offeredCheckpoint: (header: Channel.CheckpointHeader, time: Instant)?

        /// Whether no append is in progress.
        var isIdle: Bool { appends.isEmpty && decided.isEmpty }
    }

    var nextRunningDeadline: Instant {
        (running.timers.map { dueTime(of: $0) } + running.appends.values.map { $0.deadline }).min() ?? .distantFuture
    }

    private func dueTime(of timer: (timer: Channel.Timer, time: Instant)) -> Instant {
        timer.timer == .round ? rested(timer.time) : timer.time
    }

    /// The most appends that are submitted together, which is about as many as fit in one batch.
    private static var groupLimit: Int { 256 }

    var audience: ChannelAudience {
        let author = context.platform.checkpointKey(of: name).map { [Channel.Identity($0)] } ?? []
        return ChannelAudience(
            reachable: peers.linked + peers.guests.map { $0.id }, revoked: peers.revoked,
            otherKeys: author + peers.guests)
    }

    /// Changes the entry of a loaded channel, after the queued appends and the timers that are due.
    ///
    /// - Parameter maySeal: Whether the change can add a batch of this node, though only an empty one.
    mutating func run(maySeal: Bool = false, at now: ClockReading, _ change: (inout ChannelHostMachine.Entry) -> Void) {
        guard isLoaded else { return }
        submitAppends(at: now)
        fireTimers(at: now)
        step(maySeal: maySeal, at: now, change)
    }

    mutating func take(_ input: Input<Channel.Node>, maySeal: Bool = false, at now: ClockReading) {
        run(maySeal: maySeal, at: now) { $0.take(input, at: now) }
    }

    mutating func updatePeers(at now: ClockReading) {
        activeTime = now.elapsed
        guard failure == nil else { return }
        let audience = audience
        run(maySeal: true, at: now) { $0.update(audience, at: now) }
    }

    mutating func perform(_ command: Channel.Command, at now: ClockReading) {
        if case .appear = command { entry.presence = command }
        if failure == nil { take(.command(command), at: now) }
    }

    private mutating func fireTimers(at now: ClockReading) {
        // A timer that is set to a past time here fires in the next call.
        for _ in 0..<running.timers.count(where: { dueTime(of: $0) <= now.elapsed }) {
            guard let next = running.timers.min(by: { dueTime(of: $0) < dueTime(of: $1) }),
                dueTime(of: next) <= now.elapsed
            else { return }
            running.timers.removeAll { $0.timer == next.timer }
            if next.timer == .round { entry.machine.noteRest(of: now.elapsed - next.time) }
            step(maySeal: true, at: now) { $0.fire(next.timer, at: now) }
        }
    }

    private mutating func step(maySeal: Bool, at now: ClockReading, _ change: (inout ChannelHostMachine.Entry) -> Void)
    {
        entry.conditions = conditions
        // The machine's timers must not build on a replica that may lack what the node once had.
        entry.machine.isRecovering = !running.isCleared || isRefetching
        let before = maySeal ? UnsharedSeal.Position(of: entry.machine) : nil
        change(&entry)
        while !entry.operations.isEmpty {
            for operation in exchange(&entry.operations, with: []) {
                let result: [UInt8]? =
                    switch operation {
                    case .sign(_, let message): context.platform.sign(message)
                    case .verify(_, _, _, let check): context.platform.passes(check) ? [] : nil
                    }
                entry.finish(operation, with: result.map { Bytes($0) }, at: now)
            }
        }
        if let before { running.unsharedSeal = .following(running.unsharedSeal, from: before, in: machine) }
        for effect in exchange(&entry.effects, with: []) {
            switch effect {
            case .persist(let record, _): storage.pending.append(record.record)
            case .setTimer(let timer, at: let instant):
                running.timers.removeAll { $0.timer == timer.kind }
                if let kind = timer.kind { running.timers.append((kind, now.elapsed + (instant - now.wall))) }
            case .cancelTimer(let timer): running.timers.removeAll { $0.timer == timer.kind }
            case .send, .output: running.held.append(effect)
            }
        }
    }

    // MARK: - Appends

    /// Queues an atomic edit of streams until ``submitAppends(at:)``, or starts another kind of append.
    mutating func append(_ edits: ChannelRequest.Edits, others: Int, _ append: Append, at now: ClockReading) {
        let requests: [Channel.EditRequest]
        let id = context.nextNumber()
        switch edits {
        case .fixed(let fixed): requests = fixed
        case .computed(let compute):
            submitAppends(at: now)
            requests = compute(machine)
        case .assignment(let role, to: let member):
            guard machine.roster?.role(of: member) != role else { return running.decided.append((append.caller, 0)) }
            running.appends[id] = Append(caller: append.caller, deadline: append.deadline, changeCount: 1)
            return assign(role, to: member, id: id, at: now)
        case .signedAssignment(let change):
            switch adopt(change, at: now) {
            case .success(let isNew): return running.decided.append((append.caller, isNew ? 1 : 0))
            case .failure(let error): return context.fail(append.caller, error)
            }
        case .checkpoint:
            running.appends[id] = append
            return take(.command(.checkpoint(id: id)), at: now)
        }
        guard !requests.isEmpty else { return running.decided.append((append.caller, 0)) }
        running.appends[id] = append
        running.queued.append(Channel.Append(id: id, requests, others: others))
        // Computed positions are valid only in the state that they were computed from.
        if case .computed = edits { return submitAppends(at: now) }
        if running.queued.count >= Self.groupLimit { submitAppends(at: now) }
    }

    /// Passes the queued appends to the machine.
    mutating func submitAppends(at now: ClockReading) {
        guard !running.queued.isEmpty else { return }
        let appends = exchange(&running.queued, with: [])
        var firstEdits: [Channel.EntryID?] = []
        fireTimers(at: now)
        step(maySeal: false, at: now) { entry in
            let work = entry.step(.command(.appendAll(appends)), at: now)
            // The machine may forget an append as soon as it is signed.
            for append in appends { firstEdits.append(entry.machine.firstEdit(ofAppend: append.id)) }
            entry.begin(work, at: now)
        }
        for (append, first) in zip(appends, firstEdits) { running.appends[append.id]?.firstEdit = first }
    }

    /// Ends the appends that wait, whose edits may already be stored here or at a peer.
    mutating func failAppends(_ error: Failure) {
        for append in exchange(&running.queued, with: []) { finishAppend(append.id, .failure(error)) }
        for (caller, _) in exchange(&running.decided, with: []) { context.fail(caller, error) }
        for id in running.appends.keys { finishAppend(id, .failure(error.isDefinite ? .outcomeUnknown : error)) }
    }

    private mutating func finishAppend(_ id: UInt64, _ result: Result<Int, Failure>) {
        guard let append = running.appends.removeValue(forKey: id) else { return }
        let answer: Result<ChannelAnswer<Platform>, Failure> = result.map { .count(append.changeCount ?? $0) }
        context.platform.answer(append.caller, answer, firstEdit: append.firstEdit)
    }

    // MARK: - Committing

    /// Makes the machine's records durable, and then releases its effects; after an error, both stay queued.
    mutating func commit(at now: ClockReading) throws(FileFailure) {
        guard isLoaded else { return }
        fireTimers(at: now)
        if !storage.pending.isEmpty { activeTime = now.elapsed }
        try storage.commit()
        if restoreWithdrawnEdits(at: now) { try storage.commit() }
        if running.unsharedSeal?.applies(to: machine) == false { running.unsharedSeal = nil }
        releaseEffects(at: now)
        for (caller, count) in exchange(&running.decided, with: []) { context.answer(caller, .count(count)) }
        for id in running.appends.filter({ $0.value.deadline <= now.elapsed }).map({ $0.key }) {
            finishAppend(id, .failure(.outcomeUnknown))
        }
        let latestOwn = running.unsharedSeal?.latestOwn ?? machine.latestOwnBatch
        try storage.noteStored(latestOwn: latestOwn)
        try reviewWithdrawals(at: now.elapsed)
    }

    private mutating func releaseEffects(at now: ClockReading) {
        let isSending = !isPaused && !peers.isPaused
        var changed = SortedSet<Bytes>()
        for effect in exchange(&running.held, with: []) {
            switch effect {
            case .send(let packet, to: let peer):
                if isSending { peers.outgoing.append(ChannelEnvelope(packet.content, peer)) }
            case .output(.channel(_, let output)): handle(output, &changed, at: now)
            case .output(.roster):
                restartComparisons()
                emit(.changed(name, stream: nil))
            case .output(.signingFailed): report(.failed, "an edit of channel \(name) could not be signed")
            case .output(.sign), .output(.verify), .output(.invalidName), .persist, .setTimer, .cancelTimer: break
            }
        }
        for stream in changed { emit(.changed(name, stream: stream)) }
    }

    private mutating func handle(_ output: Channel.Output, _ changed: inout SortedSet<Bytes>, at now: ClockReading) {
        switch output {
        case .applied(let batch): for operation in batch.operations { changed.insert(operation.stream) }
        case .recalled:
            running.rejectedSnapshots.removeAll()
            emit(.replaced(name))
        case .held(let id, _, let count): finishAppend(id, .success(count))
        case .refused(let id, .tooLarge): finishAppend(id, .failure(.tooLarge))
        case .refused(let id, .revoked): finishAppend(id, .failure(.outcomeUnknown))
        case .refused(let id, let reason): finishAppend(id, .failure(.configuration(reason.description)))
        case .appeared, .disappeared: changed.insert(Bytes())
        // A full buffer and a roster that is not up to date are routine.
        case .ignored(.crowded, _), .ignored(.stranger, _), .sign, .judge: break
        case .ignored(let reason, from: let peer):
            if case .conflictingCheckpoint = reason { running.rejectedPeers.append(peer) }
            if [.unproven, .inherited, .impostor].contains(reason), machine.rejectedSnapshotCount > 0 {
                running.rejectedSnapshots[peer] = now.elapsed
            }
            report(.messageIgnored, "channel \(name) ignored data from \(peer): \(reason)")
        case .forked(let author, _):
            report(
                .forked,
                "\(author) has signed two histories of channel \(name), and both are kept; "
                    + "was its folder copied or restored?")
        }
    }

    // MARK: - Messages

    mutating func receive(_ message: Channel.Message, from peer: NodeID, at now: ClockReading) {
        guard isSyncing, isLoaded else { return }
        let (message, roster) = (screen(message, from: peer, at: now), entry.rosterHash)
        var admission: (isAdmitted: Bool, content: Channel.Message?) = (false, nil)
        run(at: now) { admission = $0.admit(message, from: peer, at: now) }
        guard admission.isAdmitted else { return }
        if admission.content.map({ machine.isEqualDigest($0) }) != true { activeTime = now.elapsed }
        reviewConflict(with: peer, after: admission.content)
        switch admission.content {
        case .checkpoint(let header)?: note(header, from: peer, at: now)
        case let digest? where machine.isEqualDigest(digest): noteEqualDigest(of: peer, at: now)
        case .part?:
            transferTime = now.elapsed
            running.offeredCheckpoint?.time = now.elapsed
        case .summary?, .entries?, .symbols?, .state?, .sequel?: transferTime = now.elapsed
        case _: break
        }
        step(maySeal: false, at: now) { $0.take(.receive(message, from: peer), at: now) }
        // A change of roles may withdraw edits or bring them back, which must precede the next edit.
        if entry.rosterHash != roster { settle(at: now) }
    }
}
