public import MeshCore

/// The in-flight operations of a host's disk, by I/O lane.
@usableFromInline
struct DiskLanes: Sendable {
    /// The number of in-flight operations in each lane.
    @usableFromInline var counts = (0, 0)
    /// The syncs that end these operations, which take effect when their completion event fires.
    private var syncs: (Storage.Operation?, Storage.Operation?) = (nil, nil)
    /// The number of operation batches started, which keys their latencies.
    @usableFromInline var runCount: UInt64 = 0
    /// Distinguishes completions of the node's current incarnation from stale ones.
    @usableFromInline var epoch: UInt32 = 0
    /// A stalled disk completes nothing until this time.
    @usableFromInline var stalledUntil = Int64.min
    /// Replaces the settings' sync latency while the disk is slow.
    @usableFromInline var slowSync: Latency?
    /// Whether operations must be checked for injected faults.
    @usableFromInline var mayFail = false
    /// Whether the power fails once the current write has reached the page cache.
    @usableFromInline var losesPower = false
    /// The number of syncs that have taken effect.
    @usableFromInline var syncCount: UInt64 = 0

    @usableFromInline
    init() {}

    /// The number of in-flight operations in a lane.
    @inlinable
    func count(_ lane: Int) -> Int { lane == 0 ? counts.0 : counts.1 }

    /// A key for random decisions that distinguishes an operation from others on the same disk at the same time.
    @usableFromInline
    func operationKey(_ lane: Int) -> UInt64 {
        let run = runCount << 1 | UInt64(UInt(bitPattern: lane))
        return run << 32 | UInt64(UInt(bitPattern: count(lane))) << 24
    }

    @inlinable
    func isBusy(_ lane: Int) -> Bool { count(lane) > 0 }

    /// Whether the in-flight operations of a lane end with a sync.
    @usableFromInline
    func endsWithSync(_ lane: Int) -> Bool { lane == 0 ? syncs.0 != nil : syncs.1 != nil }

    /// Adds an operation; a sync takes effect only on completion, so it is the last of its batch.
    @usableFromInline
    mutating func begin(_ operation: Storage.Operation, _ lane: Int) {
        if lane == 0 { counts.0 += 1 } else { counts.1 += 1 }
        switch operation {
        case .sync, .syncDirectory: if lane == 0 { syncs.0 = operation } else { syncs.1 = operation }
        case .create, .write, .rename, .delete: break
        }
    }

    /// Completes the in-flight operations of a lane.
    ///
    /// - Returns: The sync that ends them, if any.
    @usableFromInline
    mutating func finish(_ lane: Int) -> Storage.Operation? {
        if lane == 0 {
            counts.0 = 0
            return syncs.0.take()
        }
        counts.1 = 0
        return syncs.1.take()
    }

    /// Discards the in-flight operations, and invalidates their completion events.
    @usableFromInline
    mutating func reset() {
        counts = (0, 0)
        syncs = (nil, nil)
        losesPower = false
        epoch &+= 1
    }

    /// The slot of a queue entry that restarts a node.
    @inlinable static var restart: Int { 2 }
    /// The slot of a queue entry that flips a durable bit.
    static var rot: Int { 3 }

    /// Returns the lane with this number.
    @inlinable
    static func lane(_ number: Int) -> Storage.Lane { number == 0 ? .log : .image }
}

extension Simulation {
    /// The data that a crash of a node could lose: unsynced sectors and unsynced directory changes.
    public func unsynced(of node: NodeID) -> (sectors: Int, names: Int) {
        let host = position(node)
        let sectors = hosts[host].disk.unsyncedSectorCount(sectorBytes: disk.log.sectorBytes)
        return (sectors, hosts[host].disk.unsyncedNameCount)
    }

    /// Starts the next operations of the log in every idle lane.
    @inlinable
    mutating func startDisk<Watcher: Observer>(_ host: Int, _ observer: inout Watcher)
    where Watcher.Machine == Machine {
        for lane in 0..<2 {
            guard !hosts[host].lanes.isBusy(lane), !hosts[host].log.hasNoWork(in: DiskLanes.lane(lane)) else {
                continue
            }
            if hosts[host].status != .crashed { startLane(lane, host, &observer) }
        }
    }

