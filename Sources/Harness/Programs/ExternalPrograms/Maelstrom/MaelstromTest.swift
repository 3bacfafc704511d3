package import CampaignEngine
import MeshCore
package import Scenarios
import Synchronization

/// One test of `mesh test`: its scenario, and what the run of that scenario leaves behind.
///
/// Only the thread of the run uses it during ``record(_:)``.
package final class MaelstromTest: @unchecked Sendable {
    package let options: TestOptions
    package let seed: UInt64
    package let scenario: Scenario
    package let log: MessageLog
    let console: any TestConsole
    /// The faults of the timeline, with times from the start of the workload.
    let faults: [TestFault]
    private var outcome: TestOutcome?
    private var folder: ExternalFolder?

    private static let current: Mutex<MaelstromTest?> = Mutex(nil)
    /// The test whose run is in progress; a scenario cannot refer to a terminal or to open files.
    static var running: MaelstromTest? { current.withLock { $0 } }

    package init(_ options: TestOptions, _ job: CampaignPlan.Job, console: any TestConsole) throws {
        (self.options, scenario, seed, self.console) = (options, job.scenario, job.seed, console)
        faults = TestFault.plan(options, seed: seed)
        log = try MessageLog(options, console, faults: faults)
    }

    var end: Instant { .zero + scenario.end }

    /// Records the run of ``scenario`` that `body` performs.
    ///
    /// - Returns: `nil` if the run ended before its test.
    package func record(_ body: () -> Void) -> TestOutcome? {
        Self.current.withLock { $0 = self }
        defer { Self.current.withLock { $0 = nil } }
        body()
        log.flush()
        return outcome
    }

    /// Moves the files that the nodes have created to a folder, which it replaces.
    package func moveFiles(to path: String) throws { try folder?.moveFiles(to: path) }

    func tick(_ phase: String, requestCount: Int) {
        log.flush()
        guard !options.showsErrors, !options.showsSent, !options.showsReceived else { return }
        console.showProgress(phase, requestCount: requestCount)
    }

    func finish(with outcome: TestOutcome, files: ExternalFolder) { (self.outcome, folder) = (outcome, files) }
}
