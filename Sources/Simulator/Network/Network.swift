public import MeshCore

extension Random.Purpose {
    /// The random faults and latency of one message on one link.
    static var message: Random.Purpose { Random.Purpose(0x1001) }
}

/// Identifies a fault, so that it can be ended.
public struct FaultID: Hashable, Sendable {
    /// Unique within a run.
    public let rawValue: UInt64
}

/// The message counts of a run, by outcome.
public struct NetworkStatistics: Hashable, Sendable {
    /// Messages that machines sent.
    public var sent: UInt64 = 0
    /// Messages that were sent to another region.
    public var far: UInt64 = 0
    /// Messages that reached a running node, second copies included.
    public var delivered: UInt64 = 0
    /// Messages lost at random.
    public var lost: UInt64 = 0
    /// Messages lost to a cut, at sending or at arrival.
    public var cut: UInt64 = 0
    /// Messages that reached a node that was down.
    public var missed: UInt64 = 0
    /// Messages that were duplicated.
    public var duplicated: UInt64 = 0
    /// Messages that were allowed to overtake.
    public var reordered: UInt64 = 0
    /// Messages in which a bit flipped, whether or not the receiver noticed.
    public var corrupted: UInt64 = 0
    /// Messages that the sender's or the receiver's build is too old for.
    public var unreadable: UInt64 = 0
    /// Messages dropped because the queue of a bandwidth-limited link was full.
    public var overflowed: UInt64 = 0
    /// Bytes that machines sent; counted only when ``Network/countsBytes`` is on or a bandwidth is limited.
    public var bytesSent: UInt64 = 0
}

/// The network between the nodes: the conditions of every directed link, cuts and clogs.
///
/// Every decision about a message is keyed by (seed, link, time of sending, content), so that removing a fault changes
/// no other decision.
///
/// - A link keeps its messages in order, as a TCP connection does, except for the share that `reordering` selects.
/// - A message is lost if its link is cut at the time of its sending or at the time of its arrival: a new partition
///   catches messages in flight across it.
/// - A clogged link loses nothing: arriving messages wait until it is unclogged.
public struct Network: Sendable {
    /// The conditions of every link without a rule.
    public var base: LinkConditions
    /// Whether the size of every message is counted, which costs a pass over each message.
    public var countsBytes = false
    public var statistics: NetworkStatistics { counters }
    @usableFromInline var counters = NetworkStatistics()
    /// The random faults of messages in sending order, or `nil` if recording is off.
    public var messageFaults: [MessageFaults]?

    private var random: Random
    private var regions: [Int] = []
    private var regionCount = 0
    private var regionLatencies: [Latency?] = []
    private var rules: [(id: FaultID, rule: LinkRule)] = []
    private var cuts: [(id: FaultID, cut: Cut)] = []
    private var clogs: [(id: FaultID, cut: Cut)] = []
    @usableFromInline private(set) var blocked = LinkMatrix()
    private var clogged = LinkMatrix()
    /// The arrival of the last message on each link that may not be overtaken.
    private var lastArrival = LinkTimes()
    /// The time at which each bandwidth-limited link finishes transmitting.
    private var transmissionEnd = LinkTimes()
    private var limitsBandwidth = false
    private var nextFault: UInt64 = 0
    private var untriggered = UntriggeredFaults()
    /// Whether any link is cut, clogged or overridden, or an older build runs.
    public private(set) var isDisturbed = false
    /// The wire version of each node while an older build runs; otherwise empty.
    private var wireVersions: [UInt64] = []
    /// The PCT schedule that delays links, if any; see ``LinkPriorities``.
    public var priorities: LinkPriorities?
    /// The longest time in flight of any message so far, not counting clogs or times when all links were plain.
    package private(set) var longestDelay: Interval = .zero
    private var priorityState = LinkPriorityState()

    /// Creates a network without nodes.
    ///
    /// - Parameters:
    ///   - base: The conditions of every link.
    ///   - random: The source of all random decisions about messages.
    public init(base: LinkConditions, random: Random) {
        self.base = base
        self.random = random
    }

    /// The number of nodes.
    public var nodeCount: Int { regions.count }

    /// The capacity of the per-link tables, which is proportional to the links with a message in flight or in
    /// transmission.
    public var trackedLinkCapacity: Int { lastArrival.capacity + transmissionEnd.capacity }