    /// Performs the log's operations up to the next sync, which takes effect on completion.
    ///
    /// The writes and directory changes are then in the page cache, where a crash may keep or lose them.
    @inlinable
    mutating func startLane<Watcher: Observer>(_ lane: Int, _ host: Int, _ observer: inout Watcher)
    where Watcher.Machine == Machine {
        var isSynced = false
        let mayFail = hosts[host].lanes.mayFail
        while !isSynced, let operation = hosts[host].log.nextOperation(in: DiskLanes.lane(lane)) {
            switch operation {
            case .sync, .syncDirectory:
                isSynced = true
            case .create, .write, .rename, .delete:
                do {
                    if mayFail {
                        try performWithFaults(operation, in: lane, host, hosts[host].lanes.operationKey(lane))
                    } else {
                        try hosts[host].disk.perform(operation, capacity: disk.capacity)
                    }
                } catch {
                    return stopLog(host, error, &observer)
                }
            }
            hosts[host].lanes.begin(operation, lane)
        }
        if hosts[host].lanes.losesPower { return losePower(host, &observer) }
        guard hosts[host].lanes.isBusy(lane) else { return }
        hosts[host].lanes.runCount &+= 1
        let key = hosts[host].lanes.runCount << 1 | UInt64(UInt(bitPattern: lane))
        let bits = random.bits(.disk, UInt64(UInt(bitPattern: host)), UInt64(bitPattern: now.nanoseconds), key)
        var length = disk.writeLatency.sample(bits)
        if isSynced {
            let sync = hosts[host].lanes.slowSync ?? disk.syncLatency
            length = length + sync.sample(Random.further(bits, 1))
            if mayFail { length = length + delay(host, hosts[host].lanes.operationKey(lane)) }
        }
        let start = Instant(nanoseconds: max(now.nanoseconds, hosts[host].lanes.stalledUntil))
        pushDisk(host, lane, at: start + length)
    }

    @inlinable
    mutating func pushDisk(_ host: Int, _ lane: Int, at time: Instant) {
        let generation = hosts[host].lanes.epoch & 0xfff_ffff
        queue.push(.init(.disk, host: host, slot: lane, generation: generation), at: time.nanoseconds)
    }

    @inlinable
    mutating func handleDisk<Watcher: Observer>(
        _ due: EventQueue<Machine.Message>.Payload, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = due.host
        guard due.slot < DiskLanes.restart else { return handleScheduledDiskEvent(due, &observer) }
        guard hosts[host].lanes.epoch & 0xfff_ffff == due.generation else { return }
        if hosts[host].lanes.stalledUntil > now.nanoseconds {
            queue.push(due, at: hosts[host].lanes.stalledUntil)
            return
        }
        let isSync = !syncCrashes.isEmpty && hosts[host].lanes.endsWithSync(due.slot)
        if isSync, let syncCrash = dueSyncCrash(host, isBefore: true) { return performCrash(for: syncCrash, &observer) }
        let ticket = finishLane(due.slot, host, &observer)
        guard hosts[host].status != .crashed else { return }
        if ticket != nil { observer.didPersist(at: id(host), in: self) }
        if isSync, let syncCrash = dueSyncCrash(host, isBefore: false) {
            return performCrash(for: syncCrash, &observer)
        }
        let durable = hosts[host].log.durableSequence
        startDisk(host, &observer)
        guard let ticket else { return }
        if hosts[host].isFree(at: now.nanoseconds) {
            complete(ticket, durable, at: host, &outbox, &observer)
        } else {
            hosts[host].backlog.append(.persisted(ticket, durable: durable))
            scheduleWake(host)
        }
    }

