public import MeshCore

/// Controlled simulation, in which the caller chooses each event instead of the event queue.
///
/// After every event, ``holdEvents()`` empties the queue. Messages then wait as if they were clogged, and timers and
/// disks wait until they are chosen. A node's clock moves only when one of its timers fires, to that timer's deadline.
extension Simulation {
    /// The whole state of a node, which ``restore(_:)`` puts into another simulation at the same virtual time.
    @usableFromInline
    package struct NodeSnapshot: Sendable {
        @usableFromInline let index: Int
        /// The host is the only element, so that copies of the snapshot share it.
        @usableFromInline let storage: ContiguousArray<Host<Machine>>
    }

    /// The part of a node's state that determines its future in a controlled simulation, except for its timers.
    ///
    /// It omits the bytes on the disk, which are only an encoding of `stable` and `writes`.
    package struct NodeState: Sendable {
        package let status: HostStatus
        package let machine: Machine
        /// The number of restarts, which determines the generator of the next incarnation.
        package let restartCount: UInt64
        package let localTime: Instant
        package let stable: Machine.Stable
        /// The batches of records that are not durable yet, oldest first.
        package let writes: [PendingWrite]
    }

    /// A batch of records, described by what happens when it becomes durable.
    package struct PendingWrite: Sendable {
        package let stable: Machine.Stable
        package let ticket: Ticket
        package let releasedEffects: [Effect<Machine>]
    }

    /// Makes the simulation compare every message and record with its decoded copy, or none, instead of a sample.
    package mutating func setChecksEveryEncoding(_ isOn: Bool) {
        integrity = isOn ? IntegrityChecker(density: .max) : IntegrityChecker()
    }

    /// Removes all events from the queue, and appends its messages to the held ones in the order of sending.
    @inlinable
    package mutating func holdEvents() {
        for delivery in queue.deliveries where delivery.message != nil { clogged.append(delivery) }
        queue = EventQueue()
        staleTimerCount = 0
    }

    /// Undoes the effect that this much virtual time has had on all clocks and timers.
    package mutating func rewindClocks(by interval: Interval) {
        for host in hosts.indices { moveClock(of: host, by: .zero - interval) }
    }

    @inlinable
    mutating func moveClock(of host: Int, by interval: Interval) {
        hosts[host].clock.jump(by: interval, at: now)
        for slot in hosts[host].timers.indices {
            let deadline = Instant(nanoseconds: hosts[host].timers[slot].deadline)
            hosts[host].timers[slot].deadline = (deadline - interval).nanoseconds
        }
    }

    // MARK: State

    package func snapshot(of node: NodeID) -> NodeSnapshot {
        NodeSnapshot(index: position(node), storage: [hosts[position(node)]])
    }

    /// Replaces nodes by their snapshots, which are in the order of the nodes.
    @inlinable
    package mutating func restore(_ snapshots: [NodeSnapshot]) {
        guard snapshots.count == nodeCount else {
            for snapshot in snapshots { hosts[snapshot.index] = snapshot.storage[0] }
            return
        }
        // Assigning to the shared array of a fork would first copy the nodes that are replaced.
        hosts.storage = []
        hosts.storage.reserveCapacity(snapshots.count)
        for snapshot in snapshots { hosts.storage.append(contentsOf: snapshot.storage) }
    }

    package func state(of node: NodeID) -> NodeState {
        let host = position(node)
        return NodeState(
            status: hosts[host].status, machine: hosts[host].machine,
            restartCount: hosts[host].restartCount,
            localTime: localTime(of: node), stable: hosts[host].log.stable, writes: pendingWrites(host))
    }

    /// Completes the writes of a copy of a node's log.
    private func pendingWrites(_ host: Int) -> [PendingWrite] {
        guard !hosts[host].log.isIdle else { return [] }
        var log = hosts[host].log
        var deferred = hosts[host].deferredEffects
        var startedCount = hosts[host].lanes.count(0)
        var writes: [PendingWrite] = []
        while startedCount > 0 || log.nextOperation(in: .log) != nil {
            startedCount = max(startedCount - 1, 0)
            guard let ticket = log.completed(.log) else { continue }
            var effects: [Effect<Machine>] = []
            while deferred.release(upTo: log.durableSequence) != nil { effects.append(deferred.take()) }
            writes.append(PendingWrite(stable: log.stable, ticket: ticket, releasedEffects: effects))
        }
        return writes
    }

    /// The timers of a node that are set, with the time left on its clock; those for the distant future never fire.
    @inlinable
    package func pendingTimers(of node: NodeID) -> [(timer: Machine.Timer, remaining: Interval)] {
        var pending: [(timer: Machine.Timer, remaining: Interval)] = []
        for state in hosts[position(node)].timers where state.isSet && state.deadline < 1 << 62 {
            pending.append((state.timer, max(Instant(nanoseconds: state.deadline) - now, .zero)))
        }
        return pending
    }

    /// Whether the disk of a node has a write to complete.
    @inlinable
    package func isWriting(_ node: NodeID) -> Bool { hosts[position(node)].lanes.isBusy(0) }

    /// The messages that wait for ``deliverHeldMessage(at:keepsCopy:observing:)``.
    @inlinable
    package var heldMessages: [InFlightMessage] {
        clogged.compactMap { delivery in
            guard let message = delivery.message else { return nil }
            let (from, to) = (id(Int(delivery.header.from)), id(Int(delivery.header.to)))
            return InFlightMessage(from: from, to: to, message: message, arrival: nil)
        }
    }

    /// Replaces the held messages.
    @inlinable
    package mutating func setHeldMessages(_ messages: [InFlightMessage]) {
        clogged = messages.map { held in
            .init(
                message: held.message,
                header: .init(from: position(held.from), to: position(held.to), digest: 0, cause: 0))
        }
    }

    // MARK: Events

    /// Delivers one of the ``heldMessages`` to its receiver, which must be running.
    @inlinable
    package mutating func deliverHeldMessage<Watcher: Observer>(
        at index: Int, keepsCopy: Bool, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let delivery = keepsCopy ? clogged[index] : clogged.remove(at: index)
        guard let message = delivery.message else { return }
        let (from, to) = (id(Int(delivery.header.from)), Int(delivery.header.to))
        sendingEvent = delivery.header.cause
        network.counters.delivered &+= 1
        digestInput(DigestTag.receive, to, delivery.header.digest, from.rawValue)
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        perform(.receive(message, from: from), at: to, &outbox, &observer)
    }

    /// Advances a node's clock to the deadline of one of its ``pendingTimers(of:)``, and fires that timer.
    @inlinable
    package mutating func fireTimer<Watcher: Observer>(
        _ timer: Machine.Timer, of node: NodeID, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = position(node)
        let slot = hosts[host].slot(of: timer)
        moveClock(of: host, by: max(Instant(nanoseconds: hosts[host].timers[slot].deadline) - now, .zero))
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        fire(slot, at: host, &outbox, &observer)
    }

    /// Makes the oldest batch of a node's records durable, which may take several syncs.
    @inlinable
    package mutating func completeWrite<Watcher: Observer>(of node: NodeID, observing observer: inout Watcher)
    where Watcher.Machine == Machine {
        let host = position(node)
        let durable = hosts[host].log.durableSequence
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        hosts[host].lanes.stalledUntil = .min
        while isWriting(node), hosts[host].log.durableSequence == durable {
            handleDisk(.init(.disk, host: host, slot: 0, generation: hosts[host].lanes.epoch), &outbox, &observer)
        }
    }
}