    /// Returns whether a bandwidth-limited link has bytes left to transmit.
    package func isTransmitting(from: Int, to: Int, at now: Instant) -> Bool {
        transmissionEnd.time(from: from, to: to) > now.nanoseconds
    }

    /// Uses another generator for all later messages.
    mutating func reseed(_ random: Random) {
        self.random = random
        priorityState.isSampled = false
    }

    mutating func addNode(region: Int) {
        regions.append(region)
        if !wireVersions.isEmpty { wireVersions.append(WireVersion.newest) }
        rebuild()
    }

    /// The wire version of the build on the node with this zero-based index.
    public func wire(of node: Int) -> UInt64 { wireVersions.isEmpty ? WireVersion.newest : wireVersions[node] }

    /// Puts a build with this wire version on a node.
    @usableFromInline
    mutating func setWire(_ version: UInt64, of node: Int) {
        if wireVersions.isEmpty { wireVersions = [UInt64](repeating: WireVersion.newest, count: nodeCount) }
        wireVersions[node] = version
        if !wireVersions.contains(where: { $0 != WireVersion.newest }) { wireVersions = [] }
        rebuild()
    }

    /// Sets the latencies between regions, row by row; `nil` keeps the base latency.
    ///
    /// - Parameter latencies: A square matrix, with the latency from region r to region s at index r · count + s.
    public mutating func setRegions(_ latencies: [Latency?], count: Int) {
        invariant(latencies.count == count * count, "a region matrix is a square")
        regionLatencies = latencies
        regionCount = count
    }

    /// Whether routing needs the size of messages.
    @usableFromInline var needsByteCount: Bool { countsBytes || limitsBandwidth || base.bytesPerSecond > 0 }
}

// MARK: - Faults

extension Network {
    /// Adds a rule; later rules override earlier ones.
    public mutating func add(_ rule: LinkRule) -> FaultID {
        let id = nextFaultID()
        rules.append((id, rule))
        untriggered.begin(id, .rule(rule))
        isDisturbed = true
        limitsBandwidth = limitsBandwidth || (rule.change.bytesPerSecond ?? 0) > 0
        return id
    }

    /// Adds a cut.
    public mutating func add(_ cut: Cut) -> FaultID {
        let id = nextFaultID()
        cuts.append((id, cut))
        untriggered.begin(id, .cut(cut))
        rebuild()
        return id
    }

    /// Clogs the links that the cut blocks: messages that arrive on them wait.
    public mutating func clog(_ cut: Cut) -> FaultID {
        let id = nextFaultID()
        clogs.append((id, cut))
        untriggered.begin(id, .clog(cut))
        rebuild()
        return id
    }

    /// Ends a fault, if it is still active.
    mutating func remove(_ id: FaultID) {
        rules.removeAll { $0.id == id }
        cuts.removeAll { $0.id == id }
        clogs.removeAll { $0.id == id }
        untriggered.end(id)
        rebuild()
    }

    /// Whether a fault has affected any message, even if the fault has since ended.
    package func wasTriggered(_ id: FaultID) -> Bool { !untriggered.contains(id) }

    /// The links that a fault cuts or clogs; none after its end.
    public func cuts(of id: FaultID) -> [Cut] { (cuts + clogs).filter { $0.id == id }.map { $0.cut } }

    /// The rule of a fault; `nil` after its end.
    public func rule(of id: FaultID) -> LinkRule? { rules.first { $0.id == id }?.rule }

    /// Removes links from a fault that cuts or clogs; partitions remain whole.
    mutating func open(_ id: FaultID, from: BitSet, to: BitSet) {
        func open(_ faults: [(id: FaultID, cut: Cut)]) -> [(id: FaultID, cut: Cut)] {
            faults.flatMap { fault in
                fault.id == id ? fault.cut.without(from: from, to: to).map { (id, $0) } : [fault]
            }
        }
        cuts = open(cuts)
        clogs = open(clogs)
        rebuild()
    }

    mutating func removeCuts() {
        for cut in cuts { untriggered.end(cut.id) }
        cuts.removeAll()
        rebuild()
    }

    mutating func removeAllFaults() {
        rules.removeAll()
        cuts.removeAll()
        clogs.removeAll()
        untriggered.endAll()
        rebuild()
    }

    /// Whether the link between two zero-based node indices is cut.
    public func isCut(from: Int, to: Int) -> Bool { blocked.contains(from: from, to: to) }

    /// Whether the link between two zero-based node indices is clogged.
    public func isClogged(from: Int, to: Int) -> Bool { clogged.contains(from: from, to: to) }