    /// Completes the in-flight operations of a lane.
    ///
    /// - Returns: The last ticket that becomes durable.
    @inlinable
    mutating func finishLane<Watcher: Observer>(_ lane: Int, _ host: Int, _ observer: inout Watcher) -> Ticket?
    where Watcher.Machine == Machine {
        let count = hosts[host].lanes.count(lane)
        let operationKey = hosts[host].lanes.operationKey(lane)
        if let sync = hosts[host].lanes.finish(lane) {
            hosts[host].lanes.syncCount &+= 1
            do {
                if hosts[host].lanes.mayFail {
                    try syncWithFaults(sync, in: lane, host, operationKey)
                } else {
                    try hosts[host].disk.perform(sync, capacity: disk.capacity)
                }
            } catch {
                stopLog(host, error, &observer)
                return nil
            }
        }
        var last: Ticket?
        let checksSnapshot = Machine.Message.isAlwaysDecoded
        for _ in 0..<count {
            // The operations complete together, so no crash could reveal this.
            if last != nil { reportEarlyCompletion(host) }
            last = hosts[host].log.completed(DiskLanes.lane(lane), checksSnapshot: checksSnapshot) ?? last
        }
        // The log has refused a record of its snapshot.
        if checksSnapshot, lane == 1, let failure = hosts[host].log.failure { stopLog(host, failure, &observer) }
        return last
    }

    /// Releases the effects that waited for these records, and notifies the machine.
    @inlinable
    mutating func complete<Watcher: Observer>(
        _ ticket: Ticket, _ durable: UInt64, at host: Int, _ outbox: inout Outbox<Effect<Machine>>,
        _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        while let fingerprint = hosts[host].deferredEffects.release(upTo: durable) {
            release(hosts[host].deferredEffects.take(), fingerprint, at: host, &observer)
        }
        digestInput(DigestTag.persisted, host, ticket.rawValue, 0)
        perform(.persisted(ticket), at: host, &outbox, &observer)
    }

    /// Handles a failed disk operation by stopping the process, which can be restarted from the disk's contents.
    @inlinable
    mutating func stopLog<Watcher: Observer>(
        _ host: Int, _ failure: Storage.Failure, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        hosts[host].log.failed(failure)
        guard hosts[host].log.failure != nil else { return }
        checkIntegrity(after: failure, host)
        observer.didChange(.storageFailed(failure), at: id(host), in: self)
        crash(id(host), .clean, observing: &observer)
        startLater(host, after: disk.restartDelay)
    }

    /// Simulates a power failure during a write.
    @inlinable
    mutating func losePower<Watcher: Observer>(_ host: Int, _ observer: inout Watcher)
    where Watcher.Machine == Machine {
        hosts[host].lanes.losesPower = true
        let downTime = takeTornWrite(host)
        crash(id(host), .losingUnsynced, observing: &observer)
        startLater(host, after: downTime)
    }

    /// Schedules a start of a node, which has no effect if the node is running by then.
    @inlinable
    mutating func startLater(_ host: Int, after delay: Interval?) {
        if let delay { pushDisk(host, DiskLanes.restart, at: now + delay) }
    }

    /// Performs a scheduled start, or flips a durable bit.
    @inlinable
    mutating func handleScheduledDiskEvent<Watcher: Observer>(
        _ due: EventQueue<Machine.Message>.Payload, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = due.host
        guard due.slot == DiskLanes.restart else { return injectRandomBitRot(host) }
        guard hosts[host].lanes.epoch & 0xfff_ffff == due.generation else { return }
        start(id(host), observing: &observer)
    }
}

// MARK: - Crashes and starts

extension Simulation {
    /// Applies a crash to a disk, and reads it back.
    @usableFromInline
    mutating func crashDisk(_ host: Int, _ mode: CrashMode, _ survivingWrites: SurvivingWrites?) {
        guard external == nil else { return hosts[host].lanes.reset() }
        switch (mode, survivingWrites) {
        case (.clean, _): hosts[host].disk.flush()
        case (.wiped, _): hosts[host].disk = ByteDisk()
        case (.losingUnsynced, nil): losePower(host)
        case (.losingUnsynced, let survivingWrites?):
            let sectorBytes = disk.log.sectorBytes
            hosts[host].disk.crash(keptNames: survivingWrites.names, sectorBytes: sectorBytes) { sector in
                survivingWrites.keeps(sector) ? .kept : .lost
            }
        }
        hosts[host].lanes.reset()
        restoreProtectedRanges(host, isWiped: mode == .wiped)
        readDisk(host, isStarting: false)
    }

