package import MeshCore

/// The layer around the channel host for a node whose key outlasts its files, which may fail, be lost or be set back.
///
/// It shares the table, the entries and the routing with ``ChannelHostMachine``, which keeps all in one log. It adds a
/// log for each channel, requests that wait, recovery, erasure and hand-overs. Tabs do not instantiate it.
///
/// A step visits only the channels that have input or a due timer, so idle channels do not slow down busy ones.
package struct DurableChannelHost<Platform: ChannelPlatform> {
    package typealias Hosted = DurableChannel<Platform>
    typealias Failure = Platform.Failure
    typealias FileFailure = Platform.Files.Failure
    typealias Context = ChannelHostContext<Platform>

    /// The number of channels above which their timers are coalesced, and the resolution of those timers.
    private static var coalescing: (channelCount: Int, resolution: Interval) { (16, .milliseconds(50)) }
    /// The maximum size of ``dormant``.
    private static var dormantLimit: Int { 1_024 }

    private struct Deadline: Comparable, Sendable {
        let time: Instant
        let name: Bytes

        static func < (left: Deadline, right: Deadline) -> Bool { left.time < right.time }
    }

    /// The context, except while a channel has borrowed it.
    private var lent: [Context]
    var channels: ChannelTable<Hosted> = ChannelTable()
    /// The channels that this node has left.
    var left: SortedMap<Bytes, ChannelMembership> = SortedMap()
    /// The channels that were read and found empty, oldest first; the node joins one if a peer turns out to have data.
    private(set) var dormant: [Bytes] = []
    /// Why the stored channels cannot be listed, and when to try again.
    private(set) var listingFailure: (text: String, retryTime: Instant)?
    private var due: [Bytes] = []
    private var deadlines: MinHeap<Deadline> = MinHeap()
    /// The usage of each channel and in total, the channels that may have changed it, and when to count those.
    private var usages: SortedMap<Bytes, ChannelUsage> = SortedMap()
    private var usage: ChannelUsage = ChannelUsage()
    private var staleUsage: SortedSet<Bytes> = []
    private var usageTime: Instant = .zero
    var publication: Publication = Publication()
    var copies: Copies = Copies()
    var vacancies: Vacancies = Vacancies()
    var relay: MembershipRelay
    var deletions: [Deletion] = []
    /// The input of the current iteration, and its time.
    private var input: (news: ChannelPeers.News, calls: [Context.Call], now: ClockReading)?
    /// The time of the next iteration, unless something happens earlier.
    package private(set) var nextDeadline: Instant?

    /// Traps unless the fields agree with each other between two steps; only simulations call it.
    package func checkInvariants() {
        invariant(lent.count == 1, "the host has its context back")
        invariant(peers.outgoing.isEmpty, "a step sends all its envelopes")
        invariant(!left.keys.contains { isOpen($0) }, "a channel that the node has left is not open")
        invariant(
            dormant.count <= Self.dormantLimit && !dormant.contains { isOpen($0) },
            "dormant channels are few, and not open")
        var queue: MinHeap<Deadline> = deadlines
        var scheduled: SortedSet<Bytes> = []
        while let next = queue.popFirst() {
            if channels[next.name]?.scheduledTime == next.time { scheduled.insert(next.name) }
        }
        for name in names {
            invariant(channels[name]?.lent.isEmpty == true, "no channel keeps the context")
            invariant(scheduled.contains(name) || due.contains(name), "every open channel will be visited again")
            self[name]?.checkInvariants()
        }
    }

    /// Opens the stored channels.
    ///
    /// - Parameter random: The source of random choices, with a new seed at each start.
    package init(_ plan: ChannelHostPlan, on platform: Platform, random: Random) {
        lent = [Context(plan, platform, random: random)]
        relay = MembershipRelay(random: random)
        openStoredChannels()
        loadCopyTargets()
    }

    var context: Context {
        get { lent[0] }
        _modify { yield &lent[0] }
    }

    var peers: ChannelPeers {
        get { lent[0].peers }
        _modify { yield &lent[0].peers }
    }

    package var platform: Platform {
        get { lent[0].platform }
        _modify { yield &lent[0].platform }
    }

    /// Takes all that has happened since the last iteration; every phase of ``LoopPhase/order`` must follow.
    package mutating func beginIteration(
        _ news: ChannelPeers.News, _ requests: [(request: ChannelRequest, caller: Platform.Caller)]
    ) {
        input = (news, requests.map { Context.Call(request: $0.request, caller: $0.caller) }, platform.now)
    }

    package mutating func perform(_ phase: LoopPhase) {
        guard let (news, calls, now) = input else { return }
        switch phase {
        case .checkLog: checkLogs(news, at: now)
        case .receive: for envelope in news.envelopes { receive(envelope, at: now) }
        case .takeRequests: for call in exchange(&context.readmitted, with: []) + calls { handle(call, at: now) }
        case .commit:
            while let next = deadlines.first, next.time <= now.elapsed {
                _ = deadlines.popFirst()
                guard read(next.name, { $0.scheduledTime }) == next.time else { continue }
                use(next.name) { $0.scheduledTime = nil }
            }
            advance(at: now)
        case .maintain: maintain(greeting: Array(news.greeted), at: now)
        // Each channel releases its messages with its own commit.
        case .checkStanding, .forward, .release: break
        }
    }

    /// Brings the channels into line with the node's peers, and with what those remember.
    private mutating func checkLogs(_ news: ChannelPeers.News, at now: ClockReading) {
        if let listingFailure, listingFailure.retryTime <= now.elapsed { openStoredChannels() }
        if news.layout != nil { vacancies.reviewAll() }
        if peers.take(news, on: id, key: context.plan.key, at: now.elapsed) {
            if news.cluster != nil || news.revoked != nil { copies.needsReview = true }
            vacancies.reviewAll()
            for name in names { use(name) { $0.updatePeers(at: now) } }
        }
        for name in news.hasFoundLoss ? names : [] {
            use(name) { channel in
                channel.resetClearance()
                channel.doubtRoster()
            }
        }
        followDeletions(at: now)
        followReminders(at: now)
        fillVacancies(at: now)
    }

    private mutating func maintain(greeting greeted: [NodeID], at now: ClockReading) {
        input = nil
        if !deletions.isEmpty { followDeletions(at: now) }
        updateUsage(at: now)
        let publicationTime = publishProgressIfDue(at: now)
        advanceRelay(greeting: greeted, at: now.elapsed)
        let saveTime = saveMemberships()
        let times: [Instant?] = [
            deadlines.first?.time, listingFailure?.retryTime, saveTime, publicationTime, relay.nextRound,
            context.readmitted.isEmpty ? nil : now.elapsed, vacancies.reviewTime.map { max($0, now.elapsed) },
            deletions.first?.deadline, staleUsage.isEmpty ? nil : usageTime,
        ]
        nextDeadline = times.compactMap { $0 }.min()
    }

    /// Saves what is left, fails the requests that wait, and closes the files.
    package mutating func stop() {
        publishProgress(at: platform.now)
        reviewCopyTargets()
        for call in exchange(&context.readmitted, with: []) { context.fail(call.caller, .notRunning) }
        for deletion in exchange(&deletions, with: []) { context.answer(deletion.caller, .peers(deletion.holders)) }
        for name in names { visit(name) { $0.close() } }
        _ = platform.saveMemberships()
    }

    private mutating func openStoredChannels() {
        guard context.plan.isStoring else { return }
        do throws(FileFailure) {
            try loadNames()
            for name in try platform.storedNames() where !isOpen(name) && !left.contains(name) {
                let now = platform.now
                add(name, at: now)
                use(name) { $0.retry(at: now) }
            }
            listingFailure = nil
            platform.perform(.clear(.failed, subject: ""))
        } catch {
            let text = "the channels cannot be listed, which is retried automatically: \(error)"
            listingFailure = (text, platform.now.elapsed + .seconds(1))
            platform.perform(.raise(.failed, subject: "", isError: true, text))
        }
    }

    // MARK: - The table of channels

    var names: [Bytes] { channels.names }

    /// Returns a copy of a channel that is open, which must not be kept.
    package subscript(name: Bytes) -> Hosted? {
        guard var copy = channels[name] else { return nil }
        copy.lent = lent
        return copy
    }

    /// Reads a channel without its context; `nil` if it is not open.
    func read<Value>(_ name: Bytes, _ body: (Hosted) -> Value?) -> Value? { channels[name].flatMap(body) }

    /// Lends the context to a channel, and drops that if the node has then left it; `nil` if it is not open.
    @discardableResult
    mutating func visit<Value>(_ name: Bytes, _ body: (inout Hosted) -> Value) -> Value? {
        var (borrowed, isRemoved) = (exchange(&lent, with: []), false)
        let value: Value? = channels.update(name) { channel in
            channel.lent = exchange(&borrowed, with: [])
            let value = body(&channel)
            borrowed = exchange(&channel.lent, with: [])
            if var files = channel.storage.files.take() {
                borrowed[0].platform.didUse(&files)
                channel.storage.files = files
            }
            isRemoved = channel.isRemoved
            return value
        }
        lent = borrowed
        if isRemoved {
            left[name] = channels.remove(name)?.storage.membership
            declareIfLeft(name)
            staleUsage.insert(name)
            usageTime = .zero
        }
        return value
    }

    /// Visits a channel, which then advances in this step.
    @discardableResult
    mutating func use<Value>(_ name: Bytes, _ body: (inout Hosted) -> Value) -> Value? {
        var wasDue = true
        let value: Value? = visit(name) { channel in
            let value = body(&channel)
            wasDue = exchange(&channel.isDue, with: true)
            return value
        }
        if !wasDue { due.append(name) }
        return value
    }

    private mutating func add(_ name: Bytes, at now: ClockReading) {
        let channel = Hosted(name, in: &lent[0], at: now)
        channels.insert(channel)
        dormant.removeAll { $0 == name }
    }

    /// Makes sure that a channel is open for an application to use.
    ///
    /// - Parameter rejoins: Whether to return to a channel that this node has left, instead of throwing.
    mutating func open(_ name: Bytes, rejoins: Bool, at now: ClockReading) throws(Failure) {
        use(name) { channel in
            (channel.lastUseTime, channel.activeTime) = (now.elapsed, now.elapsed)
            channel.entry.markAsUsed()
            if rejoins { channel.isWanted = true }
            channel.retryIfAllowed(at: now)
        }
        guard !isOpen(name) else { return }
        try checkName(name)
        var former = left[name]
        if former != nil, !rejoins { throw .left(channel: name) }
        // The record of the leave must be durable first, or the marks before it would count again.
        if former != nil, !platform.memberships.isSaved { _ = platform.saveMemberships() }
        former?.phase = .rejoining
        add(name, at: now)
        var (failure, hasRejoined): (FileFailure?, Bool) = (nil, false)
        use(name) { channel in
            channel.isWanted = rejoins
            do throws(FileFailure) {
                if let former { try channel.storage.save(former) }
                hasRejoined = former != nil
                try channel.load(at: now)
                channel.publishCondition()
            } catch {
                failure = error
            }
        }
        if hasRejoined { left[name] = nil }
        if let failure {
            channels.remove(name)
            throw .storage(failure)
        }
        // The files say that the node has left.
        if !isOpen(name) { try open(name, rejoins: rejoins, at: now) }
    }

    func checkName(_ name: Bytes) throws(Failure) {
        guard ClosedChannelName.isOpenOrQualified(name) else { throw .invalidChannelName }
        if name.count > Channel.Address.nameLimit, context.plan.key == nil { throw .noKeyForClosedChannels }
    }

    /// Reads the joined channels in the order of their names, and throws if some may be missing.
    mutating func listed<Value>(_ body: (Hosted) -> Value?) throws(Failure) -> [Value] {
        if let listingFailure { throw .storage(.explained(listingFailure.text)) }
        return names.compactMap { name in visit(name) { $0.isListed ? body($0) : nil }.flatMap { $0 } }
    }

    /// Advances the channels that are due, and sends their messages.
    mutating func advance(at now: ClockReading) {
        let isCoalescing = names.count > Self.coalescing.channelCount
        for name in exchange(&due, with: []) {
            var (isExpired, declared, time): (Bool, (isNew: Bool, hasProgress: Bool), Instant?) =
                (false, (false, false), nil)
            visit(name) { channel in
                guard exchange(&channel.isDue, with: false) else { return }
                channel.advance(at: now)
                guard !channel.isRemoved else { return }
                isExpired = channel.isExpired(at: now.elapsed)
                guard !isExpired else { return channel.endWarnings() }
                declared = channel.declare()
                time = Self.schedule(&channel, isCoalescing: isCoalescing, at: now.elapsed)
            }
            staleUsage.insert(name)
            if declared.isNew { copies.needsReview = true }
            if declared.hasProgress { publication.changed.insert(name) }
            if let time { deadlines.insert(Deadline(time: time, name: name)) }
            guard isExpired else { continue }
            channels.remove(name)
            if name.count <= Channel.Address.nameLimit { dormant = dormant.suffix(Self.dormantLimit - 1) + [name] }
        }
        if peers.needsProgressPublished { publishProgress(at: now) }
        let outgoing = exchange(&peers.outgoing, with: [])
        context.send(outgoing)
    }

    /// Returns the time of a new entry in the queue of deadlines, if the channel needs one.
    private static func schedule(_ channel: inout Hosted, isCoalescing: Bool, at now: Instant) -> Instant? {
        var time = channel.nextDeadline(after: now)
        if isCoalescing, time - now > coalescing.resolution {
            let resolution = coalescing.resolution.nanoseconds
            time = Instant(nanoseconds: (time.nanoseconds + resolution - 1) / resolution * resolution)
        }
        // An entry that is too early only causes a visit without work.
        guard channel.scheduledTime.map({ time < $0 }) ?? true else { return nil }
        channel.scheduledTime = time
        return time
    }

    /// Counts at most once per second, because the host steps far more often than monitoring reads.
    private mutating func updateUsage(at now: ClockReading) {
        guard usageTime <= now.elapsed, !staleUsage.isEmpty else { return }
        usageTime = now.elapsed + .seconds(1)
        for name in exchange(&staleUsage, with: []) {
            let new: ChannelUsage? = visit(name) { $0.isListed ? ChannelUsage(of: $0.machine) : nil }.flatMap { $0 }
            usage.add(usages[name], times: -1)
            usage.add(new, times: 1)
            usages[name] = new
        }
        platform.perform(.usage(usage))
    }
}

extension DurableChannelHost: Sendable where Platform: Sendable, Platform.Files: Sendable {}
