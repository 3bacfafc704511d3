import AsyncPrograms
import MeshCore
import Scenarios
import Synchronization

/// Translates a program's calls into state machine effects.
@safe
final class SimulatedBackend<Running: NodeProgram>: ProgramBackend, @unchecked Sendable {
    typealias Machine = ProgramMachine<Running>

    let executor: NodeExecutor
    /// Valid only during a turn.
    private var outbox: UnsafeMutablePointer<Machine.Effects>?
    private var wakeTime: Int64?

    /// Whether ``facts`` or ``term`` changed.
    var hasChangedFacts = false
    private(set) var facts: [Fact] = Running.facts.map { Fact($0, 0) }
    private(set) var term: UInt64?

    private var lastTicket: UInt64 = 0
    private var durableTicket: UInt64 = 0
    private var syncs: [(ticket: UInt64, waiting: NodeExecutor.Waiting)] = []

    /// The result of each call to `fault(_:)`, in order.
    let faultDecisions = Mutex<[Bool]>([])
    /// The recorded fault decisions to use while replaying turns.
    var replayedDecisions: [Bool]?

    init(_ executor: NodeExecutor) { self.executor = executor }

    // MARK: Turns

    /// Makes the outbox available to all tasks that run in `body`.
    func perform(into outbox: inout Machine.Effects, _ body: () -> Void) {
        unsafe withUnsafeMutablePointer(to: &outbox) { pointer in
            unsafe self.outbox = pointer
            body()
            unsafe self.outbox = nil
        }
    }

    /// Sets the timer for the earliest sleeping task, or cancels it.
    func updateWakeTimer(at now: Instant, in outbox: inout Machine.Effects) {
        guard executor.wakeTime != wakeTime else { return }
        wakeTime = executor.wakeTime
        if let wakeTime {
            outbox.setTimer(.wake, at: now + Interval(nanoseconds: wakeTime - executor.elapsed))
        } else {
            outbox.cancelTimer(.wake)
        }
    }

    /// Emits an effect if the node is running and the caller is one of its tasks.
    private func write(_ action: StaticString, _ body: (inout Machine.Effects) -> Void) {
        guard executor.checkCaller(action) else { return }
        if let outbox = unsafe outbox { unsafe body(&outbox.pointee) }
    }

    // MARK: Effects

    func send(_ message: Running.Message, to peer: NodeID) {
        write("sends a message") { $0.send(message, to: peer) }
    }

    func output(_ output: Running.Output) { write("writes an output") { $0.output(output) } }

    func show(_ name: StaticString, _ value: ShownValue) {
        guard executor.checkCaller("shows a value") else { return }
        let fact =
            switch value {
            case .number(let number): Fact(name, number)
            case .word(let word): Fact(name, word)
            }
        let index = facts.firstIndex { $0.name == fact.name }
        note(.always, "every value that a program shows is in Program.facts", index != nil)
        if let index { facts[index] = fact }
        hasChangedFacts = true
    }

    func log(_ text: String, from node: NodeID) {
        // A note without a name is a log line.
        if !text.isEmpty { write("writes to its log") { $0.fail("", Bytes(text)) } }
    }

    func lead(_ term: UInt64?) {
        guard executor.checkCaller("changes its leadership") else { return }
        self.term = term
        hasChangedFacts = true
    }

    func fault(_ name: StaticString) -> Bool {
        var isOn = false
        write("asks for a fault") { outbox in
            let index = faultDecisions.withLock { $0.count }
            isOn = replayedDecisions.map { $0[index] } ?? outbox.fault(name)
            faultDecisions.withLock { $0.append(isOn) }
        }
        return isOn
    }

    func note(_ kind: Probe.Note.Kind, _ name: StaticString, _ isTrue: Bool) {
        write("makes an assertion") { outbox in
            switch kind {
            case .always: outbox.always(isTrue, name)
            case .sometimes: outbox.sometimes(isTrue, name)
            case .fault: break
            }
        }
    }

    /// Fails the run with a violation that includes the reason.
    func fail(_ name: StaticString, _ reason: Bytes) {
        if !executor.hasCrashed { write("fails") { $0.fail(name, reason) } }
    }

    // MARK: The disk

    func persist(_ change: Records<Running.Record>.Change) {
        write("writes to the disk") { outbox in
            lastTicket += 1
            outbox.persist(change, Ticket(lastTicket))
        }
    }

    func sync() async throws {
        // An external thread must not be told that anything is durable.
        guard executor.checkCaller("waits for the disk") else { throw CancellationError() }
        guard durableTicket < lastTicket || executor.hasCrashed else { return }
        try await NodeExecutor.Waiting.wait { waiting in
            guard !executor.hasCrashed else { return executor.failAfterCrash(waiting) }
            syncs.append((lastTicket, waiting))
        }
    }

    func persisted(_ ticket: Ticket) {
        durableTicket = ticket.rawValue
        while let first = syncs.first, first.ticket <= durableTicket {
            syncs.removeFirst()
            first.waiting.resume(returning: ())
        }
    }

    func failSyncs() {
        for sync in syncs { sync.waiting.resume(throwing: CancellationError()) }
        syncs = []
    }

    // MARK: Time and randomness

    var elapsed: Int64 { executor.checkCaller("reads the clock") ? executor.elapsed : 0 }
    func sleep(until time: Int64) async throws { try await executor.sleep(until: time) }
    func bits() -> UInt64 { executor.nextRandom() }
}
