import CNodeThread
import Glibc
import Synchronization

/// Records interactions between simulated nodes and threads outside the simulation.
///
/// Their timing depends on real time, so a run in which one occurs is not reproducible.
enum ExternalCalls {
    private struct Call {
        let program: ObjectIdentifier
        let text: String
    }

    private static let recorded = Mutex<[Call]>([])
    /// Whether any node has run since the last wait for late threads.
    private static let isWaitDue = Atomic<Bool>(false)

    /// The maximum number of calls recorded; the first usually explains the rest.
    private static let limit = 10

    /// How long to wait, in milliseconds, for untracked threads and for work that nodes submitted to Dispatch.
    private static let waitLimits = (threads: 100, work: 3_000)

    /// Notes that a node has started, so that the final check waits for late threads.
    static func noteNodeStarted() { isWaitDue.store(true, ordering: .relaxed) }

    /// Records a call that crosses the boundary of a simulated node.
    static func record(_ action: String, at executor: NodeExecutor) {
        let suffix = executor.reproCommand.isEmpty ? "" : ", in the run of: \(executor.reproCommand)"
        let text = "\(executor.node): \(action)\(suffix)"
        recorded.withLock { recorded in
            guard recorded.count < limit, !recorded.contains(where: { $0.text == text }) else { return }
            recorded.append(Call(program: executor.program, text: text))
        }
    }

    /// Removes and returns the descriptions of one program's calls.
    static func take(of program: ObjectIdentifier, atEnd: Bool) -> [String] {
        if atEnd, isWaitDue.exchange(false, ordering: .relaxed) { waitForLateThreads(program) }
        return recorded.withLock { recorded in
            defer { recorded.removeAll { $0.program == program } }
            return recorded.filter { $0.program == program }.map(\.text)
        }
    }

    private static func waitForLateThreads(_ program: ObjectIdentifier) {
        for waited in 0..<waitLimits.work {
            guard recorded.withLock({ $0.isEmpty }), waited < waitLimits.threads || node_work_count() > 0 else {
                return
            }
            usleep(1_000)
        }
        let text = "work that a task gave to Dispatch goes on after the last run"
        recorded.withLock { $0.append(Call(program: program, text: text)) }
    }
}
