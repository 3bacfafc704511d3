public import MeshCore

/// The tags that distinguish the kinds of inputs and effects in the digest.
@usableFromInline
enum DigestTag {
    @inlinable static var receive: UInt64 { 1 }
    @inlinable static var timer: UInt64 { 2 }
    @inlinable static var command: UInt64 { 3 }
    @inlinable static var persisted: UInt64 { 4 }
    @inlinable static var restarted: UInt64 { 5 }
    @inlinable static var send: UInt64 { 16 }
    @inlinable static var setTimer: UInt64 { 17 }
    @inlinable static var cancelTimer: UInt64 { 18 }
    @inlinable static var persist: UInt64 { 19 }
    @inlinable static var output: UInt64 { 20 }
    @inlinable static var crash: UInt64 { 32 }
    @inlinable static var pause: UInt64 { 33 }
    @inlinable static var resume: UInt64 { 34 }
    @inlinable static var slow: UInt64 { 35 }
    @inlinable static var clock: UInt64 { 36 }
    @inlinable static var stall: UInt64 { 37 }
    @inlinable static var diskFault: UInt64 { 38 }
    @inlinable static var reseed: UInt64 { 39 }
    @inlinable static var install: UInt64 { 40 }
    @inlinable static var byzantine: UInt64 { 41 }
}

extension Simulation {
    /// The slot of a wake-up entry that is meant for the node's twin.
    @inlinable static var twinSlot: Int { 1 }

    /// Runs every event before `end` and moves virtual time there.
    ///
    /// Events due exactly at `end` wait for the next run, so that changes between two runs at that instant come first.
    ///
    /// - Returns: Whether `end` was reached; `false` if the observer stopped the run.
    @inlinable
    @discardableResult
    public mutating func run<Watcher: Observer>(until end: Instant, observing observer: inout Watcher) -> Bool
    where Watcher.Machine == Machine {
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        while !observer.wantsStop, let entry = queue.popFirst(before: end.nanoseconds) {
            world.currentTime = Instant(nanoseconds: entry.time)
            handle(entry, &outbox, &observer)
        }
        if observer.wantsStop { return false }
        if now < end { world.currentTime = end }
        return true
    }

    /// Runs every event before `end`, without an observer.
    @inlinable
    public mutating func run(until end: Instant) {
        var noObserver = NoObserver<Machine>()
        run(until: end, observing: &noObserver)
    }

    /// Runs the next event.
    ///
    /// - Returns: Whether there was one.
    @inlinable
    @discardableResult
    public mutating func runNext<Watcher: Observer>(observing observer: inout Watcher) -> Bool
    where Watcher.Machine == Machine {
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        let before = eventCount
        while eventCount == before {
            guard let entry = queue.popFirst(before: Int64.max) else { return false }
            world.currentTime = Instant(nanoseconds: entry.time)
            handle(entry, &outbox, &observer)
        }
        return true
    }

    @inlinable
    mutating func handle<Watcher: Observer>(
        _ entry: EventQueue<Machine.Message>.Entry, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        switch entry.payload.kind {
        case .delivery: handleDelivery(entry.payload.deliverySlot, &outbox, &observer)
        case .timer: handleTimer(entry, &outbox, &observer)
        case .disk: handleDisk(entry.payload, &outbox, &observer)
        case .wake where entry.payload.slot == Self.twinSlot: handleTwin(of: entry.payload.host, &observer)
        case .wake:
            world.hosts[entry.payload.host].isWakeScheduled = false
            drainBacklog(entry.payload.host, &outbox, &observer)
        }
    }

    @inlinable
    mutating func handleDelivery<Watcher: Observer>(
        _ slot: Int, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let header = queue.deliveries[slot].header
        guard let message = queue.takeMessage(slot) else { return }
        let from = Int(header.from)
        let to = Int(header.to)
        if links.isDisturbed {
            guard links.admits(from: from, to: to, wire: message.wire) else {
                world.sendingEvent = header.cause
                observer.didLose(.cutInFlight, from: id(from), to: id(to), in: self)
                return
            }
            if links.holdsBack(from: from, to: to) {
                clogged.append(.init(message: message, header: header))
                return
            }
        }
        world.sendingEvent = header.cause
        switch world.hosts[to].status {
        case .absent, .crashed:
            links.counters.missed &+= 1
            let (node, time) = (id(to), now)
            external?.missed.append((message, node, time))
            observer.didLose(.receiverDown, from: id(from), to: node, in: self)
        case .running, .paused:
            links.counters.delivered &+= 1
            if world.hosts[to].isFree(at: now.nanoseconds) {
                digestInput(DigestTag.receive, to, header.digest, UInt64(UInt(bitPattern: from + 1)))
                perform(.receive(consume message, from: id(from)), at: to, &outbox, &observer)
            } else {
                world.hosts[to].backlog.append(
                    .message(consume message, from: id(from), digest: header.digest, cause: header.cause))
                scheduleWake(to)
            }
        }
    }

