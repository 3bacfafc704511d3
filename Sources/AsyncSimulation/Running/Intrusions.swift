import CNodeThread
import Glibc
import Synchronization

/// What reached the nodes of this process from outside of their turns.
///
/// The real time of a thread decides when that happens, so that no run with it can be repeated.
enum Intrusions {
    private struct Intrusion {
        let program: ObjectIdentifier
        let text: String
    }

    private static let noted = Mutex<[Intrusion]>([])
    /// Whether a node ran since the last wait for late threads.
    private static let isWaitDue = Atomic<Bool>(false)

    /// The most that are kept; one explains the others.
    private static let limit = 10

    /// The milliseconds for threads that nobody knows of, and for work that nodes gave to Dispatch.
    private static let patience = (threads: 100, work: 3_000)

    /// A node begins to run.
    static func expect() { isWaitDue.store(true, ordering: .relaxed) }

    /// Notes what crosses the border of a node.
    static func note(_ deed: String, at kernel: Kernel) {
        let place = kernel.runName.isEmpty ? "" : ", in the run of: \(kernel.runName)"
        let text = "\(kernel.node): \(deed)\(place)"
        noted.withLock { noted in
            guard noted.count < limit, !noted.contains(where: { $0.text == text }) else { return }
            noted.append(Intrusion(program: kernel.program, text: text))
        }
    }

    /// Hands over those of one program.
    static func take(of program: ObjectIdentifier, atEnd: Bool) -> [String] {
        if atEnd, isWaitDue.exchange(false, ordering: .relaxed) { waitForLateThreads(program) }
        return noted.withLock { noted in
            defer { noted.removeAll { $0.program == program } }
            return noted.filter { $0.program == program }.map(\.text)
        }
    }

    private static func waitForLateThreads(_ program: ObjectIdentifier) {
        for waited in 0..<patience.work {
            guard noted.withLock({ $0.isEmpty }), waited < patience.threads || node_work_count() > 0 else { return }
            usleep(1_000)
        }
        let text = "work that a task gave to Dispatch goes on after the last run"
        noted.withLock { $0.append(Intrusion(program: program, text: text)) }
    }
}
