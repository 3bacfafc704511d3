import MeshCore
import Scenarios
package import Simulator
import Synchronization

/// What `mesh check --program` needs to test the contract of external programs.
package enum ExternalContract {
    package static var contract: Property { ExternalChecker.contract }

    /// Gives each node that starts meanwhile a process of its own, even if the program offers to share one.
    package static func withSeparateProcesses<Result>(_ body: () -> Result) -> Result {
        SharedProcess.isEnabled.store(false, ordering: .relaxed)
        defer { SharedProcess.isEnabled.store(true, ordering: .relaxed) }
        return body()
    }
}
