package import MeshCore
import Synchronization

/// Runs a node's ``Keeper`` from its start until it stops.
package final class CopyKeeper: Sendable {
    private struct State {
        var run: UInt64 = 0
        var runner: ProcedureRunner<Keeper>?
        var task: Task<Void, Never>?
        var problems: ProblemRegistry?
        /// The registry also counts the problems of earlier runs in this process.
        var earlierLostLogCount: UInt64 = 0
    }

    private let state: Mutex<State> = Mutex(State())

    private var runner: ProcedureRunner<Keeper>? { state.withLock { $0.runner } }

    /// See ``Confirmation/run``.
    package var run: UInt64 { state.withLock { $0.run } }

    /// See ``ClusterView/lostLogCount``.
    package var lostLogCount: UInt64 {
        state.withLock { ($0.problems?.counts[.logLost] ?? 0) - $0.earlierLostLogCount }
    }

    package var isReady: Bool {
        let count: UInt64 = lostLogCount
        return runner?.read { $0.isReady && $0.knows(lostLogCount: count) } ?? true
    }

    package var passesProbe: Bool {
        let count: UInt64 = lostLogCount
        return runner?.read { $0.passesProbe && $0.knows(lostLogCount: count) } ?? true
    }

    package var refilling: [DataKind]? {
        let count: UInt64 = lostLogCount
        return runner?.read { $0.refilling ?? ($0.knows(lostLogCount: count) ? nil : []) }
    }

    /// Whether the node has lost its log, and has neither heard from all members nor been told to do without them.
    var isRefillingAfterLoss: Bool {
        let count: UInt64 = lostLogCount
        return runner?.read { !$0.knows(lostLogCount: count) || $0.refill?.lacksLostData == true } ?? false
    }

    package var refill: Refill? { runner?.read(\.refill) }

    package var doubtful: [DataKind] { runner?.read(\.doubtful) ?? [] }

    /// Makes the node unready; it must not have started yet.
    func prepare(_ mesh: Mesh) {
        // Only a node with a disk and a key has copies to lose, and peers to get them from.
        let hasCopies: Bool = mesh.configuration.folder != nil && mesh.services.identity != nil
        let hasLostData: Bool = mesh.configuration.folder.map { RefillMarker(in: $0).exists } ?? false
        let keeper: Keeper = Keeper(hasCopies: hasCopies, hasLostData: hasLostData, at: SystemClock.now.elapsed)
        let new: State = State(
            run: .random(in: 0 ... .max), runner: ProcedureRunner(keeper), problems: mesh.problems,
            earlierLostLogCount: mesh.problems.counts[.logLost] ?? 0)
        state.withLock { $0 = new }
    }

    func start(_ mesh: Mesh) {
        guard let runner else { return }
        let task = Task.detached {
            async let watching: Void = Self.watch(mesh, for: runner)
            try? await runner.run(on: mesh) { keeper in
                if let findings = keeper.takeFindings() { mesh.problems.update(findings) }
            }
            await watching
        }
        state.withLock { $0.task = task }
    }

    func stop() { state.withLock { $0.task }?.cancel() }

    package func noteChange() { runner?.update { $0.noteChange() } }

    func noteNewReplicas() { runner?.update { $0.noteNewReplicas() } }

    func noteStall() { runner?.update { $0.noteStall() } }

    package func excuse(_ peers: [NodeID]) { runner?.update { $0.excuse(peers) } }

    /// Waits until the keeper's state meets a condition, or the time is up.
    package func wait(atMost timeout: Interval, until condition: (Keeper) -> Bool) async throws(MeshError) {
        _ = try await runner?.wait(until: SystemClock.now.elapsed + timeout) {
            condition($0) && $0.knows(lostLogCount: lostLogCount) ? true : nil
        }
    }

    /// Returns an audit of the cluster as it is now; `nil` if there is none after the timeout.
    package func audit(isThorough: Bool, timeout: Interval) async throws(MeshError) -> Audit.Result? {
        guard let runner = state.withLock({ $0.task == nil ? nil : $0.runner }) else { throw .notRunning }
        let request: Keeper.Request = runner.update {
            $0.requestAudit(isThorough: isThorough, within: timeout, at: SystemClock.now.elapsed)
        }
        return try await runner.wait(until: request.deadline) { $0.audit(for: request) }
    }

    /// Reports new links and leaders until the node is ready; later, the filter would only slow down writes.
    private static func watch(_ mesh: Mesh, for runner: ProcedureRunner<Keeper>) async {
        let events = mesh.events { $0.kind == .connected || $0.kind == .leaderChanged }
        await withDiscardingTaskGroup { group in
            group.addTask { for await _ in events { runner.update { $0.noteChange() } } }
            _ = try? await runner.wait(until: nil) { $0.isReady ? true : nil }
            group.cancelAll()
        }
    }
}
