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
            currentTime = Instant(nanoseconds: entry.time)
            handle(entry, &outbox, &observer)
        }
        if observer.wantsStop { return false }
        if now < end { currentTime = end }
        return true
    }

    /// Runs every event before `end`, without an observer.
    @inlinable
    public mutating func run(until end: Instant) {
        var noObserver = NoObserver<Machine>()
        run(until: end, observing: &noObserver)
    }

    /// Takes the time and the number of a later event without running anything, to end a run there.
    package mutating func skip(to context: EventContext) { (currentTime, stepCount) = (context.time, context.event) }

    /// Runs the next event.
    ///
    /// - Returns: Whether there was one.
    @inlinable
    @discardableResult
    public mutating func runNext<Watcher: Observer>(observing observer: inout Watcher) -> Bool
    where Watcher.Machine == Machine {
        runNext(before: Instant(nanoseconds: Int64.max), observing: &observer)
    }

    /// Runs the next event if it is due before `end`, and returns whether it was.
    ///
    /// - Parameter mayPause: Whether a breakpoint takes the place of the event.
    @inlinable
    package mutating func runNext<Watcher: Observer>(
        before end: Instant, mayPause: Bool = false, observing observer: inout Watcher
    ) -> Bool
    where Watcher.Machine == Machine {
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        let before = eventCount
        while eventCount == before {
            if mayPause, breakpoints.isEnabled, pausesBeforeInput(before: end) { return true }
            guard let entry = queue.popFirst(before: end.nanoseconds) else { return false }
            currentTime = Instant(nanoseconds: entry.time)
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
            hosts[entry.payload.host].isWakeScheduled = false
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
        if network.isDisturbed {
            guard network.admits(from: from, to: to, wire: message.wire) else {
                sendingEvent = header.cause
                observer.didLose(.cutInFlight, from: id(from), to: id(to), in: self)
                return
            }
            if network.holdsBack(from: from, to: to) {
                clogged.append(.init(message: message, header: header))
                return
            }
        }
        sendingEvent = header.cause
        switch hosts[to].status {
        case .absent, .crashed:
            network.counters.missed &+= 1
            let (node, time) = (id(to), now)
            external?.missed.append((message, node, time))
            observer.didLose(.receiverDown, from: id(from), to: node, in: self)
        case .running, .paused:
            network.counters.delivered &+= 1
            if hosts[to].isFree(at: now.nanoseconds) {
                digestInput(DigestTag.receive, to, header.digest, UInt64(UInt(bitPattern: from + 1)))
                perform(.receive(consume message, from: id(from)), at: to, &outbox, &observer)
            } else {
                hosts[to].backlog.append(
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
        let slot = entry.payload.timerSlot
        guard slot < hosts[host].timers.count else {
            staleTimerCount -= 1
            return
        }
        switch hosts[host].timers[slot].handleEntry(entry.time, entry.sequence) {
        case .stale: staleTimerCount -= 1
        case .cancelled: break
        case .postponed:
            let timer = hosts[host].timers[slot]
            queue.heap.insert(.init(time: timer.deadline, sequence: timer.sequence, payload: entry.payload))
        case .due:
            if hosts[host].isFree(at: now.nanoseconds) {
                fire(slot, at: host, &outbox, &observer)
            } else {
                hosts[host].dueTimers.append(.init(slot: slot, sequence: hosts[host].timers[slot].sequence))
                scheduleWake(host)
            }
        }
    }

    @inlinable
    mutating func fire<Watcher: Observer>(
        _ slot: Int, at host: Int, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        hosts[host].timers[slot].isSet = false
        let timer = hosts[host].timers[slot].timer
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
        stepCount &+= 1
        let node = id(host)
        activeNode = node
        noteProgress?()
        observer.willStep(input, at: node, in: self)
        let local = hosts[host].clock.local(at: now)
        outbox.clockOffset = hosts[host].clock.offset
        if isProbing {
            stepProbed(input, at: host, local, &outbox)
        } else {
            hosts[host].machine.step(input, at: local, into: &outbox)
        }
        observer.didStep(outbox, at: node, in: self)
        if hosts[host].stepLength > .zero {
            hosts[host].busyUntil = (now + hosts[host].stepLength).nanoseconds
        }
        while !outbox.isEmpty {
            noteProgress?()
            execute(outbox.take(), at: host, local, &observer)
        }
        if !hosts[host].log.isIdle { startDisk(host, &observer) }
        activeNode = NodeID(0)
    }

    /// Delivers a node's queued inputs, timers first, without interruption, so that stopping and resuming a run does
    /// not change it.
    @inlinable
    mutating func drainBacklog<Watcher: Observer>(
        _ host: Int, _ outbox: inout Outbox<Effect<Machine>>, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        while hosts[host].status == .running, hosts[host].busyUntil <= now.nanoseconds {
            if let due = hosts[host].dueTimers.popFirst() {
                let timer = hosts[host].timers[due.slot]
                if timer.isSet && timer.sequence == due.sequence { fire(due.slot, at: host, &outbox, &observer) }
                continue
            }
            guard let pending = hosts[host].backlog.popFirst() else { break }
            switch pending {
            case .message(let message, let from, let messageDigest, let cause):
                sendingEvent = cause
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
        if hosts[host].status == .running && hosts[host].hasWaiting { scheduleWake(host) }
    }

    @inlinable
    mutating func scheduleWake(_ host: Int) {
        guard hosts[host].status == .running, !hosts[host].isWakeScheduled else { return }
        hosts[host].isWakeScheduled = true
        let time = max(hosts[host].busyUntil, now.nanoseconds)
        queue.push(.init(.wake, host: host, slot: 0, generation: 0), at: time)
    }
}