    @inlinable
    mutating func handleTimer<Watcher: Observer>(
        _ entry: EventQueue<Machine.Message>.Entry, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = entry.payload.host
        let slot = entry.payload.slot
        guard slot < world.hosts[host].timers.count else {
            staleTimerCount -= 1
            return
        }
        switch world.hosts[host].timers[slot].handleEntry(entry.time, entry.sequence, entry.payload.generation) {
        case .stale: staleTimerCount -= 1
        case .cancelled: break
        case .postponed:
            let timer = world.hosts[host].timers[slot]
            queue.heap.insert(.init(time: timer.deadline, sequence: timer.sequence, payload: entry.payload))
        case .due:
            if world.hosts[host].isFree(at: now.nanoseconds) {
                fire(slot, at: host, &outbox, &observer)
            } else {
                world.hosts[host].dueTimers.append(.init(slot: slot, sequence: world.hosts[host].timers[slot].sequence))
                scheduleWake(host)
            }
        }
    }

    @inlinable
    mutating func fire<Watcher: Observer>(
        _ slot: Int, at host: Int, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        world.hosts[host].timers[slot].isSet = false
        let timer = world.hosts[host].timers[slot].timer
        digestInput(DigestTag.timer, host, 0, 0)
        timer.digest(into: &runningDigest)
        perform(.timer(timer), at: host, &outbox, &observer)
    }

    /// Mixes an event's time, host, tag and operands into the digest.
    @inlinable
    mutating func digestInput(_ tag: UInt64, _ host: Int, _ first: UInt64, _ second: UInt64) {
        runningDigest.mix(now)
        runningDigest.mix(UInt64(UInt(bitPattern: host + 1)) << 8 | tag)
        runningDigest.mix(first &+ second)
    }

    /// Gives a machine an input and performs its effects.
    @inlinable
    mutating func perform<Watcher: Observer>(
        _ input: consuming Input<Machine>, at host: Int, _ outbox: inout Outbox<Effect<Machine>>,
        _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        world.stepCount &+= 1
        let node = id(host)
        observer.willStep(input, at: node, in: self)
        let local = world.hosts[host].clock.local(at: now)
        if isProbing {
            stepProbed(input, at: host, local, &outbox)
        } else {
            world.hosts[host].machine.step(input, at: local, into: &outbox)
        }
        observer.didStep(outbox, at: node, in: self)
        if world.hosts[host].stepLength > .zero {
            world.hosts[host].busyUntil = (now + world.hosts[host].stepLength).nanoseconds
        }
        while !outbox.isEmpty { execute(outbox.take(), at: host, local, &observer) }
        if !world.hosts[host].log.isIdle { startDisk(host, &observer) }
    }

    /// Delivers a node's queued inputs, timers first, without interruption, so that stopping and resuming a run does
    /// not change it.
    @inlinable
    mutating func drainBacklog<Watcher: Observer>(
        _ host: Int, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        while world.hosts[host].status == .running, world.hosts[host].busyUntil <= now.nanoseconds {
            if let due = world.hosts[host].dueTimers.popFirst() {
                let timer = world.hosts[host].timers[due.slot]
                if timer.isSet && timer.sequence == due.sequence { fire(due.slot, at: host, &outbox, &observer) }
                continue
            }
            guard let pending = world.hosts[host].backlog.popFirst() else { break }
            switch pending {
            case .message(let message, let from, let messageDigest, let cause):
                world.sendingEvent = cause
                digestInput(DigestTag.receive, host, messageDigest, from.rawValue)
                perform(.receive(message, from: from), at: host, &outbox, &observer)
            case .command(let command):
                digestInput(DigestTag.command, host, 0, 0)
                command.digest(into: &runningDigest)
                perform(.command(command), at: host, &outbox, &observer)
            case .persisted(let ticket, let durable):
                complete(ticket, durable, at: host, &outbox, &observer)
            }
        }
        if world.hosts[host].status == .running && world.hosts[host].hasWaiting { scheduleWake(host) }
    }

    @inlinable
    mutating func scheduleWake(_ host: Int) {
        guard world.hosts[host].status == .running, !world.hosts[host].isWakeScheduled else { return }
        world.hosts[host].isWakeScheduled = true
        let time = max(world.hosts[host].busyUntil, now.nanoseconds)
        queue.push(.init(.wake, host: host, slot: 0, generation: 0), at: time)
    }
}
