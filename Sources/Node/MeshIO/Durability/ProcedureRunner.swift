import MeshCore
import Synchronization

/// Performs the actions of a ``Procedure``, and keeps its timer.
package final class ProcedureRunner<Machine: Procedure>: Sendable {
    private typealias Completion = (action: DataAction, result: Result<DataResult, MeshError>)

    private struct State {
        var machine: Machine
        var waiters: [TimedQueue<Void>] = []
        var hasEnded: Bool = false
    }

    private let state: Mutex<State>
    /// `nil` stands for a change from outside.
    private let inbox: TimedQueue<Completion?> = TimedQueue()

    package init(_ machine: Machine) { state = Mutex(State(machine: machine)) }

    package func read<Value: Sendable>(_ body: (Machine) -> Value) -> Value { state.withLock { body($0.machine) } }

    func update<Value: Sendable>(_ body: (inout Machine) -> Value) -> Value {
        defer { inbox.post(nil) }
        return state.withLock { body(&$0.machine) }
    }

    /// Runs the machine until it has finished or an action throws, and then until all actions have ended.
    ///
    /// - Parameter didStep: Called after each step, under the lock.
    package func run(on mesh: Mesh, didStep: (inout Machine) -> Void = { _ in }) async throws(MeshError) {
        let failure: MeshError? = await withDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            var completion: Completion?
            do throws(MeshError) {
                while let (actions, deadline) = try step(after: completion, didStep) {
                    for action in actions { group.addTask { await self.perform(action, on: mesh) } }
                    completion = try await inbox.next(until: deadline) ?? nil
                }
                return nil
            } catch {
                return error
            }
        }
        state.withLock { state in
            state.hasEnded = true
            for waiter in state.waiters { waiter.post(()) }
        }
        if let failure { throw failure }
    }

    /// Returns something about the machine once it exists, or `nil` at the deadline.
    func wait<Value: Sendable>(until deadline: Instant?, for body: (Machine) -> Value?) async throws(MeshError)
        -> Value?
    {
        let waiter = TimedQueue<Void>(limit: 1)
        state.withLock { $0.waiters.append(waiter) }
        defer { state.withLock { $0.waiters.removeAll { $0 === waiter } } }
        repeat {
            let (value, hasEnded) = state.withLock { (body($0.machine), $0.hasEnded) }
            if let value { return value }
            if hasEnded { throw .notRunning }
        } while try await waiter.next(until: deadline) != nil
        return nil
    }

    /// Returns `nil` once the machine has finished.
    private func step(after completion: Completion?, _ didStep: (inout Machine) -> Void) throws(MeshError) -> (
        [DataAction], Instant?
    )? {
        let result: DataResult? = try completion?.result.get()
        guard !Task.isCancelled else { throw .cancelled }
        return state.withLock { state in
            let now: Instant = SystemClock.now.elapsed
            var actions: [DataAction] = []
            if let result, let completion { actions = state.machine.handle(result, of: completion.action, at: now) }
            actions += state.machine.advance(at: now)
            didStep(&state.machine)
            for waiter in state.waiters { waiter.post(()) }
            return state.machine.isFinished ? nil : (actions, state.machine.deadline)
        }
    }

    private func perform(_ action: DataAction, on mesh: Mesh) async {
        do { inbox.post((action, .success(try await mesh.delegate.perform(action, on: mesh)))) } catch {
            inbox.post((action, .failure(error)))
        }
    }
}