    /// Whether a message that is due has to wait for a clogged link.
    @usableFromInline
    mutating func holdsBack(from: Int, to: Int) -> Bool {
        guard clogged.contains(from: from, to: to) else { return false }
        if !untriggered.isEmpty { untriggered.triggerClogs(from: from, to: to) }
        return true
    }

    private mutating func nextFaultID() -> FaultID {
        nextFault += 1
        return FaultID(rawValue: nextFault)
    }

    private mutating func rebuild() {
        blocked.rebuild(cuts.map { $0.cut }, nodeCount: nodeCount)
        clogged.rebuild(clogs.map { $0.cut }, nodeCount: nodeCount)
        isDisturbed = !rules.isEmpty || !cuts.isEmpty || !clogs.isEmpty || !wireVersions.isEmpty
    }
}

// MARK: - Routing

/// The delivery times and corruption of one message.
@usableFromInline
struct Route: Sendable {
    /// The arrivals of the copies in virtual nanoseconds; `Int64.min` stands for no copy.
    @usableFromInline var first = Int64.min
    @usableFromInline var second = Int64.min
    /// The random bits that select the corruption, if a bit flips.
    @usableFromInline var damage: UInt64?

    @inlinable var arrives: Bool { first != Int64.min }
    @inlinable var isDuplicated: Bool { second != Int64.min }
}

/// The messages in transmission and in flight on a set of links.
struct LinkQueues: Sendable {
    fileprivate var lastArrival = LinkTimes()
    fileprivate var transmissionEnd = LinkTimes()
}

extension Network {
    /// Routes a message to or from a twin, under the conditions of its link but with other queues.
    ///
    /// The caller applies the cuts. The message counts for no statistic and no schedule.
    mutating func routeForTwin(
        from: Int, to: Int, kind: MessageKind, byteCount: Int, bits: UInt64, at now: Instant, queues: inout LinkQueues
    ) -> Route {
        if !untriggered.isEmpty { untriggered.triggerRules(from: from, to: to, kind: kind) }
        let saved = (counters, priorities.take(), longestDelay)
        swap(&lastArrival, &queues.lastArrival)
        swap(&transmissionEnd, &queues.transmissionEnd)
        var route = Route()
        var faults = MessageFaults(from: from, to: to, kind: kind, time: now)
        decide(conditions(from: from, to: to, kind: kind), byteCount, bits, &route, &faults)
        swap(&lastArrival, &queues.lastArrival)
        swap(&transmissionEnd, &queues.transmissionEnd)
        (counters, priorities, longestDelay) = saved
        return route
    }

    /// Decides, when a message is sent, whether and when it arrives.
    ///
    /// - Complexity: O(1) plus the number of active rules.
    @usableFromInline
    mutating func route(
        from: Int, to: Int, kind: MessageKind, wire: UInt64, byteCount: Int, content: UInt64, at now: Instant
    ) -> Route {
        counters.sent &+= 1
        counters.bytesSent &+= UInt64(UInt(bitPattern: byteCount))
        if regionCount > 1 && regions[from] != regions[to] { counters.far &+= 1 }
        var route = Route()
        guard admits(from: from, to: to, wire: wire) else { return route }
        let link = UInt64(UInt(bitPattern: from)) << 32 | UInt64(UInt(bitPattern: to))
        let bits = random.bits(.message, link, UInt64(bitPattern: now.nanoseconds), content)
        // Most links have the base conditions and only delay messages: their conditions are not even copied.
        if isPlain {
            let arrival = now + base.latency.sample(Random.further(bits, 2))
            route.first = inOrder(arrival.nanoseconds, from: from, to: to, at: now)
            return route
        }
        if !untriggered.isEmpty { untriggered.triggerRules(from: from, to: to, kind: kind) }
        var faults = MessageFaults(from: from, to: to, kind: kind, time: now)
        decide(conditions(from: from, to: to, kind: kind), byteCount, bits, &route, &faults)
        if messageFaults != nil, !faults.isNone { messageFaults?.append(faults) }
        return route
    }

    /// Whether every link has the base conditions, and these only delay messages.
    private var isPlain: Bool {
        rules.isEmpty && regionCount == 0 && base.loss == .zero && base.duplication == .zero
            && base.addedLatency == .zero && base.reordering == .zero && base.corruption == .zero
            && base.bytesPerSecond == 0 && priorities == nil
    }

