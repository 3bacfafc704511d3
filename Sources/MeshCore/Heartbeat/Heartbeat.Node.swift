extension Heartbeat {
    /// The state machine of one node in an all-to-all heartbeat failure detector.
    ///
    /// Timeouts are measured with timers and not by comparing wall-clock times, so a clock jump in either direction
    /// distorts them by at most one interval.
    public struct Node: StateMachine {
        public typealias Message = Heartbeat.Message
        public typealias Timer = Heartbeat.Timer
        public typealias Command = Heartbeat.Command
        public typealias Output = Heartbeat.Output

        struct Peer: Sendable {
            var status: Status = .disconnected
            /// The time of the latest heartbeat, or of the start of monitoring, on the elapsed clock.
            var lastHeardAt: Interval
            /// The incarnation and sequence number of the last message; `nil` before the first.
            var last: (incarnation: UInt64, count: UInt64)?
            /// The peer's previous incarnation, whose messages may still be in flight.
            var previousIncarnation: UInt64?
            /// Changes whenever monitoring restarts, which invalidates the peer's earlier deadlines.
            var generation: UInt64
            /// The inter-arrival times of the peer's heartbeats; `nil` unless phi accrual is enabled.
            var history: History?
            /// Whether ``lastHeardAt`` is the time of a heartbeat, so that the next interval is a valid sample.
            var hasHeartbeat = false
            /// The deadline of the peer's entry in the heap.
            var dueAt: Interval = .zero
            /// Whether the peer is disconnected because it sent a farewell.
            var hasLeft: Bool = false
            /// The arrival of the first late heartbeat since the peer died or left, on the elapsed clock.
            var lateSince: Interval?

            /// Returns whether a message is newer than all earlier ones.
            ///
            /// Incarnations are unordered, because the clock may jump between starts. A delayed message from an unknown
            /// old incarnation therefore looks like a restart, and the running incarnation then looks like the previous
            /// one. To recover, its heartbeats are accepted again once no heartbeat has been accepted for an interval.
            ///
            /// - Parameter isSilent: Whether no heartbeat has been accepted for an interval.
            func isNew(_ incarnation: UInt64, _ count: UInt64, isSilent: Bool) -> Bool {
                guard let last else { return true }
                if last.incarnation == incarnation { return last.count < count }
                #if MUTANTS
                if Mutant.presentLifeRefused.isEnabled { return incarnation != previousIncarnation }
                #endif
                return incarnation != previousIncarnation || isSilent
            }

            /// Records a heartbeat, omitting from the history any gap that made the peer suspect.
            mutating func recordHeartbeat(at reading: Interval) {
                if hasHeartbeat && status == .connected { history?.add(reading - lastHeardAt) }
                lastHeardAt = reading
                hasHeartbeat = true
                hasLeft = false
                lateSince = nil
            }
        }

        /// The time at which a monitored peer times out, on the elapsed clock.
        struct Deadline: Comparable, Sendable {
            var reading: Interval
            var peer: NodeID
            var generation: UInt64

            static func < (left: Deadline, right: Deadline) -> Bool {
                if left.reading != right.reading { return left.reading < right.reading }
                return left.peer != right.peer ? left.peer < right.peer : left.generation < right.generation
            }
        }

        public let id: NodeID
        public let settings: Settings

        private var peers = SortedMap<NodeID, Peer>()
        private var deadlines = MinHeap<Deadline>()
        /// The deadline for which the timeout timer is set.
        private var timerDeadline: Interval?
        private var clock = ElapsedClock()
        private var isRunning = false
        private var incarnation: UInt64 = 0
        private var sentCount: UInt64 = 0
        private var lastGeneration: UInt64 = 0

        /// Creates a node that has not heard from any peer.
        ///
        /// - Parameters:
        ///   - id: The node; not 0.
        ///   - peers: The nodes to monitor; the node itself and node 0 are skipped.
        ///   - settings: Settings that pass ``Settings/check()``.
        public init(id: NodeID, peers: [NodeID], settings: Settings = Settings()) {
            invariant(id.rawValue != 0, "node id 0 is reserved")
            self.id = id
            self.settings = settings
            for peer in peers where peer != id && peer.rawValue != 0 && !self.peers.contains(peer) {
                lastGeneration += 1
                self.peers[peer] = Peer(lastHeardAt: .zero, generation: lastGeneration, history: Self.history(settings))
            }
        }

        public mutating func step(
            _ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects
        ) {
            switch consume input {
            case .receive(.beat(let incarnation, let count), let sender):
                handleHeartbeat(incarnation, count, from: sender, at: now, into: &outbox)
            case .receive(.farewell(let incarnation, let count), let sender):
                handleFarewell(incarnation, count, from: sender, at: now, into: &outbox)
            case .timer(.interval): handleInterval(at: now, into: &outbox)
            case .timer(.silence): handleTimeout(at: now, into: &outbox)
            case .command(.addPeer(let peer)): handleAddPeer(peer, at: now, into: &outbox)
            case .command(.removePeer(let peer)): handleRemovePeer(peer, into: &outbox)
            case .command(.stop): handleStop(into: &outbox)
            case .restarted: handleRestarted(at: now, into: &outbox)
            case .persisted: break
            }
        }
    }
}

