package import MeshCore
import Simulator

/// The audit with which a run of processes ends if Mesh drives its clients; the hosts perform it.
package struct AuditRequest: Sendable {
    /// For how long the audit may make no progress.
    package let limit: Interval
    /// Whether each kind of write must succeed again after the reads.
    package let triesWrites: Bool
    /// Whether an audit that cannot finish breaks an expectation; otherwise it makes the verdict unknown.
    package let isExpectedToFinish: Bool
    package var isOver: Bool = false
    /// Why it could not finish.
    package var failure: String?
    /// The last error before that, which shrinking preserves.
    package var error: Bytes = ""
    /// Whether so many nodes had damaged disks that a correct system need not serve.
    package var isFailureExcused: Bool = false

    /// That of a line `audit`, which holds up the workloads for at most about one election without progress.
    package static var interim: AuditRequest {
        AuditRequest(limit: .seconds(2), triesWrites: false, isExpectedToFinish: false)
    }
}

extension BasicRun {
    mutating func beginAudit(limit: Interval) {
        let isExpected = scenario.expectations.contains { expectation in
            if case .compares = expectation.claim { false } else { expectation.claim.concernsRecovery }
        }
        recorder.hostReport.audit = AuditRequest(
            limit: limit, triesWrites: asksForRecovery, isExpectedToFinish: isExpected)
        recovery?.servedAt = simulation.now
        followAudit()
    }

    /// Extends the recovery phase while the audit runs, which has limits of its own, and then ends it.
    mutating func followAudit() {
        guard let audit = recorder.hostReport.audit, let phase = recovery else { return }
        guard audit.isOver else {
            recovery?.deadline = simulation.now + phase.limit
            return agenda.add(.convergenceCheck, at: simulation.now + RecoveryPhase.shortestInterval)
        }
        let label: Bytes = Bytes(Array("audit ".utf8) + audit.error.storage)
        let result: CheckResult =
            audit.failure.map { audit.isFailureExcused ? .unknown($0) : .broken(recoveryViolation($0, label: label)) }
            ?? .holds
        recovery?.convergence = result
        recovery?.deadline = simulation.now
        if result == .holds { recovery?.recoveredAt = simulation.now }
    }
}