    private mutating func losePower(_ host: Int) {
        let sectorBytes = disk.log.sectorBytes
        guard disk.tearsWrites || hosts[host].lanes.losesPower else {
            return hosts[host].disk.crash(keptNames: 0, sectorBytes: sectorBytes) { _ in .lost }
        }
        let node = id(host).rawValue
        let time = UInt64(bitPattern: now.nanoseconds)
        let random = self.random
        let names = UInt64(UInt(bitPattern: hosts[host].disk.unsyncedNameCount + 1))
        let kept = Random.number(below: names, from: random.bits(.tear, node, time, 0))
        // Half of the crashes keep or lose each sector separately, the others keep a prefix, as an ordered disk would.
        let shape = random.bits(.tear, node, time, 1)
        let count = UInt64(UInt(bitPattern: hosts[host].disk.unsyncedSectorCount(sectorBytes: sectorBytes)))
        // A write interrupted by the power failure is never complete.
        let ends = hosts[host].lanes.losesPower && count > 0 ? count : count + 1
        let prefix = Random.number(below: ends, from: random.bits(.tear, node, time, 2))
        hosts[host].disk.crash(keptNames: Int(truncatingIfNeeded: kept), sectorBytes: sectorBytes) { sector in
            let index = UInt64(UInt(bitPattern: sector))
            if shape & 1 == 0 { return index < prefix ? .kept : .lost }
            switch random.bits(.tear, node, time, index &+ 3) & 7 {
            case 0...3: return .kept
            case 4...6: return .lost
            default: return .garbage
            }
        }
    }

    /// Recovers a new log from a disk.
    ///
    /// If recovery fails, the host records the error and keeps its old log, which retains its durable state but accepts
    /// no more writes. Read faults are injected only when the node is about to start, not when the simulator inspects
    /// the disk after a crash.
    @usableFromInline
    mutating func readDisk(_ host: Int, isStarting: Bool) {
        let settings = hosts[host].log.settings
        hosts[host].refusal = nil
        if hosts[host].disk.isEmpty {
            hosts[host].log = WriteAheadLog(settings: settings)
            return
        }
        do {
            if isStarting && hosts[host].lanes.mayFail {
                hosts[host].log = try readWithFaults(host, settings)
            } else {
                hosts[host].log = try WriteAheadLog.recover(from: hosts[host].disk, settings: settings).log
            }
        } catch {
            hosts[host].log.failed(error)
            hosts[host].refusal = error
        }
    }

    /// Prepares a node's log for its start.
    ///
    /// The disk is read again if recovery failed before or if it may have faults.
    @usableFromInline
    mutating func openDisk(_ host: Int) {
        guard external == nil else { return }
        hosts[host].lanes.mayFail = disk.expectsFaults || activeDiskFaults[host].isArmed || !disk.faults.isQuiet
        if hosts[host].refusal != nil || hosts[host].lanes.mayFail { readDisk(host, isStarting: true) }
        guard hosts[host].refusal == nil else { return }
        initializeLog(host)
    }

    /// Performs the operations of a log before its node starts; they take no time.
    mutating func initializeLog(_ host: Int) {
        let mayFail = hosts[host].lanes.mayFail
        while !hosts[host].log.isReady, let operation = hosts[host].log.nextOperation(in: .log) {
            do {
                if mayFail {
                    try initializeWithFaults(operation, host)
                } else {
                    try hosts[host].disk.perform(operation, capacity: disk.capacity)
                }
            } catch {
                hosts[host].refusal = error
                return
            }
            _ = hosts[host].log.completed(.log)
        }
    }
}