    /// Makes all random decisions about a message.
    private mutating func decide(
        _ conditions: LinkConditions, _ byteCount: Int, _ bits: UInt64, _ route: inout Route,
        _ faults: inout MessageFaults
    ) {
        let (from, to, now) = (faults.from, faults.to, faults.time)
        if conditions.loss > .zero, Random.isHit(conditions.loss, from: Random.further(bits, 1)) {
            counters.lost &+= 1
            faults.isLost = true
            return
        }
        guard let lastByte = departure(conditions, from: from, to: to, byteCount: byteCount, at: now) else {
            counters.overflowed &+= 1
            return
        }
        let departure = lastByte + conditions.addedLatency
        var arrival = departure + conditions.latency.sample(Random.further(bits, 2))
        if let priorities {
            arrival = arrival + priorityState.wait(from: from, to: to, message: counters.sent, priorities, random)
        }
        if conditions.reordering > .zero, Random.isHit(conditions.reordering, from: Random.further(bits, 3)) {
            counters.reordered &+= 1
            faults.delay = conditions.reorderDelay
            let delay = Random.interval(.zero, conditions.reorderDelay, from: Random.further(bits, 8))
            route.first = (arrival + delay).nanoseconds
        } else {
            route.first = inOrder(arrival.nanoseconds, from: from, to: to, at: now)
        }
        if conditions.duplication > .zero, Random.isHit(conditions.duplication, from: Random.further(bits, 4)) {
            counters.duplicated &+= 1
            faults.isDuplicated = true
            route.second = (departure + conditions.latency.sample(Random.further(bits, 5))).nanoseconds
        }
        longestDelay = max(longestDelay, Instant(nanoseconds: max(route.first, route.second)) - now)
        if conditions.corruption > .zero, Random.isHit(conditions.corruption, from: Random.further(bits, 6)) {
            counters.corrupted &+= 1
            faults.isDamaged = true
            route.damage = Random.further(bits, 7)
        }
    }

    /// Whether a message can pass: the link is not cut, and both nodes support its wire version.
    @usableFromInline
    mutating func admits(from: Int, to: Int, wire version: UInt64) -> Bool {
        if isDisturbed, version > min(wire(of: from), wire(of: to)) {
            counters.unreadable &+= 1
            return false
        }
        guard blocked.contains(from: from, to: to) else { return true }
        counters.cut &+= 1
        if !untriggered.isEmpty { untriggered.triggerCuts(from: from, to: to) }
        return false
    }

    /// The conditions of one link for one message kind, or those common to all kinds (as for a byte stream) if `kind`
    /// is `nil`.
    @inline(__always)
    public func conditions(from: Int, to: Int, kind: MessageKind? = nil) -> LinkConditions {
        var conditions = base
        if regionCount > 0, let latency = regionLatencies[regions[from] * regionCount + regions[to]] {
            conditions.latency = latency
        }
        for (_, rule) in rules where rule.matches(from: from, to: to, kind: kind) {
            rule.change.applied(to: &conditions)
        }
        return conditions
    }

    /// The arrival, or that of the link's last message if it is later.
    private mutating func inOrder(_ arrival: Int64, from: Int, to: Int, at now: Instant) -> Int64 {
        lastArrival.raise(to: arrival, from: from, to: to, now: now.nanoseconds)
    }

    /// The departure of the last byte; `nil` if the queue is full.
    private mutating func departure(
        _ conditions: LinkConditions, from: Int, to: Int, byteCount: Int, at now: Instant
    ) -> Instant? {
        guard conditions.bytesPerSecond > 0 else { return now }
        let free = Instant(nanoseconds: max(transmissionEnd.time(from: from, to: to), now.nanoseconds))
        let waiting = (free - now).nanoseconds / 1_000 * conditions.bytesPerSecond / 1_000_000
        if conditions.queueBytes > 0, waiting + Int64(byteCount) > conditions.queueBytes { return nil }
        let length = Int64(byteCount) * 1_000_000 / conditions.bytesPerSecond
        let remainder = Int64(byteCount) * 1_000_000 % conditions.bytesPerSecond
        let nanoseconds = length * 1_000 + remainder * 1_000 / conditions.bytesPerSecond
        let departed = free + Interval(nanoseconds: nanoseconds)
        transmissionEnd.raise(to: departed.nanoseconds, from: from, to: to, now: now.nanoseconds)
        return departed
    }
}
