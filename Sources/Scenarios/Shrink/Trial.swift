import MeshCore
import Simulator

/// What the shrinker learns from a run that has failed.
struct Trial {
    let scenario: Scenario
    let report: Report
    let signature: FailureSignature
    let identity: FailureIdentity
    let excuses: Excuses
    /// The indices of the lines that had no effect before the failure.
    let idleLines: [Int]
    /// When each line that has run first did so.
    let firstActions: [(statement: Int, time: Instant)]
    /// Whether the run has the evidence that a pass of the violated property would need.
    let hasEvidence: Bool
    /// See ``HostReport/preemptions``.
    let preemptions: [Scenario.Action]

    /// Returns `nil` unless the run is broken.
    init?<Tested: Subject>(_ run: BasicRun<Tested>, of scenario: Scenario, _ report: Report) {
        guard report.verdict == .broken, let property = report.violation?.property,
            let signature = FailureSignature(report),
            let identity = FailureIdentity(report, lacksInput: run.failsForLackOfInput)
        else { return nil }
        self.scenario = scenario
        self.report = report
        self.signature = signature
        self.identity = identity
        excuses = Excuses(run)
        let effective: [Int] = run.lines.effective
        idleLines = scenario.timeline.indices.filter { !effective.contains($0) }
        preemptions = run.observers.hostReport.preemptions
        firstActions = run.actionCounter.firstActions
        let isOfChecker: Bool = property != ScenarioProperties.expectation && property != RecoveryProperties.recovers
        hasEvidence = !isOfChecker || Tested.Dialect.obstacle(to: property, in: run) == nil
    }
}
