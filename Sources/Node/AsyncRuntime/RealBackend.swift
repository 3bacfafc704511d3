import AsyncPrograms
import Glibc
import MeshCore
import MeshRuntime
import Synchronization

/// A backend that forwards a program's calls to a real node.
final class RealBackend<Running: NodeProgram>: ProgramBackend where Running.Message: WireCodable {
    private struct State {
        var node: ProgramNode<Running>?
        var task: Task<Void, Never>?
        var failure: (any Error)?
        var lastTicket: UInt64 = 0
        var durableTicket: UInt64 = 0
        var syncs: [(ticket: UInt64, waiter: Waiter<Void, any Error>)] = []
        var hasStopped = false
    }

    private let state = Mutex(State())
    private let machine: MachineNode<RealProgramMachine<Running>>
    private let clock = ContinuousClock()
    private let startTime = ContinuousClock.now

    init(_ machine: MachineNode<RealProgramMachine<Running>>) { self.machine = machine }

    var node: ProgramNode<Running>? { state.withLock { $0.node } }

    /// The error that the program threw, if any.
    var failure: (any Error)? { state.withLock { $0.failure } }

    // MARK: Lifecycle

    func start(_ node: ProgramNode<Running>) {
        let task = Task.detached { [self] in
            do {
                try await Running().run(on: node)
            } catch {
                state.withLock { if !$0.hasStopped { $0.failure = error } }
            }
            try? await sync()
            machine.command(.end)
        }
        state.withLock { ($0.node, $0.task) = (node, task) }
    }

    func stop() { machine.stop() }

    /// Cancels the program after its node has stopped.
    func end() {
        let (node, task, syncs) = state.withLock { state in
            state.hasStopped = true
            defer { (state.node, state.task, state.syncs) = (nil, nil, []) }
            return (state.node, state.task, state.syncs)
        }
        task?.cancel()
        node?.close()
        for sync in syncs { sync.waiter.resume(throwing: CancellationError()) }
    }

    // MARK: Effects

    func send(_ message: Running.Message, to peer: NodeID) { machine.command(.send(message, to: peer)) }

    func output(_ output: Running.Output) { machine.command(.output(output)) }

    func persist(_ change: Records<Running.Record>.Change) {
        // Send while holding the lock, so that tickets reach the log in order.
        state.withLock { state in
            state.lastTicket += 1
            machine.command(.persist(change, Ticket(state.lastTicket)))
        }
    }

    func sync() async throws {
        try await Waiter<Void, any Error>.wait { waiter in
            let (hasStopped, isDurable) = state.withLock { state in
                let isDurable = state.durableTicket == state.lastTicket
                if !state.hasStopped && !isDurable { state.syncs.append((state.lastTicket, waiter)) }
                return (state.hasStopped, isDurable)
            }
            if hasStopped {
                waiter.resume(throwing: CancellationError())
            } else if isDurable {
                waiter.resume(returning: ())
            }
        }
    }

    func persisted(_ ticket: Ticket) {
        let durable = state.withLock { state in
            state.durableTicket = ticket.rawValue
            let count = state.syncs.prefix { $0.ticket <= ticket.rawValue }.count
            defer { state.syncs.removeFirst(count) }
            return state.syncs.prefix(count)
        }
        for sync in durable { sync.waiter.resume(returning: ()) }
    }

    func log(_ text: String, from node: NodeID) {
        guard !text.isEmpty else { return }
        let line = "\(Interval(nanoseconds: elapsed)) \(node) \(Bytes(text))\n"
        // A program must keep running when its standard error is closed.
        _ = unsafe write(STDERR_FILENO, line, line.utf8.count)
    }

    // MARK: Simulation-only calls

    func show(_ name: StaticString, _ value: ShownValue) {}
    func lead(_ term: UInt64?) {}
    func fault(_ name: StaticString) -> Bool { false }
    func note(_ kind: Probe.Note.Kind, _ name: StaticString, _ isTrue: Bool) {}

    // MARK: Time and randomness

    var elapsed: Int64 { Int64((clock.now - startTime) / .nanoseconds(1)) }

    func sleep(until time: Int64) async throws {
        try await clock.sleep(until: startTime + .nanoseconds(time))
    }

    func bits() -> UInt64 { .random(in: 0 ... .max) }
}
