package import CommandSupport
import Scenarios
import Synchronization

/// Collects the calls that reached simulated nodes from outside the simulation in this process.
///
/// Any such call makes the runs nondeterministic, whatever their verdicts.
package enum ExternalCallLog {
    private static let calls = Mutex<[String]>([])

    /// Stops the subcommand if the last run received an external call.
    package static func check(_ stop: StopFlag) {
        collect(atEnd: false)
        if calls.withLock({ !$0.isEmpty }) { stop.raise() }
    }

    /// Prints the collected calls at the end of a subcommand.
    ///
    /// - Returns: Whether there are any.
    package static func report() -> Bool {
        collect(atEnd: true)
        let all = calls.withLock { $0 }
        // A run that is repeated for its diagram has no name, so drop reports that are a prefix of another.
        let texts = all.filter { text in !all.contains { $0 != text && $0.hasPrefix(text) } }
        guard !texts.isEmpty else { return false }
        for text in texts { Terminal.error("\(Terminal.red("not deterministic")) \(text)") }
        Terminal.error(
            "Only the node may resume its tasks, and only its tasks may use it: docs/guides/async-programs.md")
        return true
    }

    private static func collect(atEnd: Bool) {
        let found = SubjectCatalog.current.customSubjects.flatMap { $0.takeExternalCalls(atEnd: atEnd) }
        if !found.isEmpty { calls.withLock { $0 += found } }
    }
}
