package import MeshCore

/// One channel of a ``DurableChannelHost``: its entry, its files, and the requests that wait for it.
///
/// Until it has data or is joined explicitly, a channel exists only in memory.
package struct DurableChannel<Platform: ChannelPlatform> {
    typealias Failure = Platform.Failure
    typealias FileFailure = Platform.Files.Failure
    typealias Context = ChannelHostContext<Platform>
    typealias Call = Context.Call

    /// The time between checks of the files, which is also how long idle descriptors stay open at least.
    static var checkInterval: Interval { .seconds(5) }

    /// The host's context during a visit, and otherwise empty; an array moves in and out without a copy.
    var lent: [Context] = []
    var entry: ChannelHostMachine.Entry
    var storage: ChannelStore<Platform.Files>
    /// Whether the files have been read, so that the machine is running.
    private(set) var isLoaded: Bool = false
    var running: Running = Running()
    /// Whether the node had nothing stored when it opened the channel.
    private(set) var isNew: Bool = true
    package internal(set) var isPaused: Bool = false
    var lastUseTime: Instant
    /// When the channel last had a request, a change of its peers, or any message but a digest that equals its own.
    var activeTime: Instant

    /// The current failure of the files; the machine takes no input while it lasts.
    var failure: Outage?
    /// Why the channel is recovering, if this process has found that out.
    var damageReason: String?
    package internal(set) var damagedFiles: String?
    /// Damage that no sync has reported yet.
    var unreportedDamage: String?
    var recovery: ChannelRecovery = ChannelRecovery()
    /// Why a recovering channel cannot use the checkpoint of its peers.
    var recoveryRejection: String?
    var clearance: CheckpointClearance = CheckpointClearance()
    /// Whether an operator has ended a recovery since the node started.
    var hasAcceptedLoss: Bool = false
    private var checkTime: Instant
    var erasure: ErasureState = ErasureState()
    var conflicts: CheckpointConflicts = CheckpointConflicts()
    /// The texts of the raised warnings.
    var raised: SortedMap<ChannelProblem, String> = SortedMap()

    var comparisons: [Comparison] = []
    /// The questions to answer once all received batches are durable.
    var questions: [(probe: ChannelProbe, peer: NodeID)] = []
    /// Whether this node has had all batches of a peer at some time since it opened the channel.
    var hasCaughtUp: Bool = false
    /// Whether the first attempt to catch up has ended, so that requests no longer wait for it.
    var hasTriedToCatchUp: Bool = false
    package internal(set) var lastSyncTimes: SortedMap<NodeID, Instant> = SortedMap()
    /// The last time a reconciliation or a download was seen to be in progress.
    var transferTime: Instant?

    /// The requests that wait until the channel has caught up, oldest first.
    var heldRequests: [(call: Call, deadline: Instant)] = []
    /// The requests that wait until this node knows its role in a closed channel.
    var unadmittedRequests: [(call: Call, deadline: Instant)] = []
    /// The roster under which this node's withdrawn edits were last offered to the machine.
    var restorationRoster: Channel.BatchHash?
    /// Since when the node has had withdrawn edits without being behind, until it reports them.
    var withdrawalTime: Instant?
    /// Whether a removed node has edits that may be withdrawn, as of a state of its replica.
    var unsealedEdits: (stateHash: UInt64, exist: Bool)?
    /// Whether an application has edited or joined the channel since the node started.
    var isWanted: Bool = false
    var lastDeclaration: Declaration?
    /// Identifies the batches that the replica had when the host last looked for progress.
    var lastStateHash: UInt64?
    var isLeaving: Bool = false
    /// Whether the node is out of the channel, so that the host must drop this value.
    var isRemoved: Bool = false

    /// Whether the host will call ``advance(at:)`` in this step.
    var isDue: Bool = false
    /// The time of this channel's valid entry in the host's queue of deadlines.
    var scheduledTime: Instant?

    /// Traps unless the fields agree with each other between two steps of the host.
    func checkInvariants() {
        invariant(!isRemoved && phase != .left, "the host drops a channel that the node has left")
        invariant(isLoaded || failure != nil, "a channel runs, or says why it does not")
        invariant(entry.effects.isEmpty && entry.operations.isEmpty, "the entry's effects have been taken")
        invariant(!isLeaving || comparisons.contains { $0.goal == .handOver }, "a node leaves only by a hand-over")
        guard failure == nil else {
            return invariant(heldRequests.isEmpty && running.isIdle, "no read or edit waits for a failed channel")
        }
        invariant(storage.pending.isEmpty, "every record is durable, unless the channel has failed")
        invariant(machine.batchCount == 0 || phase != nil, "a node with batches has recorded its membership")
        guard let record = memberships.record(of: name), record.state == .stored, phase == .stored else { return }
        invariant(record.progress.isReached(by: machine), "a healthy replica has all that the node has announced")
    }

    init(_ name: Bytes, in context: inout Context, at now: ClockReading) {
        let entry = Self.makeEntry(name, in: &context)
        self.entry = entry
        storage = ChannelStore(context.platform.files(of: name), isClosed: entry.closed != nil, on: context.plan.id)
        (lastUseTime, activeTime, checkTime) = (now.elapsed, now.elapsed, now.elapsed + Self.checkInterval)
    }

    private static func makeEntry(_ name: Bytes, in context: inout Context) -> ChannelHostMachine.Entry {
        let random = Random(seed: context.randomBits())
        return ChannelHostMachine.Entry(
            name, on: context.plan.id, key: context.plan.key?.bytes,
            settings: context.platform.settings(ofChannel: name), random: random)
    }

    // Swift 6.3 releases a large value after the `_read` accessor that has yielded it is gone, so these use `get`.
    var context: Context {
        get { lent[0] }
        _modify { yield &lent[0] }
    }

    var peers: ChannelPeers {
        get { lent[0].peers }
        _modify { yield &lent[0].peers }
    }

    package var machine: Channel.Node { entry.machine }
    package var name: Bytes { entry.name }
    /// `nil` if the channel is open.
    var closed: ClosedChannelName? { entry.closed }
    var phase: ChannelMembership.Phase? { storage.membership?.phase }
    package var isSyncing: Bool { !isPaused && !peers.isPaused && failure == nil }
    var memberships: MembershipTable<Platform.Keys> { context.platform.memberships }
    /// The durable state; `nil` if the node stores nothing.
    package var stable: Channel.Stable? { storage.stable }

    var conditions: ChannelConditions {
        ChannelConditions(
            phase: phase, isSyncing: isSyncing, isDeparting: isLeaving || peers.departureCount != 0,
            identities: peers.links.identities)
    }

    /// What the rules need to know.
    package var situation: ChannelSituation {
        ChannelSituation(
            machine, standing: standing, membership: storage.membership, keptRoster: storage.roster, links: peers.links,
            records: memberships.records.all(of: name))
    }

    /// Whether the node has recorded a membership, or has files that it cannot read.
    var hasFiles: Bool { phase != nil || failure != nil }

    /// Whether the node is a member, or acts as one for as long as an application uses the channel.
    ///
    /// A node that has read a channel also counts as one while it cannot store the data that would make it a member.
    var isListed: Bool {
        hasFiles || closed == nil && (entry.presence != nil || context.platform.isWatched(name) || syncProblem != nil)
    }

    /// Whether the channel was only read and has not been used for a while, or its invitation has expired.
    func isExpired(at now: Instant) -> Bool {
        guard phase == nil, entry.isInvited ? entry.hasExpired : now - lastUseTime > Self.checkInterval * 2 else {
            return false
        }
        return comparisons.isEmpty && !isListed && !isPaused && unadmittedRequests.isEmpty
    }

    mutating func emit(_ effect: ChannelHostEffect) { lent[0].platform.perform(effect) }

    mutating func report(_ problem: ChannelProblem, _ text: String) {
        emit(.report(problem, subject: name.description, text))
    }

    // MARK: - Starting and stopping

    /// Reads the files and starts the machine, unless the node has left the channel.
    mutating func load(at now: ClockReading) throws(FileFailure) {
        defer {
            storage.files?.release()
            // The roster still tells who may ask about a channel whose log is unreadable.
            if !isLoaded { restore(nil) }
        }
        note(try storage.load(leave: recordedLeave))
        restore(storage.stable)
        let (hasLog, hasData) = (storage.files?.stable != nil, storage.stable?.records.isEmpty == false)
        switch ChannelMembership.start(storage.membership, with: machine, hasLog: hasLog, hasData: hasData) {
        case .proceed: break
        case .save(let membership): try storage.save(membership)
        case .salvage:
            let path = storage.files?.logPath ?? ""
            note(try storage.salvage(because: "the log in \(path) lacks this node's latest edit"))
            restore(storage.stable)
        case .stayOut:
            isRemoved = true
            return
        }
        try checkProgress()
        try storage.files?.shrink()
        try storage.mergeRosters()
        (isNew, isLoaded) = (!hasData, true)
        start(at: now)
    }

    /// Replaces the machine by one that knows only what is stored; all its records must be durable.
    ///
    /// Does nothing on a node without files.
    mutating func restart(at now: ClockReading) {
        guard let stable = storage.stable else { return }
        restore(stable)
        start(at: now)
        emit(.replaced(name))
        settle(at: now)
    }

    private mutating func restore(_ stable: Channel.Stable?) {
        let new = Self.makeEntry(entry.name, in: &lent[0])
        (entry.machine, entry.signing, running) = (new.machine, new.signing, Running())
        if let stable = storage.addingRoster(to: stable) { entry.machine.restore(stable) }
    }

    private mutating func start(at now: ClockReading) {
        if isCreator, phase == .stored {
            let heads = memberships.record(of: name)?.progress.heads ?? []
            running.unsharedSeal = .find(
                in: machine, stored: storage.batches, heads: heads, latestOwn: storage.membership?.latestOwn)
        }
        let audience = audience
        run(maySeal: true, at: now) { $0.start(with: audience, at: now) }
    }

    /// Fails everything that waits for the channel.
    mutating func failRequests(_ error: Failure) {
        failAppends(error)
        let (held, open) = (heldRequests + unadmittedRequests, comparisons)
        (heldRequests, unadmittedRequests, comparisons) = ([], [], [])
        for (call, _) in held { context.fail(call.caller, error) }
        for comparison in open { finish(comparison, .failure(error)) }
    }

    /// Closes the files when the node stops, and first repairs them if necessary, while the contents are in memory.
    mutating func close() {
        failRequests(.notRunning)
        guard isLoaded else { return }
        do throws(FileFailure) {
            if failure != nil || !storage.isUntouched { note(try storage.reopen()) }
            try storage.files?.erase()
            try storage.files?.close()
        } catch {
            if failure == nil { report(.failed, text(error)) }
        }
    }

    // MARK: - Running

    /// Fires timers, stores records, collects the messages to send, and answers the requests that are ready.
    mutating func advance(at now: ClockReading) {
        if let failure, failure.retryTime <= now.elapsed { retry(at: now) }
        guard !isRemoved else { return }
        if rested(checkTime) <= now.elapsed {
            checkTime = now.elapsed + Self.checkInterval
            checkFiles(at: now)
            storage.releaseIfIdle()
        }
        for delayed in entry.gate.takeDue(at: now.elapsed) { receive(delayed.message, from: delayed.peer, at: now) }
        submitAppends(at: now)
        settle(at: now)
        releaseUnadmittedRequests(at: now)
        advanceConflicts(at: now)
        advanceErasure(at: now)
        answerQuestions()
        advanceComparisons(at: now)
        guard releaseHeldRequests(at: now) || !storage.pending.isEmpty else { return }
        submitAppends(at: now)
        settle(at: now)
    }

    /// Returns the time of periodic work, which is later the longer the channel has been idle.
    func rested(_ time: Instant) -> Instant {
        let idle: Interval = time - activeTime
        guard idle > Self.checkInterval * 2, phase == .stored, comparisons.isEmpty, raised.isEmpty,
            storage.files?.hasStaleData != true
        else { return time }
        return time + min(idle, entry.machine.restLimit)
    }

    /// The next time at which ``advance(at:)`` must be called.
    func nextDeadline(after now: Instant) -> Instant {
        if let failure { return failure.retryTime }
        var deadline = min(rested(checkTime), nextRunningDeadline, entry.gate.deadline ?? .distantFuture)
        if !comparisons.isEmpty || !heldRequests.isEmpty || !unadmittedRequests.isEmpty {
            deadline = min(deadline, now + ChannelComparison.pollInterval)
        }
        return deadline
    }
}

extension DurableChannel: ChannelEntryOwner {}

extension DurableChannel: Sendable where Platform: Sendable, Platform.Files: Sendable {}