// MARK: - Queries

extension Heartbeat.Node {
    /// The status of a peer; `nil` if it is not monitored.
    ///
    /// - Complexity: O(log n) in the number of peers.
    public func status(of peer: NodeID) -> Heartbeat.Status? { peers[peer]?.status }

    /// Whether the node has not started yet or has been stopped.
    package var isStopped: Bool { !isRunning }

    /// The connected peers, in id order; suspects do not count.
    ///
    /// - Complexity: O(n) in the number of peers.
    public var connectedPeers: [NodeID] {
        peers.keys.indices.filter { peers.values[$0].status == .connected }.map { peers.keys[$0] }
    }

    /// Visits every monitored peer, in id order.
    ///
    /// - Complexity: O(n) in the number of peers.
    public func forEachPeer(_ body: (NodeID, Heartbeat.Status) -> Void) {
        for index in 0..<peers.count { body(peers.keys[index], peers.values[index].status) }
    }
}

// MARK: - Sending heartbeats

extension Heartbeat.Node {
    private mutating func handleRestarted(at now: Instant, into effects: inout Effects) {
        isRunning = true
        incarnation = UInt64(bitPattern: now.nanoseconds)
        sentCount = 0
        clock = ElapsedClock()
        deadlines = MinHeap()
        timerDeadline = nil
        for index in 0..<peers.count {
            peers[at: index].status = .disconnected
            peers[at: index].lastHeardAt = .zero
            peers[at: index].history = Self.history(settings)
            peers[at: index].hasHeartbeat = false
            peers[at: index].hasLeft = false
            peers[at: index].lateSince = nil
            scheduleDeadline(index)
        }
        sendHeartbeats(at: now, into: &effects)
        setDeadlineTimer(since: .zero, at: now, into: &effects)
    }

    private mutating func handleInterval(at now: Instant, into effects: inout Effects) {
        guard isRunning else { return }
        clock.fired()
        sendHeartbeats(at: now, into: &effects)
    }

    /// Sends a heartbeat to every peer, and sets the timer for the next one.
    private mutating func sendHeartbeats(at now: Instant, into effects: inout Effects) {
        clock.set(at: now, for: settings.interval)
        effects.setTimer(.interval, at: now + settings.interval)
        // Intervals that were missed in a pause count too, so that the heartbeat does not look late.
        sentCount = max(sentCount, intervals(since: incarnation, at: now)) + 1
        for peer in peers.keys { effects.send(.beat(life: incarnation, count: sentCount), to: peer) }
    }

    /// Returns the number of whole intervals since an incarnation started, according to this node's clock.
    private func intervals(since incarnation: UInt64, at now: Instant) -> UInt64 {
        let elapsed = now.nanoseconds &- Int64(bitPattern: incarnation)
        return UInt64(max(elapsed, 0) / settings.interval.nanoseconds)
    }

    private mutating func handleStop(into effects: inout Effects) {
        guard isRunning else { return effects.output(.ignored(.pointlessCommand)) }
        isRunning = false
        effects.cancelTimer(.interval)
        effects.cancelTimer(.silence)
        sentCount += 1
        for peer in peers.keys { effects.send(.farewell(life: incarnation, count: sentCount), to: peer) }
    }

