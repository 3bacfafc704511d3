package import Foundation
import Synchronization

/// Tracks the process groups of external programs, so that none outlives this process.
///
/// Each program leads its own process group, which Ctrl-C in the terminal does not reach. The table is raw memory
/// because the signal handler that reads it must not lock or allocate.
package enum ProcessGroups {
    private static let capacity = 4_096
    private nonisolated(unsafe) static let slots: UnsafeMutablePointer<pid_t> = {
        let slots = UnsafeMutablePointer<pid_t>.allocate(capacity: capacity)
        unsafe slots.initialize(repeating: 0, count: capacity)
        return unsafe slots
    }()
    /// Whether the signal handler is installed; the mutex also guards changes to the table.
    private static let isListening = Mutex(false)

    package static func add(_ process: pid_t) {
        isListening.withLock { isListening in
            replace(0, with: process)
            guard !isListening else { return }
            isListening = true
            onUnhandledTerminationSignal { number in
                ProcessGroups.killAll()
                _exit(128 + number)
            }
        }
    }

    package static func remove(_ process: pid_t) { isListening.withLock { _ in replace(process, with: 0) } }

    /// Installs a handler for SIGINT and SIGTERM unless they already have one.
    package static func onUnhandledTerminationSignal(_ handler: @convention(c) (Int32) -> Void) {
        for number in [SIGINT, SIGTERM] {
            var present = sigaction()
            guard unsafe sigaction(number, nil, &present) == 0 else { continue }
            #if canImport(Darwin)
            let isFree = unsafe present.__sigaction_u.__sa_handler == nil
            #else
            let isFree = unsafe present.__sigaction_handler.sa_handler == nil
            #endif
            if isFree { signal(number, handler) }
        }
    }

    private static func replace(_ old: pid_t, with new: pid_t) {
        guard let index = (0..<capacity).first(where: { unsafe slots[$0] == old }) else { return }
        unsafe slots[index] = new
    }

    /// Kills all programs; safe to call from a signal handler.
    package static func killAll() {
        for index in 0..<capacity {
            let process = unsafe slots[index]
            if process != 0 { _ = kill(-process, SIGKILL) }
        }
    }
}
