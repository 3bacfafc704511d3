import CPresentRun
import CommandSupport

/// The command line that reproduces a run.
///
/// If the process crashes, it prints this command as its last line.
package struct ReproCommand: Sendable {
    private let command: String

    package init(_ command: String) { self.command = ToolName.current.applied(to: command) }

    /// Replaces the command of the calling thread, within ``during(_:)``.
    package func register() { unsafe set_present_run(command) }

    /// Registers this command for the calling thread while `body` runs.
    package func during<Result>(_ body: () throws -> Result) rethrows -> Result {
        register()
        defer { set_present_run(nil) }
        return try body()
    }
}