    private mutating func handleAddPeer(_ peer: NodeID, at now: Instant, into effects: inout Effects) {
        guard peer != id, peer.rawValue != 0, !peers.contains(peer) else {
            return effects.output(.ignored(.pointlessCommand))
        }
        lastGeneration += 1
        let reading = clock.reading(at: now)
        peers[peer] = Peer(lastHeardAt: reading, generation: lastGeneration, history: Self.history(settings))
        guard isRunning else { return }
        scheduleDeadline(peers.position(of: peer).index)
        setDeadlineTimer(since: reading, at: now, into: &effects)
        sentCount += 1
        effects.send(.beat(life: incarnation, count: sentCount), to: peer)
    }

    private mutating func handleRemovePeer(_ peer: NodeID, into effects: inout Effects) {
        guard peers.removeValue(forKey: peer) != nil else { return effects.output(.ignored(.pointlessCommand)) }
        dropStaleDeadlines()
    }
}

// MARK: - Receiving heartbeats

extension Heartbeat.Node {
    private mutating func handleHeartbeat(
        _ incarnation: UInt64, _ count: UInt64, from sender: NodeID, at now: Instant, into effects: inout Effects
    ) {
        let reading = clock.reading(at: now)
        guard let index = accept(incarnation, count, from: sender, at: reading, into: &effects) else { return }
        let old = peers.values[index].status
        if old == .dead || peers.values[index].hasLeft, !provesReturn(incarnation, count, index, at: now) {
            return effects.output(.ignored(.stale))
        }
        peers[at: index].recordHeartbeat(at: reading)
        peers[at: index].status = .connected
        switch old {
        case .connected:
            if settings.phi != nil { tightenDeadline(index, at: now, into: &effects) }
            return
        case .disconnected: effects.output(.connected(sender))
        case .suspect, .dead: effects.output(.recovered(sender))
        }
        restartMonitoring(index, at: now, into: &effects)
    }

    /// Returns whether a heartbeat shows that a dead or departed peer is running again.
    ///
    /// One that is three intervals old may have been held back since before the peer stopped. It may also only look old
    /// because the clocks or the intervals differ. Messages that were held back arrive together, so a late heartbeat
    /// counts if it follows another at a distance that would keep the peer alive.
    private mutating func provesReturn(_ incarnation: UInt64, _ count: UInt64, _ index: Int, at now: Instant) -> Bool {
        #if MUTANTS
        if Mutant.lateHeartbeatTrusted.isEnabled { return true }
        #endif
        let expected = intervals(since: incarnation, at: now)
        if expected <= count || expected - count < 2 { return true }
        let reading = clock.reading(at: now)
        let window = max(settings.interval * 4, settings.deadTimeout)
        if let since = peers.values[index].lateSince, reading - since <= window {
            return reading - since >= settings.interval / 2
        }
        peers[at: index].lateSince = reading
        return false
    }

    private mutating func handleFarewell(
        _ incarnation: UInt64, _ count: UInt64, from sender: NodeID, at now: Instant, into effects: inout Effects
    ) {
        guard let index = accept(incarnation, count, from: sender, at: nil, into: &effects) else { return }
        guard peers.values[index].status != .disconnected else { return }
        lastGeneration += 1
        peers[at: index].status = .disconnected
        peers[at: index].generation = lastGeneration
        peers[at: index].hasHeartbeat = false
        peers[at: index].hasLeft = true
        peers[at: index].lateSince = nil
        effects.output(.disconnected(sender))
    }

    /// Records a message and returns the sender's index; `nil` if this node is stopped or the message is ignored.
    ///
    /// - Parameter reading: The time of a heartbeat; `nil` for a farewell, which never reinstates an earlier
    ///   incarnation.
    private mutating func accept(
        _ incarnation: UInt64, _ count: UInt64, from sender: NodeID, at reading: Interval?, into effects: inout Effects
    ) -> Int? {
        guard isRunning else { return nil }
        let (index, isPresent) = peers.position(of: sender)
        guard isPresent else {
            effects.output(.ignored(.unknownPeer))
            return nil
        }
        let isSilent = reading.map { $0 - peers.values[index].lastHeardAt >= settings.interval } ?? false
        guard peers.values[index].isNew(incarnation, count, isSilent: isSilent) else {
            effects.output(.ignored(.stale))
            return nil
        }
        if let last = peers.values[index].last, last.incarnation != incarnation {
            peers[at: index].previousIncarnation = last.incarnation
        }
        peers[at: index].last = (incarnation, count)
        return index
    }

