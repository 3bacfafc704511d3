public import MeshCore

extension Simulation {
    /// Starts a node from its disk, for the first time or after a crash; has no effect on a running one.
    @inlinable
    public mutating func start<Watcher: Observer>(_ node: NodeID, observing observer: inout Watcher)
    where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == .absent || hosts[host].status == .crashed else { return }
        if isReplay { return controlRequests.append(.start(node)) }
        openDisk(host)
        if let refusal = hosts[host].refusal { checkIntegrity(after: refusal, host) }
        salvageDisk(host, &observer)
        if let refusal = hosts[host].refusal {
            observer.didChange(.refused(refusal), at: node, in: self)
            switch refusal {
            case .full, .device: return startLater(host, after: disk.restartDelay)
            case .missing, .damaged: return
            }
        }
        activeNode = node
        if hosts[host].status == .absent {
            scheduleBitRot(host)
        } else {
            hosts[host].restartCount += 1
            hosts[host].machine = hosts[host].factory.makeMachine(node, restart: hosts[host].restartCount)
        }
        hosts[host].machine.restore(hosts[host].log.stable)
        hosts[host].status = .running
        observer.didChange(.started, at: node, in: self)
        digestInput(DigestTag.restarted, host, 0, 0)
        var outbox = Outbox<Effect<Machine>>()
        perform(.restarted, at: host, &outbox, &observer)
    }

    /// Starts a node without an observer.
    @inlinable
    public mutating func start(_ node: NodeID) {
        var noObserver = NoObserver<Machine>()
        start(node, observing: &noObserver)
    }

    /// Restarts a node from its disk; a running one stops first, and loses nothing that it wrote.
    @inlinable
    public mutating func restart<Watcher: Observer>(_ node: NodeID, observing observer: inout Watcher)
    where Watcher.Machine == Machine {
        let isUp = status(of: node) == .running || status(of: node) == .paused
        crash(node, .clean, observing: &observer)
        // During replay, the node is up until its exit is replayed.
        if isReplay, isUp { controlRequests.append(.start(node)) } else { start(node, observing: &observer) }
    }

    /// Whether a node waits for its disk, and so holds back messages and outputs.
    package func hasPendingWrites(_ node: NodeID) -> Bool { !hosts[position(node)].log.isIdle }

    /// The wire version of the build on a node, see `WireVersion`.
    public func wire(of node: NodeID) -> UInt64 { network.wire(of: position(node)) }

    /// Puts a build with another wire version on a node; if the node runs, it restarts from its disk.
    ///
    /// The node still runs the current state machine. A message is lost if the sender's or the receiver's build does
    /// not support it.
    @inlinable
    public mutating func install<Watcher: Observer>(
        wire version: UInt64, on node: NodeID, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        digestInput(DigestTag.install, position(node), version, 0)
        network.setWire(version, of: position(node))
        if [.running, .paused].contains(status(of: node)) { restart(node, observing: &observer) }
    }

    /// Crashes a node, which loses its timers, its queued inputs and all deferred effects.
    @inlinable
    public mutating func crash<Watcher: Observer>(
        _ node: NodeID, _ mode: CrashMode, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        crash(node, mode, leaving: nil, observing: &observer)
    }

    /// Crashes a node and determines exactly which unsynced writes its disk keeps.
    ///
    /// - Parameter survivingWrites: The writes that survive a power failure, or `nil` to follow the disk's settings.
    @inlinable
    public mutating func crash<Watcher: Observer>(
        _ node: NodeID, _ mode: CrashMode, leaving survivingWrites: SurvivingWrites?, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == .running || hosts[host].status == .paused else { return }
        if isReplay { return controlRequests.append(.crash(node, mode)) }
        let mode = mode == .wiped && !admits(.wipe, host) ? CrashMode.losingUnsynced : mode
        digestInput(DigestTag.crash, host, mode == .clean ? 1 : (mode == .losingUnsynced ? 2 : 3), 0)
        crashDisk(host, mode, survivingWrites)
        hosts[host].status = .crashed
        hosts[host].deferredEffects.removeAll()
        hosts[host].backlog.removeAll()
        hosts[host].dueTimers.removeAll()
        hosts[host].busyUntil = Int64.min
        for slot in 0..<hosts[host].timers.count {
            hosts[host].timers[slot].isSet = false
        }
        observer.didChange(.crashed(mode), at: node, in: self)
    }

    /// Crashes a node without an observer.
    @inlinable
    public mutating func crash(_ node: NodeID, _ mode: CrashMode = .losingUnsynced) {
        var noObserver = NoObserver<Machine>()
        crash(node, mode, observing: &noObserver)
    }

    /// Freezes a node: its inputs wait, and timers that expire meanwhile come first when it resumes.
    @inlinable
    public mutating func pause<Watcher: Observer>(_ node: NodeID, observing observer: inout Watcher)
    where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == .running else { return }
        if isReplay { return controlRequests.append(.pause(node)) }
        digestInput(DigestTag.pause, host, 0, 0)
        hosts[host].status = .paused
        observer.didChange(.paused, at: node, in: self)
    }

    /// Resumes a frozen node.
    @inlinable
    public mutating func resume<Watcher: Observer>(_ node: NodeID, observing observer: inout Watcher)
    where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == .paused else { return }
        if isReplay { return controlRequests.append(.resume(node)) }
        digestInput(DigestTag.resume, host, 0, 0)
        hosts[host].status = .running
        observer.didChange(.resumed, at: node, in: self)
        if hosts[host].hasWaiting { scheduleWake(host) }
    }

    /// Makes a node take this long for each input; zero restores its normal speed.
    public mutating func slow(_ node: NodeID, stepLength: Interval) {
        let host = position(node)
        digestInput(DigestTag.slow, host, UInt64(bitPattern: stepLength.nanoseconds), 0)
        hosts[host].stepLength = stepLength
        if stepLength <= .zero, hosts[host].status == .running, hosts[host].hasWaiting { scheduleWake(host) }
    }

    /// Changes a node's clock; running timers keep their remaining time.
    public mutating func jumpClock(of node: NodeID, by offset: Interval) {
        let host = position(node)
        digestInput(DigestTag.clock, host, UInt64(bitPattern: offset.nanoseconds), 0)
        hosts[host].clock.jump(by: offset, at: now)
    }

    /// Changes the rate of a node's clock, and of the timers that it sets from here on.
    public mutating func driftClock(of node: NodeID, partsPerMillion: Int64) {
        let host = position(node)
        digestInput(DigestTag.clock, host, UInt64(bitPattern: partsPerMillion), 1)
        hosts[host].clock.drift(by: partsPerMillion, at: now)
    }

    /// Stalls a disk until this time; a time in the past ends a stall.
    public mutating func stallDisk(of node: NodeID, until time: Instant) {
        let host = position(node)
        digestInput(DigestTag.stall, host, UInt64(bitPattern: time.nanoseconds), 0)
        hosts[host].lanes.stalledUntil = time.nanoseconds
        // In-flight operations complete when the stall ends, not at their originally scheduled time.
        hosts[host].lanes.epoch &+= 1
        for lane in 0..<2 where hosts[host].lanes.isBusy(lane) { pushDisk(host, lane, at: max(now, time)) }
    }

    /// Replaces the sync latency of one disk; `nil` restores that of the settings.
    public mutating func slowDisk(of node: NodeID, to latency: Latency?) {
        let host = position(node)
        digestInput(DigestTag.stall, host, latency == nil ? 0 : 1, 1)
        hosts[host].lanes.slowSync = latency
    }
}

