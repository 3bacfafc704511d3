public import MeshCore

/// The state of a node.
public enum HostStatus: Hashable, Sendable {
    case absent
    case running
    /// The node is frozen; its inputs wait.
    case paused
    /// The node is down until it is started again.
    case crashed
}

/// A node of the simulation: the machine, with its clock, timers and disk.
@usableFromInline
struct Host<Machine: StateMachine>: Sendable {
    @usableFromInline var machine: Machine
    /// Creates the machine again on a restart.
    @usableFromInline var factory: MachineFactory<Machine>
    /// The number of restarts.
    @usableFromInline var restartCount: UInt64 = 0
    @usableFromInline var status = HostStatus.absent
    @usableFromInline var clock = NodeClock()
    @usableFromInline var timers: [TimerState] = []
    @usableFromInline var disk = ByteDisk()
    @usableFromInline var log: WriteAheadLog<Machine.Stable>
    @usableFromInline var lanes = DiskLanes()
    /// The reason why the node cannot start from its disk; `nil` if it can.
    @usableFromInline var refusal: Storage.Failure?
    /// Sends and outputs that wait for records to become durable.
    @usableFromInline var deferredEffects = DeferredEffects<Machine>()
    /// Inputs that wait because the node is paused or busy.
    @usableFromInline var backlog = Ring<PendingInput>()
    /// Timers that expired meanwhile; they precede the backlog, as the contract of `StateMachine` demands.
    @usableFromInline var dueTimers = Ring<DueTimer>()
    /// The time that the node needs for each input; zero unless it was slowed down.
    @usableFromInline var stepLength = Interval.zero
    @usableFromInline var busyUntil = Int64.min
    @usableFromInline var isWakeScheduled = false

    /// A timer of the machine, and its entry in the queue.
    @usableFromInline
    struct TimerState: Sendable {
        @usableFromInline var timer: Machine.Timer
        @usableFromInline var isSet = false
        /// The time at which the timer expires, with `sequence` as the tie-break.
        @usableFromInline var deadline: Int64 = 0
        @usableFromInline var sequence: UInt64 = 0
        /// The time of its entry in the queue; `Int64.max` without one.
        ///
        /// A postponed timer keeps its entry, and is queued again when that is due.
        @usableFromInline var queuedAt = Int64.max
        /// The sequence number of that entry; its other entries are stale.
        @usableFromInline var queuedSequence: UInt64 = 0

        @inlinable
        init(_ timer: Machine.Timer) { self.timer = timer }

        /// Sets the timer, and returns whether it needs an entry in the queue and whether it leaves a stale one there.
        ///
        /// One call updates all fields, because the simulation reaches them through two arrays whose checks would run
        /// on each access.
        @inlinable
        mutating func set(_ deadline: Int64, _ sequence: UInt64) -> (needsEntry: Bool, leavesEntry: Bool) {
            isSet = true
            self.deadline = deadline
            self.sequence = sequence
            guard deadline < queuedAt else { return (false, false) }
            let leavesEntry = queuedAt != Int64.max
            (queuedAt, queuedSequence) = (deadline, sequence)
            return (true, leavesEntry)
        }

        /// Handles one of this timer's queue entries when it becomes due.
        @inlinable
        mutating func handleEntry(_ entryTime: Int64, _ entrySequence: UInt64) -> TimerOutcome {
            guard entrySequence == queuedSequence else { return .stale }
            queuedAt = Int64.max
            guard isSet else { return .cancelled }
            guard deadline > entryTime || sequence > entrySequence else { return .due }
            (queuedAt, queuedSequence) = (deadline, sequence)
            return .postponed
        }
    }

    /// What happens when a timer's queue entry becomes due.
    @usableFromInline
    enum TimerOutcome {
        /// A newer entry has replaced this one.
        case stale
        /// The timer was cancelled.
        case cancelled
        /// The timer was set to a later time, and needs an entry for it.
        case postponed
        /// The timer expires.
        case due
    }

    /// An expired timer, unless it was set again since.
    @usableFromInline
    struct DueTimer: Sendable {
        @usableFromInline var slot: Int
        @usableFromInline var sequence: UInt64

        @inlinable
        init(slot: Int, sequence: UInt64) {
            self.slot = slot
            self.sequence = sequence
        }
    }

    /// An input that waits until the node can take it.
    @usableFromInline
    enum PendingInput: Sendable {
        /// A message, with its digest and the number of the event that sent it.
        case message(Machine.Message, from: NodeID, digest: UInt64, cause: UInt64)
        case command(Machine.Command)
        /// Durable records, as the last one's ticket.
        case persisted(Ticket, durable: UInt64)
    }

    @inlinable
    init(_ machine: Machine, _ factory: MachineFactory<Machine>, _ storage: Storage.Settings) {
        self.machine = machine
        self.factory = factory
        self.log = WriteAheadLog(settings: storage)
    }

    /// Whether the node can take an input.
    @inlinable
    func isFree(at now: Int64) -> Bool {
        status == .running && busyUntil <= now && !hasWaiting
    }

    @inlinable var hasWaiting: Bool { !backlog.isEmpty || !dueTimers.isEmpty }

    /// The number of timers that keep their slots, and so their order in the `steps` of a scenario.
    @inlinable static var fixedTimerCount: Int { 16 }

    /// Finds a timer, or gives it the slot of one that is not set, or a new one.
    ///
    /// - Complexity: O(the most timers that were ever set at once).
    @inlinable
    mutating func slot(of timer: Machine.Timer) -> Int {
        for index in 0..<timers.count where timers[index].timer == timer { return index }
        // A queue entry of the former timer serves the new one, as if the same timer were set again.
        for index in timers.indices.dropFirst(Self.fixedTimerCount) where !timers[index].isSet {
            timers[index].timer = timer
            return index
        }
        timers.append(TimerState(timer))
        return timers.count - 1
    }
}
