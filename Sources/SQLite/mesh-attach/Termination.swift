import Glibc
import Synchronization

/// Lets the program finish its current step after `SIGTERM` or `SIGINT`; a second signal ends it at once.
enum Termination {
    private static let flag: Atomic<Bool> = Atomic(false)

    static var isRequested: Bool { flag.load(ordering: .relaxed) }

    static func handleSignals() {
        // A signal handler must not be the first to use a lazy global.
        flag.store(false, ordering: .relaxed)
        for number in [SIGTERM, SIGINT] {
            // A signal that the parent ignores, as a shell does for its background jobs, stays ignored.
            var action = sigaction()
            guard unsafe sigaction(number, nil, &action) == 0, unsafe action.__sigaction_handler.sa_handler == nil
            else { continue }
            signal(number) { number in
                Termination.flag.store(true, ordering: .relaxed)
                signal(number, SIG_DFL)
            }
        }
    }
}
