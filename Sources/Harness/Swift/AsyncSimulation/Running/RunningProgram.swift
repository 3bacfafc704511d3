import AsyncPrograms
import MeshCore
import Scenarios
import Synchronization

/// The tasks of one node incarnation, from start to crash.
///
/// Copies of a machine share an instance until they diverge. Only one copy can use it at a time, and it must claim the
/// instance with a matching turn count.
final class RunningProgram<Running: NodeProgram>: @unchecked Sendable {
    typealias Machine = ProgramMachine<Running>

    /// An input, or a change of the seed.
    enum Turn: Sendable {
        case input(Input<Machine>, now: Instant, elapsed: Instant)
        case reseed(Random)
    }

    let backend: SimulatedBackend<Running>
    private let node: ProgramNode<Running>
    private let turnCount = Atomic<Int>(0)
    private let history = Mutex<[Turn]>([])

    init(_ plan: NodePlan<Running.Settings>, _ restored: Records<Running.Record>) {
        SwiftRuntime.attach()
        backend = SimulatedBackend(NodeExecutor(plan.id, of: ObjectIdentifier(Running.self), plan.random))
        node = ProgramNode(plan.id, of: plan.nodes, plan.settings, restored, backend)
    }

    deinit {
        let (node, backend) = (node, backend)
        TaskReaper.reap {
            backend.executor.shutDown {
                node.close()
                backend.failSyncs()
            }
        }
    }

    // MARK: Copies of the machine

    /// Claims the program until ``release(at:)`` if it has run exactly this many turns, and returns whether it did.
    func claim(at turnCount: Int) -> Bool {
        self.turnCount.compareExchange(expected: turnCount, desired: -1, ordering: .acquiring).exchanged
    }

    func release(at turnCount: Int) { self.turnCount.store(turnCount, ordering: .releasing) }

    /// Returns the first `count` turns and the recorded fault decisions.
    func turns(_ count: Int) -> (turns: ArraySlice<Turn>, answers: [Bool]) {
        (history.withLock { $0.prefix(count) }, backend.faultDecisions.withLock { $0 })
    }

    /// Replays another copy's turns and discards their effects, which were already emitted.
    func replay(_ past: (turns: ArraySlice<Turn>, answers: [Bool])) {
        backend.replayedDecisions = past.answers
        var outbox = Machine.Effects()
        for turn in past.turns {
            take(turn, into: &outbox)
            outbox.drain { _ in }
        }
        backend.replayedDecisions = nil
    }

    // MARK: Turns

    func take(_ turn: Turn, into outbox: inout Machine.Effects) {
        history.withLock { $0.append(turn) }
        switch turn {
        case .reseed(let random): backend.executor.random = random
        case .input(let input, let now, let elapsed):
            backend.executor.beginTurn(now, elapsed)
            backend.perform(into: &outbox) {
                if backend.executor.takeExternalJobs() {
                    backend.note(.always, "only the node resumes its tasks, and only its tasks use it", false)
                }
                deliver(input)
                backend.executor.run()
            }
            backend.updateWakeTimer(at: now, in: &outbox)
            backend.executor.endTurn()
        }
    }

    private func deliver(_ input: Input<Machine>) {
        switch input {
        case .receive(let message, from: let sender): node.deliver(message, from: sender)
        case .command(let command): node.deliver(command)
        case .persisted(let ticket): backend.persisted(ticket)
        case .timer: backend.executor.wake()
        case .restarted: start()
        }
    }

    private func start() {
        let (node, backend) = (node, backend)
        Task.detached(executorPreference: backend.executor) {
            do {
                try await Running().run(on: node)
            } catch {
                backend.fail("run(on:) throws no error", Bytes("\(error)"))
            }
        }
    }
}