    /// Restarts the monitoring of a peer with the deadline of a connected peer.
    private mutating func restartMonitoring(_ index: Int, at now: Instant, into effects: inout Effects) {
        lastGeneration += 1
        peers[at: index].generation = lastGeneration
        scheduleDeadline(index)
        dropStaleDeadlines()
        setDeadlineTimer(since: clock.reading(at: now), at: now, into: &effects)
    }

    /// Limits the heap to twice the number of peers; below that, stale deadlines stay until they are due.
    private mutating func dropStaleDeadlines() {
        guard deadlines.count > 2 * peers.count + 16 else { return }
        let peers = peers
        deadlines.filter { deadline in peers[deadline.peer]?.generation == deadline.generation }
    }
}

// MARK: - Timeouts

extension Heartbeat.Node {
    /// Handles due deadlines: each peer either becomes suspect or dead, or has sent a heartbeat in the meantime.
    ///
    /// A heartbeat only records its arrival time. The deadline is updated lazily here, so heartbeats need no heap
    /// operation.
    private mutating func handleTimeout(at now: Instant, into effects: inout Effects) {
        guard isRunning, let due = timerDeadline.take() else { return }
        clock.advance(to: due, at: now)
        while let first = deadlines.first, first.reading <= due {
            _ = deadlines.popFirst()
            let (index, isPresent) = peers.position(of: first.peer)
            guard isPresent, peers.values[index].generation == first.generation else { continue }
            if deadline(of: first.peer, peers.values[index]).reading > due {
                scheduleDeadline(index)
            } else {
                escalate(index, into: &effects)
            }
        }
        setDeadlineTimer(since: clock.reading(at: now), at: now, into: &effects)
    }

    /// Adds a peer's deadline to the heap.
    private mutating func scheduleDeadline(_ index: Int) {
        let deadline = deadline(of: peers.keys[index], peers.values[index])
        peers[at: index].dueAt = deadline.reading
        deadlines.insert(deadline)
    }

    /// Moves a peer's deadline earlier if its phi timeout has shrunk, as it does when heartbeats are regular.
    private mutating func tightenDeadline(_ index: Int, at now: Instant, into effects: inout Effects) {
        let deadline = deadline(of: peers.keys[index], peers.values[index])
        if deadline.reading < peers.values[index].dueAt { restartMonitoring(index, at: now, into: &effects) }
    }

    /// Marks a timed-out peer as suspect and schedules its next deadline, or marks a suspect as dead.
    private mutating func escalate(_ index: Int, into effects: inout Effects) {
        let peer = peers.keys[index]
        switch peers.values[index].status {
        case .connected, .disconnected:
            peers[at: index].status = .suspect
            effects.output(.suspect(peer))
            scheduleDeadline(index)
        case .suspect:
            peers[at: index].status = .dead
            effects.output(.dead(peer))
        case .dead: break
        }
    }

    /// Returns the time at which a peer times out unless another heartbeat arrives.
    private func deadline(of peer: NodeID, _ monitored: Peer) -> Deadline {
        Deadline(reading: monitored.lastHeardAt + timeout(of: monitored), peer: peer, generation: monitored.generation)
    }

    /// Returns the time from a peer's last heartbeat until it is suspect or, if already suspect, dead.
    private func timeout(of monitored: Peer) -> Interval {
        let isSuspect = monitored.status == .suspect
        guard let phi = settings.phi, let history = monitored.history else {
            return isSuspect ? settings.deadTimeout : settings.suspectTimeout
        }
        let threshold = isSuspect ? phi.deadThreshold : phi.suspectThreshold
        return phi.timeout(threshold, after: history, interval: settings.interval)
    }

    /// Returns the initial history of a peer; `nil` unless phi accrual is enabled.
    private static func history(_ settings: Heartbeat.Settings) -> Heartbeat.History? {
        settings.phi.map { Heartbeat.History(expecting: settings.interval, window: $0.window) }
    }

    /// Sets the timer for the earliest deadline, unless it is already set to fire by then.
    private mutating func setDeadlineTimer(since reading: Interval, at now: Instant, into effects: inout Effects) {
        guard let first = deadlines.first else { return }
        if let timerDeadline, timerDeadline <= first.reading { return }
        timerDeadline = first.reading
        effects.setTimer(.silence, at: now + (first.reading - reading))
    }
}