// MARK: - Network faults

extension Simulation {
    /// Ends a network fault and releases the messages that a clog held back.
    public mutating func heal(_ fault: FaultID) {
        network.remove(fault)
        releaseUnclogged()
    }

    /// Lets messages through links that a fault cut or clogged, unless another fault affects them.
    public mutating func open(_ fault: FaultID, from: BitSet, to: BitSet) {
        network.open(fault, from: from, to: to)
        releaseUnclogged()
    }

    /// Ends every cut; clogs and rules remain.
    public mutating func healCuts() {
        network.removeCuts()
        releaseUnclogged()
    }

    /// Ends every cut, clog and rule of the network.
    public mutating func healNetwork() {
        network.removeAllFaults()
        releaseUnclogged()
    }

    /// Resumes messages whose link is no longer clogged, in the order of their arrival.
    private mutating func releaseUnclogged() {
        var waiting: [EventQueue<Machine.Message>.Delivery] = []
        for delivery in clogged {
            guard let message = delivery.message else { continue }
            if network.isClogged(from: Int(delivery.header.from), to: Int(delivery.header.to)) {
                waiting.append(delivery)
            } else {
                queue.push(message, delivery.header, at: now.nanoseconds)
            }
        }
        clogged = waiting
        releaseUncloggedTwinMessages()
    }
}
