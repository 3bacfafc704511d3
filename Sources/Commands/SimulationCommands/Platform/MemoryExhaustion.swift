import Foundation
import MeshCore
import Synchronization

/// Ends the process with a message and a status when an allocation fails, which Swift cannot throw.
enum MemoryExhaustion {
    private static let ending: Mutex<(message: [UInt8], status: Int32)> = Mutex(([], 0))

    /// Checks a history, whose verdict is unknown if the memory runs out.
    ///
    /// - Parameter earlier: The status of the histories before it.
    /// - Returns: The worse of both statuses.
    static func checking(_ path: String, after earlier: ExitStatus, _ check: () throws -> ExitStatus) rethrows
        -> ExitStatus
    {
        let message =
            "mesh: \(path): out of memory, so its verdict is unknown\nraise the limit, or split the history by key\n"
        ending.withLock {
            $0 = (Array(TerminalText.text(message).utf8), ReplaySubcommand.worse(earlier, .unknown).rawValue)
        }
        var previous = sigaction()
        unsafe sigaction(SIGABRT, nil, &previous)
        defer { unsafe sigaction(SIGABRT, &previous, nil) }
        // The runtime aborts right after `malloc` has failed. If the handler returns, the abort goes on.
        signal(SIGABRT) { _ in
            guard errno == ENOMEM else { return }
            MemoryExhaustion.ending.withLockIfAvailable { ending -> Void in
                _ = unsafe write(STDERR_FILENO, ending.message, ending.message.count)
                _exit(ending.status)
            }
        }
        return ReplaySubcommand.worse(earlier, try check())
    }
}
