public import MeshCore

/// The inputs just before which a simulation pauses, so that a fault can come first.
@usableFromInline
package struct InputBreakpoints: Sendable {
    @usableFromInline package var isEnabled: Bool = false
    package var stopsAtMessages: Bool = false
    package var stopsAtTimers: Bool = false
    /// The numbers of the kinds of message that need no pause.
    package var passingKinds: BitSet = BitSet()
    /// The queue entry of the latest pause, which does not pause again.
    var passed: UInt64 = 0
    package internal(set) var isPaused: Bool = false

    @usableFromInline
    init() {}
}

extension Simulation {
    /// Runs like ``run(until:observing:)``, but also stops at a breakpoint.
    ///
    /// That method ignores them, because checkers run copies of the simulation with it.
    @inlinable
    package mutating func runToBreakpoint<Watcher: Observer>(until end: Instant, observing observer: inout Watcher)
        -> Bool
    where Watcher.Machine == Machine {
        guard breakpoints.isEnabled else { return run(until: end, observing: &observer) }
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        while !observer.wantsStop, !pausesBeforeInput(before: end) {
            guard let entry = queue.popFirst(before: end.nanoseconds) else {
                if now < end { currentTime = end }
                return true
            }
            currentTime = Instant(nanoseconds: entry.time)
            handle(entry, &outbox, &observer)
        }
        return false
    }

    /// Returns whether to pause before the next event, and then moves virtual time to it.
    @usableFromInline
    mutating func pausesBeforeInput(before end: Instant) -> Bool {
        guard let entry = nextEntry, entry.time < end.nanoseconds, entry.sequence != breakpoints.passed,
            awaitedInput(of: entry) != nil
        else { return false }
        breakpoints.passed = entry.sequence
        breakpoints.isPaused = true
        currentTime = Instant(nanoseconds: entry.time)
        return true
    }

    /// Returns the input before which the last run has paused, once.
    package mutating func takeUpcomingInput() -> (input: Input<Machine>, node: NodeID)? {
        guard breakpoints.isPaused, let entry = nextEntry else { return nil }
        breakpoints.isPaused = false
        return awaitedInput(of: entry)
    }

    private var nextEntry: EventQueue<Machine.Message>.Entry? {
        guard let front = queue.fifo.first else { return queue.heap.first }
        return min(front, queue.heap.first ?? front)
    }

    /// Returns the input that an entry is about to give a running node, if a breakpoint waits for it.
    private func awaitedInput(of entry: EventQueue<Machine.Message>.Entry) -> (input: Input<Machine>, node: NodeID)? {
        switch entry.payload.kind {
        case .delivery:
            guard breakpoints.stopsAtMessages else { return nil }
            let delivery: EventQueue<Machine.Message>.Delivery = queue.deliveries[entry.payload.deliverySlot]
            let from: Int = Int(delivery.header.from)
            let to: Int = Int(delivery.header.to)
            guard let message = delivery.message, !breakpoints.passingKinds.contains(Int(message.kind.rawValue)),
                hosts[to].status == .running
            else { return nil }
            // Asking the network would count as an effect of its faults.
            var links: Network = network
            guard links.admits(from: from, to: to, wire: message.wire), !links.holdsBack(from: from, to: to) else {
                return nil
            }
            return (.receive(message, from: id(from)), id(to))
        case .timer:
            let host: Int = entry.payload.host
            guard breakpoints.stopsAtTimers, hosts[host].status == .running,
                entry.payload.timerSlot < hosts[host].timers.count
            else { return nil }
            var state = hosts[host].timers[entry.payload.timerSlot]
            guard case .due = state.handleEntry(entry.time, entry.sequence) else { return nil }
            return (.timer(state.timer), id(host))
        case .disk, .wake: return nil
        }
    }
}
