public import MeshCore

/// Drives one state machine with real time and storage, releasing its effects in order once earlier records are
/// durable.
///
/// It owns no thread, socket or clock. An event loop passes it timestamped inputs and then calls ``settle(at:)``, which
/// makes the records of all those inputs durable in one group commit and releases the effects.
///
/// ```swift
/// driver.take(.receive(message, from: peer), at: now)   // once per input
/// try driver.settle(at: now)                            // one sync for all of them
/// while let effect = driver.nextOutgoingEffect() { … }  // sends and outputs, in order
/// // wait for input, until driver.nextDeadline at the latest
/// ```
///
/// The simulator does the same with a virtual clock and a faulty disk. For storage that cannot block, use a
/// ``RecordBuffer``.
public struct NodeDriver<Machine: StateMachine, Log: RecordStore & ~Copyable>: ~Copyable
where Log.Stable == Machine.Stable {
    @usableFromInline var node: Machine
    @usableFromInline var store: Log
    #if hasFeature(Embedded)
    /// An optional observer of every step; Embedded Swift needs a concrete type.
    public var observer: StepCallbacks<Machine>?
    #else
    /// An optional observer of every step.
    public var observer: (any StepObserver<Machine>)?
    #endif
    @usableFromInline var outbox = Outbox<Effect<Machine>>()
    @usableFromInline var deadlines = TimerQueue<Machine.Timer>()
    @usableFromInline var outgoing = Ring<OutgoingEffect>()
    @usableFromInline var blocked = Ring<BlockedEffect>()
    /// The numbers of appended and of durable records.
    @usableFromInline var appended: UInt64 = 0
    @usableFromInline var durable: UInt64 = 0

    /// An effect that leaves the node.
    public enum OutgoingEffect: Sendable {
        case send(Machine.Message, to: NodeID)
        case output(Machine.Output)
    }

    /// An outgoing effect that is blocked until `barrier` records are durable.
    @usableFromInline
    struct BlockedEffect: Sendable {
        @usableFromInline var effect: OutgoingEffect
        @usableFromInline var barrier: UInt64

        @inlinable
        init(effect: consuming OutgoingEffect, barrier: UInt64) {
            self.effect = effect
            self.barrier = barrier
        }
    }

    /// Creates a driver for a machine that was restored from the record store and has not started.
    @inlinable
    public init(_ machine: consuming Machine, recordStore: consuming Log) {
        self.node = machine
        self.store = recordStore
    }

    @inlinable public var machine: Machine { _read { yield node } }

    /// Tells the machine something that is not one of its inputs.
    package mutating func configure(_ change: (inout Machine) -> Void) { change(&node) }

    @inlinable public var recordStore: Log { _read { yield store } }

    /// Lends the record store for maintenance, which must commit no record that the machine waits for.
    package mutating func withRecordStore<Failure: Error>(_ body: (inout Log) throws(Failure) -> Void) throws(Failure) {
        try body(&store)
    }

    /// The earliest deadline of a timer, on the clock of `ClockReading.elapsed`; `nil` without one.
    @inlinable
    public var nextDeadline: Instant? { deadlines.next }

    /// The number of running timers.
    @inlinable
    public var timerCount: Int { deadlines.count }

    /// Whether any records are not yet durable, so that ``settle(at:)`` will block.
    @inlinable
    public var isWaitingForDisk: Bool { durable < appended }

    /// Fires all expired timers, then steps the machine with an input.
    ///
    /// - Complexity: That of the machine's step, and O(running timers).
    @inlinable
    public mutating func take(_ input: consuming Input<Machine>, at now: ClockReading) {
        fireTimers(at: now)
        step(input, at: now)
    }

    /// Fires expired timers, makes all records durable, and releases the effects that were waiting for them.
    ///
    /// - Throws: A storage error, after which the node must stop; it may be restarted.
    @inlinable
    public mutating func settle(at now: ClockReading) throws(Log.Failure) {
        fireTimers(at: now)
        observer?.willCommit()
        while durable < appended {
            let batch = appended
            guard let ticket = try store.commit() else { break }
            release(upTo: batch, ticket, at: now)
            observer?.willCommit()
        }
    }

    /// Releases the effects that waited for the first `count` records, of which the last has `ticket`.
    @inlinable
    mutating func release(upTo count: UInt64, _ ticket: Ticket, at now: ClockReading) {
        durable = count
        while let first = blocked.first, first.barrier <= durable {
            outgoing.append(first.effect)
            _ = blocked.popFirst()
        }
        step(.persisted(ticket), at: now)
    }

    /// Closes the record store on a clean shutdown; call ``settle(at:)`` first.
    @inlinable
    public mutating func close() throws(Log.Failure) { try store.close() }

    /// Removes and returns the oldest released effect.
    @inlinable
    public mutating func nextOutgoingEffect() -> OutgoingEffect? {
        if !outgoing.isEmpty { observer?.willCommit() }
        return outgoing.popFirst()
    }

    /// Replaces the machine, cancels all timers and starts it, as after a crash that lost only memory.
    ///
    /// All records must be durable, as after ``settle(at:)``, and all outgoing effects must have been taken.
    @inlinable
    public mutating func begin(_ machine: consuming Machine, at now: ClockReading) {
        invariant(durable == appended && blocked.isEmpty && outgoing.isEmpty, "no effects are pending at a restart")
        node = machine
        deadlines = TimerQueue()
        step(.restarted, at: now)
    }

    /// Makes a record durable that the machine did not emit; ``begin(_:at:)`` must follow with a restored machine.
    ///
    /// Effects that have not been taken are dropped, as in a crash.
    package mutating func amend(with record: Machine.Stable.Record, at now: ClockReading) throws(Log.Failure) {
        if isWaitingForDisk { try settle(at: now) }
        outgoing.removeAll()
        store.append(record, Ticket(1))
        _ = try store.commit()
    }

    /// Delays a timer if it is about to expire.
    package mutating func postpone(_ timer: Machine.Timer, by delay: Interval, at now: ClockReading) {
        let soon = now.elapsed + delay / 2
        guard deadlines.entries.contains(where: { $0.timer == timer && $0.instant < soon }) else { return }
        deadlines.set(timer, at: now.elapsed + delay)
    }

    @inlinable
    mutating func fireTimers(at now: ClockReading) {
        // Bound the loop: a timer that is set to a past time here fires in the next call.
        var dueCount = deadlines.dueCount(at: now.elapsed)
        while dueCount > 0, let timer = deadlines.takeDue(at: now.elapsed) {
            step(.timer(timer), at: now)
            dueCount -= 1
        }
    }

    @inlinable
    mutating func step(_ input: consuming Input<Machine>, at now: ClockReading) {
        observer?.willStep(input, at: now)
        outbox.clockOffset = now.wall - now.elapsed
        node.step(input, at: now.wall, into: &outbox)
        observer?.didStep(outbox)
        while !outbox.isEmpty {
            switch outbox.take() {
            case .send(let message, to: let peer): emit(.send(message, to: peer))
            case .output(let output): emit(.output(output))
            case .setTimer(let timer, at: let instant):
                // Timers run on the monotonic clock, so convert the wall-clock deadline to a delay.
                deadlines.set(timer, at: now.elapsed + (instant - now.wall))
            case .cancelTimer(let timer): deadlines.cancel(timer)
            case .persist(let record, let ticket):
                store.append(record, ticket)
                appended += 1
            }
        }
    }

    @inlinable
    mutating func emit(_ effect: consuming OutgoingEffect) {
        if durable == appended && blocked.isEmpty {
            outgoing.append(effect)
        } else {
            blocked.append(BlockedEffect(effect: effect, barrier: appended))
        }
    }
}
